//! Crashes servers during their syncs.
//!
//! A crash tests storage only if it finds unsynced changes, and the most are there when a sync begins. Crashes with
//! fixed times seldom meet the rare syncs: those after a file has been resized or renamed, and those of a recovery.
//!
//! These crashes start in the next millisecond. So the finished plan repeats the run without aiming.

use crate::faults::schedule::Schedule;
use proofmark_scenario::{Fault, FaultKind, Nemesis, Rng, odds};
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
            if nemesis.servers.len() == 1 { odds::SINGLE_SERVER_SEEDS_PERCENT } else { odds::CLUSTER_SEEDS_PERCENT };
        if !nemesis.kinds.contains(&FaultKind::Crash) || !rng.percent(seeds_percent) {
            return None;
        }
        let is_dense = nemesis.servers.len() == 1 && rng.percent(odds::DENSE_SEEDS_PERCENT);
        Some(Self {
            ordinary_percent: if is_dense { odds::DENSE_PERCENT } else { *rng.pick(&odds::ORDINARY_PERCENTS)? },
            exclusive_ms: if is_dense { nemesis.timeout_ms } else { 0 },
            remaining: MAX_CRASHES,
            kinds: nemesis.kinds.clone(),
            servers: BTreeMap::new(),
            rng,
        })
    }

    pub(crate) fn note_layout_change(&mut self, host: usize) {
        self.servers.entry(host).or_default().has_changed_layout = true;
    }

    pub(crate) fn note_crash(&mut self, server: usize) {
        let activity = self.servers.entry(server).or_default();
        let was_recovering = take(activity).syncs <= RECOVERY_SYNCS;
        activity.has_crashed = true;
        if self.rng.percent(if was_recovering { odds::FURTHER_CRASH_PERCENT } else { odds::SECOND_CRASH_PERCENT }) {
            // Each sync is half as likely as the one before, since the first ones repair the damage.
            activity.recovery_crash = (1..=RECOVERY_SYNCS).find(|_| self.rng.chance(odds::CRASH_AT_NEXT_RECOVERY_SYNC));
        }
    }

    /// Returns the kind of fault that interrupts a sync of a server, if any.
    fn draw(&mut self, server: usize) -> Option<FaultKind> {
        let activity = self.servers.entry(server).or_default();
        activity.syncs += 1;
        let percent = if take(&mut activity.has_changed_layout) {
            odds::LAYOUT_PERCENT.max(self.ordinary_percent)
        } else {
            self.ordinary_percent
        };
        if activity.syncs > RECOVERY_SYNCS || !activity.has_crashed {
            return self.rng.percent(percent).then_some(FaultKind::Crash);
        }

        if activity.recovery_crash != Some(activity.syncs) {
            return None;
        }
        let kills = self.kinds.contains(&FaultKind::Kill) && self.rng.percent(odds::KILL_PERCENT);
        Some(if kills { FaultKind::Kill } else { FaultKind::Crash })
    }

    /// Sometimes adds a crash that interrupts the sync which a host is beginning.
    pub(crate) fn aim(&mut self, schedule: &mut Schedule, host: usize, now_ms: u64) {
        let start_ms = now_ms + 1;
        let end_ms = start_ms + 1;
        if host >= schedule.servers || end_ms >= schedule.plan.duration_ms || self.remaining == 0 {
            return;
        }
        let Some(kind) = self.draw(host) else { return };
        self.remaining -= 1;
        let resets = self.kinds.contains(&FaultKind::Reset);

        let first = schedule.plan.faults.partition_point(|fault| fault.start_ms < end_ms);
        let after = schedule.plan.faults.partition_point(|fault| fault.start_ms < end_ms + self.exclusive_ms);
        if first < after {
            schedule.plan.faults.drain(first..after);
            schedule.inject_from(first);
        }

        let mut crash = Fault::new(kind, start_ms, end_ms);
        crash.hosts = vec![schedule.names[host].clone()];
        // Otherwise the clients would spend most of the run waiting for their timeouts.
        if resets {
            let mut reset = Fault::new(FaultKind::Reset, end_ms, end_ms);
            reset.hosts.clone_from(&crash.hosts);
            reset.peers = schedule.names[schedule.servers..].to_vec();
            schedule.add(reset);
        }
        schedule.add(crash);
    }
}

/// The number of syncs after a crash that count as the recovery.
const RECOVERY_SYNCS: u64 = 6;
/// Each crash leaves operations with unknown outcomes, which make the history harder to check.
const MAX_CRASHES: u64 = 64;
/// The key of the random stream.
const SYNC_CRASHES: u64 = u64::MAX - 19;
