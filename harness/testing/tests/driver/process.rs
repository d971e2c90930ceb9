//! Code that ends its process, or replaces the panic hook.

use super::background::dying_task;
use super::log::Action::{Crash, Sync};
use super::log::{Code, Log, correct, fails_with, lossy, steps, with_effect};
use proofmark_test_support::reports::this_test;
use proofmark_testing::driver::Driver;
use proofmark_testing::{Config, drive};
use std::hint::black_box;
use std::process::{self, Output};
use std::time::Duration;
use std::{env, panic, thread};

/// Returns a driver whose code calls a function when it crashes with two durable records.
fn ending(end: fn()) -> Driver<Log, Code> {
    with_effect(move |code, action| {
        if action == Crash && code.records.durable == 2 {
            end();
        }
    })
}

extern "C" fn cannot_unwind() {
    panic!("bad index");
}

fn recurse(depth: u64) -> u64 {
    if black_box(true) { black_box([recurse(depth + 1); 100])[0] } else { depth }
}

#[test]
#[cfg(unix)]
fn the_end_of_a_child_process_is_shrunk() {
    let check = |end, verb: &str, detail: &str| {
        let message = fails_with(ending(end).child_process(), &format!("Log diverges: the code {verb} in Crash\n"));
        assert!(message.contains(detail) && !message.contains("flaky"), "{message}");
        assert_eq!(steps(&message), ["Append", "Append", "Sync", "Crash"]);
    };
    check(|| process::abort(), "aborts", "SIGABRT");
    check(|| process::exit(0), "exits", "exit status: 0");
    check(|| cannot_unwind(), "aborts", "bad index");
    check(|| _ = recurse(0), "aborts", "overflowed its stack");
}

#[test]
fn a_child_process_has_the_usual_results() {
    let coverage = correct().child_process().assert_ok();
    let message = fails_with(lossy().child_process(), "Log diverges");
    assert_eq!(coverage, correct().assert_ok());
    assert_eq!(message, fails_with(lossy(), "Log diverges"));
}

/// Exits if it is dropped after a sync.
struct Closing {
    has_synced: bool,
}

impl Drop for Closing {
    fn drop(&mut self) {
        if self.has_synced {
            process::exit(3);
        }
    }
}

#[test]
fn an_exit_in_drop_is_shrunk_and_hides_no_earlier_failure() {
    let closing = |in_sync: fn()| {
        drive!(Log).child_process().create(|_| Ok(Closing { has_synced: false })).perform(move |code, &action, _| {
            if action == Sync {
                code.has_synced = true;
                in_sync();
            }
            Ok(())
        })
    };
    let message = fails_with(closing(|| ()), "Log diverges: the code exits when it is dropped, after Sync");
    assert_eq!(steps(&message), ["Append", "Sync"]);
    fails_with(closing(|| panic!("bad sync")), "Log diverges: the code panics in Sync\n  bad sync");
}

/// Calls a function in a process that runs only the current test.
pub(super) fn in_own_process(function: fn()) -> Output {
    const VARIABLE: &str = "PROOFMARK_TEST_IS_ALONE";
    if env::var_os(VARIABLE).is_some() {
        function();
        process::exit(0);
    }
    let directory = tempfile::tempdir().unwrap();
    this_test().env(VARIABLE, "1").current_dir(&directory).output().unwrap()
}

/// Runs the current test in a process of its own, and requires that it passes without a visible warning.
#[track_caller]
pub(super) fn passes_alone(test: fn()) {
    let output = in_own_process(test);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{}{errors}", String::from_utf8_lossy(&output.stdout));
    // A slow machine may add notes about the progress.
    assert!(!errors.contains("panic") && !errors.contains("warning"), "{errors}");
}

/// Requires that a process has failed with this report, and returns the text after it.
#[track_caller]
fn last_words(output: &Output, start: &str) -> String {
    let text = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && text.contains(start) && text.contains("`.child_process()`"), "{text}");
    text.split_once(start).unwrap().1.to_owned()
}

#[test]
fn a_panic_that_aborts_keeps_its_message_and_steps() {
    let output = in_own_process(|| drop(ending(|| cannot_unwind()).assert_ok()));
    let report = last_words(&output, "Log diverges: the code aborts in Crash\n  bad index");
    assert_eq!(steps(&report).last(), Some(&"Crash"));
}

#[test]
#[cfg(all(target_os = "linux", target_env = "gnu"))]
fn an_exit_with_success_is_no_pass() {
    let output = in_own_process(|| drop(ending(|| process::exit(0)).assert_ok()));
    let report = last_words(&output, "Log diverges: the code exits in Crash\n");
    assert_eq!(steps(&report).last(), Some(&"Crash"));
}

#[test]
fn endless_allocation_is_stopped() {
    let output = in_own_process(|| {
        let driver = drive!(Log, Config::new().max_memory(100 << 20)).create(|_| Ok(Vec::new())).threads(1);
        let driver = driver.step_timeout(Duration::from_secs(600)).perform(|blocks, &action, _| {
            if action == Sync {
                // The bound protects the machine if the test fails. The pauses let the supervisor see the growth.
                for _ in 0..1_000 {
                    blocks.push(vec![1_u8; 1 << 20]);
                    thread::sleep(Duration::from_millis(if blocks.len() < 300 { 0 } else { 10 }));
                }
                thread::sleep(Duration::MAX);
            }
            Ok(())
        });
        driver.assert_ok();
    });
    let report = last_words(&output, "Log diverges: the code allocates without limit in Sync\n");
    assert_eq!(steps(&report).last(), Some(&"Sync"));
}

#[test]
fn a_gap_fails_the_test_of_a_child_process() {
    let test = || correct().internal(|&action| action == Sync).child_process();
    fails_with(test(), "Log is vacuous: no run showed the internal `Sync`");
    test().accept(["unseen-internal:Sync"]).assert_ok();
}

#[test]
fn a_replaced_hook_hides_no_panic() {
    let output = in_own_process(|| {
        let start = "Log diverges: the code panics in the background, after Sync";
        fails_with(dying_task(), start);

        let _kept = panic::take_hook();
        fails_with(dying_task(), start);

        let replacing = dying_task().threads(1).agree(|_, _| {
            panic::set_hook(Box::new(|panic| eprintln!("{panic}")));
            Ok(())
        });
        fails_with(replacing, start);
    });
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
}
