//! Checks the operations of all clients against the specification.
//!
//! One order of the operations must explain all answers, including those of watches and stale reads, and the end of
//! each lease. If there is none, the search is repeated with fewer requirements, to name the first one that fails,
//! and then with fewer answers, to name the first one that no order explains.

mod coverage;
mod object;
#[cfg(test)]
mod tests;

pub(crate) use coverage::{KINDS, LAST_VOTER, refuses_last_voter};

use crate::recording::{Completion, Operation, Recording, violation};
use crate::specification::{State, is_valid};
use object::{Object, Step, is_stale, renewed_lease};
use proofmark_conform::history::{History, Linearizability, OperationId, Sequential, linearize};
use proofmark_conform::links::Link;
use proofmark_conform::outcome::{ConformVerdict, Conformance, FoundDivergence};
use proofmark_impl::kv::{Rejection, Request};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A set of requirements. Each includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Level {
    Linearizable,
    Snapshots,
    StaleReads,
    Watches,
    /// Below this level, leases may end at any time. It comes last because a watch may be the only witness of an end.
    LeaseTimes,
}

/// A step with the times of its invocation and its response.
type Interval<'a> = (Step<'a>, Duration, Option<Duration>);

/// Checks a recording. A violation of safety takes precedence over a lack of progress.
///
/// `evidence` is the property that must kill the planted bug, if there is one. The levels after it are left out: their
/// answers can show the bug in a run in which that property holds, and would end the search for one in which it fails.
pub(crate) fn check(recording: &Recording, evidence: Option<&str>) -> Conformance {
    let level =
        LEVELS.iter().find(|(_, property)| Some(*property) == evidence).map_or(Level::LeaseTimes, |&(it, _)| it);
    let Recording { initial, operations, .. } = recording;
    let answered = operations.iter().filter_map(Operation::answered).count();
    let mut found = Conformance::new("", Link::ClientHistories, 1, answered as u64);
    let failure = recording.failure.clone().map(|failure| FoundDivergence { events: operations.len(), ..failure });
    let failure = misjudged(operations).or(failure);
    let result = Search::new(initial, operations, level).run();
    (found.verdict, found.divergence) = match result {
        Linearizability::NotLinearizable { .. } => {
            (ConformVerdict::Violated, misjudged(operations).or_else(|| diagnose(initial, operations)))
        }
        _ if failure.is_some() => (ConformVerdict::Violated, failure),
        Linearizability::Unknown => (ConformVerdict::Incomplete, None),
        Linearizability::Linearizable(_) => (ConformVerdict::Ok, None),
    };
    found.witnessed = coverage::count(operations);
    found
}

/// Returns the first request that was refused although it is valid, or answered although it is not.
fn misjudged(operations: &[Operation]) -> Option<FoundDivergence> {
    let index = operations.iter().position(|operation| match operation.completion {
        Completion::Invalid => is_valid(&operation.request),
        Completion::Answered(..) => !is_valid(&operation.request),
        Completion::Pending | Completion::Failed => false,
    })?;
    Some(FoundDivergence { events: index + 1, ..violation(VALIDITY, &operations[index]) })
}

/// Returns the violation of the weakest level that fails.
fn diagnose(initial: &State, operations: &[Operation]) -> Option<FoundDivergence> {
    let is_violated = |operations: &[Operation], level| {
        matches!(Search::new(initial, operations, level).run(), Linearizability::NotLinearizable { .. })
    };
    let (level, property) = LEVELS.into_iter().find(|&(level, _)| is_violated(operations, level))?;
    // The answers of weaker levels have an order, so they all stay. The last level has no answers of its own.
    let is_suspect = |operation| level_of(operation).is_some_and(|own| own == level || level == Level::LeaseTimes);
    let mut suspects: Vec<_> = (0..operations.len())
        .filter(|&index| operations[index].answered().is_some() && is_suspect(&operations[index]))
        .collect();
    suspects.sort_by_key(|&index| operations[index].answered());
    // A further answer never repairs a history, so a binary search finds the first one that no order explains.
    let positions: Vec<_> = (0..suspects.len()).collect();
    let first = positions.partition_point(|&last| !is_violated(&without(operations, &suspects[last + 1..]), level));
    let blamed = *suspects.get(first)?;
    let (before, with) = (without(operations, &suspects[first..]), without(operations, &suspects[first + 1..]));
    let reason = Search::new(initial, &with, level).reason(&with[blamed], &Search::new(initial, &before, level))?;
    let operation = &operations[blamed];
    Some(FoundDivergence {
        explanation: Some(format!("“{property}” is violated: {reason}")),
        events: operations.iter().filter(|other| other.invoked <= operation.invoked).count(),
        ..violation(property, operation)
    })
}

/// Returns a history without some answers, which are given in the order of their arrival. An operation that had begun
/// when the first of them arrived becomes pending, and a later one never happens.
fn without(operations: &[Operation], answers: &[usize]) -> Vec<Operation> {
    let end = answers.first().and_then(|&index| operations[index].answered());
    let mut operations = operations.to_vec();
    for &index in answers {
        let has_begun = Some(operations[index].invoked) <= end;
        operations[index].completion = if has_begun { Completion::Pending } else { Completion::Failed };
    }
    operations
}

