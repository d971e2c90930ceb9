//! The specification as an object for the linearizability checker.
//!
//! Watches and stale reads describe past revisions. They are compared when the search creates such a revision, so that
//! they also decide which pending writes took effect, and in which order leases expired.

use crate::recording::Operation;
use crate::specification::{State, covers};
use proofmark_conform::history::Sequential;
use proofmark_impl::kv::{LeaseResponse, Rejection, Request, Response, ResponseOp, WatchResponse};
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
    /// A lease ends after its last renewal, unless it was revoked.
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
            let first = match (&call.request, call.response()) {
                (Request::Watch(watch), Some(_)) => watch.start_revision,
                (Request::Range(range), _) if range.serializable => revision,
                _ => continue,
            };
            (first..=revision.min(possible)).for_each(|at| object.observers.entry(at).or_default().push(call));
        }
        if ends_with_full_store(calls) {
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
            (Request::Range(range), Some(Response::Range(response))) => state.read(range) != *response,
            _ => true,
        })
    }

    fn after_call(&self, state: &State, call: &Operation) -> Option<State> {
        let is_past = || revision_of(call).is_some_and(|revision| revision <= state.revision);
        let is_allowed = match (&call.request, call.outcome()) {
            (Request::Watch(watch), Some(Ok(Response::Watch(response)))) => {
                is_ordered(watch.start_revision, response)
                    && (is_past() || response.next_revision == watch.start_revision)
            }
            (Request::Watch(watch), Some(Err(Rejection::Compacted { oldest }))) => {
                watch.start_revision < *oldest && is_past()
            }
            (Request::Watch(_), _) => false,
            (Request::Range(range), _) if range.serializable => is_past() && revision_of(call) > Some(0),
            (request @ &Request::LeaseGrant { ttl_ms }, None) => {
                let answer = Ok(Response::Lease(LeaseResponse { id: unknown_lease(call), ttl_ms }));
                return Some(state.execute(request, Some(&answer)).0);
            }
            (request, observed) => {
                let (next, outcome) = state.execute(request, observed);
                let is_visible = next.revision <= self.latest || matches!(request, Request::LeaseRevoke(_));
                return observed.map_or(is_visible, |observed| *observed == outcome).then_some(next);
            }
        };
        // No step creates the first revision, so its observers are compared here.
        (is_allowed && self.contradiction(&self.initial).is_none()).then(|| state.clone())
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

    fn after(&self, state: &State, step: &Step<'a>, _: Option<&()>) -> Option<State> {
        let (next, has_claim) = match *step {
            Step::Call(call) => (self.after_call(state, call)?, changes_keys(call)),
            Step::Expiry { lease, .. } => (state.execute(&Request::LeaseRevoke(lease), None).0, false),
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
                | Request::LeaseRevoke(_)
                | Request::MemberList
                | Request::MemberAdd { .. }
                | Request::MemberRemove(_)
                | Request::MemberPromote(_),
                _,
            )
            | (Request::Put(_) | Request::DeleteRange(_) | Request::Txn(_), None) => false,
            _ => !changes_keys(call),
        }
    }
}

/// Returns an identifier for the lease of a grant without an answer. No other lease has it.
pub(super) fn unknown_lease(grant: &Operation) -> u64 {
    1 << 62 | (grant.invoked.as_nanos() as u64) << 8 | grant.client as u64
}

/// Returns whether a request exceeds the quota, and no later write shows the revision. A rejection has none.
fn ends_with_full_store(calls: &[&Operation]) -> bool {
    let rejected = calls.iter().filter(|call| matches!(call.outcome(), Some(Err(Rejection::QuotaExceeded(_)))));
    let written = calls.iter().filter(|call| changes_keys(call)).map(|call| call.invoked).max();
    rejected.filter_map(|call| call.answered()).any(|answered| Some(answered) >= written)
}

/// Returns the latest revision that an answer describes.
fn revision_of(call: &Operation) -> Option<u64> {
    match call.outcome()? {
        Ok(Response::Put { revision }) => Some(*revision),
        Ok(Response::Range(response)) => Some(response.revision),
        Ok(Response::DeleteRange(response)) => Some(response.revision),
        Ok(Response::Txn(response)) => Some(response.revision),
        Ok(Response::Status(response)) => Some(response.revision),
        Ok(Response::Watch(response)) => response.next_revision.checked_sub(1),
        Err(Rejection::Compacted { oldest }) => oldest.checked_sub(1),
        _ => None,
    }
}

/// Returns whether an answer says that its request has created a revision.
fn changes_keys(call: &Operation) -> bool {
    match call.response() {
        Some(Response::Put { .. }) => true,
        Some(Response::DeleteRange(response)) => response.deleted > 0,
        Some(Response::Txn(txn)) => {
            txn.responses.iter().any(|op| matches!(op, ResponseOp::Put | ResponseOp::DeleteRange(1..)))
        }
        _ => false,
    }
}

/// Returns whether the events of a watch are in order, and within the revisions that it covers.
fn is_ordered(start: u64, WatchResponse { events, next_revision }: &WatchResponse) -> bool {
    let mut revisions = events.iter().map(|event| event.kv().mod_revision);
    start <= *next_revision
        && revisions.clone().is_sorted()
        && revisions.all(|revision| (start.max(1)..*next_revision).contains(&revision))
}
