//! Shrinks a diverging run. It first looks for a system with fewer nodes and requests that diverges in the same way,
//! and then deletes events.

use super::runs::{Built, Plan, build, run};
use super::{
    EXPLAINED, LINEARIZABLE, Link, Linked, QUIESCENCE, Shrunk, divergence_of, draw_history, judge_history, judge_trace,
    observe,
};
use crate::cluster::{Event, State, System};
use crate::outcome::FoundDivergence;
use proofmark_check::counterexample_file;
use proofmark_check::internal::compact;
use proofmark_check::shrink::{self, Schedule};
use proofmark_check::{Counterexample, Step};
use proofmark_core::Core;
use proofmark_vocabulary::{Constant, Domain, Model, Value};

type Events<S> = Vec<Event<<S as System>::Core>>;

/// The divergence that a smaller run must still show.
#[derive(Clone, Copy)]
pub(super) struct TargetFailure<'a> {
    pub(super) link: Link,
    pub(super) found: &'a FoundDivergence,
}

/// Returns the smallest counterexample that is found.
pub(super) fn shrink<S: Linked>(plan: &Plan<'_>, seed: u64, target: TargetFailure<'_>) -> Option<Shrunk> {
    // An endless run has no last event.
    if target.found.evidence == QUIESCENCE {
        return None;
    }
    let first = build::<S>(&S::simulated(seed), plan).ok()?;
    let (built, events) = smaller_system::<S>(plan, target).unwrap_or_else(|| {
        let run = run(first, seed);
        (run.built, run.events)
    });
    let events = shrink_events(events, |events| still_diverges(&built, events, target));
    Some(to_counterexample(&built, plan, &events, target))
}

/// Returns a smaller system that diverges in the same way, with the events of its run. Tries the smallest values of the
/// size constants first.
fn smaller_system<S: Linked>(plan: &Plan<'_>, target: TargetFailure<'_>) -> Option<(Built<S>, Events<S>)> {
    sizes(&S::constants(), S::sizes()).into_iter().find_map(|sizes| {
        (0..SEEDS_PER_SIZE).find_map(|seed| {
            let changes: Vec<_> = S::simulated(seed).into_iter().chain(sizes.iter().cloned()).collect();
            let run = run(build::<S>(&changes, plan).ok()?, seed);
            let found = run.judge(&[target.link]).divergences.remove(&target.link);
            let is_same = found.is_some_and(|found| found.evidence == target.found.evidence);
            is_same.then_some((run.built, run.events))
        })
    })
}

/// Returns the small values of the constants with these names, smallest first.
fn sizes(constants: &[Constant], names: &[&str]) -> Vec<Vec<(&'static str, Value)>> {
    let mut all: Vec<Vec<(&'static str, i64)>> = vec![Vec::new()];
    for constant in constants.iter().filter(|constant| names.contains(&constant.name)) {
        let Domain::Integer(least, most) = constant.domain else { continue };
        let values = least.max(1)..=most.min(least.max(1) + MAX_GROWTH);
        let grown = all.iter().flat_map(|sizes| values.clone().map(|n| [&sizes[..], &[(constant.name, n)]].concat()));
        all = grown.collect();
    }
    compact::sort_by_key(&mut all, |sizes| sizes.iter().map(|(_, n)| n).sum::<i64>());
    all.into_iter().map(|sizes| sizes.into_iter().map(|(name, n)| (name, Value::from(n))).collect()).collect()
}

/// Deletes events as long as the rest diverges in the same way. `still_diverges` returns those events that can happen, up
/// to the one that diverges.
pub(crate) fn shrink_events<E: Clone>(events: Vec<E>, still_diverges: impl Fn(&[E]) -> Option<Vec<E>>) -> Vec<E> {
    let mut events = still_diverges(&events).unwrap_or(events);
    shrink::shrink(&mut events, Schedule::FromHalves, |rest| still_diverges(&rest).into());
    events
}

/// Returns the possible events up to the one that diverges, or `None` if none diverges in the same way.
fn still_diverges<S: Linked>(
    built: &Built<S>,
    events: &[Event<S::Core>],
    target: TargetFailure<'_>,
) -> Option<Vec<Event<S::Core>>> {
    let (states, mut events) = follow(built, events);
    let observation = observe::<S>(&built.cluster, &built.mapping, &states, &events);
    if target.link == Link::ClientHistories {
        let found = judge_history::<S>(&built.cluster.system().service(), &observation).err()?;
        return found.certain.then_some(events);
    }
    let found = judge_trace::<S>(&built.mapping, &observation).err()?;
    // Its event is the last one; the nodes' starts are lines too.
    events.truncate((found.at + 1).saturating_sub(states[0].nodes.len()));
    (found.certain && found.evidence == target.found.evidence).then_some(events)
}

/// The behaviour that the events make, without those that cannot happen.
fn follow<S: Linked>(built: &Built<S>, events: &[Event<S::Core>]) -> (Vec<State<S::Core>>, Events<S>) {
    let mut states = vec![built.cluster.init_states().swap_remove(0)];
    let mut happened = Vec::new();
    for event in events {
        let last = &states[states.len() - 1];
        if is_enabled(last, event)
            && let Some(next) = built.cluster.next_state(last, event.clone())
        {
            states.push(next);
            happened.push(event.clone());
        }
    }
    (states, happened)
}

/// Returns whether an event can happen. A message that was never sent cannot arrive.
fn is_enabled<C: Core>(state: &State<C>, event: &Event<C>) -> bool {
    match event {
        Event::Receive(envelope) => state.network.contains(envelope),
        Event::Fire(node, timer) => state.node(*node).timers.contains(timer),
        Event::Torn { cause, .. } => is_enabled(state, cause),
        Event::Crash(node) => state.node(*node).core.is_some(),
        Event::Request(..) | Event::Restart(_) => true,
    }
}

/// The counterexample of the system's cluster.
fn to_counterexample<S: Linked>(
    built: &Built<S>,
    plan: &Plan<'_>,
    events: &[Event<S::Core>],
    target: TargetFailure<'_>,
) -> Shrunk {
    let (states, events) = follow(built, events);
    let actions = std::iter::once(None).chain(events.iter().map(Some));
    let steps: Vec<_> = actions.zip(&states).map(|(event, state)| Step::of(&built.cluster, event, state)).collect();
    let observation = observe::<S>(&built.cluster, &built.mapping, &states, &events);
    let (property, kind, found) = if target.link == Link::ClientHistories {
        let failure = judge_history::<S>(&built.cluster.system().service(), &observation).err();
        (LINEARIZABLE, "history", failure.map(|failure| FoundDivergence::new(LINEARIZABLE, None, failure.why)))
    } else {
        let mismatch = judge_trace::<S>(&built.mapping, &observation).err();
        (EXPLAINED, "trace", mismatch.map(|mismatch| divergence_of(*mismatch)))
    };
    let FoundDivergence { explanation, mismatch, .. } = found.unwrap_or_else(|| target.found.clone());
    let check_request = plan.request(S::NAME, S::bounds()[0].name, built.constants.clone());
    let found = Counterexample { steps, back_to: None, explanation };
    let kept = counterexample_file::keep(&check_request, property, kind, found);
    let drawing = (target.link == Link::ClientHistories)
        .then(|| draw_history::<S>(&built.cluster.system().service(), &observation));
    Shrunk { kept, mismatch, drawing: drawing.flatten() }
}

/// Number of seeds that are tried for each smaller system.
const SEEDS_PER_SIZE: u64 = 40;
/// Maximum amount by which a size constant exceeds its minimum in the search for a smaller system.
const MAX_GROWTH: i64 = 3;
