//! The sequences of faults that need events: cycles, flurries, staggered returns and backlogs.

use super::{Draft, log_uniform};
use crate::fault::ANY_STEP;
use crate::kind::{Group, Target};
use crate::nemesis::one_of;
use crate::{Fault, FaultKind, odds};

impl Draft<'_> {
    pub(super) fn cycles(&mut self, count: usize) {
        let mut preludes = self.preludes();
        // After an error of its disk, a server no longer counts for the check of progress.
        preludes.retain(|&kind| self.nemesis.hold_ms().is_none() || !is_disk_error(kind));
        for _ in 0..count {
            let Some(&restart) = self.rng.pick(&self.restarts) else { return };
            let prelude = if self.rng.chance(odds::PRELUDE_IN_CYCLE) { self.rng.pick(&preludes) } else { None };
            self.cycle(prelude.copied(), restart);
        }
    }

    pub(super) fn cycles_of_each_kind(&mut self) {
        let mut preludes = self.preludes();
        self.rng.shuffle(&mut preludes);
        self.rng.shuffle(&mut self.restarts);
        for index in 0..preludes.len().max(self.restarts.len()) {
            self.cycle(preludes.get(index).copied(), self.restarts[index % self.restarts.len()]);
        }
    }

    /// Adds faults that are too brief to be detected. They interrupt requests and replication,
    /// and most of them cost no election.
    pub(super) fn flurry(&mut self) {
        let brief_ms = self.nemesis.timeout_ms.div_ceil(BRIEF);
        let mut kinds = self.preludes();
        // A server may stop serving for good after an error of its disk.
        kinds.retain(|&kind| !is_disk_error(kind));
        let first = self.faults.len();

        for _ in 0..FLURRY_FAULTS {
            let Some(&kind) = self.rng.pick(&kinds) else { return };
            let Some(victims) = self.nemesis.victims(&mut self.rng) else { return };
            let updates = self.some_updates();
            self.push_brief(kind, &victims, brief_ms / 2).pace.start_after = updates;
        }
        self.open(first);
    }

    /// Stops all servers, and lets them return one by one. A minority stays away until the others have served. So the
    /// system must recover from the data of some servers, and the latecomers must then accept the result.
    pub(super) fn staggered_return(&mut self) {
        let timeout_ms = self.nemesis.timeout_ms;
        let mut order = self.nemesis.servers.clone();
        self.rng.shuffle(&mut order);
        let Some(&kind) = self.rng.pick(&self.restarts) else { return };
        if order.len() <= 1 {
            return;
        }
        let first = self.faults.len();

        let has_laggard = self.rng.chance(odds::LAGGARD_RETURNS_FIRST);
        if has_laggard {
            self.push(kind, &order[..1], timeout_ms, 1);
        }
        let updates = self.some_updates();
        self.push(kind, &order, 2 * timeout_ms, 2).pace.start_after = updates;
        if has_laggard {
            self.faults[first].end_ms = self.now_ms;
        }
        self.open(first);
        if self.rng.chance(odds::LEADER_RETURNS_LAST) {
            self.name_leader(first, &order[order.len() - 1]);
        }

        let start_ms = self.now_ms - 1;
        for (position, server) in order.iter().enumerate().skip(1) {
            let follows_majority = position > order.len() / 2;
            self.now_ms += if follows_majority { MAX_ABSENCE * timeout_ms } else { 1 + self.rng.below(timeout_ms / 2) };
            let mut absence = Fault { hosts: vec![server.clone()], ..Fault::new(kind, start_ms, self.now_ms) };
            absence.pace.ready = true;
            absence.pace.end_after = self.some_updates();
            self.faults.push(absence);
        }
    }

    /// Keeps a server out for a number of updates, and then restarts it at each new line of its log. A backlog is
    /// expensive, but an interrupted attempt to catch up begins again, so one backlog tests many of its stages.
    pub(super) fn backlog(&mut self, updates: u64) {
        let timeout_ms = self.nemesis.timeout_ms;
        let mut order = self.nemesis.servers.clone();
        self.rng.shuffle(&mut order);
        let victim = &order[..1];
        let outages = self.outages();
        let Some(&kind) = self.rng.pick(&outages) else { return };

        let first = self.faults.len();
        let length_ms = (MAX_BACKLOG * timeout_ms).min(MAX_BACKLOG_MS).min(self.nemesis.duration_ms / 4).max(2);
        self.push(kind, victim, timeout_ms, length_ms).pace.end_after = updates;
        self.open(first);
        let leader = usize::from(!self.rng.chance(odds::LEADER_IN_LONG_OUTAGE));
        self.name_leader(first, &order[leader]);

        let return_ms = self.now_ms;
        // A slow disk widens the windows between the stages.
        let is_slow = self.nemesis.kinds.contains(&FaultKind::SlowDisk) && self.rng.chance(odds::SLOW_CATCH_UP);
        if is_slow {
            self.push(FaultKind::SlowDisk, victim, 0, 1);
            self.now_ms = return_ms;
        }
        for _ in 0..CATCH_UP_RESTARTS {
            self.interrupt(victim, true);
        }
        if is_slow {
            self.now_ms += 1;
            self.faults[first + 1].end_ms = self.now_ms;
        }
    }

    /// Returns the kinds that keep a server from all updates.
    pub(super) fn outages(&self) -> Vec<FaultKind> {
        let others = self.nemesis.kinds.iter().filter(|kind| matches!(kind, FaultKind::Partition | FaultKind::Pause));
        self.restarts.iter().chain(others).copied().collect()
    }

    /// Lets some updates succeed, and restarts servers at once. A short fault of another kind may come first, whose
    /// damage the restart reveals, and a further fault may hit the recovery.
    fn cycle(&mut self, prelude: Option<FaultKind>, restart: FaultKind) {
        let timeout_ms = self.nemesis.timeout_ms;
        let Some(victims) = self.nemesis.victims(&mut self.rng) else { return };
        let first = self.faults.len();

        if let Some(kind) = prelude {
            self.push_brief(kind, &victims, timeout_ms);
            let updates = self.some_updates();
            self.push(restart, &victims, timeout_ms.div_ceil(BRIEF), 1).pace.start_after = updates;
            if kind.has_duration() && self.rng.chance(odds::RESTART_DURING_PRELUDE) {
                self.faults[first].end_ms = self.now_ms;
            }
        } else {
            self.push(restart, &victims, timeout_ms, 1);
        }
        self.open(first);
        if self.rng.chance(odds::LONG_CYCLE) {
            self.faults[first].pace.start_after = LONG_CYCLE_UPDATES * log_uniform(5, &mut self.rng);
        }
        if self.rng.chance(odds::LEADER_IN_SHORT_OUTAGE) {
            self.name_leader(first, &victims[0]);
        }

        if self.rng.chance(odds::INTERRUPTED_RECOVERY) {
            self.interrupt(&victims, false);
        } else if let Some(kind) = prelude
            && is_disk_error(kind)
            && self.rng.chance(odds::DISK_ERROR_IN_RECOVERY)
        {
            self.push_brief(kind, &victims, 0);
        }
        self.least_ms += MIN_CYCLE_MS;
    }

    /// Restarts servers that have just returned: at a sync or a rename, at a line of the log, or after a short time.
    fn interrupt(&mut self, victims: &[String], at_new_line: bool) {
        // A program that is still starting may ignore a request to stop.
        let kinds: Vec<_> = self.restarts.iter().copied().filter(|&kind| kind != FaultKind::GracefulStop).collect();
        let Some(&kind) = self.rng.pick(&kinds) else { return };
        let sees_steps = self.nemesis.abilities.sees_steps;

        if sees_steps && (at_new_line || kind == FaultKind::Kill && self.rng.chance(odds::KILL_AT_STEP_OF_RECOVERY)) {
            let fault = self.push(kind, victims, 0, 1);
            ANY_STEP.clone_into(&mut fault.step);
            fault.pace.new_step = at_new_line;
        } else if kind == FaultKind::Crash {
            let moment = self.rng.choose(odds::MOMENTS);
            moment.step().clone_into(&mut self.push(kind, victims, 0, 1).step);
        } else {
            let gap_ms = self.nemesis.length(&mut self.rng) / BRIEF;
            self.push(kind, victims, gap_ms, 1);
        }
    }

    /// Returns the kinds that can precede the restart of a cycle.
    fn preludes(&self) -> Vec<FaultKind> {
        let groups = [Group::Disturbance, Group::Partition, Group::Pause, Group::ClientPause];
        let mut kinds = groups.map(|group| self.nemesis.kinds_of(group)).concat();
        kinds.retain(|kind| kind.traits().target == Target::Servers || !self.nemesis.clients.is_empty());
        kinds
    }

    /// Makes the fault with this index the first of a sequence, which meets a whole system.
    fn open(&mut self, index: usize) {
        let updates = self.some_updates();
        let fault = &mut self.faults[index];
        fault.when_serving = true;
        fault.pace.ready = true;
        fault.pace.start_after = updates;
    }

    fn name_leader(&mut self, index: usize, server: &str) {
        if self.nemesis.abilities.knows_leader && self.nemesis.servers.len() > 1 {
            server.clone_into(&mut self.faults[index].leader);
        }
    }

    /// Adds a fault that ends after some updates, and long before a timeout.
    fn push_brief(&mut self, kind: FaultKind, victims: &[String], gap_ms: u64) -> &mut Fault {
        let updates = self.some_updates();
        let fault = self.push(kind, victims, gap_ms, self.nemesis.timeout_ms.div_ceil(BRIEF));
        fault.pace.end_after = updates;
        fault
    }

    /// Adds a fault that starts some time after the end of the previous one.
    fn push(&mut self, kind: FaultKind, victims: &[String], gap_ms: u64, length_ms: u64) -> &mut Fault {
        let nemesis = self.nemesis;
        let start_ms = self.now_ms + gap_ms;
        self.now_ms = start_ms + if kind.has_duration() { length_ms } else { 0 };

        let mut fault = Fault { hosts: victims.to_vec(), ..Fault::new(kind, start_ms, self.now_ms) };
        if kind.has_amount() {
            fault.amount_ms = 1 + nemesis.timeout_ms / (4 * BRIEF) + self.rng.below(nemesis.timeout_ms / BRIEF);
        }
        if kind.is_of_network() {
            fault.peers = nemesis.servers_except(victims);
            if fault.peers.is_empty() {
                fault.peers.clone_from(&nemesis.clients);
            }
        } else if kind.traits().target == Target::Clients {
            fault.hosts = one_of(&nemesis.clients, &mut self.rng).unwrap_or_default();
        }

        let index = self.faults.len();
        self.faults.push(fault);
        &mut self.faults[index]
    }
}

fn is_disk_error(kind: FaultKind) -> bool {
    matches!(kind, FaultKind::FailingDisk | FaultKind::FullDisk)
}

/// A brief fault lasts at most the timeout divided by this.
const BRIEF: u64 = 8;
/// A long cycle has 1 to 31 times so many updates.
const LONG_CYCLE_UPDATES: u64 = 128;
/// The real time that a cycle is assumed to take at least.
const MIN_CYCLE_MS: u64 = 25;
/// The timeouts after which a server returns although the majority has not served without it.
const MAX_ABSENCE: u64 = 4;
/// The limits of the outage of a backlog, in timeouts and in milliseconds.
const MAX_BACKLOG: u64 = 60;
const MAX_BACKLOG_MS: u64 = 60_000;
const FLURRY_FAULTS: usize = 16;
const CATCH_UP_RESTARTS: usize = 12;
