//! The invariants of a node, which its fields state. Replicas, their leaders and their state machines check their own.

use super::Node;
use crate::kv::shards::bundle::Step;

impl Node {
    /// Checks the invariants that any step can break.
    pub(super) fn check_invariants(&self, step: &Step) {
        assert!(self.preferred.len() == self.placement.shards.len(), "a shard has no preferred leader");
        assert!(self.rebalance_at.is_none_or(|due| due > self.ticks), "the preferred leaders are overdue");
        self.control.check_invariants();
        self.gate.check_invariants();
        self.gateway.check_invariants(step);
        self.backups.check_invariants(self.settings.shards);
    }

    /// Checks the placement, and the replicas and preferred leaders that follow from it. This visits all shards, so it
    /// runs only when one of these has changed.
    pub(super) fn check_placement(&self) {
        let Self { settings, placement, .. } = self;
        assert!(placement.shards.is_empty() || placement.is_valid(settings.shards), "the placement is invalid");
        let listed = placement.iter().filter_map(|(shard, replicas)| Some((shard, replicas.on(settings.id)?)));
        let present = self.replicas.iter().map(|(shard, replica)| (*shard, replica.id));
        assert!(present.eq(listed), "the node has other replicas than the placement lists");
        if self.rebalance_at.is_none() {
            for (replicas, preferred) in placement.shards.iter().zip(&self.preferred) {
                assert!(replicas.voters.values().any(|node| node == preferred), "a preferred leader is no voter");
            }
        }
    }
}
