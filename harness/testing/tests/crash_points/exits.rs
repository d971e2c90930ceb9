//! Code that aborts, exits or allocates without limit.

use crate::log::{Action, Log, Register};
use crate::report::fails;
use crate::{OF_TIME, driver, without_perform};
use proofmark_testing::crash_points::{CrashTest, Reopen};
use proofmark_testing::sim::FaultKind;
use std::hint::black_box;
use std::process::{abort, exit};
use std::{fs, io, thread};

#[test]
fn an_abort_or_an_exit_after_a_failed_call_is_a_crash() {
    let reactions: [fn(); 3] = [|| abort(), || exit(1), || _ = thread::spawn(|| abort()).join()];
    for react in reactions {
        let coverage = performing(move |log, action| log.perform(action).inspect_err(|_| react())).assert_ok();
        assert!(coverage.failed_calls > 10 && coverage.failed_call_states > 0, "{coverage}");
    }
}

#[test]
fn the_files_that_an_abort_leaves_are_recovered() {
    let test = performing(|log, action| {
        log.perform(action).inspect_err(|_| {
            _ = fs::remove_file("/log");
            abort()
        })
    });
    fails(test, &["after a failed call and a crash, `value` disagrees", "after the code has ended its process"]);
}

#[test]
fn a_recovery_that_ends_its_process_is_reported_with_the_crash_point() {
    let parts = |headline| [headline, "The actions", "Set(", "The power fails before `fdatasync /log`", "saved as: "];
    fails(on_torn_record(|| abort()), &parts("after a crash, the code aborts in `reopen`"));
    fails(on_torn_record(|| exit(0)), &parts("after a crash, the code exits in `reopen`"));
    fails(on_torn_record(|| drop(black_box(Vec::<u8>::with_capacity(1 << 60)))), &parts("if an allocation fails"));
}

#[test]
fn an_abort_without_a_fault_is_shrunk() {
    let test = performing(|log, action| if *action == Action::Set(3) { abort() } else { log.perform(action) });
    let report = fails(test, &["diverges", "the code aborts", "Set(3)", "saved as: "]);
    assert!(!report.contains("Set(1)") && !report.contains("Compact"), "{report}");
}

/// Only the trap sees the calls of `malloc`.
#[cfg(target_arch = "x86_64")]
#[test]
fn code_that_allocates_without_limit_is_stopped() {
    // The bound protects the machine if the limit does not work.
    let allocate = || drop(black_box(vec![vec![1_u8; 1 << 20]; 2_000]));
    let parts = ["the code allocates without limit in `reopen`", "`max_run_memory`", "The power fails"];
    fails(on_torn_record(allocate).max_run_memory(64 << 20), &parts);

    let without_fault = performing(move |log, action| log.perform(action).map(|()| allocate()));
    fails(without_fault.max_run_memory(64 << 20), &["the code allocates without limit", "`max_run_memory`"]);
}

fn performing(
    perform: impl Fn(&mut Log, &Action) -> io::Result<()> + Send + Sync + 'static,
) -> CrashTest<Register, Log> {
    without_perform(None)
        .perform(move |log, action, _| Ok(perform(log, action)?))
        .threads(2)
        .reopen(|| Ok(Log::open(None)?))
        .without([FaultKind::TornWrite, FaultKind::DiscardingSync])
        .without(OF_TIME)
}

fn on_torn_record(react: fn()) -> CrashTest<Register, Log> {
    driver(None).threads(1).reopen(move || {
        if fs::read("/log").is_ok_and(|bytes| bytes.len() % 2 == 1) {
            react();
        }
        Ok(Log::open(None)?)
    })
}
