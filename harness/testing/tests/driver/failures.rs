//! The reports of code that differs, fails, panics, hangs or is flaky.

use super::log::Action::{Append, Crash, Sync, Truncate};
use super::log::{
    Code, Log, correct, fails_with, lossy, performing, steps, with_effect, without_create, without_perform,
};
use proofmark_test_support::reports::failure;
use proofmark_testing::drive;
use proofmark_testing::driver::Driver;
use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::task::{Context, Poll, Waker};
use std::time::{Duration, Instant};

#[test]
fn a_difference_is_shrunk_and_shown_by_field() {
    let start = "\
Log diverges: `records` disagrees with the model after Crash
  records.durable
    code:  1
    model: 2
The model's steps, up to the one that fails:
";
    let message = fails_with(lossy(), start);
    assert_eq!(steps(&message), ["Append", "Append", "Sync", "Crash"]);
    assert!(!message.contains("flaky"), "{message}");
}

#[test]
fn walks_find_what_a_tour_misses() {
    let wearing_out = || with_effect(|code, _| assert!(code.crashes < 40));
    assert_eq!(wearing_out().walk_steps(0).assert_ok().taken, 28);

    let started = Instant::now();
    let messages = [1, 4].map(|threads| {
        fails_with(wearing_out().walk_steps(5_000).threads(threads), "Log diverges: the code panics in Crash")
    });
    for message in &messages {
        assert_eq!(steps(message).iter().filter(|step| **step == "Crash").count(), 40, "{message}");
    }

    // Shrinking takes many runs here, so a busy machine may reach its limit of a minute.
    if messages.iter().any(|message| message.contains("Shrinking was cut short")) {
        assert!(started.elapsed() >= Duration::from_secs(60), "{messages:?}");
    } else {
        assert_eq!(steps(&messages[0]), ["Crash"; 40]);
        assert_eq!(messages[0], messages[1]);
    }
}

#[test]
fn a_failed_check_counts_even_if_its_error_is_ignored() {
    let driver = without_perform().perform(|code, &action, step| {
        code.apply(action);
        let _ = step.returns(0, |model| model.after.durable);
        Ok(())
    });
    let message = fails_with(driver, "Log diverges: the result of Sync disagrees with the model");
    assert_eq!(steps(&message), ["Append; the code returns 0", "Sync; the code returns 0"]);
}

#[test]
fn an_error_names_its_line() {
    let line = line!() + 1;
    let driver = performing(|_, _| Ok("many".parse::<u8>().map(drop)?));
    let message = fails_with(driver, "Log diverges: the code returns an error in ");
    assert!(message.contains(&format!("ParseIntError {{ kind: InvalidDigit }} ({}:{line}:", file!())), "{message}");

    fails_with(
        without_create().create(|_| Err("no disk".into())),
        "Log diverges: the code returns an error in `create`",
    );
    fails_with(
        correct().agree(|_, _| Err(().into())),
        "Log diverges: the code returns an error in `agree`, after `create`",
    );
}

#[test]
fn the_text_of_the_code_is_escaped() {
    let message = fails_with(with_effect(|_, _| panic!("\u{1b}[2J\n::error::x")), "Log diverges: the code panics");
    assert!(message.contains("  \\u{1b}[2J\n\\  ::error::x"), "{message}");
}

/// Panics if it is dropped after a sync.
struct Fragile {
    has_synced: bool,
}

impl Drop for Fragile {
    fn drop(&mut self) {
        assert!(!self.has_synced, "closed twice");
    }
}

#[test]
fn a_panic_in_drop_is_a_failure_and_hides_no_earlier_one() {
    let fragile = |panics_in_sync: bool| {
        drive!(Log).create(|_| Ok(Fragile { has_synced: false })).perform(move |code, &action, _| {
            code.has_synced |= action == Sync;
            assert!(!(panics_in_sync && code.has_synced), "bad sync");
            Ok(())
        })
    };
    fails_with(fragile(false), "Log diverges: the code panics when it is dropped, after Sync\n  closed twice");
    fails_with(fragile(true), "Log diverges: the code panics in Sync\n  bad sync");
}

/// Like [`fails_with`], for code that hangs. A short timeout keeps the test fast, but a busy machine may stall another
/// call for as long. If the report blames such a call, the driver runs again with a longer timeout.
#[track_caller]
fn hangs_and_fails_with<C>(driver: impl Fn() -> Driver<Log, C>, start: &str) -> String {
    for seconds in [1, 8] {
        let message = failure(|| driver().step_timeout(Duration::from_secs(seconds)).assert_ok());
        if message.starts_with(start) {
            return message;
        }
        assert!(message.starts_with("Log diverges: the code hangs"), "{message}");
    }
    fails_with(driver().step_timeout(Duration::from_secs(64)), start)
}

