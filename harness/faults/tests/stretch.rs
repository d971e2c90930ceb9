//! Short plans that get longer if the machine is too busy for them.

use proofmark_faults::{Plan, Run, Test, Verdict};

/// Runs a plan, and doubles its times while the run is vacuous, since stalled clients may miss a short fault. The run
/// of a plan that lasts a minute is returned with any verdict.
pub(crate) fn run_stretching(test: &Test, mut plan: Plan) -> Run {
    loop {
        let run = test.run(&plan, &()).unwrap();
        if run.report.verdict() != Verdict::Vacuous || plan.duration_ms >= 60_000 {
            return run;
        }

        plan.duration_ms *= 2;
        for fault in &mut plan.faults {
            fault.start_ms *= 2;
            fault.end_ms *= 2;
        }
    }
}
