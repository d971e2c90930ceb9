//! The properties of a simulated run's client history.

use super::group::{Group, Reply};
use super::requests::{Keys, Request};
use proofmark_conform::history::Sequential;
use proofmark_conform::steps::{Event, Node, Run};
use proofmark_models::serializable_transactions::{MOST_SHARDS, Outcome, Value};
use std::collections::{BTreeMap, BTreeSet};

pub(super) const SERIALIZABLE: &str = "transactions are strictly serializable, and take effect once";
pub(super) const NO_LOCK_LEFT: &str = "no lock or decision is left after faults cease";
pub(super) const ANSWERED: &str = "a request is answered unless its leader crashes";

pub(super) fn judge(keys: Keys, timeouts: bool, run: &Run<Group>) -> Result<(), (&'static str, String)> {
    let is_linearizable = |serial| run.check_linearizable(&serial, |request, reply| *request == reply.0);
    Serial::of(keys, run).and_then(is_linearizable).map_err(|why| (SERIALIZABLE, why))?;
    run.nodes().iter().filter_map(Node::core).try_for_each(is_clean).map_err(|why| (NO_LOCK_LEFT, why))?;
    // A request within one shard leaves its queue after a timeout, since these clients do not repeat it.
    are_answered(run, |request| timeouts && keys.in_model(request).is_local()).map_err(|why| (ANSWERED, why))
}

/// A store that runs one whole transaction at a time. To be linearizable with respect to it is to be strictly
/// serializable (Herlihy and Wing, *Linearizability*, 1990, section 3.3).
///
/// The store knows all answers of the run, so that the search need not guess what the unanswered calls have done.
struct Serial {
    keys: Keys,
    /// The outcome of each request of which some call has one.
    outcomes: BTreeMap<Value, Outcome>,
    /// The values that the answers have, which are the IDs of their writers.
    seen: BTreeSet<Value>,
    /// Whether a write depends on a comparison whose values no answer has.
    has_hidden_reads: bool,
}

impl Serial {
    fn of(keys: Keys, run: &Run<Group>) -> Result<Self, String> {
        let (mut outcomes, mut seen) = (BTreeMap::new(), BTreeSet::new());
        for Reply(request, outcome) in run.steps().iter().flat_map(|step| &step.replies) {
            let Some(outcome) = outcome.as_ref().map(|outcome| keys.outcome(outcome)) else { continue };
            if let Some(other) = outcomes.insert(request.id(), outcome).filter(|other| *other != outcome) {
                return Err(format!("{request:?} has two outcomes: {other}, and {outcome}"));
            }
            if let Outcome::Committed(_, values) = outcome {
                seen.extend(values);
            }
        }
        let compares = |id: Value| id > 0 && !keys.in_model(Request::of_id(id)).compares.is_empty();
        let has_hidden_reads = seen.iter().any(|id| compares(*id) && !outcomes.contains_key(id));
        Ok(Self { keys, outcomes, seen, has_hidden_reads })
    }

    /// Returns whether the request has committed, or has a write that may be needed to explain the answers.
    fn may_take_effect(&self, id: Value) -> bool {
        let is_needed = self.has_hidden_reads || self.seen.contains(&id);
        self.outcomes.get(&id).map_or(is_needed, |outcome| *outcome != Outcome::Aborted)
    }
}

impl Sequential for Serial {
    /// The values of the keys, and the writes that have taken effect.
    type State = ([Value; MOST_SHARDS], BTreeSet<Value>);
    type Operation = Request;
    type Response = Reply;

    fn initial(&self) -> Self::State {
        Self::State::default()
    }

    /// A call without an answer gets a place in the order only if it changes the state.
    fn after(&self, state: &Self::State, request: &Request, reply: Option<&Reply>) -> Option<Self::State> {
        let request = self.keys.in_model(*request);
        let is_busy = matches!(reply, Some(Reply(_, None)));
        if is_busy || !self.may_take_effect(request.id) || state.1.contains(&request.id) {
            return reply.map(|_| state.clone());
        }
        let outcome = request.outcome(state.0);
        if self.outcomes.get(&request.id).is_some_and(|said| *said != outcome) || reply.is_none() && !request.writes() {
            return None;
        }
        let (mut values, mut written) = state.clone();
        request.writers(outcome).iter().for_each(|i| values[i] = request.id);
        written.extend(request.writes().then_some(request.id));
        Some((values, written))
    }

    fn only_reads(&self, request: &Request, reply: Option<&Reply>) -> bool {
        let is_busy = matches!(reply, Some(Reply(_, None)));
        is_busy || !self.may_take_effect(request.id()) || !self.keys.in_model(*request).writes()
    }
}

fn is_clean(Group { config, shard, .. }: &Group) -> Result<(), String> {
    let left = shard.prepared().keys().chain(shard.decisions().keys()).next();
    left.map_or(Ok(()), |attempt| Err(format!("shard {} still has {attempt:?}", config.id)))
}

/// A repeated call takes the place of the one before it.
fn are_answered(run: &Run<Group>, is_exempt: impl Fn(Request) -> bool) -> Result<(), String> {
    let mut open = BTreeMap::new();
    for step in run.steps() {
        match step.event {
            Event::Request(node, request) if !is_exempt(request) => drop(open.insert(request.id(), (node, request))),
            Event::Crash(crashed) => open.retain(|_, (node, _)| *node != crashed),
            _ => {}
        }
        open.retain(|_, (_, request)| step.replies.iter().all(|reply| reply.0 != *request));
    }
    open.pop_first().map_or(Ok(()), |(_, (node, request))| Err(format!("shard {node} never answers {request:?}")))
}
