//! A node's view of the shards, and its gauges.

use super::Node;
use crate::kv::shards::replica::Replica;
use crate::kv::shards::{Shard, mover};
use crate::kv::{ReplicaStatus, ShardStatus, ShardsResponse};
use crate::replicated::Service;

impl Node {
    /// Returns the node's view of the shards.
    pub fn describe(&self) -> ShardsResponse {
        let shards = self.placement.iter().map(|(shard, replicas)| ShardStatus {
            replicas: replicas.voters.values().copied().collect(),
            leaving: replicas.leaving.values().copied().collect(),
            is_moving: replicas.is_moving,
            replica: self.replicas.get(&shard).map(describe_replica),
        });
        let domains = self.placement.domains.iter().filter_map(|(node, domain)| Some((*node, domain.clone()?)));
        ShardsResponse {
            id: self.settings.id,
            shards: shards.collect(),
            domains: domains.collect(),
            draining: mover::draining(self.control().store()),
        }
    }

    /// Returns the bytes of the node's replicas that count against the quota.
    pub(super) fn size(&self) -> u64 {
        self.sum(|shard| shard.store().size())
    }

    pub(super) fn read_gauges(&self) -> Vec<(&'static str, u64)> {
        let mut gauges = vec![
            ("proofmark_revision", 0),
            ("proofmark_size_bytes", self.size()),
            ("proofmark_quota_bytes", self.settings.limits.quota_bytes),
            ("proofmark_keys", self.sum(|shard| shard.store().keys.len() as u64)),
            ("proofmark_watches", self.replicas.values().map(Replica::watches).sum::<usize>() as u64),
            ("proofmark_shard_replicas", self.replicas.len() as u64),
            ("proofmark_shard_leaders", self.replicas.values().filter(|replica| replica.leads()).count() as u64),
            ("proofmark_shard_moves", self.placement.moves() as u64),
            ("proofmark_largest_shard_bytes", self.shards().map(|shard| shard.store().size()).max().unwrap_or(0)),
            ("proofmark_prepared_transactions", self.sum(|shard| shard.prepared().len() as u64)),
            ("proofmark_forwarded_requests", self.gateway.len() as u64),
        ];
        let mut of_control = self.control().gauges();
        of_control.retain(|(name, _)| gauges.iter().all(|(own, _)| own != name));
        gauges.extend(of_control);
        gauges
    }

    fn shards(&self) -> impl Iterator<Item = &Shard> {
        self.replicas().map(|(_, group)| group.machine())
    }

    fn sum(&self, count: impl Fn(&Shard) -> u64) -> u64 {
        self.shards().map(count).sum()
    }
}

fn describe_replica(replica: &Replica) -> ReplicaStatus {
    let shard = replica.server.machine();
    ReplicaStatus {
        is_leader: replica.leads(),
        term: replica.server.log().term(),
        revision: shard.store().revision(),
        db_size: shard.store().size(),
        prepared: shard.prepared().len() as u64,
    }
}
