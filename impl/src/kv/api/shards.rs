//! The requests and answers of a store with shards. The order of fields is part of the wire format.

use super::{KeyRange, KeyValue};
use crate::replicated::Bytes;
use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A node's view of the shards.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ShardsResponse {
    /// The node.
    pub id: NodeId,
    /// The shards, in order. A node that joins has none until it has learned the placement.
    pub shards: Vec<ShardStatus>,
    /// The failure domains that members have announced. An empty one means that the node is a domain of its own.
    pub domains: BTreeMap<NodeId, String>,
    /// The members that are removed as soon as their replicas have moved.
    pub draining: BTreeSet<NodeId>,
}

/// A node's view of one shard.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ShardStatus {
    /// The nodes that have its replicas, or will after the move.
    pub replicas: Vec<NodeId>,
    /// The nodes that keep their replicas until the move is complete.
    pub leaving: Vec<NodeId>,
    /// Whether it is moving.
    pub is_moving: bool,
    /// The node's own replica, if it has one.
    pub replica: Option<ReplicaStatus>,
}

/// The state of one replica of a shard.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ReplicaStatus {
    /// Whether it leads, as far as it knows.
    pub is_leader: bool,
    /// Its term. Of two replicas that lead, the one with the lower term is out of date.
    pub term: u64,
    /// The revision of its store.
    pub revision: u64,
    /// The bytes that count against the quota.
    pub db_size: u64,
    /// The number of transactions that hold locks in it.
    pub prepared: u64,
}

/// A request for the next keys of a range. A scan returns the keys of one shard after those of another.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ScanRequest {
    /// The keys. A later request of the same scan may ask for fewer.
    pub range: KeyRange,
    /// Whether the keys are only counted.
    pub count_only: bool,
    /// The cursor from the last answer, which only the same node knows. Without one, a new scan begins.
    pub cursor: Option<Cursor>,
}

/// Some keys of one shard.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ScanResponse {
    /// The keys in ascending order, unless they are only counted.
    pub kvs: Vec<Arc<KeyValue>>,
    /// Their number.
    pub count: u64,
    /// The place at which the scan continues, unless it is complete.
    pub next: Option<Cursor>,
}

/// A place in a scan.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Cursor {
    /// The epoch and the number of the attempt that has pinned the shards. No other scan of the cluster has them.
    pub(in crate::kv) scan: (u64, u64),
    pub(in crate::kv) shard: u16,
    pub(in crate::kv) key: Bytes,
}
