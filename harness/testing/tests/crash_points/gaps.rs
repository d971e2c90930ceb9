//! The gaps of a test of crash points, and the time limit of a sample.

use crate::log::{Action, Bug, Log, Register, counting_compactions, next, rising};
use crate::machine::Machine;
use crate::report::fails;
use crate::stores::sync;
use crate::{BEYOND_CRASHES, OF_TIME, driver, driver_of, without_perform};
use proofmark_engine::internal::with_default_time_limit;
use proofmark_testing::crash_points::{Coverage, CrashTest, Reopen};
use proofmark_testing::drive;
use proofmark_testing::driver::Driver;
use proofmark_testing::ready::{Map, MapModel};
use proofmark_testing::sim::FaultKind;
use std::fs;
use std::io::{Error, ErrorKind};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, mpsc};
use std::time::Duration;

/// Requires that a test fails with this verdict and only this gap, and that the printed call accepts it.
#[track_caller]
fn has_gap<M, C>(test: impl Fn() -> CrashTest<M, C>, name: &str, verdict: &str, reason: &str) {
    fails(test(), &[&format!("is {verdict}: "), reason, &format!("add `.accept([{name:?}])`.")]);
    let coverage = test().accept([name]).assert_ok();
    assert!(coverage.reservations.iter().any(|line| line.starts_with("accepted: ") && line.contains(reason)));
}

#[test]
fn a_crash_in_a_state_without_a_restart_is_not_judged() {
    // This register can compact, and so restart, only below its largest value.
    let stuck = || Machine::new(|value| if *value < 3 { rising(value) } else { Vec::new() }, next);
    let test = || {
        driver_of(stuck(), None)
            .sample(100)
            .reopen(|| Ok(Log::open(None)?))
            .restart(|action| *action == Action::Compact)
            .without(BEYOND_CRASHES)
    };
    has_gap(test, "partly-judged", "incomplete", "at which the model cannot restart");
}

#[test]
fn a_panic_after_a_failed_call_may_hide_a_failed_check() {
    let test = || {
        without_perform(None)
            .perform(|log, action, _| {
                log.perform(action).unwrap();
                Ok(())
            })
            .reopen(|| Ok(Log::open(None)?))
            .without([FaultKind::TornWrite, FaultKind::FailingDisk])
            .without(OF_TIME)
    };
    has_gap(test, "panic-after-error", "incomplete", "the code panicked after `write ");
}

#[test]
fn a_step_whose_arguments_depend_on_a_failed_action_is_not_judged() {
    let test = || {
        without_perform(None)
            .perform(|log, action, step| {
                std::hint::black_box(step.before());
                Ok(log.perform(action)?)
            })
            .reopen(|| Ok(Log::open(None)?))
            // With this, no comparison after an error tells whether the failed action has taken effect.
            .durable(|_| true)
            .without([FaultKind::TornWrite, FaultKind::FailingDisk])
            .without(OF_TIME)
    };
    has_gap(test, "state-in-doubt", "incomplete", "later steps were not judged");
    assert!(test().stop_after_errors().assert_ok().failed_calls > 0);
}

#[test]
fn code_must_repeat_its_choices() {
    // Once the code has been recovered, it takes each value for the largest.
    let test = || {
        let was_recovered = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&was_recovered);
        without_perform(None)
            .perform(move |log, action, _| match action {
                Action::Set(_) if was_recovered.load(Relaxed) => Ok(log.perform(&Action::Set(3))?),
                _ => Ok(log.perform(action)?),
            })
            .may_choose(|requested, other| matches!((requested, other), (Action::Set(_), Action::Set(3))))
            .reopen(move || {
                flag.store(true, Relaxed);
                Ok(Log::open(None)?)
            })
            .without(BEYOND_CRASHES)
    };
    has_gap(test, "unrepeatable-choices", "incomplete", "the code made other choices in ");
}

