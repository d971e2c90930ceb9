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

/// Calls `run` with longer limits of `progress` until it has found a stall, and returns the last run. A stall counts only
/// if the clients have kept asking, which they may fail to do within a short limit.
pub(crate) fn run_until_stalled(run: impl Fn(&str) -> Run, has_stalled: impl Fn(&Run) -> bool) -> Run {
    ["1s", "4s", "16s"].into_iter().map(&run).find(has_stalled).unwrap_or_else(|| run("60s"))
}
