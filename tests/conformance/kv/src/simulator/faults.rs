//! The faults of a simulated run. They overlap, and each run has only some kinds, since one kind can hide another.

use super::world::{Event, World};
use crate::recording::{PAUSE, POWER_LOSS};
use crate::workload::{below, pick};
use proofmark_conform::sim::{Fault, Faults, SimRng};
use proofmark_core::NodeId;
use proofmark_impl::kv::Consensus;
use std::time::Duration;

#[derive(Clone, Copy, Debug)]
pub(super) enum FaultEvent {
    Crash,
    PowerLoss,
    Pause,
    Partition {
        one_way: bool,
    },
    Restart(NodeId),
    Heal(u64),
    /// The network becomes reliable.
    End,
}

/// Draws the rates at which messages are lost, duplicated and delayed.
pub(super) fn of_messages(rng: &mut SimRng) -> Faults {
    let [loss, duplication, delay] = [(); 3].map(|()| pick(rng, &[0, 10, 60]));
    Faults { loss, duplication, delay, longest_delay: LONGEST, ..Faults::none() }
}

impl<L: Consensus> World<L> {
    pub(super) fn plan_faults(&mut self) {
        let [both_ways, one_way] = [false, true].map(|one_way| FaultEvent::Partition { one_way });
        for (fault, most) in
            [(FaultEvent::Crash, 4), (FaultEvent::PowerLoss, 1), (FaultEvent::Pause, 2), (both_ways, 2), (one_way, 2)]
        {
            for _ in 0..self.rng.below(most + 1) {
                let time = below(&mut self.rng, PERIOD);
                self.schedule(time, Event::Fault(fault));
            }
        }
        self.schedule(PERIOD, Event::Fault(FaultEvent::End));
    }

    pub(super) fn faults_are_over(&self) -> bool {
        self.now >= PERIOD
    }

    pub(super) fn fault_event(&mut self, event: FaultEvent) {
        self.recording.note(self.now, format_args!("{event:?}"));
        match event {
            FaultEvent::Crash => {
                let id = self.victim();
                self.crash_and_restart(id);
            }
            FaultEvent::PowerLoss => {
                self.ids().for_each(|id| self.crash_and_restart(id));
                self.recording.count(POWER_LOSS);
            }
            FaultEvent::Pause => {
                let (id, length) = (self.victim(), self.length());
                if self.hosts[id.index()].node().is_some() {
                    self.hosts[id.index()].paused_until = self.now + length;
                    self.recording.count(PAUSE);
                    self.recording.note(self.now, format_args!("node {id} is paused for {length:?}"));
                }
            }
            FaultEvent::Partition { one_way } => {
                if let Some(cut) = self.network.cut(self.hosts.len(), one_way, &mut self.rng) {
                    let length = self.length();
                    self.schedule(length, Event::Fault(FaultEvent::Heal(cut)));
                    self.recording.note(self.now, format_args!("{:?}", self.network));
                }
            }
            FaultEvent::Restart(id) => self.start(id),
            FaultEvent::Heal(cut) => self.network.heal(cut),
            FaultEvent::End => self.faults = Faults::none(),
        }
    }

    fn crash_and_restart(&mut self, id: NodeId) {
        if self.crash(id) {
            let length = self.length() / 2;
            self.schedule(length, Event::Fault(FaultEvent::Restart(id)));
            self.recording.fired.count(Fault::Crash);
            self.recording.note(self.now, format_args!("node {id} is down"));
        }
    }

    /// Returns a leader half of the time, and otherwise any node.
    fn victim(&mut self) -> NodeId {
        let leader = self.ids().find(|id| self.hosts[id.index()].node().is_some_and(|node| node.log().leads()));
        leader.filter(|_| self.rng.per_mille(500)).unwrap_or_else(|| self.any_node())
    }

    /// Draws the length of a fault.
    fn length(&mut self) -> Duration {
        below(&mut self.rng, LONGEST).min(PERIOD.saturating_sub(self.now))
    }
}

/// The time during which faults occur.
pub(super) const PERIOD: Duration = Duration::from_secs(7);
const LONGEST: Duration = Duration::from_millis(1_500);