#[test]
fn a_known_failure_must_not_end_most_recoveries() {
    // Each torn state of the long file is a recovery of its own.
    let test = || {
        without_perform(None)
            .perform(|log, action, _| {
                fs::write("/index", [1; 2_048])?;
                sync("/index")?;
                fs::remove_file("/index")?;
                sync("/")?;
                Ok(log.perform(action)?)
            })
            .exclude(|action| *action != Action::Set(3))
            .reopen(|| if fs::exists("/index")? { Err("a stale index".into()) } else { Ok(Log::open(None)?) })
            .without(crate::BEYOND_TORN_WRITES)
            .known_failure("a stale index")
    };
    has_gap(test, "mostly-known-failures", "vacuous", "recoveries ended with a known failure");
}

#[test]
fn a_gap_of_the_driver_fails_after_the_faults_and_either_method_accepts_it() {
    const GAP: &str = "unseen-internal:Compact";
    let test = |bug, accepted: Option<&str>| {
        drive!(counting_compactions(1))
            .create(move |_| Ok(Log::open(bug)?))
            .perform(|log, action, _| Ok(log.perform(action)?))
            .agree(|log, model| model.equals("state", (log.value, 0), |state| *state))
            .internal(|action| *action == Action::Compact)
            .walk_steps(0)
            .accept(accepted)
            .reopen(move || Ok(Log::open(bug)?))
            .without(BEYOND_CRASHES)
    };
    has_gap(|| test(None, None), GAP, "vacuous", "no run showed the internal `Compact`");
    assert!(test(None, Some(GAP)).assert_ok().states > 0);
    fails(test(Some(Bug::NoSync), None), &["diverges: after a crash"]);
}

/// Returns a sample whose first step after a recovery lasts for this time. Simulated threads have no real clock.
fn stalling(bug: Option<Bug>, time: Duration) -> Driver<Register, Log> {
    let is_over = Arc::new(AtomicBool::new(false));
    let flag = Arc::clone(&is_over);
    let has_begun = Arc::new(AtomicBool::new(false));
    let begin = Arc::clone(&has_begun);
    let (owner, dropped) = mpsc::channel::<()>();
    std::thread::spawn(move || {
        while !has_begun.load(Relaxed) && dropped.try_recv() == Err(mpsc::TryRecvError::Empty) {
            std::thread::sleep(Duration::from_millis(10));
        }
        std::thread::sleep(time);
        flag.store(true, Relaxed);
    });
    without_perform(bug)
        .perform(move |log, action, _| {
            std::hint::black_box(&owner);
            if log.mark == 1 {
                begin.store(true, Relaxed);
                while !is_over.load(Relaxed) {
                    std::hint::spin_loop();
                }
            }
            Ok(log.perform(action)?)
        })
        .sample(100)
        .threads(1)
        .step_timeout(Duration::from_secs(3_600))
}

#[test]
fn a_default_time_limit_grows_until_a_sample_has_its_minimum() {
    let test = |bug, limit| {
        with_default_time_limit(stalling(bug, limit), limit, Duration::from_hours(1))
            .reopen(move || Ok(Log::recovered(bug)?))
    };

    // On a busy machine, a short limit may shorten the runs without faults.
    assert!(LIMITS.into_iter().filter_map(|limit| unless_cut_short(test(None, limit))).any(|it| {
        it.points >= 100
            && it.failed_calls > 0
            && it.to_string().contains("a sample, since it reached its `time_limit`")
    }));
    assert!(LIMITS.into_iter().any(|limit| {
        let ended = catch_unwind(|| test(Some(Bug::SyncErrorIgnored), limit).max_failures(1).assert_ok());
        ended.is_err_and(|panic| panic.downcast::<String>().unwrap().contains("diverges: after a failed call"))
    }));
}

