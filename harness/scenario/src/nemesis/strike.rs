//! Aims faults at a window of an earlier run.
//!
//! The faults of an episode follow each other at the pace of timeouts. A bug of a lease or a recovery often needs
//! several at once: one server is cut off, while another forgets what it has promised. So a *strike* combines a cut of
//! the network with *hits* on servers, all within one timeout.

use super::{Nemesis, end_of};
use crate::kind::{Group, Target};
use crate::odds::{self, Cut, Fate, Nudge, Prelude, Victims};
use crate::{Fault, FaultKind, Plan, Rng};

/// A moment at which a fault interrupts something, such as a message in flight. Servers are given by their indices.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Window {
    /// The time at which such a fault must start.
    pub time_ms: u64,
    /// The server that is interrupted.
    pub server: usize,
    /// The server with which it has last exchanged a message.
    pub peer: Option<usize>,
    /// The server that has last answered the clients alone.
    pub leader: Option<usize>,
    /// Whether the system serves its clients, and no server is down or cut off.
    pub is_steady: bool,
    /// Whether the server has just got a message that a timer has caused. Its answer may renew a lease.
    pub is_timed: bool,
    /// The time for which a timer of the server has last waited.
    pub timer_ms: Option<u64>,
}

/// A strike that is being drawn.
struct Strike<'a> {
    nemesis: &'a Nemesis,
    rng: &'a mut Rng,
    /// The servers: first the target of the cut, then its partner, and then the rest.
    order: Vec<String>,
    timer_ms: Option<u64>,
    faults: Vec<Fault>,
}

impl Nemesis {
    /// Returns a plan that repeats the run of `parent` until a window, and has a strike instead of the later faults.
    pub(crate) fn strike(&self, parent: &Plan, window: &Window, rng: &mut Rng) -> Plan {
        let time_ms = window.time_ms;
        let mut plan = parent.clone();
        plan.faults.retain(|fault| fault.start_ms < time_ms || fault.kind.lasts_whole_run());
        let fate = rng.choose(odds::FATES);
        for active in plan.faults.iter_mut().filter(|fault| fault.end_ms > time_ms) {
            active.end_ms = match fate {
                Fate::Ends => time_ms,
                Fate::EndsSoon => time_ms + rng.below(self.timeout_ms / 2),
                Fate::Lasts => time_ms + self.timeout_ms + rng.below(self.timeout_ms),
            };
        }

        let mut strike = Strike::new(self, window, rng);
        let start_ms = if window.is_timed && strike.rng.chance(odds::AFTER_ANSWER) {
            time_ms + ANSWER_MS
        } else if window.is_steady && !window.is_timed {
            strike.prelude(time_ms)
        } else {
            time_ms
        };
        strike.cut_and_hit(start_ms);
        strike.follow_up(start_ms);
        plan.faults.extend(strike.faults);

        let tail_ms = if rng.chance(odds::LONG_TAIL) { self.timeout_ms * 3 / 2 } else { 1 };
        let end_ms = end_of(&plan.faults).max(start_ms) + tail_ms;
        if rng.chance(odds::EAGER_CLIENTS) {
            plan.traffic.hurry(start_ms, self.timeout_ms);
        } else if parent.traffic.backoff_until_ms >= time_ms {
            plan.traffic.backoff_until_ms = end_ms;
        }
        self.end_at(plan, end_ms)
    }

    /// Returns a plan with a small change in the faults that led to an event at this time. It ends soon after that.
    pub(crate) fn nudge(&self, parent: &Plan, time_ms: u64, rng: &mut Rng) -> Plan {
        let timeout_ms = self.timeout_ms;
        let mut plan = parent.clone();
        plan.faults.retain(|fault| fault.start_ms <= time_ms);
        let is_recent = |fault: &&mut Fault| !fault.kind.lasts_whole_run() && fault.end_ms + 2 * timeout_ms > time_ms;
        let mut recent: Vec<_> = plan.faults.iter_mut().filter(is_recent).collect();
        rng.shuffle(&mut recent);

        let limit_ms = timeout_ms / rng.choose(odds::NUDGE_DIVISORS);
        let distance_ms = (1 + rng.below(limit_ms)).cast_signed() * rng.choose([-1, 1]);
        let moved = |time_ms: u64| time_ms.saturating_add_signed(distance_ms);
        let nudge = rng.choose(odds::NUDGES);
        if nudge != Nudge::MoveAll {
            recent.truncate(1);
        }
        let mut added = Vec::new();
        for fault in recent {
            match nudge {
                Nudge::AddHit => {
                    let mut strike = Strike::in_random_order(self, rng);
                    strike.hit(fault.start_ms);
                    added = strike.faults;
                }
                Nudge::MoveStart if fault.kind.has_duration() => {
                    fault.start_ms = moved(fault.start_ms).min(fault.end_ms - 1);
                }
                Nudge::MoveEnd if fault.kind.has_duration() && fault.end_ms < time_ms => {
                    fault.end_ms = moved(fault.end_ms).max(fault.start_ms + 1);
                }
                _ => {
                    let length_ms = fault.end_ms - fault.start_ms;
                    fault.start_ms = moved(fault.start_ms);
                    fault.end_ms = fault.start_ms + length_ms;
                }
            }
        }
        plan.faults.extend(added);

        plan.traffic.one_key |= rng.chance(odds::NUDGE_TO_ONE_KEY);
        plan.traffic.hurry(time_ms.saturating_sub(timeout_ms / 2), timeout_ms);
        self.end_at(plan, time_ms + timeout_ms / 2)
    }

