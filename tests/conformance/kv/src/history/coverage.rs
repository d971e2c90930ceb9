//! The kinds of answer without which the check of client histories is vacuous.

use super::object::executed;
use crate::recording::{Completion, Counts, Operation};
use crate::workload::NO_LEASES;
use proofmark_impl::kv::{Op, OpResult, Rejection, Request, Response, SortTarget};

/// Counts the operations of each kind.
pub(super) fn count(operations: &[Operation]) -> Counts {
    let mut counts = Counts::new();
    for operation in operations {
        let ops = match (&operation.request, operation.response()) {
            (Request::Transact(transaction), Some(Response::Transact(result))) => executed(transaction, result),
            _ => Vec::new(),
        };
        for kind in ops.into_iter().filter_map(kind_of_op).chain(kind(operation)) {
            *counts.entry(kind).or_default() += 1;
        }
    }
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
        (Request::Transact(transaction), _) if transaction.serializable => "stale transaction",
        (Request::LeaseGrantId { .. }, Ok(_)) => "chosen lease",
        (_, Err(Rejection::LeaseExists(_))) => "taken lease",
        (_, Err(Rejection::KeyNotFound)) => "nothing to keep",
        (_, Ok(Response::LeaseDetails(lease))) if !lease.keys.is_empty() => "keys of a lease",
        (_, Ok(Response::LeaseList(leases))) if !leases.is_empty() => "list of leases",
        (_, Ok(Response::WatchWithPrevious(_, keys))) if keys.iter().any(Option::is_some) => "watch with previous keys",
        (_, Ok(Response::Snapshot(_))) => "snapshot",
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

fn kind_of_op(pair: (&Op, &OpResult)) -> Option<&'static str> {
    Some(match pair {
        (Op::Txn(nested), _) if nested.conditions.iter().any(|it| !it.range.range_end.is_empty()) => {
            "nested condition on a range"
        }
        (Op::Put(put), _) if put.value.is_none() => "kept value",
        (Op::Put(put), _) if put.lease.is_none() => "kept lease",
        (Op::Put(_) | Op::Delete(_), OpResult::Keys(keys)) if !keys.kvs.is_empty() => "previous key",
        (Op::Range(read), OpResult::Keys(keys)) if keys.more && read.sort_by != SortTarget::Key => "sorted page",
        (Op::Range(_), OpResult::Keys(keys)) if !keys.more && (1..keys.count).contains(&(keys.kvs.len() as u64)) => {
            "filtered range"
        }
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
    "nested condition on a range",
    "kept value",
    "kept lease",
    "nothing to keep",
    "previous key",
    "sorted page",
    "filtered range",
    "stale transaction",
    "chosen lease",
    "taken lease",
    "keys of a lease",
    "list of leases",
    "watch with previous keys",
    "snapshot",
];

/// Only the simulator removes so many voters.
pub(crate) const LAST_VOTER: &str = "request to remove the last voter";
