//! The spread of faults over long runs and over a limited time.

use crate::log::{Action, Bug, Log, Register, endless, next};
use crate::machine::Machine;
use crate::report::{fails, reports};
use crate::{BEYOND_CRASHES, OF_TIME, comparing, driver, driver_of};
use proofmark_test_support::reports::line_of;
use proofmark_testing::crash_points::Reopen;
use proofmark_testing::drive;
use proofmark_testing::driver::Driver;
use proofmark_testing::sim::FaultKind;
use std::fs;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

#[test]
fn a_step_that_only_a_long_run_has_gets_faults() {
    let test = |driver: Driver<Register, Log>| driver.reopen(|| Ok(Log::open(None)?)).without(BEYOND_CRASHES);
    let parts = ["after a crash, `value` disagrees", "truncate /log", "a kill"];
    let report = fails(test(emptied_in_step_50()), &parts);
    fails(test(emptied_in_step_50().sample(8)), &parts);
    fails(test(emptied_in_step_50().walk_steps(50)), &parts);

    // With a timeout, only the last steps of a pin come first.
    let pin = line_of(&report, "saved as: ");
    fails(test(emptied_in_step_50().pin_file(pin).walk_steps(0).time_limit(Duration::from_secs(3_600))), &parts);
    assert!(test(emptied_in_step_50().walk_steps(0)).assert_ok().states > 0);

    let sample = test(emptied_in_step_50().sample(8).walk_steps(0)).assert_ok();
    assert!(sample.states > 0 && !sample.tour.to_string().contains("not used"), "{}", sample.tour);
}

#[test]
fn a_failure_of_the_long_walk_hides_no_missing_sync() {
    let bug = Some(Bug::NoSync);
    let test = comparing(endless(), bug)
        .perform(|log, action, _| {
            log.mark += 1;
            assert!(log.mark < 30, "worn out");
            Ok(log.perform(action)?)
        })
        .sample(8)
        .walk_steps(40)
        .time_limit(Duration::from_secs(3_600))
        .reopen(move || Ok(Log::open(bug)?));
    let parts = ["The 2 failures", "after the loss of a finished write", "none: without a fault, the code panics"];
    reports(test.without([FaultKind::TornWrite]).max_failures(2), &parts);
}

#[test]
fn a_test_that_ends_before_its_timeout_has_tried_all_points() {
    let run = |driver: Driver<_, _>| {
        let test = driver.reopen(|| Ok(Log::open(None)?)).without([FaultKind::FailingDisk]).without(OF_TIME);
        test.states_per_point(2).assert_ok()
    };
    let in_order = run(driver(None));
    let in_rounds = run(driver(None).time_limit(Duration::from_secs(3_600)));
    assert_eq!(
        (in_rounds.points, in_rounds.states, in_rounds.failed_calls),
        (in_order.points, in_order.states, in_order.failed_calls)
    );
}

#[test]
fn the_last_pass_gets_its_turn_although_the_first_cannot_finish() {
    // A limit on the recoveries stands in for slow code, so that the result does not depend on the machine.
    let recoveries = AtomicUsize::new(0);
    let bug = Some(Bug::SyncErrorIgnored);
    let test = driver_of(steps(), bug).time_limit(Duration::from_secs(3_600)).reopen(move || {
        let calls = recoveries.fetch_add(1, Ordering::Relaxed);
        assert!(calls < MAX_RECOVERIES, "too slow");
        Ok(Log::open(bug)?)
    });
    fails(test.without([FaultKind::TornWrite, FaultKind::FullDisk]), &["after a failed call and a crash, `value`"]);
}

#[test]
fn work_after_a_restart_is_tried_after_many_actions_before_the_costly_passes_finish() {
    let recoveries = AtomicUsize::new(0);
    let test = comparing(steps(), None)
        .perform(|log, action, _| {
            log.perform(action)?;
            if log.mark == 60 {
                fs::write("/log", [])?;
            }
            Ok(())
        })
        .walk_steps(0)
        .time_limit(Duration::from_secs(3_600))
        .reopen(move || {
            assert!(recoveries.fetch_add(1, Ordering::Relaxed) < MAX_RECOVERIES, "too slow");
            let mut log = Log::open(None)?;
            log.mark = log.value.into();
            Ok(log)
        });
    fails(test.without([FaultKind::FailingDisk, FaultKind::FullDisk]), &["`value` disagrees"]);
}

#[test]
fn the_code_is_dropped_after_each_action() {
    /// Leaves a mark if it is dropped with one value. The next incarnation then loses its writes.
    struct Marking(Log);

    impl Drop for Marking {
        fn drop(&mut self) {
            if self.0.value == 2 {
                _ = fs::write("/mark", []);
            }
        }
    }

    let test = drive!(steps())
        .create(|_| Ok(Marking(Log::open(None)?)))
        .perform(|Marking(log), action, _| {
            log.perform(action)?;
            if fs::exists("/mark")? {
                fs::write("/log", [])?;
            }
            Ok(())
        })
        .agree(|Marking(log), model| model.equals("value", log.value, |value| *value))
        .walk_steps(0)
        .reopen(|| Ok(Marking(Log::open(None)?)));
    let others = [FaultKind::TornWrite, FaultKind::FailingDisk, FaultKind::FullDisk, FaultKind::Kill];
    fails(test.without(others), &["`value` disagrees", "Set(2)", "create /mark"]);
}

/// Returns a value that rises by one, a hundred times.
fn steps() -> Register {
    Machine::new(|&value| if value < 100 { vec![Action::Set(value + 1)] } else { Vec::new() }, next)
}

/// Returns the driver of a log that empties its file before its fiftieth write.
fn emptied_in_step_50() -> Driver<Register, Log> {
    comparing(endless(), None)
        .perform(|log, action, _| {
            log.mark += 1;
            if log.mark == 50 {
                fs::write("/log", [])?;
            }
            Ok(log.perform(action)?)
        })
        .exclude(|action| *action == Action::Compact)
}

/// Far fewer than the earlier passes need for the whole run.
const MAX_RECOVERIES: usize = 1_000;
