//! The answer to `Shards`. The order of fields is part of the wire format.

use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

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
