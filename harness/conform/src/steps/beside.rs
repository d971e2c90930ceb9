//! Steps of the code beside the model, as the explorer shows them.

use super::judge::{Compared, Judge};
use super::node::Step;
use super::{Event, Node, Protocol};
use crate::beside::{Beside, BesideEvent, BesideInstance, BesideVerdict};
use crate::trace::{Allowed, Difference};
use proofmark_vocabulary::{Change, Describe, Divergence, Value};

/// A run of the code beside the model. Each node is an instance of its own, since each step is judged by itself.
pub(super) struct Shown<'a, P: Protocol> {
    judge: &'a Judge<P>,
    begin: Value,
    beside: Beside,
}

impl<'a, P: Protocol> Shown<'a, P> {
    pub(super) fn new(judge: &'a Judge<P>) -> Self {
        let begin = judge.model.value(&judge.initial);
        let (nodes, verdict) = (judge.code.processes(), BesideVerdict::Explained);
        Self { judge, begin, beside: Beside { nodes, instances: Vec::new(), events: Vec::new(), verdict } }
    }

    /// Adds a step. Returns whether the model has it; a run is shown up to the first step that it does not have.
    pub(super) fn add(&mut self, before: &Node<P::Core>, event: &Event<P::Core>, step: &Step<P::Core>) -> bool {
        let instance = self.beside.instance(&format!("node {}", event.node()), &self.begin);
        let mut shown = BesideEvent {
            event: event.in_words(),
            scene: step.scene(event, self.beside.nodes.len() - 1),
            instances: Vec::new(),
        };
        let mut strayed = None;
        if let Some(Compared { code, actions, model, strays }) = self.judge.compare(before, event, step) {
            let code = code.into_iter().filter_map(|Change { path, after, .. }| Some((path, after?))).collect();
            let (model, allowed) = match &strays {
                None => (Some(model), Vec::new()),
                Some(why) => (None, vec![Allowed { actions: Vec::new(), value: model, differences: differences(why) }]),
            };
            strayed = strays.map(|why| why.to_string());
            shown.instances.push(BesideInstance { instance, code, actions, model, allowed });
        }
        self.beside.events.push(shown);
        if let Some(why) = strayed {
            self.beside.verdict = BesideVerdict::Diverges(self.beside.events.len() - 1, why);
            return false;
        }
        true
    }

    /// Returns the run up to the step that strays, without its first events if there are too many. Of a run in which
    /// none strays, returns the beginning.
    pub(super) fn finish(mut self) -> Beside {
        if let BesideVerdict::Diverges(at, _) = &mut self.beside.verdict {
            let omitted = self.beside.events.len().saturating_sub(MOST);
            self.beside.events.drain(..omitted);
            *at -= omitted;
        }
        self.beside.events.truncate(MOST);
        self.beside
    }
}

/// Where the code differs from the nearest state that the model allows.
fn differences(why: &Divergence) -> Vec<Difference> {
    let Divergence::WrongState { changes } = why else { return Vec::new() };
    let differs = |Change { path, before, after }: Change| Some(Difference::of_field(&path, after?, before?));
    changes.iter().cloned().filter_map(differs).collect()
}

/// The events that are shown. A run has thousands, most of them heartbeats.
const MOST: usize = 400;
