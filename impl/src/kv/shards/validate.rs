//! The requests and messages that a node with shards refuses.

use super::bundle::{Item, Target};
use super::{Answer, ShardId, route};
use crate::kv::{Call, PutRequest, Request, RequestOp};

/// Returns the reason why a call is not supported, and what to do instead.
pub(super) fn unsupported(Call { session, request }: &Call) -> Option<&'static str> {
    let has_lease = |op: &RequestOp| matches!(op, RequestOp::Put(PutRequest { lease: 1.., .. }));
    match request.unrestricted() {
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
        Request::RangeAt { .. } => Some("a cluster with shards has no common revision to read at; use `Range`"),
        // The control group checks this one. Any other restricted request uses a lease.
        Request::Lock(_) => None,
        _ if matches!(**request, Request::Restricted(_)) => Some(NO_LEASES),
        Request::SetClientUrl { url: Some(_), .. } => {
            Some("a cluster with shards has no HTTP API; start the node without it")
        }
        _ => None,
    }
}

/// Returns whether the leader of a shard executes a request.
pub(super) fn is_for_shards(request: &Request) -> bool {
    matches!(
        request,
        Request::Range(_)
            | Request::Put(_)
            | Request::DeleteRange(_)
            | Request::Txn(_)
            | Request::Watch(_)
            | Request::WatchWithPrevious(_)
            | Request::Snapshot
    )
}

/// Returns whether a node of a cluster with this many shards could have sent an item. Other items are ignored.
pub(super) fn is_possible(item: &Item, shards: u16) -> bool {
    let exists = |shard: &ShardId| shard.0 < shards;
    match item {
        // Other calls could overwrite the placement.
        Item::Forward { to: Target::Control, call, .. } => {
            matches!(*call.request, Request::SessionOpen | Request::SessionClose(_))
        }
        Item::Forward { to: Target::Shard(shard), call, .. } => {
            is_for_shards(&call.request) && unsupported(call).is_none() && route(&call.request, shards) == *shard
        }
        // A backup must not lack a shard.
        Item::Answer { answer: Answer::Pinned { nodes, .. }, .. } => nodes.len() == usize::from(shards),
        Item::Transaction { from, to, .. } => exists(from) && exists(to),
        Item::Raft { shard, .. } | Item::FindLeader(shard) | Item::Leader(shard, _) | Item::Moved { shard, .. } => {
            exists(shard)
        }
        Item::Control(_) | Item::Answer { .. } | Item::Announce(_) | Item::Backup(_) => true,
    }
}

const NO_LEASES: &str =
    "a cluster with shards has no leases; use the lock service for what must end with a client, or delete the keys";
