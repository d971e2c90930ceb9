//! The kinds of answer without which L5 is vacuous.

use crate::recording::{Completion, Counts, Operation};
use crate::workload::NO_LEASES;
use proofmark_impl::kv::{Rejection, Request, Response};

/// Counts the operations of each kind.
pub(super) fn count(operations: &[Operation]) -> Counts {
    let mut counts = Counts::new();
    operations.iter().filter_map(kind).for_each(|kind| *counts.entry(kind).or_default() += 1);
    counts
}

/// Returns whether the store has kept its last voter.
pub(crate) fn refuses_last_voter(operation: &Operation) -> bool {
    matches!(operation.outcome(), Some(Err(Rejection::Members(text))) if text.contains("last voter"))
}

fn kind(operation: &Operation) -> Option<&'static str> {
    let outcome = match &operation.completion {
        Completion::Answered(_, outcome) => outcome,
        Completion::Pending => return Some("unknown outcome"),
        Completion::Failed => return Some("definite failure"),
        Completion::Invalid => return Some("invalid request"),
    };
    Some(match (&operation.request, outcome) {
        (Request::Range(range), _) if range.serializable => "stale read",
        (Request::Range(range), _) if range.range.range_end.is_empty() => "get",
        (Request::Range(_), _) => "range",
        (Request::LeaseKeepAlive(_), Ok(_)) => "lease renewal",
        (Request::LeaseRevoke(_), Ok(_)) => "lease revocation",
        (_, Ok(Response::Put { .. })) => "put",
        (_, Ok(Response::DeleteRange(response))) if response.deleted > 0 => "delete",
        (_, Ok(Response::Txn(txn))) if txn.succeeded => "transaction",
        (_, Ok(Response::Txn(_))) => "false comparison",
        (_, Ok(Response::Watch(watch))) if !watch.events.is_empty() => "watch",
        (_, Err(Rejection::Compacted { .. })) => "compacted watch",
        (_, Err(Rejection::LeaseNotFound(id))) if !NO_LEASES.contains(id) => "lease expiry",
        (_, Err(Rejection::LeaseNotFound(_))) => "unknown lease",
        (_, Err(Rejection::QuotaExceeded(_))) => "exceeded quota",
        (Request::MemberAdd { .. }, Ok(_)) => "added member",
        (_, Err(Rejection::Members(_))) => "rejected change of members",
        (Request::Lock(_), Ok(_)) => "unknown session",
        _ => return None,
    })
}

/// The kinds that must occur.
pub(crate) const KINDS: &[&str] = &[
    "get",
    "range",
    "stale read",
    "put",
    "delete",
    "transaction",
    "false comparison",
    "watch",
    "compacted watch",
    "lease renewal",
    "lease revocation",
    "lease expiry",
    "unknown lease",
    "exceeded quota",
    "invalid request",
    "added member",
    "rejected change of members",
];

/// Only the simulator removes so many voters.
pub(crate) const LAST_VOTER: &str = "request to remove the last voter";