#[test]
fn a_sample_needs_many_crash_points_and_a_turn_for_each_kind_of_fault() {
    // The user's limit replaces the default, and gets no overtime.
    let test = |limit| {
        let driver = with_default_time_limit(stalling(None, limit), Duration::MAX, Duration::from_hours(1));
        driver.reopen(|| Ok(Log::recovered(None)?)).time_limit(limit)
    };

    // On a busy machine, a short limit may end before the first crash.
    let remedy = r#"add `.accept(["untried-faults"])`."#;
    let parts = ["is incomplete: it reached its `time_limit`", "tried 100 crash points", "failed calls", remedy];
    assert!(LIMITS.into_iter().any(|limit| {
        let report = fails(test(limit), &[]);
        parts.iter().all(|part| report.contains(part))
    }));
    assert!(
        LIMITS.into_iter().any(|limit| catch_unwind(|| test(limit).accept(["untried-faults"]).assert_ok()).is_ok())
    );
}

#[test]
fn a_sample_passes_with_the_faults_that_fit_into_its_time() {
    // On a busy machine, a short limit may leave a gap.
    let sample = |limit| driver(None).sample(u64::MAX).time_limit(limit).reopen(|| Ok(Log::open(None)?)).assert_ok();
    let is_cut_short = |limit| catch_unwind(|| sample(limit)).is_ok_and(|it| it.to_string().contains("`time_limit`"));
    assert!(LIMITS.into_iter().any(is_cut_short));
}

#[test]
fn broken_map_under_short_time_limits() {
    // Short limits stand for slow code or a busy machine. No gap lets the test pass.
    let gaps = proofmark_testing::crash_points::internal::KINDS.iter().map(|kind| kind.name);
    for limit in (0..30).map(|step| Duration::from_millis(1).mul_f64(1.5_f64.powi(step))) {
        let report = fails(map(false).time_limit(limit).accept(gaps.clone()), &[]);
        if report.contains("diverges: after a crash") {
            return;
        }
        assert!(report.starts_with("Map is vacuous") || report.starts_with("Map is incomplete"), "{report}");
    }
    panic!("no limit was long enough to find the bug");
}

#[test]
fn correct_map() {
    // On a busy machine, a short limit may leave a gap. The default limit then takes the time that it needs.
    let limited = [2, 8].into_iter().map(|seconds| map(true).time_limit(Duration::from_secs(seconds)));
    let mut tests = limited.chain(std::iter::once_with(|| map(true)));
    assert!(tests.any(|test| unless_cut_short(test).is_some_and(|it| it.points > 0)));
}

/// Requires that a test finds no bug, and returns its coverage if it passes.
fn unless_cut_short<M, C>(test: CrashTest<M, C>) -> Option<Coverage> {
    let panic = match catch_unwind(AssertUnwindSafe(|| test.assert_ok())) {
        Ok(coverage) => return Some(coverage),
        Err(panic) => panic,
    };
    let report = panic.downcast::<String>().unwrap();
    assert!(!report.contains("diverges"), "{report}");
    None
}

/// Returns the test of a map with a file for each key.
fn map(syncs: bool) -> CrashTest<MapModel, ()> {
    let hash = |key: &[u8]| key.iter().fold(7_u64, |sum, &byte| sum.wrapping_mul(263) ^ u64::from(byte));
    let path = move |key: &[u8]| format!("/{:x}", hash(key));
    let sync_if_correct = move |path| if syncs { sync(path) } else { Ok(()) };
    let unless_missing = |error: Error| if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) };
    let open = || Ok(sync("/")?);
    Map::new(open)
        .put(move |(), key, value| {
            fs::write("/new", value)?;
            sync_if_correct("/new")?;
            fs::rename("/new", path(key))?;
            Ok(sync_if_correct("/")?)
        })
        .remove(move |(), key| {
            fs::remove_file(path(key)).or_else(unless_missing)?;
            Ok(sync_if_correct("/")?)
        })
        .get(move |(), key| Ok(fs::read(path(key)).map(Some).or_else(|error| unless_missing(error).map(|()| None))?))
        .reopen(open)
}

const LIMITS: [Duration; 3] = [Duration::from_millis(500), Duration::from_secs(4), Duration::from_secs(32)];
