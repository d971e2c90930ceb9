//! The requests that a cluster with shards refuses.

use crate::kv::{Call, PutRequest, Request, RequestOp};

/// Returns the reason why a call is not supported, and what to do instead.
pub(super) fn unsupported(Call { session, request }: &Call) -> Option<&'static str> {
    let has_lease = |op: &RequestOp| matches!(op, RequestOp::Put(PutRequest { lease: 1.., .. }));
    match &**request {
        Request::Put(PutRequest { lease: 1.., .. })
        | Request::LeaseGrant { .. }
        | Request::LeaseGrantId { .. }
        | Request::LeaseRevoke(_)
        | Request::LeaseKeepAlive(_)
        | Request::LeaseTimeToLive(_)
        | Request::LeaseDetails { .. }
        | Request::LeaseList => Some(NO_LEASES),
        Request::Txn(txn) if txn.success.iter().chain(&txn.failure).any(has_lease) => Some(NO_LEASES),
        Request::Put(_) | Request::DeleteRange(_) | Request::Txn(_) if session.is_none() && request.writes() => {
            Some("a cluster with shards repeats writes, so they need a session; open one with `SessionOpen`")
        }
        Request::Watch(watch) | Request::WatchWithPrevious(watch) if !watch.range.range_end.is_empty() => {
            Some("a cluster with shards cannot watch a range, since each shard has its own revision; watch single keys")
        }
        Request::Transact(_) => Some("a cluster with shards does not support `Transact`; use `Txn`"),
        Request::SetClientUrl { url: Some(_), .. } => {
            Some("a cluster with shards has no HTTP API; start the node without it")
        }
        _ => None,
    }
}

const NO_LEASES: &str =
    "a cluster with shards has no leases; use the lock service for what must end with a client, or delete the keys";