    /// Sorts the faults of a plan, and ends it at a time or at the end of the duration.
    fn end_at(&self, mut plan: Plan, end_ms: u64) -> Plan {
        plan.faults.sort_by_key(|fault| fault.start_ms);
        plan.ending_at(end_ms.min(self.duration_ms))
    }
}

impl<'a> Strike<'a> {
    fn new(nemesis: &'a Nemesis, window: &Window, rng: &'a mut Rng) -> Self {
        let mut involved: Vec<_> = window.peer.into_iter().chain([window.server]).collect();
        rng.shuffle(&mut involved);
        if rng.chance(if window.is_steady { odds::STRIKE_AT_STEADY_LEADER } else { odds::STRIKE_AT_LAST_LEADER }) {
            involved.splice(..0, window.leader);
        }

        let mut strike = Self::in_random_order(nemesis, rng);
        let position = |name: &String| involved.iter().position(|&server| nemesis.servers[server] == *name);
        strike.order.sort_by_key(|name| position(name).unwrap_or(usize::MAX));
        strike.timer_ms = window.timer_ms;
        strike
    }

    fn in_random_order(nemesis: &'a Nemesis, rng: &'a mut Rng) -> Self {
        let mut order = nemesis.servers.clone();
        rng.shuffle(&mut order);
        Self { nemesis, rng, order, timer_ms: None, faults: Vec::new() }
    }

    /// Sometimes weakens the system first, and returns the start of the strike itself.
    fn prelude(&mut self, start_ms: u64) -> u64 {
        let timeout_ms = self.nemesis.timeout_ms;
        match self.rng.choose(odds::PRELUDES) {
            Prelude::Nothing => start_ms,
            Prelude::BareMajority => {
                let end_ms = start_ms + timeout_ms / 2 + self.rng.below(timeout_ms);
                let minority = self.order[self.order.len() / 2 + 1..].to_vec();
                self.add_partition(FaultKind::Partition, self.victims(Victims::Target), minority, start_ms, end_ms);
                end_ms
            }
            Prelude::Disturbance => {
                let length_ms = 1 + self.rng.below(timeout_ms);
                self.add_of_group(Group::Disturbance, start_ms, length_ms);
                start_ms + length_ms
            }
        }
    }

    fn cut_and_hit(&mut self, start_ms: u64) {
        let earlier = self.faults.len();
        self.cut(start_ms);
        let has_cut = self.faults.len() > earlier;
        for _ in 0..self.rng.choose(odds::HITS).max(usize::from(!has_cut)) {
            self.hit(start_ms);
        }
    }

    /// Sometimes adds faults that reveal damage which the memory or the other servers would hide.
    fn follow_up(&mut self, start_ms: u64) {
        if self.rng.chance(odds::SECOND_STRIKE) {
            self.order.rotate_left(1);
            self.cut_and_hit(end_of(&self.faults).max(start_ms));
        }
        if self.rng.chance(odds::FINAL_CRASH) && self.nemesis.kinds.contains(&FaultKind::Crash) {
            let start_ms = end_of(&self.faults).max(start_ms) + self.nemesis.length(self.rng) / 2;
            let crash = Fault::new(FaultKind::Crash, start_ms, start_ms + 1);
            self.faults.push(Fault { hosts: self.order.clone(), ..crash });
        }
    }

