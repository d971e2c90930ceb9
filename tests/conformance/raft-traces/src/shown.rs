//! The latest events of a trace beside the model, for the explorer.

use crate::names::Names;
use proofmark_conform::alignment::{AlignedEvent, AlignedInstance, AlignedRun, AlignmentVerdict};
use proofmark_model_raft_rules::{Action, Server};
use proofmark_vocabulary::{Scene, Value};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// Number of events that are shown.
pub(crate) const MOST: usize = 400;

/// The latest events that were explained.
#[derive(Default)]
pub(crate) struct Latest {
    /// Actions of the current event.
    taken: Vec<Action>,
    events: VecDeque<Explained>,
}

struct Explained {
    at: usize,
    actions: Vec<Action>,
    after: Arc<Server>,
}

/// An event as it is shown: its text, its messages, and the variables that it has.
pub(crate) type Shown = (String, Scene, BTreeMap<String, Value>);

impl Latest {
    pub(crate) fn takes(&mut self, action: Action) {
        self.taken.push(action);
    }

    /// Takes back the last action.
    pub(crate) fn takes_back(&mut self) {
        self.taken.pop();
    }

    /// Ends an event: its place in the trace, and the server after it.
    pub(crate) fn ends(&mut self, at: usize, after: &Arc<Server>) {
        let actions = std::mem::take(&mut self.taken);
        self.events.push_back(Explained { at, actions, after: Arc::clone(after) });
        if self.events.len() > MOST {
            self.events.pop_front();
        }
    }

    /// Returns the events, and the one at which the trace ends if it is not explained, with the reason. `show` returns the
    /// event at a place.
    pub(crate) fn beside(
        self,
        names: &Names,
        end: Option<(usize, String, bool)>,
        show: impl Fn(usize) -> Shown,
    ) -> AlignedRun {
        let event = |at, actions: Vec<String>, model| {
            let (event, scene, code) = show(at);
            let instance = scene.process.unwrap_or_default();
            AlignedEvent {
                event,
                scene,
                instances: vec![AlignedInstance { instance, code, actions, model, allowed: Vec::new() }],
            }
        };
        let explained = self.events.into_iter().map(|Explained { at, actions, after }| {
            let actions = actions.into_iter().map(|action| names.words(action)).collect();
            event(at, actions, Some(names.variables(&after)))
        });
        let mut events: Vec<_> = explained.collect();
        let verdict = match end {
            None => AlignmentVerdict::Explained,
            Some((at, why, is_certain)) => {
                let last = events.len();
                events.push(event(at, Vec::new(), None));
                if is_certain {
                    AlignmentVerdict::Diverges(last, why)
                } else {
                    AlignmentVerdict::Undecided(Some(last), why)
                }
            }
        };
        let begins = names.variables(&Server::default());
        let instances = (0..names.len()).map(|i| (names.server(i), begins.clone())).collect();
        AlignedRun { nodes: (0..names.len()).map(|i| names.server(i)).collect(), instances, events, verdict }
    }
}
