//! Compaction as a stuttering step: in every reachable state, each node recovers the same from its compacted disk as
//! from its whole disk. A node reads its disk only when it restarts, so compaction changes none of its later steps.
//!
//! Simulated runs make the same comparison, with longer logs that are compacted repeatedly.

use super::TwoPhase;
use proofmark_conform::cluster::{Cluster, State, System};
use proofmark_core::Core;
use proofmark_protocols::internal::compact_two_phase;
use proofmark_protocols::two_phase::{Bug, Node};
use proofmark_vocabulary::Clause;

pub(super) const PRESERVES_RECOVERY: &str = "compaction preserves recovery";

/// Returns whether the invariant is checked: without a bug, and with the bugs of compaction. Other bugs that damage a
/// log would violate it too, and so hide the evidence that is expected of them.
pub(super) fn is_checked(bug: Option<Bug>) -> bool {
    bug.is_none_or(|bug| COMPACTION_BUGS.contains(&bug))
}

pub(super) fn preserves_recovery(cluster: &Cluster<TwoPhase>, s: &State<Node>) -> bool {
    recovers_the_same(cluster.system(), s).all(|is_same| is_same)
}

pub(super) fn clauses(system: &TwoPhase, s: &State<Node>) -> Vec<Clause> {
    let clause = |(node, is_same)| Clause::new(format!("node {node} recovers the same after compaction"), is_same);
    recovers_the_same(system, s).enumerate().map(clause).collect()
}

/// Returns for each node whether it recovers the same state from its compacted disk.
fn recovers_the_same(system: &TwoPhase, s: &State<Node>) -> impl Iterator<Item = bool> {
    system.configs().into_iter().zip(&s.nodes).map(|(config, member)| {
        let mut compacted = member.disk.clone();
        compact_two_phase(&mut compacted, system.planted());
        compacted == member.disk || Node::recover(&config, &compacted).0 == Node::recover(&config, &member.disk).0
    })
}

const COMPACTION_BUGS: [Bug; 4] = [
    Bug::CompactionDropsCommits,
    Bug::CompactionDropsPrepared,
    Bug::CompactionKeepsOneOutcome,
    Bug::CompactionDropsWrites,
];
