//! Crashes servers during their syncs.
//!
//! A crash tests storage only if it finds unsynced changes, and the most are there when a sync begins. Crashes with
//! fixed times seldom meet the rare syncs: those after a file has been resized or renamed, and those of a recovery.
//!
//! These crashes start in the next millisecond. So the finished plan repeats the run without aiming.

use crate::fs::call::CallKind;
use crate::world::World;
use crate::{Fault, FaultKind, Rng};
use proofmark_scenario::Nemesis;
use std::collections::BTreeMap;
use std::mem::take;

/// The source of such crashes in one run.
pub(crate) struct SyncCrashes {
    rng: Rng,
    /// Probability of a crash in a sync that is not rare.
    ordinary_percent: u64,
    /// The time after each crash in which it replaces the faults of the plan. These would keep the server idle.
    exclusive_ms: u64,
    /// The number of crashes that the run may still get.
    remaining: u64,
    /// The kinds of fault that the test allows.
    kinds: Vec<FaultKind>,
    servers: BTreeMap<usize, Activity>,
}

/// The recent use of a server's disk.
#[derive(Default)]
struct Activity {
    /// Whether it has set a length or changed a name since its latest sync.
    has_changed_layout: bool,
    has_crashed: bool,
    /// The number of syncs that it has begun since its latest crash.
    syncs: u64,
    /// The number of the sync, from 1, in which its recovery gets another crash.
    recovery_crash: Option<u64>,
}

impl SyncCrashes {
    /// Returns the source of a seed, if it has one.
    pub(crate) fn of(nemesis: &Nemesis, seed: u64) -> Option<Self> {
        let mut rng = Rng::of(seed, &[SYNC_CRASHES]);
        let seeds_percent =
            if nemesis.servers.len() == 1 { SINGLE_SERVER_SEEDS_PERCENT } else { CLUSTER_SEEDS_PERCENT };
        if !nemesis.kinds.contains(&FaultKind::Crash) || !rng.percent(seeds_percent) {
            return None;
        }
        let is_dense = nemesis.servers.len() == 1 && rng.percent(DENSE_SEEDS_PERCENT);
        Some(Self {
            ordinary_percent: if is_dense { DENSE_PERCENT } else { *rng.pick(&ORDINARY_PERCENTS)? },
            exclusive_ms: if is_dense { nemesis.timeout_ms } else { 0 },
            remaining: MAX_CRASHES,
            kinds: nemesis.kinds.clone(),
            servers: BTreeMap::new(),
            rng,
        })
    }

    pub(crate) fn note_call(&mut self, host: usize, kind: &CallKind) {
        if !matches!(kind, CallKind::Read(_) | CallKind::Write(_) | CallKind::Sync(_) | CallKind::SyncAll) {
            self.servers.entry(host).or_default().has_changed_layout = true;
        }
    }

    pub(crate) fn note_crash(&mut self, server: usize) {
        let activity = self.servers.entry(server).or_default();
        let was_recovering = take(activity).syncs <= RECOVERY_SYNCS;
        activity.has_crashed = true;
        if self.rng.percent(if was_recovering { FURTHER_CRASH_PERCENT } else { SECOND_CRASH_PERCENT }) {
            // Each sync is half as likely as the one before, since the first ones repair the damage.
            activity.recovery_crash = (1..=RECOVERY_SYNCS).find(|_| self.rng.one_in(2));
        }
    }

    /// Returns the kind of fault that interrupts a sync of a server, if any.
    fn draw(&mut self, server: usize) -> Option<FaultKind> {
        let activity = self.servers.entry(server).or_default();
        activity.syncs += 1;
        let percent = if take(&mut activity.has_changed_layout) {
            LAYOUT_PERCENT.max(self.ordinary_percent)
        } else {
            self.ordinary_percent
        };
        if activity.syncs > RECOVERY_SYNCS || !activity.has_crashed {
            return self.rng.percent(percent).then_some(FaultKind::Crash);
        }

        if activity.recovery_crash != Some(activity.syncs) {
            return None;
        }
        let kills = self.kinds.contains(&FaultKind::Kill) && self.rng.percent(KILL_PERCENT);
        Some(if kills { FaultKind::Kill } else { FaultKind::Crash })
    }
}

impl World {
    /// Sometimes adds a crash that interrupts the sync which a host is beginning.
    pub(crate) fn aim_at_sync(&mut self, host: usize) {
        let Some(crashes) = &mut self.sync_crashes else { return };
        let start_ms = self.now_ms + 1;
        let end_ms = start_ms + 1;
        // A replay would let the crash interrupt a sync that has already succeeded.
        let has_synced = self.hosts[host].blocking_sync_ms == Some(self.now_ms);
        if host >= self.servers || has_synced || end_ms >= self.plan.duration_ms {
            return;
        }
        if crashes.remaining == 0 || self.hosts[host].disk.is_synced() {
            return;
        }
        let Some(kind) = crashes.draw(host) else { return };
        crashes.remaining -= 1;
        let resets = crashes.kinds.contains(&FaultKind::Reset);

        let first = self.plan.faults.partition_point(|fault| fault.start_ms < end_ms);
        let after = self.plan.faults.partition_point(|fault| fault.start_ms < end_ms + crashes.exclusive_ms);
        if first < after {
            self.plan.faults.drain(first..after);
            self.inject_from(first);
        }

        let mut crash = Fault::new(kind, start_ms, end_ms);
        crash.hosts = vec![self.names[host].clone()];
        // Otherwise the clients would spend most of the run waiting for their timeouts.
        if resets {
            let mut reset = Fault::new(FaultKind::Reset, end_ms, end_ms);
            reset.hosts.clone_from(&crash.hosts);
            reset.peers = self.names[self.servers..].to_vec();
            self.add_fault(reset);
        }
        self.add_fault(crash);
    }
}

/// Share of the seeds that have these crashes. A cluster needs more seeds for the faults between its servers.
const SINGLE_SERVER_SEEDS_PERCENT: u64 = 50;
const CLUSTER_SEEDS_PERCENT: u64 = 20;
/// Least probability of a crash in the first sync after a change of a length or a name.
const LAYOUT_PERCENT: u64 = 25;
/// Probability that the recovery from a crash gets another one.
const SECOND_CRASH_PERCENT: u64 = 85;
/// The same after a crash of a recovery. It is lower, since only a server that serves can show a loss.
const FURTHER_CRASH_PERCENT: u64 = 15;
/// Probability that a recovery is killed instead. The next one then finds all that it has written so far.
const KILL_PERCENT: u64 = 67;
/// The number of syncs after a crash that count as the recovery.
const RECOVERY_SYNCS: u64 = 6;
/// A run has one of these probabilities for the other syncs. The low one lets its files grow.
const ORDINARY_PERCENTS: [u64; 2] = [5, 25];
/// Share of a single server's runs with these crashes in which they replace other faults.
const DENSE_SEEDS_PERCENT: u64 = 50;
/// Probability of a crash in the other syncs of such a run.
const DENSE_PERCENT: u64 = 50;
/// Each crash leaves operations with unknown outcomes, which make the history harder to check.
const MAX_CRASHES: u64 = 64;
/// The key of the random stream.
const SYNC_CRASHES: u64 = u64::MAX - 19;
