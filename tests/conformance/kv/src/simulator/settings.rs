//! The settings of the nodes in a simulated run.

use super::random::{Draw, Stream};
use super::tuning::Tuning;
use crate::Load;
use crate::workload::{self, Nodes};
use proofmark_core::{NodeId, Wait};
use proofmark_impl::tuning::Tunable;
use proofmark_impl::{kv, replicated};
use proofmark_scenario::Rng;
use std::time::Duration;

/// The settings that all nodes of a run share.
#[derive(Clone, Copy, Debug)]
pub(super) struct Settings {
    pub(super) founders: u16,
    /// The number of founders that leaves no room for a spare node.
    pub(super) most_nodes: u16,
    pub(super) election: Wait,
    pub(super) heartbeat: Wait,
    pub(super) log: replicated::Limits,
    pub(super) store: kv::Limits,
    pub(super) snapshot_every: u64,
    /// The share of writes, per mille, at which a checkpoint is due.
    pub(super) checkpoints: u64,
    /// Whether the nodes leave checkpoints and snapshots to tasks, as they do with the real driver.
    pub(super) in_background: bool,
    /// Whether the nodes delete few keys at once, and purge the others later.
    pub(super) deletes_in_steps: bool,
    /// The bytes in a part of a download.
    pub(super) download_bytes: usize,
    pub(super) tuning: Tuning,
    /// The share of calls, per mille, of which a copy arrives late, often after its client has gone on.
    pub(super) stragglers: u64,
}

impl Settings {
    pub(super) fn draw(seed: u64, load: Load) -> Self {
        let rng = &mut Stream::Settings.of(seed, 0);
        let least = Duration::from_millis(150 + rng.below(251));
        let store = workload::limits(seed);
        let snapshot_every = 5 + rng.below(60);
        // The recorder of lock commands would miss those that one step commits and compacts.
        let takes_snapshots = load != Load::Locks && rng.per_mille(300);
        let founders = rng.one_of(match load {
            Load::Store | Load::Locks => &[1, 2, 3, 3, 3, 3, 3, 4, 5, 5],
            Load::Shards => &[1, 2, 3, 4, 5, 5, 5, 5, 5, 5],
        });
        let mut settings = Self {
            founders,
            // The model of Multi-Paxos has at most five nodes.
            most_nodes: if load == Load::Shards { u16::MAX } else { 5 },
            election: Wait { least, most: least + Duration::from_millis(100 + rng.below(301)) },
            heartbeat: Wait::of(least / rng.one_of(&[3, 3, 5])),
            log: log_limits(rng),
            store: if load == Load::Shards { kv::Limits { quota_bytes: u64::MAX, ..store } } else { store },
            snapshot_every: if takes_snapshots { snapshot_every } else { u64::MAX },
            checkpoints: rng.one_of(&[20, 80, 150]),
            in_background: load != Load::Locks && rng.per_mille(850),
            deletes_in_steps: load == Load::Store && rng.per_mille(700),
            download_bytes: rng.one_of(&[64, 128, 512]),
            tuning: Tuning::draw(seed, load),
            stragglers: Stream::Stragglers.of(seed, 1).one_of(&[0, 0, 50, 300]),
        };
        // A recovery compacts a long log with a placeholder, from which only a task makes a snapshot to send.
        if !settings.in_background {
            settings.tuning.remove(Tunable::TrimBytes);
        }
        settings
    }

    /// Returns the number of nodes, with the spare one.
    pub(super) fn node_count(&self) -> usize {
        let Nodes { founders, spare, .. } = self.nodes();
        founders.len() + spare.iter().len()
    }

    /// Returns the nodes.
    pub(super) fn nodes(&self) -> Nodes {
        let node = |id| (NodeId(id), format!("node{id}:1"));
        let spare = (self.founders < self.most_nodes).then(|| node(self.founders));
        Nodes { founders: (0..self.founders).map(node).collect(), spare, is_simulated: true }
    }
}

/// Draws the limits of the log. A few are so small that the run reaches them, and the others are large.
fn log_limits(rng: &mut Rng) -> replicated::Limits {
    let mut limits = replicated::Limits::default();
    // Otherwise the retries of clients would pile up behind a small window, and runs would be slow.
    limits.uncommitted_entries = 40;
    for (limit, least, most) in [
        (&mut limits.message_entries, 1, 4),
        (&mut limits.message_bytes, 1, 500),
        (&mut limits.window_messages, 1, 4),
        (&mut limits.window_entries, 1, 8),
        (&mut limits.window_bytes, 200, 2_000),
        (&mut limits.uncommitted_entries, 1, 4),
        (&mut limits.uncommitted_bytes, 1, 500),
        (&mut limits.keep_bytes, 0, 2_000),
        (&mut limits.reads, 1, 3),
    ] {
        if rng.per_mille(200) {
            *limit = least + rng.below(most - least + 1);
        }
    }
    // A node that was down for a moment needs a snapshot, mostly in several parts.
    (limits.keep_entries, limits.snapshot_part_bytes) = (rng.below(20), rng.one_of(&[200, 512, 512, 8_000]));
    limits
}
