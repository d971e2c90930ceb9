//! Measures the features of actor models that are known to add states.
//!
//! A feature that is a field of the state is projected away. For one that is a kind of step, the states are counted
//! that can be reached without such steps.

use super::Multiplier;
use super::variables::{Projections, distinct, hash};
use crate::collections::compact;
use proofmark_vocabulary::Value;
use std::collections::HashSet;

/// Meaning of an action of an actor model.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Event {
    /// Delivery of the message with this hash.
    Delivery(u64),
    Loss,
    Crash,
    Other,
}

impl Event {
    pub(super) fn of(action: &Value) -> Self {
        match action {
            Value::Variant(name, _) if name == "Deliver" => Self::Delivery(message(action)),
            Value::Variant(name, _) if name == "Drop" => Self::Loss,
            Value::Variant(name, _) if name == "Crash" => Self::Crash,
            _ => Self::Other,
        }
    }
}

/// The steps between the states of an actor model. It stays empty for other models.
#[derive(Default)]
pub(super) struct ActorGraph {
    nodes: Vec<Node>,
    is_duplicating: bool,
}

struct Node {
    /// Hashes of the messages in the network.
    messages: Vec<u64>,
    /// Those that their receivers ignore.
    ignored: Vec<u64>,
    steps: Vec<(Event, usize)>,
}

impl ActorGraph {
    pub(super) fn add_state(&mut self, state: &Value) {
        let Value::Record(fields) = state else { return };
        self.is_duplicating = matches!(fields["network"], Value::Set(_));
        let messages = match &fields["network"] {
            Value::Set(envelopes) => envelopes.iter().map(message).collect(),
            Value::List(envelopes) => envelopes.iter().map(message).collect(),
            other => vec![hash(other)],
        };
        self.nodes.push(Node { messages, ignored: Vec::new(), steps: Vec::new() });
    }

    /// Records an action that has no next state.
    pub(super) fn add_refusal(&mut self, state: usize, event: Event) {
        if let (Some(node), Event::Delivery(message)) = (self.nodes.get_mut(state), event) {
            node.ignored.push(message);
        }
    }

    pub(super) fn add_step(&mut self, from: usize, event: Event, to: usize) {
        if let Some(node) = self.nodes.get_mut(from) {
            node.steps.push((event, to));
        }
    }

    /// Returns the features that add at least 1 % of states.
    pub(super) fn multipliers(&self, projections: &Projections<'_>, initial: usize) -> Vec<Multiplier> {
        let Some(nodes) = self.nodes.get(..projections.states).filter(|nodes| !nodes.is_empty()) else {
            return Vec::new();
        };
        let without = |field| projections.without(field).map(distinct);
        let avoiding = |avoided| Some(reachable(nodes, initial, |event, _| event != avoided));
        let is_no_duplicate = |event: Event, mut earlier: Path<'_>| {
            !matches!(event, Event::Delivery(_)) || !Iterator::any(&mut earlier, |other| other == event)
        };
        let delivering_once = self.is_duplicating.then(|| reachable(nodes, initial, is_no_duplicate));
        let (all, shown) = (nodes.len() as u64, projections.states());
        let measured = [
            ("the last delivered message", without("last_delivered"), shown, LAST_DELIVERED),
            ("duplication", delivering_once, all, DUPLICATION),
            ("loss", avoiding(Event::Loss), all, LOSS),
            ("messages that are never consumed", without_dead_messages(nodes, projections), shown, NEVER_CONSUMED),
            ("the history", without("history"), shown, HISTORY),
            ("crashes", avoiding(Event::Crash), all, CRASHES),
            ("timers", without("timers"), shown, TIMERS),
        ];
        let significant = measured.into_iter().filter_map(|(name, without, with, remedy)| {
            let states_without = without.filter(|without| with * 100 >= without * 101)?;
            Some(Multiplier { name, states_without, remedy })
        });
        let mut multipliers: Vec<_> = significant.collect();
        compact::sort_by_key(&mut multipliers, |multiplier| multiplier.states_without);
        multipliers
    }
}

/// The events on the first path to a state, the last one first.
type Path<'a> = &'a mut dyn Iterator<Item = Event>;

/// Returns the number of states that a breadth-first search reaches by the steps that are allowed after its paths.
fn reachable(nodes: &[Node], initial: usize, is_allowed: impl Fn(Event, Path<'_>) -> bool) -> u64 {
    let mut parents: Vec<Option<(usize, Event)>> = vec![None; nodes.len()];
    let (mut reached, mut done) = ((0..initial).collect::<Vec<_>>(), 0);
    while let Some(&state) = reached.get(done) {
        done += 1;
        for &(event, to) in &nodes[state].steps {
            let mut path = std::iter::successors(parents[state], |&(from, _)| parents[from]).map(|(_, event)| event);
            if to >= initial && parents.get(to) == Some(&None) && is_allowed(event, &mut path) {
                parents[to] = Some((state, event));
                reached.push(to);
            }
        }
    }
    reached.len() as u64
}

/// Returns the number of states without the ignored messages. A message stays if any step ends its being ignored.
fn without_dead_messages(nodes: &[Node], projections: &Projections<'_>) -> Option<u64> {
    let mut revived: HashSet<u64> = HashSet::new();
    for node in nodes {
        for next in node.steps.iter().filter_map(|&(_, to)| nodes.get(to)) {
            revived.extend(node.ignored.iter().filter(|m| !next.ignored.contains(m) && next.messages.contains(m)));
        }
    }
    let states = projections.without("network")?.zip(nodes).map(|(rest, node)| {
        let live = node.messages.iter().filter(|&m| revived.contains(m) || !node.ignored.contains(m));
        live.fold(rest, |state, message| hash((state, message)))
    });
    Some(distinct(states))
}

/// Returns the hash of the sender, the receiver and the message, which an envelope and its delivery both have.
fn message(envelope: &Value) -> u64 {
    match envelope {
        Value::Variant(_, content) => hash(content),
        other => hash(other),
    }
}

const LAST_DELIVERED: &str = "A duplicating network remembers the message that it delivered last. Unless a property \
    or the boundary reads that, call `Actors::forget_last_delivery`.";
const DUPLICATION: &str = "The network can deliver each message again. If yours cannot, use \
    `Network::new_unordered_nonduplicating` or `Network::new_ordered`. The factor may be too high: \
    among other things, a message that is sent again counts as a duplicate.";
const LOSS: &str = "On an unordered network, a lost message is like one that is delayed for ever, so \
    `LossyNetwork::No` finds the same safety violations. Keep loss on an ordered network, for liveness properties, and \
    if a property or the boundary reads the network.";
const NEVER_CONSUMED: &str = "A message that its receiver ignores stays in an unordered network, and keeps states \
    apart. Send fewer messages that become obsolete, such as replies to outdated requests.";
const HISTORY: &str = "States that differ only in their history are explored separately. Record only what the \
    properties read, or use fewer clients and operations.";
const CRASHES: &str = "Any actor can crash in any state. Lower `max_crashes`, and check crashes with fewer actors.";
const TIMERS: &str = "States that differ only in the timers that are set are explored separately. Cancel a timer as \
    soon as it has no more effect.";
