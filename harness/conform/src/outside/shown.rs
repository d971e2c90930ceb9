//! A trace beside the model, as the explorer shows it.

use super::event::{Event, in_words};
use super::search::{End, Possible, Search, value};
use crate::beside::{Beside, BesideEvent, BesideInstance, BesideVerdict};
use proofmark_check::AnyState;
use proofmark_vocabulary::{Describe, Scene, Value};
use std::collections::BTreeMap;

/// Number of events that are shown.
pub(super) const MOST_SHOWN: usize = 400;

/// Returns the latest events, each beside a step of the model.
pub(super) fn beside<'a>(
    search: &Search<'_>,
    nodes: impl Iterator<Item = &'a Value>,
    initial: &[AnyState],
    end: Option<End>,
) -> Beside {
    let nodes: Vec<_> = nodes.cloned().collect();
    let mut scenes = Scenes { numbers: nodes.iter().cloned().zip(0..).collect(), sent: Vec::new() };
    let mut shown = Vec::new();
    for (event, (actions, model)) in search.events.iter().zip(behaviour(search)) {
        let code = event.state.clone();
        let of_model = BesideInstance { instance: 0, code, actions, model: Some(model), allowed: Vec::new() };
        shown.push(BesideEvent { event: event.to_string(), scene: scenes.of(event), instances: vec![of_model] });
    }
    let verdict = match end {
        None => BesideVerdict::Explained,
        Some(End { event, nearest, limit, .. }) => {
            let (event, why, last) = (&event, limit.unwrap_or_else(|| nearest.why()), shown.len());
            let (code, allowed) = (event.state.clone(), nearest.allowed.into_iter().collect());
            let of_model = BesideInstance { instance: 0, code, actions: Vec::new(), model: None, allowed };
            shown.push(BesideEvent { event: event.to_string(), scene: scenes.of(event), instances: vec![of_model] });
            if search.is_cut { BesideVerdict::Undecided(Some(last), why) } else { BesideVerdict::Diverges(last, why) }
        }
    };
    let begins = initial.first().map_or_else(|| Value::Record(BTreeMap::new()), |state| value(search.model, state));
    let nodes = nodes.iter().map(ToString::to_string).collect();
    Beside { nodes, instances: vec![("model".to_owned(), begins)], events: shown, verdict }
}

/// Returns a behaviour of the model with the latest events: the actions of each, and the state after it.
fn behaviour(search: &Search<'_>) -> Vec<(Vec<String>, Value)> {
    let (mut place, mut steps) = (0, Vec::new());
    for possible in search.latest.iter().rev() {
        let Some(Possible { state, before, actions }) = possible.get(place) else { break };
        let words = actions.iter().map(|action| search.model.action_in_words(action)).collect();
        steps.push((words, value(search.model, state)));
        place = *before;
    }
    steps.reverse();
    steps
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
