//! The properties.

use super::shard::{find, insert};
use super::{
    Action, AttemptId, Branch, MOST_SHARDS, Outcome, Phase, Request, SerializableTransactions as Model, State, Step,
    Value, Work,
};
use proofmark_model_parts::Few;
use proofmark_vocabulary::{Property, Temporal};

pub(super) const SERIALIZABLE: &str = "strict serializability";
pub(super) const ATOMIC: &str = "atomicity";
pub(super) const TAKES_EFFECT_ONCE: &str = "a request takes effect once";
pub(super) const ANSWER_IS_LOGGED: &str = "an answer is the logged outcome";
pub(super) const NO_DEADLOCK: &str = "no deadlock";
pub(super) const STAYS_ENDED: &str = "an attempt that has ended stays ended";
pub(super) const RELEASES_LOCK: &str = "a commit or an abort releases the lock";
pub(super) const NO_LOCK_LEFT: &str = "no lock or decision is left behind";
pub(super) const FILE: &str = file!();

pub(super) fn of_states(m: &Model) -> Vec<Property<Model>> {
    let mut properties = vec![
        Property::always(SERIALIZABLE, |m, s| has_serial_order(m, s, Few::NONE, [0; MOST_SHARDS])),
        Property::always(ATOMIC, |m: &Model, s| (0..m.requests.len()).all(|position| is_atomic(m, s, position))),
        Property::always(TAKES_EFFECT_ONCE, |_, s: &State| s.history.repeated.is_empty()),
        Property::always(ANSWER_IS_LOGGED, |m: &Model, s: &State| {
            let is_true =
                |request: &Request| s.network.answers(request.id).all(|said| logged(s, request) == Some(said));
            m.requests.iter().filter(|request| request.writes()).all(is_true)
        }),
        Property::always(NO_DEADLOCK, |_, s| !has_deadlock(s)),
        Property::sometimes("all requests can commit, and be forgotten", |m: &Model, s| {
            is_clean(s)
                && m.requests.iter().all(|request| answer(s, request).is_some_and(|said| said.branch().is_some()))
        }),
        Property::sometimes("a second attempt can get all its locks", |_, s: &State| {
            let mut attempts = s.shards.iter().flat_map(|shard| &shard.coordinators).flat_map(|of| &of.attempts);
            attempts.any(|attempt| attempt.is_ordered && attempt.awaited().is_empty())
        }),
    ];
    if m.requests.iter().any(|request| !request.compares.is_empty()) {
        properties.push(Property::sometimes("a comparison can fail", |m: &Model, s| {
            m.requests.iter().any(|request| answer(s, request).and_then(Outcome::branch) == Some(Branch::Failure))
        }));
    }
    if m.budget.timeouts > 0 {
        properties.push(Property::sometimes("a request can abort", |m: &Model, s| {
            m.requests.iter().any(|request| answer(s, request) == Some(Outcome::Aborted))
        }));
    }
    if m.budget.crashes > 0 {
        properties.push(Property::sometimes("a crash can leave the outcome unknown", |m: &Model, s: &State| {
            let is_idle = s.shards.iter().flat_map(|shard| &shard.coordinators).all(|of| of.attempts.is_empty());
            let has_ended = s.shards.iter().any(|shard| !shard.finished.is_empty());
            let is_unknown = |position: usize| answer(s, &m.requests[position]).is_none();
            s.spent.crashes > 0 && is_idle && has_ended && is_clean(s) && s.begun.iter().any(is_unknown)
        }));
    }
    properties
}

pub(super) fn of_steps() -> Vec<Temporal<Model>> {
    let is_fault = |Action(_, step): &Action| matches!(step, Step::Crash | Step::TimeOut(_));
    vec![
        Temporal::step(STAYS_ENDED, |_, before: &State, &Action(i, _): &Action, after: &State| {
            let has_ended = |id| before.shards[i].has_ended(id) || before.history.unrecorded.contains(&(id, i));
            after.shards[i].prepared.iter().all(|&(id, _)| before.shards[i].is_prepared(id) || !has_ended(id))
        }),
        Temporal::step(RELEASES_LOCK, |_, _, &Action(i, step): &Action, after: &State| {
            let Step::Finish(id, _) = step else { return true };
            !after.shards[i].is_prepared(id)
        }),
        Temporal::always_can(NO_LOCK_LEFT, |_, s| is_clean(s), Some(Box::new(is_fault))),
    ]
}

