//! Aligns steps of the code with the model, for display in the explorer.

use super::judge::{Compared, Judge};
use super::node::Step;
use super::{Event, Node, Protocol};
use crate::alignment::{AlignedEvent, AlignedInstance, AlignedRun, AlignmentVerdict};
use crate::mismatch::{AllowedState, Difference};
use proofmark_check::internal::compact;
use proofmark_vocabulary::{Change, Describe, Divergence, Value};

/// Builds an aligned run. Each node is an instance of its own, since each step is judged by itself.
pub(super) struct Aligner<'a, P: Protocol> {
    judge: &'a Judge<P>,
    initial: Value,
    run: AlignedRun,
}

impl<'a, P: Protocol> Aligner<'a, P> {
    pub(super) fn new(judge: &'a Judge<P>) -> Self {
        let initial = judge.model.value(&judge.initial);
        let (nodes, verdict) = (judge.code.processes(), AlignmentVerdict::Explained);
        Self { judge, initial, run: AlignedRun { nodes, instances: Vec::new(), events: Vec::new(), verdict } }
    }

    /// Adds a step. Returns whether the model has it; a run is shown up to the first step that it does not have.
    pub(super) fn add(&mut self, before: &Node<P::Core>, event: &Event<P::Core>, step: &Step<P::Core>) -> bool {
        let instance = self.run.instance(&format!("node {}", event.node()), &self.initial);
        let shown = AlignedEvent {
            event: event.in_words(),
            scene: step.scene(event, self.run.nodes.len() - 1),
            instances: Vec::new(),
        };
        append(&mut self.run, instance, shown, self.judge.compare(before, event, step))
    }

    /// Returns the part of the run that is shown.
    pub(super) fn finish(self) -> AlignedRun {
        shortened(self.run)
    }
}

/// Appends an event with its comparison. Returns whether the model has the step.
fn append(run: &mut AlignedRun, instance: usize, mut shown: AlignedEvent, compared: Option<Compared>) -> bool {
    let mut mismatch = None;
    if let Some(Compared { code, actions, model, divergence }) = compared {
        let code = compact::collect(code.into_iter().filter_map(|Change { path, after, .. }| Some((path, after?))));
        let (model, allowed) = match &divergence {
            None => (Some(model), Vec::new()),
            Some(why) => {
                (None, vec![AllowedState { actions: Vec::new(), value: model, differences: differences(why) }])
            }
        };
        mismatch = divergence.map(|why| why.to_string());
        shown.instances.push(AlignedInstance { instance, code, actions, model, allowed });
    }
    run.events.push(shown);
    if let Some(why) = mismatch {
        run.verdict = AlignmentVerdict::Diverges(run.events.len() - 1, why);
        return false;
    }
    true
}

/// Returns the run up to the diverging step, without its first events if there are too many. If no step diverges,
/// returns the start of the run.
fn shortened(mut run: AlignedRun) -> AlignedRun {
    if let AlignmentVerdict::Diverges(at, _) = &mut run.verdict {
        let omitted = run.events.len().saturating_sub(MAX_EVENTS);
        run.events.drain(..omitted);
        *at -= omitted;
    }
    run.events.truncate(MAX_EVENTS);
    run
}

/// Returns the differences between the code and the nearest state that the model allows.
fn differences(why: &Divergence) -> Vec<Difference> {
    let Divergence::WrongState { changes } = why else { return Vec::new() };
    let differs = |Change { path, before, after }: Change| Some(Difference::of_field(&path, after?, before?));
    changes.iter().cloned().filter_map(differs).collect()
}

/// The events that are shown. A run has thousands, most of them heartbeats.
const MAX_EVENTS: usize = 400;
