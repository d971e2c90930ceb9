//! A trace beside the model, as the explorer shows it.

use super::event::{Event, in_words};
use super::search::{Failure, Observation, Search, initial_value, value};
use crate::alignment::{AlignedEvent, AlignedInstance, AlignedRun, AlignmentVerdict};
use proofmark_base::Verdict;
use proofmark_check::internal::compact;
use proofmark_vocabulary::{Describe, Scene, Value};
use std::collections::BTreeMap;

/// Number of events that are shown.
const MOST_SHOWN: usize = 400;

/// Returns the latest events, each beside a step of the model.
pub(super) fn beside(search: &Search<'_>, nodes: &[Value], failure: Option<&Failure>) -> AlignedRun {
    let model = search.model();
    let mut scenes = Scenes { numbers: compact::collect(nodes.iter().cloned().zip(0..)), sent: Vec::new() };
    let mut show = |event: &dyn Observation, actions, model, allowed| {
        let of_model = AlignedInstance { instance: 0, code: event.event().state.clone(), actions, model, allowed };
        AlignedEvent { event: event.to_string(), scene: scenes.of(event.event()), instances: vec![of_model] }
    };
    let (behaviour, mut events) = (search.behaviour(), Vec::new());
    for step in &behaviour[behaviour.len().saturating_sub(MOST_SHOWN)..] {
        let assumed = step.assumed.iter().map(|action| format!("assumed: {}", model.action_in_words(action)));
        let actions = assumed.chain(step.action.map(|action| model.action_in_words(action))).collect();
        events.push(show(step.event, actions, Some(value(model, step.after)), Vec::new()));
    }
    let mut verdict = AlignmentVerdict::Explained;
    if let (Some(failure), Some(event)) = (failure, search.latest_event()) {
        verdict = match failure.verdict {
            Verdict::Diverged => AlignmentVerdict::Diverges(events.len(), failure.why.clone()),
            _ => AlignmentVerdict::Undecided(Some(events.len()), failure.why.clone()),
        };
        events.push(show(event, Vec::new(), None, search.nearest().allowed.iter().cloned().collect()));
    }
    let nodes = nodes.iter().map(ToString::to_string).collect();
    AlignedRun { nodes, instances: vec![("model".to_owned(), initial_value(model))], events, verdict }
}

/// Events as a diagram shows them.
struct Scenes {
    numbers: BTreeMap<Value, usize>,
    /// The messages that were sent, each with its sender.
    sent: Vec<(Value, usize)>,
}

impl Scenes {
    fn of(&mut self, event: &Event) -> Scene {
        let node = self.numbers[&event.node];
        let mut scene = Scene::at(node);
        for message in &event.sent {
            scene = scene.sends(None, in_words(message));
            self.sent.push((message.clone(), node));
        }
        let received = event.received.as_ref();
        let sender = received.and_then(|message| self.sent.iter().find(|(known, _)| known == message));
        match sender {
            Some((message, from)) => scene.hears(*from, in_words(message)),
            None => scene,
        }
    }
}