/// Never returns from its drop once it is stuck.
struct Joining {
    is_stuck: bool,
}

impl Drop for Joining {
    fn drop(&mut self) {
        if self.is_stuck {
            std::thread::sleep(Duration::MAX);
        }
    }
}

#[test]
fn a_hang_in_drop_hides_no_earlier_failure() {
    let driver = || {
        drive!(Log).create(|_| Ok(Joining { is_stuck: false })).perform(|code, _, _| {
            code.is_stuck = true;
            Err("broken".into())
        })
    };
    hangs_and_fails_with(driver, "Log diverges: the code returns an error");
}

#[test]
fn a_second_comparison_adds_to_the_first() {
    let driver = lossy().agree(|code, model| model.equals("buffered", code.records.buffered, |state| state.buffered));
    fails_with(driver, "Log diverges: `records` disagrees");
    fails_with(
        correct().agree(|_, model| model.equals("zero", 0, |state| state.durable)),
        "Log diverges: `zero` disagrees",
    );
}

#[test]
fn a_panic_that_the_runtime_catches_ends_the_call_that_waits() {
    thread_local!(static IS_WAITING: Cell<bool> = const { Cell::new(false) });
    let waiting = without_perform().perform_async(async |code, &action, _| {
        code.apply(action);
        IS_WAITING.set(action == Sync);
        std::future::poll_fn(|_| if action == Sync { Poll::Pending } else { Poll::Ready(Ok(())) }).await
    });
    let driver = waiting.runtime(|mut run| {
        while run.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending() {
            drop(std::panic::catch_unwind(|| assert!(!IS_WAITING.take(), "bad flush")));
        }
    });
    fails_with(driver, "Log diverges: the code panics in Sync\n  in another task: bad flush");
}

#[test]
fn a_hang_is_reported_with_its_path() {
    let driver = || {
        without_perform().perform_async(async |code, &action, _| {
            if action == Sync {
                std::future::pending::<()>().await;
            }
            code.apply(action);
            Ok(())
        })
    };
    let message = hangs_and_fails_with(driver, "Log diverges: the code hangs in Sync");
    assert!(steps(&message).contains(&"Append") && steps(&message).ends_with(&["Sync"]), "{message}");
}

#[test]
fn flaky_code_fails_and_is_called_flaky() {
    let appends = AtomicUsize::new(0);
    let once = with_effect(move |_, action| assert!(action != Append || appends.fetch_add(1, Relaxed) != 3));
    let message = fails_with(once, "Log diverges: the code panics in Append");
    assert!(message.contains("The code is flaky: these steps failed in none of 10 repetitions."), "{message}");

    let crashes = AtomicUsize::new(0);
    let often = with_effect(move |code, action| {
        assert!(action != Crash || code.crashes > 1 || crashes.fetch_add(1, Relaxed).is_multiple_of(2));
    });
    let message = fails_with(often.threads(1), "Log diverges: the code panics in Crash");
    assert!(message.contains("The code is flaky: these steps failed in 5 of 10 repetitions."), "{message}");
    assert_eq!(steps(&message), ["Crash"]);
}

#[test]
fn state_that_is_left_from_an_earlier_run_is_named() {
    const REMARK: &str = "An earlier run passed these steps, but now they fail. If runs share a file";
    for shared in [None, Some(Append)] {
        // The code counts its creations or its appends for the whole process, and fails once there were many.
        let count = Arc::new(AtomicUsize::new(0));
        let creations = Arc::clone(&count);
        let driver = drive!(Log)
            .create(move |_| {
                assert!(shared.is_some() || creations.fetch_add(1, Relaxed) < 3);
                Ok(Code::default())
            })
            .perform(move |code, &action, step| {
                code.apply(action);
                assert!(Some(action) != shared || count.fetch_add(1, Relaxed) < 3);
                step.returns(code.records, |model| *model.after)
            });
        // So each run starts with an append.
        let driver = driver.exclude(|action| matches!(action, Crash | Truncate));
        let message = fails_with(driver.threads(1), "Log diverges: the code panics");
        assert!(message.contains(REMARK), "{message}");
    }
    assert!(!fails_with(lossy(), "Log diverges").contains(REMARK));
}

#[test]
fn unequal_values_with_the_same_text_are_explained() {
    let driver = correct().agree(|_, model| model.equals("mean", f64::NAN, |_| f64::NAN));
    let message = fails_with(driver, "Log diverges: `mean` disagrees");
    assert!(message.contains("They may contain a NaN"), "{message}");
}
