//! The clock by which leases run. It stops while the cluster has no quorum.
//!
//! A commit is the only proof of a quorum that all nodes get, on both protocols and without a new message. It also
//! proves that the disks work, which a renewal needs. So the clock advances when a tick finds a new commit, and the
//! leader of an idle cluster proposes *probes*, which change nothing.

use crate::Planted;
use crate::kv::Bug;
use crate::replicated::Status;
use proofmark_core::Time;
use std::time::Duration;

/// The time in which a node has seen a quorum. It never runs faster than the node's own clock.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct QuorumClock {
    /// The reading at the last tick that found a new commit.
    confirmed: Time,
    /// The time of that tick by the node's own clock, with its commit index and its term.
    confirmed_at: Time,
    commit_index: u64,
    term: u64,
    /// The time of the last tick.
    ticked_at: Time,
    /// Whether the node led at that tick, and had entries that were not committed.
    was_waiting: bool,
    /// Whether the node has been paused or has waited for a whole tick, since the last commit.
    is_interrupted: bool,
    /// The reading at the end of the last outage.
    resumed: Option<Time>,
    /// Whether there was nothing to count at the last commit. Nobody probes then, so silence is no outage.
    is_idle: bool,
    planted: Planted<Bug>,
}

/// The findings of a tick.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Progress {
    /// Whether an entry was committed since the last tick.
    pub(super) has_commit: bool,
    /// Whether that commit has ended an outage or followed an election.
    pub(super) has_resumed: bool,
    /// Whether the node was paused since the last tick, or leads and has waited in vain for a commit.
    pub(super) is_stalled: bool,
}

impl QuorumClock {
    /// Returns the clock of a node that has just started. With an empty log, its first election is no outage.
    pub(super) fn new(log: &Status, planted: Planted<Bug>) -> Self {
        Self { is_idle: log.last_index == 0, planted, ..Self::default() }
    }

    /// Looks at the log. `is_needed` says whether any lease is running.
    pub(super) fn tick(&mut self, now: Time, log: &Status, leads: bool, is_needed: bool) -> Progress {
        let has_commit = log.commit_index > self.commit_index;
        let was_paused = now - std::mem::replace(&mut self.ticked_at, now) > 2 * TICK;
        let was_waiting = std::mem::replace(&mut self.was_waiting, leads && log.last_index > log.commit_index);
        let is_stalled = was_paused || was_waiting && !has_commit;
        self.is_interrupted |= is_stalled;
        if !has_commit {
            return Progress { has_commit, has_resumed: false, is_stalled };
        }
        let gap = now - self.confirmed_at;
        let is_outage = gap > LONGEST_GAP || log.term != self.term;
        // One tick of an outage counts, so that leases end even if no leader commits more than once.
        let mut counted = if is_outage { gap.min(TICK) } else { gap };
        mutate!(self, OutageCountsAgainstLeases => counted = gap);
        let has_resumed = (is_outage || self.is_interrupted) && !self.is_idle;
        self.confirmed = self.confirmed + counted;
        (self.confirmed_at, self.commit_index, self.term) = (now, log.commit_index, log.term);
        (self.is_interrupted, self.is_idle) = (false, !is_needed);
        if has_resumed {
            self.resumed = Some(self.confirmed);
        }
        Progress { has_commit, has_resumed, is_stalled }
    }

    /// Returns the greatest reading that the next commit can confirm for this moment.
    pub(super) fn estimate(&self, now: Time) -> Time {
        self.confirmed + (now - self.confirmed_at).min(LONGEST_GAP)
    }

    /// Returns whether the last tick has found a commit, and the next one is not overdue.
    pub(super) fn has_quorum(&self, now: Time) -> bool {
        self.confirmed_at == self.ticked_at && now - self.ticked_at <= 2 * TICK
    }

    /// Returns whether a leader without uncommitted entries must propose a probe. Soon after an outage it probes at
    /// each tick, since the time between its last commit and the next outage is not counted.
    pub(super) fn needs_probe(&self, now: Time) -> bool {
        let is_unsteady = self.resumed.is_some_and(|resumed| self.confirmed - resumed < UNSTEADY);
        !self.is_idle && (is_unsteady || now - self.confirmed_at >= PROBE_PERIOD)
    }
}

pub(super) const TICK: Duration = Duration::from_millis(100);
/// The time without a commit after which a leader probes. The commit is found one tick later.
const PROBE_PERIOD: Duration = Duration::from_millis(400);
/// The longest time between two commits that is no outage.
const LONGEST_GAP: Duration = Duration::from_secs(1);
/// The time after an outage in which another one is likely.
const UNSTEADY: Duration = Duration::from_secs(2);

#[cfg(test)]
mod tests {
    use super::*;

    /// A node with a lease, which has just seen a commit.
    struct Node {
        clock: QuorumClock,
        log: Status,
        now: Time,
    }

    impl Node {
        fn new() -> Self {
            let log = Status::default();
            let mut node = Self { clock: QuorumClock::new(&log, Planted::none()), log, now: Time::default() };
            node.log.term = 1;
            assert!(!node.commit().has_resumed, "the first election is no outage");
            node
        }

        fn tick(&mut self) -> Progress {
            self.now = self.now + TICK;
            self.clock.tick(self.now, &self.log, true, true)
        }

        fn commit(&mut self) -> Progress {
            self.log.commit_index += 1;
            self.log.last_index = self.log.commit_index;
            self.tick()
        }
    }

    #[test]
    fn probes_keep_the_clock_of_an_idle_cluster_running() {
        let (mut node, mut probes) = (Node::new(), 0);
        for _ in 0..100 {
            let is_due = node.clock.needs_probe(node.now);
            probes += u32::from(is_due);
            assert!(!if is_due { node.commit() } else { node.tick() }.has_resumed);
            assert_eq!(node.clock.estimate(node.now), node.now);
        }
        assert_eq!(probes, 20);
    }

    #[test]
    fn silence_a_pause_and_an_election_each_count_as_one_tick() {
        let outages: [fn(&mut Node); 3] = [
            |node| (0..100).for_each(|_| assert!(!node.tick().has_commit)),
            |node| node.now = node.now + 100 * TICK,
            |node| {
                node.tick();
                node.log.term += 1;
            },
        ];
        for outage in outages {
            let mut node = Node::new();
            let before = node.clock.estimate(node.now);
            outage(&mut node);
            assert!(!node.clock.has_quorum(node.now));
            assert!(node.commit().has_resumed && node.clock.has_quorum(node.now));
            assert_eq!(node.clock.estimate(node.now), before + TICK);
        }
    }

    #[test]
    fn a_leader_notices_a_short_outage_by_its_uncommitted_entries() {
        let mut node = Node::new();
        node.log.last_index += 1;
        assert!(!node.tick().is_stalled && node.tick().is_stalled);
        assert!(node.commit().has_resumed && !node.commit().has_resumed);
    }
}