/// Adds to the history each attempt whose end the shard does not record in this step, or no longer records after it.
pub(super) fn note_unrecorded(before: &State, Action(i, step): Action, after: &mut State) {
    let told = if let Step::Finish(id, _) = step { Some(id) } else { None };
    for id in before.shards[i].finished.iter().copied().chain(told) {
        if !after.shards[i].finished.contains(&id) && !after.shards[i].is_behind_horizon(id) {
            insert(&mut after.history.unrecorded, (id, i));
        }
    }
}

/// Returns whether the requests in `done`, which have left these values, begin an order that explains the answers.
///
/// The order has every request that was answered as committed, and may have those that have begun and have no answer.
/// A request follows all that had an answer when it began. If no write is prepared, the keys have the order's values.
pub(super) fn has_serial_order(m: &Model, s: &State, done: Few, values: [Value; MOST_SHARDS]) -> bool {
    let said = |position: usize| answer(s, &m.requests[position]);
    let is_placed = |position| done.contains(position) || said(position).and_then(Outcome::branch).is_none();
    let is_writing = s.shards.iter().flat_map(|shard| &shard.prepared).any(|(_, work)| work.is_exclusive());
    let has_values = is_writing || s.shards.iter().zip(values).all(|(shard, value)| shard.value == value);
    let can_be_next = |position: usize| {
        let request = m.requests[position];
        let (outcome, mut next) = (request.outcome(values), values);
        request.writers(outcome).iter().for_each(|i| next[i] = request.id);
        s.history.follows[position].iter().all(is_placed)
            && said(position).is_none_or(|said| said == outcome)
            && has_serial_order(m, s, done.with(position), next)
    };
    has_values && s.begun.iter().all(is_placed)
        || s.begun.iter().filter(|&position| !done.contains(position)).any(can_be_next)
}

/// Only the writers of the logged outcome have written. Each of the others is still prepared for its write.
pub(super) fn is_atomic(m: &Model, s: &State, position: usize) -> bool {
    let (request, written) = (&m.requests[position], s.history.written[position]);
    let writers = logged(s, request).map_or(Few::NONE, |outcome| request.writers(outcome));
    let is_prepared = |i: usize| s.shards[i].prepared.iter().any(|(_, work)| *work == request.work(i));
    written.union(writers) == writers && writers.iter().all(|i| written.contains(i) || is_prepared(i))
}

/// Returns whether some attempts wait for each other's locks in a cycle.
pub(super) fn has_deadlock(s: &State) -> bool {
    let attempts = s.shards.iter().flat_map(|shard| &shard.coordinators).flat_map(|of| &of.attempts);
    let mut waits: Vec<(AttemptId, AttemptId)> = Vec::new();
    for attempt in attempts.filter(|attempt| attempt.phase == Phase::Voting) {
        for i in attempt.awaited().iter().filter(|&i| !s.shards[i].is_prepared(attempt.id)) {
            let waiting = s.network.prepares(attempt.id, i).filter(|(_, waits)| *waits);
            let holders = waiting.flat_map(|(work, _): (Work, _)| s.shards[i].rivals(work));
            waits.extend(holders.map(|holder| (attempt.id, holder)));
        }
    }
    // A wait ends if its holder waits for nobody. Those that remain lead into a cycle.
    while let Some(ends) = waits.iter().position(|(_, holder)| waits.iter().all(|(waiter, _)| waiter != holder)) {
        waits.swap_remove(ends);
    }
    !waits.is_empty()
}

fn is_clean(s: &State) -> bool {
    s.shards.iter().all(|shard| shard.prepared.is_empty() && shard.decisions.is_empty())
}

pub(super) fn answer(s: &State, request: &Request) -> Option<Outcome> {
    s.network.answers(request.id).next()
}

pub(super) fn logged(s: &State, request: &Request) -> Option<Outcome> {
    find(&s.shards[usize::from(request.coordinator)].sessions, &request.id)
}
