//! Adds faults to the plan of a run when the program reaches a step that it has named.
//!
//! Such a fault starts in a later millisecond, and has no effect before. So the finished plan, in which it is a fault
//! like any other, repeats the run without aiming.

use crate::event::EventKind;
use crate::world::World;
use crate::{Fault, FaultKind};

impl World {
    pub(crate) fn reach(&mut self, host: usize, step: &'static str) {
        self.record(host, EventKind::Step(step));
        let Some(aim) = &mut self.aim else { return };
        let Some(mut fault) = aim.fault(step, &self.names[host], self.now_ms) else { return };
        // A replay would let this crash interrupt a sync that has already succeeded.
        let has_synced = self.hosts[host].blocking_sync_ms == Some(self.now_ms);
        if has_synced && fault.kind == FaultKind::Crash && fault.start_ms == self.now_ms + 1 {
            (fault.start_ms, fault.end_ms) = (fault.start_ms + 1, self.plan.duration_ms.min(fault.end_ms + 1));
            if fault.start_ms >= fault.end_ms {
                return;
            }
        }
        self.add_fault(fault);
        self.aimed.push(step);
    }

    /// Adds a fault that starts in a later millisecond to the plan.
    pub(crate) fn add_fault(&mut self, fault: Fault) {
        // The faults behind it have not started, so no event has their indices.
        let index = self.plan.faults.partition_point(|other| other.start_ms <= fault.start_ms);
        self.plan.faults.insert(index, fault);
        self.shared.set_plan(&self.plan);
        self.inject(index);
    }
}
