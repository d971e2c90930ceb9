//! Draws the fields of a plan that say how disks crash, fill up and fail.

use super::Nemesis;
use crate::{Fault, FaultKind, Plan, Rng, odds};

impl Nemesis {
    /// Adds these fields to a plan. They have their own random stream, so the rest of the plan stays the same.
    pub(super) fn refine_disks(&self, plan: &mut Plan) {
        let mut rng = Rng::of(plan.seed, &[DISKS]);

        plan.reordering = plan.has(FaultKind::TornWrite);
        if !plan.reordering && self.kinds.contains(&FaultKind::TornWrite) && rng.chance(odds::ADDED_TEARING) {
            plan.faults.insert(0, Fault::new(FaultKind::TornWrite, 0, 0));
            plan.reordering = true;
        }

        for fault in &mut plan.faults {
            self.refine_disk_fault(fault, &mut rng);
        }
    }

    /// Gives most full disks a budget, and lets some failing disks fail only one call.
    pub fn refine_disk_fault(&self, fault: &mut Fault, rng: &mut Rng) {
        if !self.abilities.has_disk_model {
            return;
        }
        match fault.kind {
            FaultKind::FullDisk if rng.chance(odds::BUDGET) => {
                fault.free_bytes = Some(log_uniform(FREE_BYTES_BITS, rng) - 1);
            }
            FaultKind::FailingDisk if rng.chance(odds::SINGLE_CALL) => {
                fault.failing_call = Some(log_uniform(FAILING_CALL_BITS, rng));
            }
            _ => {}
        }
    }
}

/// Draws a positive number of at most so many bits. Each doubling is equally likely.
pub(super) fn log_uniform(bits: u64, rng: &mut Rng) -> u64 {
    let least = 1 << rng.below(bits);
    least + rng.below(least)
}

/// A budget is below 64 KiB, so that most programs use it up during the fault.
const FREE_BYTES_BITS: u64 = 16;
/// The failing call is among the first 31.
const FAILING_CALL_BITS: u64 = 5;
/// The key of the random stream.
const DISKS: u64 = u64::MAX - 6;
