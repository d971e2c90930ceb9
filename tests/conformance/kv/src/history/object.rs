//! The specification as an object for the linearizability checker.
//!
//! Watches and stale reads describe past revisions. They are compared when the search creates such a revision, so that
//! they also decide which pending writes took effect, and in which order leases expired.

use crate::recording::{Completion, Operation};
use crate::specification::{SnapshotFile, State, covers};
use proofmark_conform::history::Sequential;
use proofmark_impl::kv::{
    LeaseResponse, Op, OpResult, Rejection, Request, Response, ResponseOp, Transaction, TransactionResult,
    WatchRequest, WatchResponse,
};
use std::collections::{BTreeMap, BTreeSet};

/// The specification, and the facts that a history states about revisions.
#[derive(Default)]
pub(super) struct Object<'a> {
    initial: State,
    /// The watches and stale reads that describe each revision.
    observers: BTreeMap<u64, Vec<&'a Operation>>,
    /// The revisions that answered writes have created. No other step can create them, which keeps the search short.
    claimed: BTreeSet<u64>,
    /// The latest revision that any answer may depend on. A pending write after it would explain nothing.
    latest: u64,
}

/// An operation of a client or of the store itself.
#[derive(Clone, Copy)]
pub(super) enum Step<'a> {
    Call(&'a Operation),
    /// A lease ends after this grant or renewal, unless it was revoked or renewed again.
    Expiry {
        lease: u64,
        renewal: &'a Operation,
    },
}

impl<'a> Object<'a> {
    pub(super) fn new(initial: &State, calls: &[&'a Operation]) -> Self {
        let mut object = Self { initial: initial.clone(), ..Self::default() };
        // Each call accounts for at most one revision.
        let possible = calls.len() as u64 + 1;
        for &call in calls {
            let Some(revision) = revision_of(call) else { continue };
            object.latest = object.latest.max(revision);
            object.claimed.extend(changes_keys(call).then_some(revision));
            let first = match (watch_of(&call.request), call.response()) {
                (Some(watch), Some(_)) => watch.start_revision,
                _ if is_stale(&call.request) => revision,
                _ => continue,
            };
            (first..=revision.min(possible)).for_each(|at| object.observers.entry(at).or_default().push(call));
        }
        if ends_without_revision(calls) {
            object.latest = u64::MAX;
        }
        object
    }

    /// Returns a watch or a stale read that describes the revision of a state differently.
    pub(super) fn contradiction(&self, state: &State) -> Option<&'a Operation> {
        self.observers.get(&state.revision)?.iter().copied().find(|call| match (&call.request, call.response()) {
            (Request::Watch(watch), Some(Response::Watch(response))) => {
                let seen = response.events.iter().filter(|event| event.kv().mod_revision == state.revision);
                seen.ne(state.events.iter().filter(|event| covers(&watch.range, event.kv())))
            }
            (Request::WatchWithPrevious(watch), Some(Response::WatchWithPrevious(response, previous))) => {
                let seen = response.events.iter().zip(previous);
                let changes = state.events.iter().zip(&state.previous);
                let seen = seen.filter(|(event, _)| event.kv().mod_revision == state.revision);
                previous.len() != response.events.len()
                    || seen.ne(changes.filter(|(event, _)| covers(&watch.range, event.kv())))
            }
            (request, _) if is_stale(request) => Some(&state.execute(request, None).1) != call.outcome(),
            _ => true,
        })
    }

    fn after_call(&self, state: &State, call: &Operation) -> Option<State> {
        let is_past = || revision_of(call).is_some_and(|revision| revision <= state.revision);
        let is_allowed = match (watch_of(&call.request), call.outcome()) {
            (Some(watch), Some(Ok(Response::Watch(response) | Response::WatchWithPrevious(response, _)))) => {
                is_ordered(watch.start_revision, response)
                    && (is_past() || response.next_revision == watch.start_revision)
            }
            (Some(watch), Some(Err(Rejection::Compacted { oldest }))) => watch.start_revision < *oldest && is_past(),
            (Some(_), _) => false,
            _ if is_stale(&call.request) => is_past() && revision_of(call) > Some(0),
            _ => return self.after_execution(state, call),
        };
        // No step creates the first revision, so its observers are compared here.
        (is_allowed && self.contradiction(&self.initial).is_none()).then(|| state.clone())
    }

    fn after_execution(&self, state: &State, call: &Operation) -> Option<State> {
        let renewed = renewed_lease(call);
        let assumed = renewed.map(|lease| Ok(Response::Lease(lease)));
        let (mut next, outcome) = state.execute(&call.request, call.outcome().or(assumed.as_ref()));
        if let Some(lease) = renewed.filter(|_| outcome.is_ok()).and_then(|lease| next.leases.get_mut(&lease.id)) {
            lease.renewed = call.invoked;
        }
        let is_visible =
            next.revision <= self.latest || renewed.is_some() || matches!(call.request, Request::LeaseRevoke(_));
        call.outcome().map_or(is_visible, |observed| *observed == outcome).then_some(next)
    }
}

impl<'a> Sequential for Object<'a> {
    type State = State;
    type Operation = Step<'a>;
    /// A step contains its response.
    type Response = ();

    fn initial(&self) -> State {
        self.initial.clone()
    }

    fn after(&self, state: &State, step: &Step<'a>, completed: Option<&()>) -> Option<State> {
        let (next, has_claim) = match *step {
            Step::Call(call) => (self.after_call(state, call)?, changes_keys(call)),
            Step::Expiry { lease, renewal } => match state.leases.get(&lease) {
                Some(held) if held.renewed == renewal.invoked => {
                    (state.execute(&Request::LeaseRevoke(lease), None).0, false)
                }
                _ => return completed.map(|()| state.clone()),
            },
        };
        let is_free = has_claim || !self.claimed.contains(&next.revision);
        (next.revision == state.revision || is_free && self.contradiction(&next).is_none()).then_some(next)
    }

