//! Tests that the user's versions of loom and shuttle still say what this crate expects.
//!
//! They report failures only in the texts of their panics, which any release may change. A correct object that waits
//! would then seem to panic. Likewise, the scheduler relies on a pass of the compiler that Rust does not guarantee.

use crate::explorer::{Options, Plan, Sample, worker};
use crate::failure::{Failure, Kind};
use crate::protocol::Report;
use crate::test::Test;
use std::sync::Arc;

/// Runs the samples of an explorer. The caller must be a child process that catches panics.
pub(crate) fn run(test: &'static Test) -> Report {
    let explorer = test.explorer;
    let Some(self_test) = explorer.self_test else { return Report::default() };
    let unusable = |text| Report { failure: Some(Failure::new(Kind::Unusable, text)), ..Report::default() };
    let options = move || Options { max_branches: MAX_BRANCHES, runs: 1, ..Options::new(&explorer.capabilities) };
    let fails_weak_exchanges = match worker::catch(move || self_test.test_instrumentation(&options(), test.probe)) {
        Ok(Ok(fails_weak_exchanges)) => fails_weak_exchanges,
        Ok(Err(reason)) | Err(Failure { text: reason, .. }) => return unusable(reason),
    };

    for sample in self_test.samples() {
        let ended = worker::catch(move || explorer.runner.explore(&Plan::new(&options(), 0), Arc::new(sample.body)));
        if let Err(symptom) = compare(sample, ended.err()) {
            let remedy = self_test.remedy();
            return unusable(format!("the self-test {} fails, because {symptom}\n{remedy}", explorer.place));
        }
    }

    let can_trace = worker::catch(move || self_test.can_trace(&options())).unwrap_or(false);
    Report { lacks_log: !can_trace, fails_weak_exchanges, ..Report::default() }
}

/// Compares the end of a sample with the expected one.
fn compare(sample: &Sample, failure: Option<Failure>) -> Result<(), String> {
    match failure {
        Some(failure) if Some(failure.kind) == sample.failure => Ok(()),
        Some(failure) => Err(format!("{} gives an unknown message: {}", sample.name, failure.text)),
        // A later version may lift a limit.
        None if !sample.failure.is_some_and(Kind::is_bug) => Ok(()),
        None => Err(format!("{} goes unnoticed.", sample.name)),
    }
}

/// The note for each result of a build in which loom's log cannot be read.
pub(crate) const NO_LOG: &str = "note: loom's log is missing or has changed. Turn off tracing's features `max_level_*` \
    and `release_max_level_*` in tests, or use loom 0.7.3.\nA pass is still valid. But three threads that spin may \
    never finish, and loom's false alarms about `try_lock`, `SeqCst` and `store` are not recognised.";
/// Only an endless sample has more.
const MAX_BRANCHES: usize = 100;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reworded_or_missed_failure_is_refused_but_a_lifted_limit_is_not() {
        let deadlock = Sample { name: "a deadlock", failure: Some(Kind::Deadlock), body: || () };
        let reworded = Failure::new(Kind::Panic, "stuck");
        assert_eq!(compare(&deadlock, Some(reworded)).unwrap_err(), "a deadlock gives an unknown message: stuck");
        assert_eq!(compare(&deadlock, None).unwrap_err(), "a deadlock goes unnoticed.");
        assert_eq!(compare(&Sample { failure: Some(Kind::Incomplete), ..deadlock }, None), Ok(()));
    }
}