    /// Separates the target from other servers. The clients reach both sides.
    fn cut(&mut self, start_ms: u64) {
        use FaultKind::{OneWayPartition, Partition};

        let timeout_ms = self.nemesis.timeout_ms;
        let end_ms = start_ms + timeout_ms * 3 / 2 + self.rng.below(timeout_ms);
        let release_ms = start_ms + self.near_timer();
        let target = self.victims(Victims::Target);
        let others = self.victims(Victims::Others);
        match self.rng.choose(odds::CUTS) {
            Cut::Nothing => {}
            Cut::Isolation => self.add_partition(Partition, target, others, start_ms, end_ms),
            Cut::Brief => self.add_partition(Partition, target, others, start_ms, release_ms),
            Cut::Link => self.add_partition(Partition, target, self.victims(Victims::Partner), start_ms, end_ms),
            Cut::LateInbound => {
                self.add_partition(OneWayPartition, others.clone(), target.clone(), start_ms, release_ms);
                self.add_partition(OneWayPartition, target, others, start_ms, end_ms);
            }
            Cut::LateOutbound => {
                self.add_partition(OneWayPartition, target.clone(), others.clone(), start_ms, release_ms);
                self.add_partition(OneWayPartition, others, target, start_ms, end_ms);
            }
        }
    }

    /// Adds a fault of some servers, at this time or within a timeout.
    fn hit(&mut self, time_ms: u64) {
        let delay_ms = if self.rng.chance(odds::LATE_HIT) { self.nemesis.length(self.rng) / 4 } else { 0 };
        let mut groups = odds::HIT_GROUPS.to_vec();
        groups.retain(|&group| !self.nemesis.kinds_of(group).is_empty());
        let Some(&group) = self.rng.pick(&groups) else { return };
        let length_ms = match group {
            Group::Restart if self.rng.chance(odds::INSTANT_RESTART_IN_STRIKE) => 1,
            Group::Restart | Group::Pause if self.rng.chance(odds::OUTAGE_NEAR_TIMER) => self.near_timer(),
            _ => self.nemesis.timeout_ms + self.rng.below(self.nemesis.timeout_ms),
        };
        self.add_of_group(group, time_ms + delay_ms, length_ms);
    }

    /// Draws a time that ends about when a timer expires: the longest timeout, or one that the server has set.
    fn near_timer(&mut self) -> u64 {
        let timer_ms = match self.timer_ms {
            Some(timer_ms) if self.rng.chance(odds::OBSERVED_TIMER) => timer_ms,
            _ => self.nemesis.timeout_ms,
        };
        // The timer has started some time before the window.
        1 + timer_ms / 2 + self.rng.below(timer_ms * 5 / 8)
    }

    fn add_of_group(&mut self, group: Group, start_ms: u64, length_ms: u64) {
        let mut kinds = self.nemesis.kinds_of(group);
        if kinds.iter().any(|kind| odds::SHARP_KINDS.contains(kind)) && self.rng.chance(odds::SHARP_KIND) {
            kinds.retain(|kind| odds::SHARP_KINDS.contains(kind));
        }
        let Some(&kind) = self.rng.pick(&kinds) else { return };

        let mut fault = Fault::new(kind, start_ms, start_ms + if kind.has_duration() { length_ms } else { 0 });
        let victims = self.rng.choose(if group == Group::Restart { odds::RESTARTED } else { odds::DISTURBED });
        fault.hosts = if self.order.len() == 1 { self.order.clone() } else { self.victims(victims) };
        if kind.traits().target == Target::Links {
            fault.peers = self.nemesis.servers_except(&fault.hosts);
            if fault.peers.is_empty() {
                fault.peers.clone_from(&self.nemesis.clients);
            }
        }
        if kind.has_amount() {
            fault.amount_ms = self.near_timer();
        }
        self.nemesis.refine(&mut fault, self.rng);
        self.nemesis.refine_disk_fault(&mut fault, self.rng);
        self.add(fault);
    }

    fn add_partition(&mut self, kind: FaultKind, hosts: Vec<String>, peers: Vec<String>, start_ms: u64, end_ms: u64) {
        self.add(Fault { hosts, peers, ..Fault::new(kind, start_ms, end_ms) });
    }

    /// Adds a fault if the test allows its kind and has enough hosts for it.
    fn add(&mut self, fault: Fault) {
        let lacks_hosts = fault.hosts.is_empty() || fault.kind.is_of_network() && fault.peers.is_empty();
        if !lacks_hosts && self.nemesis.kinds.contains(&fault.kind) {
            self.faults.push(fault);
        }
    }

    fn victims(&self, victims: Victims) -> Vec<String> {
        let positions = match victims {
            Victims::Target => 0..1,
            Victims::Partner => 1..2,
            Victims::Others => 1..self.order.len(),
            Victims::Majority => 0..self.order.len() / 2 + 1,
            Victims::All => 0..self.order.len(),
        };
        self.order.get(positions).unwrap_or_default().to_vec()
    }
}

/// The time within which an answer arrives if no fault delays it.
const ANSWER_MS: u64 = 4;
