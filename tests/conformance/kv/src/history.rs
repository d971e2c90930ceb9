//! L5: checks the operations of all clients against the specification.
//!
//! One order of the operations must explain all answers, including those of watches and stale reads, and the end of
//! each lease. If there is none, the search is repeated with fewer requirements, to name the first one that fails.

mod coverage;
mod object;
#[cfg(test)]
mod tests;

pub(crate) use coverage::KINDS;

use crate::recording::{Completion, Operation, Recording, violation};
use crate::specification::State;
use object::{Object, Step};
use proofmark_conform::history::{History, Linearizability, OperationId, Sequential, Stuck, linearize};
use proofmark_conform::links::Link;
use proofmark_conform::outcome::{ConformVerdict, Conformance, FoundDivergence};
use proofmark_impl::kv::{Rejection, Request, Response};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A set of requirements. Each includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Level {
    Linearizable,
    StaleReads,
    Watches,
    /// Below this level, leases may end at any time. It comes last because a watch may be the only witness of an end.
    LeaseTimes,
}

/// A step with the times of its invocation and its response.
type Interval<'a> = (Step<'a>, Duration, Option<Duration>);

/// Checks a recording. A violation of safety takes precedence over a lack of progress.
pub(crate) fn check(recording: &Recording) -> Conformance {
    let operations = &recording.operations;
    let answered = operations.iter().filter_map(Operation::answered).count();
    let mut found = Conformance::new("", Link::L5, 1, answered as u64);
    let failure = recording.failure.clone().map(|failure| FoundDivergence { events: operations.len(), ..failure });
    let result = Search::new(operations, Level::LeaseTimes).run();
    (found.verdict, found.divergence) = match result {
        Linearizability::NotLinearizable { .. } => (ConformVerdict::Violated, diagnose(operations)),
        _ if failure.is_some() => (ConformVerdict::Violated, failure),
        Linearizability::Unknown => (ConformVerdict::Incomplete, None),
        Linearizability::Linearizable(_) => (ConformVerdict::Ok, None),
    };
    found.witnessed = coverage::count(operations);
    found
}

/// Returns the violation of the weakest level that fails.
fn diagnose(operations: &[Operation]) -> Option<FoundDivergence> {
    let mut states = Vec::new();
    for (level, property) in LEVELS {
        let search = Search::new(operations, level);
        match search.run() {
            Linearizability::Linearizable(order) => states = search.states(&order),
            Linearizability::Unknown => {}
            Linearizability::NotLinearizable { stuck } => {
                // The order of the level before shows which watch or stale read is wrong.
                let wrong = states.iter().find_map(|state| {
                    let reason = format!("revision {} has the changes {:?}", state.revision, state.events);
                    Some((search.object.contradiction(state)?, reason))
                });
                let (operation, reason) = wrong.or_else(|| search.obstacle(&stuck))?;
                return Some(FoundDivergence {
                    explanation: Some(format!("“{property}” is violated: {reason}")),
                    events: operations.iter().filter(|other| other.invoked <= operation.invoked).count(),
                    ..violation(property, operation)
                });
            }
        }
    }
    None
}

/// The search for an order at one level.
struct Search<'a> {
    object: Object<'a>,
    history: History<Step<'a>, ()>,
}

impl<'a> Search<'a> {
    fn new(operations: &'a [Operation], level: Level) -> Self {
        let calls: Vec<_> = operations.iter().filter(|call| level_of(call).is_some_and(|own| own <= level)).collect();
        let intervals = calls.iter().map(|&call| (Step::Call(call), call.invoked, call.answered()));
        let mut intervals: Vec<_> = intervals.chain(expiries(operations, level)).collect();
        intervals.sort_by_key(|&(_, invoked, _)| invoked);
        let (mut history, mut open) = (History::new(), BTreeSet::<(Duration, OperationId)>::new());
        for (step, invoked, answered) in intervals {
            // Equal times count as concurrent.
            for (_, id) in open.extract_if(.., |&(answered, _)| answered < invoked) {
                history.respond(id, ());
            }
            let id = history.invoke(step);
            open.extend(answered.map(|answered| (answered, id)));
        }
        for (_, id) in open {
            history.respond(id, ());
        }
        Self { object: Object::new(&calls), history }
    }