    fn only_reads(&self, step: &Step<'a>, _: Option<&()>) -> bool {
        let Step::Call(call) = step else { return false };
        match (&call.request, call.outcome()) {
            (_, Some(Err(_))) => true,
            (
                Request::LeaseGrant { .. }
                | Request::LeaseGrantId { .. }
                | Request::LeaseRevoke(_)
                | Request::SetClientUrl { .. }
                | Request::MemberList
                | Request::MemberAdd { .. }
                | Request::MemberRemove(_)
                | Request::MemberPromote(_),
                _,
            )
            | (Request::LeaseKeepAlive(_), Some(_))
            | (Request::Put(_) | Request::DeleteRange(_) | Request::Txn(_), None) => false,
            (Request::Transact(transaction), None) => !transaction.writes(),
            _ => !changes_keys(call),
        }
    }
}

/// Returns the lease that an operation has granted or renewed, or that a grant without an answer may have created.
pub(super) fn renewed_lease(call: &Operation) -> Option<LeaseResponse> {
    match (&call.request, &call.completion) {
        (_, Completion::Answered(_, Ok(Response::Lease(lease)))) => Some(*lease),
        (&Request::LeaseGrantId { id, ttl_ms }, Completion::Pending) => Some(LeaseResponse { id, ttl_ms }),
        // No client knows this lease, but it counts against the quota. No other lease has this identifier.
        (&Request::LeaseGrant { ttl_ms }, Completion::Pending) => {
            Some(LeaseResponse { id: 1 << 62 | (call.invoked.as_nanos() as u64) << 8 | call.client as u64, ttl_ms })
        }
        _ => None,
    }
}

/// Returns whether a request reads the keys at any past revision.
pub(super) fn is_stale(request: &Request) -> bool {
    match request {
        Request::Range(range) => range.serializable,
        Request::Transact(transaction) => transaction.serializable,
        _ => false,
    }
}

fn watch_of(request: &Request) -> Option<&WatchRequest> {
    if let Request::Watch(watch) | Request::WatchWithPrevious(watch) = request { Some(watch) } else { None }
}

/// Returns whether an answer depends on the keys but has no revision, and no later operation shows one.
fn ends_without_revision(calls: &[&Operation]) -> bool {
    let lacks_revision = |call: &&&Operation| {
        matches!(
            call.outcome(),
            Some(Ok(Response::LeaseDetails(_)) | Err(Rejection::QuotaExceeded(_) | Rejection::KeyNotFound))
        )
    };
    let is_current = |call: &&&Operation| watch_of(&call.request).is_none() && !is_stale(&call.request);
    let shown =
        calls.iter().filter(is_current).filter(|call| revision_of(call).is_some()).map(|call| call.invoked).max();
    calls.iter().filter(lacks_revision).filter_map(|call| call.answered()).any(|answered| Some(answered) >= shown)
}

/// Returns the latest revision that an answer describes.
fn revision_of(call: &Operation) -> Option<u64> {
    match call.outcome()? {
        Ok(Response::Put { revision }) => Some(*revision),
        Ok(Response::Range(response)) => Some(response.revision),
        Ok(Response::DeleteRange(response)) => Some(response.revision),
        Ok(Response::Txn(response)) => Some(response.revision),
        Ok(Response::Status(response)) => Some(response.revision),
        Ok(Response::Transact(result)) => Some(result.revision),
        Ok(Response::Snapshot(part)) => SnapshotFile::read(&part.blob).map(|file| file.revision()),
        Ok(Response::Watch(response) | Response::WatchWithPrevious(response, _)) => {
            response.next_revision.checked_sub(1)
        }
        Err(Rejection::Compacted { oldest }) => oldest.checked_sub(1),
        _ => None,
    }
}

/// Returns whether an answer says that its request has created a revision.
fn changes_keys(call: &Operation) -> bool {
    match (&call.request, call.response()) {
        (_, Some(Response::Put { .. })) => true,
        (_, Some(Response::DeleteRange(response))) => response.deleted > 0,
        (_, Some(Response::Txn(txn))) => {
            txn.responses.iter().any(|op| matches!(op, ResponseOp::Put | ResponseOp::DeleteRange(1..)))
        }
        (Request::Transact(transaction), Some(Response::Transact(result))) => {
            executed(transaction, result).into_iter().any(|pair| match pair {
                (Op::Delete(_), OpResult::Keys(keys)) => keys.count > 0,
                (op, _) => matches!(op, Op::Put(_)),
            })
        }
        _ => false,
    }
}

/// Returns the operations that a transaction has executed according to its answer, at all depths, with their results.
pub(super) fn executed<'a>(transaction: &'a Transaction, result: &'a TransactionResult) -> Vec<(&'a Op, &'a OpResult)> {
    let mut all = Vec::new();
    for pair in if result.succeeded { &transaction.success } else { &transaction.failure }.iter().zip(&result.results) {
        all.push(pair);
        if let (Op::Txn(nested), OpResult::Txn(result)) = pair {
            all.extend(executed(nested, result));
        }
    }
    all
}

/// Returns whether the events of a watch are in order, and within the revisions that it covers.
fn is_ordered(start: u64, WatchResponse { events, next_revision }: &WatchResponse) -> bool {
    let mut revisions = events.iter().map(|event| event.kv().mod_revision);
    start <= *next_revision
        && revisions.clone().is_sorted()
        && revisions.all(|revision| (start.max(1)..*next_revision).contains(&revision))
}