/// The search for an order at one level.
struct Search<'a> {
    object: Object<'a>,
    history: History<Step<'a>, ()>,
}

impl<'a> Search<'a> {
    fn new(initial: &State, operations: &'a [Operation], level: Level) -> Self {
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
        Self { object: Object::new(initial, &calls), history }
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

    /// Explains why this search fails, given the one that lacks only the `blamed` answer.
    fn reason(&self, blamed: &Operation, before: &Search<'_>) -> Option<String> {
        let Linearizability::NotLinearizable { stuck } = self.run() else { return None };
        let state = self.states(&stuck.prefix).pop()?;
        let Linearizability::Linearizable(order) = before.run() else {
            return Some("no order explains the answers up to this one, but an earlier one may be wrong".to_owned());
        };
        let is_contradicted =
            |other: &State| other.revision > state.revision && self.object.contradiction(other).is_some();
        let reached = format!("the longest order of the operations ends at revision {}", state.revision);
        let contradicted = before.states(&order).into_iter().find(is_contradicted);
        let detail = match (contradicted, self.history.operation(stuck.overdue)?) {
            (Some(State { revision, events, .. }), _) => {
                format!("in an order of the earlier answers, revision {revision} has the changes {events:?}")
            }
            (None, &Step::Call(call)) if std::ptr::eq(call, blamed) && level_of(call) == Some(Level::Linearizable) => {
                format!("{reached}, where the answer is {:?}", state.execute(&call.request, call.outcome()).1)
            }
            (None, Step::Call(_)) => reached,
            (None, Step::Expiry { renewal, .. }) => format!("{reached}, where this lease cannot end: {renewal}"),
        };
        Some(format!("this is the first answer that no order explains; {detail}"))
    }
}

/// Returns the first level that checks an operation.
fn level_of(operation: &Operation) -> Option<Level> {
    match (&operation.request, &operation.completion) {
        (_, Completion::Failed | Completion::Invalid) => None,
        (Request::Snapshot, _) => Some(Level::Snapshots),
        (Request::Watch(_) | Request::WatchWithPrevious(_), _) => Some(Level::Watches),
        (Request::ClientUrls { serializable: true }, _) => Some(Level::StaleReads),
        (request, _) if is_stale(request) => Some(Level::StaleReads),
        _ => Some(Level::Linearizable),
    }
}

/// Returns the expiries of leases as operations, one for each grant or renewal that may be the last of its lease. It is
/// invoked when the time to live has passed since the invocation of that request, and has completed when a client misses
/// the lease. Clients can use an identifier again, so it may have several.
fn expiries(operations: &[Operation], level: Level) -> Vec<Interval<'_>> {
    let (mut renewals, mut misses) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::<_, Vec<_>>::new());
    for operation in operations {
        if let Some(lease) = renewed_lease(operation) {
            renewals.entry(lease.id).or_default().push((operation, lease.ttl_ms));
        } else if let Some(Err(Rejection::LeaseNotFound(lease))) = operation.outcome() {
            misses.entry(*lease).or_default().push(operation);
        }
    }
    let mut expiries = Vec::new();
    for (&lease, renewals) in &renewals {
        for &(renewal, ttl_ms) in renewals {
            if is_renewed(renewal, renewals.iter().map(|&(other, _)| other)) {
                continue;
            }
            let earliest = renewal.invoked + Duration::from_millis(if level >= Level::LeaseTimes { ttl_ms } else { 0 });
            let later = misses.get(&lease).into_iter().flatten().filter(|miss| renewal.precedes(miss));
            let latest = later.filter_map(|miss| miss.answered()).min();
            // A lease that is missed earlier must have been revoked.
            if latest.is_none_or(|latest| latest >= earliest) {
                expiries.push((Step::Expiry { lease, renewal }, earliest, latest));
            }
        }
    }
    expiries
}

/// Returns whether a renewal of the same lease follows, given all grants and renewals of its identifier.
fn is_renewed<'a>(renewal: &Operation, all: impl Iterator<Item = &'a Operation> + Clone) -> bool {
    let is_grant = |operation: &&Operation| !matches!(operation.request, Request::LeaseKeepAlive(_));
    let Some(next) = all.clone().find(|next| !is_grant(next) && renewal.precedes(next)) else { return false };
    all.filter(is_grant).all(|grant| std::ptr::eq(grant, renewal) || grant.precedes(renewal) || next.precedes(grant))
}

pub(crate) const LINEARIZABLE: &str = "operations are linearizable";
pub(crate) const LEASES_LAST: &str = "leases never end early";
const VALIDITY: &str = "exactly the invalid requests are refused";
pub(crate) const SNAPSHOTS: &str = "a snapshot holds the store at one revision";
const STALE_READS: &str = "stale reads return a past revision";
pub(crate) const WATCHES: &str = "watches return exactly the changes";

const LEVELS: [(Level, &str); 5] = [
    (Level::Linearizable, LINEARIZABLE),
    (Level::Snapshots, SNAPSHOTS),
    (Level::StaleReads, STALE_READS),
    (Level::Watches, WATCHES),
    (Level::LeaseTimes, LEASES_LAST),
];
/// The limit of one search.
const CONFIGURATIONS: u64 = 1_000_000;