    fn run(&self) -> Linearizability {
        linearize(&self.object, &self.history, CONFIGURATIONS)
    }

    /// Returns the initial state and the state after each step of an order.
    fn states(&self, order: &[OperationId]) -> Vec<State> {
        let mut steps = order.iter().filter_map(|&id| self.history.operation(id));
        std::iter::successors(Some(self.object.initial()), |state| self.object.after(state, steps.next()?, None))
            .collect()
    }

    /// Returns the operation that cannot be ordered, and the reason.
    fn obstacle(&self, stuck: &Stuck) -> Option<(&'a Operation, String)> {
        let state = self.states(&stuck.prefix).pop()?;
        let reached = format!("the longest order of the operations ends at revision {}", state.revision);
        Some(match *self.history.operation(stuck.overdue)? {
            Step::Call(call) if level_of(call) == Some(Level::Linearizable) => {
                (call, format!("{reached}, where the answer is {:?}", state.execute(&call.request, call.response()).1))
            }
            Step::Call(call) => (call, format!("{reached}, where this answer is impossible")),
            Step::Expiry { renewal, .. } => (renewal, format!("{reached}, where this lease cannot end")),
        })
    }
}

/// Returns the first level that checks an operation.
fn level_of(operation: &Operation) -> Option<Level> {
    match (&operation.request, &operation.completion) {
        (_, Completion::Failed)
        | (Request::MemberAdd { .. } | Request::MemberRemove(_) | Request::MemberList | Request::MoveLeader(_), _)
        // No client knows this lease, so none can observe it.
        | (Request::LeaseGrant { .. }, Completion::Pending) => None,
        (Request::Watch(_), _) => Some(Level::Watches),
        (Request::Range(range), _) if range.serializable => Some(Level::StaleReads),
        _ => Some(Level::Linearizable),
    }
}

/// Returns the expiry of each lease as an operation. It is invoked when the time to live has passed since the
/// invocation of the last successful renewal, and has completed when a client misses the lease.
fn expiries(operations: &[Operation], level: Level) -> impl Iterator<Item = Interval<'_>> {
    let (mut renewals, mut missed) = (BTreeMap::new(), BTreeMap::new());
    for operation in operations {
        match &operation.completion {
            Completion::Answered(_, Ok(Response::Lease(lease))) => {
                let ttl = Duration::from_millis(if level >= Level::LeaseTimes { lease.ttl_ms } else { 0 });
                renewals.insert(lease.id, (operation, operation.invoked + ttl));
            }
            Completion::Answered(at, Err(Rejection::LeaseNotFound(lease))) if renewals.contains_key(lease) => {
                missed.entry(*lease).or_insert(*at);
            }
            _ => {}
        }
    }
    renewals.into_iter().filter_map(move |(lease, (renewal, earliest))| {
        let latest = missed.get(&lease).copied();
        // A lease that is missed earlier must have been revoked.
        latest.is_none_or(|latest| latest >= earliest).then_some((Step::Expiry { lease, renewal }, earliest, latest))
    })
}

pub(crate) const LINEARIZABLE: &str = "operations are linearizable";
pub(crate) const LEASES_LAST: &str = "leases never end early";
const STALE_READS: &str = "stale reads return a past revision";
pub(crate) const WATCHES: &str = "watches return exactly the changes";

const LEVELS: [(Level, &str); 4] = [
    (Level::Linearizable, LINEARIZABLE),
    (Level::StaleReads, STALE_READS),
    (Level::Watches, WATCHES),
    (Level::LeaseTimes, LEASES_LAST),
];
/// The limit of one search.
const CONFIGURATIONS: u64 = 1_000_000;
