//! Changes the plan of a run in response to what the program does.
//!
//! Each change concerns only later milliseconds. So the finished plan repeats the run without aiming.

use super::chase::Chase;
use super::leader::Leader;
use super::schedule::Schedule;
use super::sync_crashes::SyncCrashes;
use proofmark_scenario::{Aim, Fault, FaultKind, Nemesis, Plan};
use std::mem::take;

/// The sources of aimed faults. The default has none.
#[derive(Default)]
pub(crate) struct Aiming {
    pub(crate) leader: Leader,
    pub(crate) sync_crashes: Option<SyncCrashes>,
    /// The source of the faults that aim at the steps which the program names.
    steps: Option<Aim>,
    /// The step of each such fault that has been added to the plan.
    pub(crate) aimed: Vec<&'static str>,
    /// The faults that enter the plan at the first datagram.
    pub(crate) duplications: Vec<Fault>,
}

impl Aiming {
    /// Takes the aims out of a plan. With a nemesis, the run gets further faults.
    pub(crate) fn new(plan: &mut Plan, nemesis: Option<&Nemesis>) -> Self {
        let chase = nemesis.and_then(|nemesis| Chase::of(nemesis, plan.seed));
        Self {
            leader: Leader::take_from(plan, chase),
            sync_crashes: nemesis.and_then(|nemesis| SyncCrashes::of(nemesis, plan.seed)),
            steps: nemesis.map(|nemesis| nemesis.aim(plan.seed)),
            aimed: Vec::new(),
            duplications: Vec::new(),
        }
    }

    /// Adds the later ones of the faults that have waited for a datagram.
    pub(crate) fn note_datagram(&mut self, faults: &mut Schedule, now_ms: u64) {
        for fault in take(&mut self.duplications).into_iter().filter(|fault| fault.start_ms > now_ms) {
            faults.add(fault);
        }
    }

    /// Sometimes adds a fault of a host that has reached a step. `has_synced` says whether the host has made a blocking
    /// sync in this millisecond.
    pub(crate) fn aim_at_step(
        &mut self,
        faults: &mut Schedule,
        step: &'static str,
        host: usize,
        now_ms: u64,
        has_synced: bool,
    ) {
        let Some(aim) = &mut self.steps else { return };
        let Some(mut fault) = aim.fault(step, &faults.names[host], now_ms) else { return };
        // A replay would let this crash interrupt a sync that has already succeeded.
        if has_synced && fault.kind == FaultKind::Crash && fault.start_ms == now_ms + 1 {
            fault.start_ms += 1;
            fault.end_ms = faults.plan.duration_ms.min(fault.end_ms + 1);
            if fault.start_ms >= fault.end_ms {
                return;
            }
        }
        faults.add(fault);
        self.aimed.push(step);
    }
}
