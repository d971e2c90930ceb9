//! Tests of crash points, with the standard library's files.

#![cfg(all(target_os = "linux", target_env = "gnu"))]

mod defaults;
mod exits;
mod gaps;
mod generated;
mod groups;
mod log;
#[expect(dead_code, reason = "the other tests need more of it")]
#[path = "../machine.rs"]
mod machine;
mod ready;
mod real_files;
mod reference;
mod repeating;
mod report;
mod schedule;
mod sizes;
mod stored;
mod stores;
mod threads;
mod timers;
mod undos;
mod warnings;

use log::{Action, Bug, Log, Register, endless, register};
use machine::Machine;
use proofmark_test_support::reports::line_of;
use proofmark_testing::crash_points::{CrashTest, Reopen};
use proofmark_testing::drive;
use proofmark_testing::driver::Driver;
use proofmark_testing::sim::{Durability, FaultKind};
use report::fails;
use std::cell::Cell;
use std::panic::AssertUnwindSafe;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Mutex, OnceLock, mpsc};
use std::time::{Duration, Instant};
use std::{fs, thread};

fn driver(bug: Option<Bug>) -> Driver<Register, Log> {
    driver_of(register(), bug)
}

fn driver_of(model: Register, bug: Option<Bug>) -> Driver<Register, Log> {
    comparing(model, bug).perform(|log, action, _| Ok(log.perform(action)?)).walk_steps(0)
}

fn without_perform(bug: Option<Bug>) -> Driver<Register, Log> {
    comparing(register(), bug).walk_steps(0)
}

/// Returns a driver without `perform`, and with the default walks.
fn comparing(model: Register, bug: Option<Bug>) -> Driver<Register, Log> {
    drive!(model)
        .create(move |_| Ok(Log::open(bug)?))
        .agree(|log, model| model.equals("value", log.value, |value| *value))
}

fn with_bug(bug: Bug) -> CrashTest<Register, Log> {
    driver(Some(bug)).reopen(move || Ok(Log::open(Some(bug))?)).without(OF_TIME)
}

#[test]
fn a_correct_log_passes_with_the_same_first_crashes_on_any_number_of_threads() {
    let run = |threads| driver(None).threads(threads).reopen(|| Ok(Log::open(None)?)).assert_ok();
    let coverage = run(1);
    assert!(coverage.tour.is_complete);
    assert_eq!(coverage.sampled_points, 0);
    assert!(coverage.states > 20 && coverage.second_crash_states > 0 && coverage.failed_calls > 50, "{coverage}");
    assert_eq!(run(1), coverage);

    let parallel = run(3);
    assert_eq!((parallel.points, parallel.states), (coverage.points, coverage.states));
}

#[test]
fn the_second_initialisation_of_a_static_is_incomplete() {
    static STARTED: OnceLock<()> = OnceLock::new();
    let open = || {
        STARTED.set(()).unwrap();
        Ok(Log::open(None)?)
    };
    let parts = ["is incomplete: ", "The static `STARTED` was already set.", "Initialise such a value once"];
    fails(driver(None).reopen(open), &parts);

    let creating = drive!(register())
        .create(move |_| open())
        .perform(|log, action, _| Ok(log.perform(action)?))
        .agree(|log, model| model.equals("value", log.value, |value| *value));
    assert!(!fails(creating.reopen(open), &parts).contains("diverges"));
}

#[test]
fn a_static_lock_that_an_allowed_panic_has_poisoned_is_incomplete() {
    static WRITER: Mutex<()> = Mutex::new(());
    let test = without_perform(None)
        .perform(|log, action, _| {
            let _writer = WRITER.lock().unwrap();
            log.perform(action).unwrap();
            Ok(())
        })
        .threads(1)
        .reopen(|| Ok(Log::open(None)?));
    fails(test.without([FaultKind::TornWrite]), &["is incomplete: ", "PoisonError", "`static`", "`clear_poison`"]);
}

#[test]
fn a_panic_that_the_code_catches_fails_unless_it_is_accepted() {
    let catch = || drop(std::panic::catch_unwind(|| panic!("bad hint")));
    let in_recovery = |driver: Driver<Register, Log>| {
        let test = driver.reopen(move || {
            catch();
            Ok(Log::open(None)?)
        });
        test.without(BEYOND_CRASHES)
    };
    let parts = ["the code panics in `reopen`", "the code has caught this panic: bad hint", "`.accept_panic(TEXT)`"];
    fails(in_recovery(driver(None)), &parts);
    assert!(in_recovery(driver(None).accept_panic("bad hint")).assert_ok().states > 0);

    let in_action = without_perform(None).perform(move |log, action, _| {
        catch();
        Ok(log.perform(action)?)
    });
    fails(in_action.reopen(|| Ok(Log::open(None)?)), &["diverges", "the code has caught this panic: bad hint"]);
}

#[test]
fn code_that_catches_its_panic_at_an_injected_error_is_still_judged() {
    let test = |reports_error: bool| {
        let catching = without_perform(None).perform(move |log, action, _| {
            let result = std::panic::catch_unwind(AssertUnwindSafe(|| log.perform(action).unwrap()));
            if result.is_err() && reports_error { Err("the action has panicked".into()) } else { Ok(()) }
        });
        catching.reopen(|| Ok(Log::open(None)?)).without([FaultKind::TornWrite, FaultKind::FullDisk, FaultKind::Kill])
    };
    assert!(test(true).assert_ok().failed_calls > 0);
    fails(test(false), &["after a failed call", "`value` disagrees"]);
}

#[test]
fn a_recovery_that_is_only_compared_computes_no_transition() {
    static WITHOUT_TRANSITION: AtomicUsize = AtomicUsize::new(0);
    // Each recovery has a new thread.
    thread_local!(static IS_COUNTED: Cell<bool> = const { Cell::new(false) });
    let reopen = || {
        IS_COUNTED.set(true);
        WITHOUT_TRANSITION.fetch_add(1, Relaxed);
        Ok(Log::open(None)?)
    };
    let next = |value: &u8, action| {
        WITHOUT_TRANSITION.fetch_sub(usize::from(IS_COUNTED.take()), Relaxed);
        log::next(value, action)
    };

    let test = driver_of(Machine::new(log::rising, next), None).reopen(reopen);
    let coverage = test.without(BEYOND_TORN_WRITES).assert_ok();
    assert!(coverage.states > 0 && WITHOUT_TRANSITION.load(Relaxed) >= coverage.states, "{coverage}");
}

#[test]
fn a_sample_of_states_is_reported() {
    let coverage =
        driver(None).reopen(|| Ok(Log::open(None)?)).without(BEYOND_TORN_WRITES).states_per_point(2).assert_ok();
    assert!(coverage.sampled_points > 0);
    assert!(coverage.to_string().contains("had more than 2 states, so single losses and samples were tried"));
}

#[test]
fn a_missing_sync_is_named_with_its_place() {
    fails(with_bug(Bug::NoSync), &["after a crash, `value` disagrees", "A sync of /log after call", "before Set("]);
    fails(with_bug(Bug::NoSyncOfCreation), &["all of call 1: the creation of /log", "A sync of / after call 1"]);
    fails(with_bug(Bug::NoSyncOfRename), &["the rename of /new to /log", "A sync of / after call"]);
    let parts = ["7  write 0..2 of /new", "8  rename /new to /log", "after call 7, before call 8, would prevent"];
    fails(with_bug(Bug::RenameBeforeSync), &parts);
}

#[test]
fn the_classic_rename_also_fails_on_ext4_where_a_sync_of_a_new_file_keeps_its_name() {
    fails(with_bug(Bug::RenameBeforeSync).durability(Durability::Ext4), &["before call 8"]);
    assert!(
        with_bug(Bug::NoSyncOfCreation).durability(Durability::Ext4).without(BEYOND_TORN_WRITES).assert_ok().states > 0
    );
}

#[test]
fn no_sync_is_advised_for_a_torn_write() {
    fails(with_bug(Bug::NoChecksum), &["The power fails before `fdatasync /log`", "A crash can tear call"]);
    assert!(with_bug(Bug::NoChecksum).without(BEYOND_CRASHES).assert_ok().states > 0);
}

#[test]
fn recovered_code_must_keep_later_writes() {
    fails(with_bug(Bug::TornTailKept), &["after 2 crashes", "`reopen`", "Set(", "The disk loses nothing"]);
}

#[test]
fn an_interrupted_action_that_changes_no_state_is_repeated() {
    let bug = Some(Bug::TemporaryFileKept);
    let test = driver_of(endless(), bug).reopen(move || Ok(Log::open(bug)?));
    let parts = ["after a crash, the code returns an error in Compact", "AlreadyExists", "create /new", "`reopen`"];
    fails(test.without([FaultKind::TornWrite]), &parts);
}

#[test]
fn the_recovery_crashes_too() {
    fails(with_bug(Bug::RepairInPlace), &["after 2 crashes", "  `reopen`", "The power fails before `write"]);
}

#[test]
fn each_call_fails_once() {
    fails(with_bug(Bug::SyncErrorIgnored), &["after a failed call and a crash", "fdatasync /log: fails with EIO"]);
    fails(with_bug(Bug::ShortWriteIgnored), &["of /log: writes only 1 byte"]);
    fails(with_bug(Bug::ReadErrorIgnored), &["  `reopen`", "open /log: fails with EIO"]);
    let coverage = with_bug(Bug::SyncErrorIgnored).without([FaultKind::FailingDisk, FaultKind::FullDisk]).assert_ok();
    assert_eq!(coverage.failed_calls, 0);
}

#[test]
fn a_call_can_fail_in_the_repair_of_a_torn_record() {
    let test = with_bug(Bug::RepairErrorIgnored).without([FaultKind::FullDisk, FaultKind::DiscardingSync]);
    let report = fails(test, &["after a failed call and 2 crashes", "`reopen`", "resize /log", "fails with EIO"]);
    let pin = line_of(&report, "saved as: ");
    assert!(fs::read_to_string(pin).unwrap().contains("It needs the fault `FailingDisk`."));
}

#[test]
fn a_failed_sync_discards_data_unless_that_or_the_failing_disk_is_excluded() {
    let test = || with_bug(Bug::SyncRetried).without([FaultKind::TornWrite, FaultKind::FullDisk]);
    let parts = ["fails with EIO, and discards the data", "`without([FaultKind::DiscardingSync])`"];
    fails(test(), &parts);
    assert!(test().without([FaultKind::DiscardingSync]).assert_ok().failed_calls > 0);
    assert_eq!(test().without([FaultKind::FailingDisk]).assert_ok().failed_calls, 0);
    fails(test().without([FaultKind::FailingDisk]).all_faults(), &parts);
}

#[test]
fn what_succeeds_after_an_error_must_be_durable_unless_callers_stop() {
    fails(with_bug(Bug::WorksAfterError), &[", which fails", "Set(", "`stop_after_errors()`"]);
    assert!(
        with_bug(Bug::WorksAfterError).stop_after_errors().without([FaultKind::TornWrite]).assert_ok().failed_calls > 0
    );
}

#[test]
fn any_state_since_the_last_durable_action_is_allowed() {
    let compacts = |action: &Action| *action == Action::Compact;
    assert!(with_bug(Bug::NoSync).durable(compacts).without(BEYOND_TORN_WRITES).assert_ok().states > 0);
    fails(with_bug(Bug::NoSync).durable(|action| *action == Action::Set(3)), &["before Set(3) returns"]);
}

#[test]
fn code_may_choose_refuse_and_take_internal_steps() {
    let test = |bug| {
        without_perform(bug)
            .perform(|log, action, _| match *action {
                Action::Set(value) if value > log.value => {
                    log.perform(&Action::Compact)?;
                    Ok(log.perform(&Action::Set(value.max(2)))?)
                }
                _ => Err("the value must rise".into()),
            })
            .may_choose(|requested, other| *requested == Action::Set(1) && *other == Action::Set(2))
            .internal(|action| *action == Action::Compact)
            .try_forbidden(|_| [Action::Set(2)])
            .refuses_with("the value must rise")
            .reopen(move || Ok(Log::open(bug)?))
            .without([FaultKind::TornWrite])
    };
    assert!(test(None).assert_ok().tour.refused > 0);
    fails(test(Some(Bug::NoSync)), &["after a crash", "before Set("]);
    fails(test(Some(Bug::SyncErrorIgnored)), &["after a failed call and a crash"]);
}

#[test]
fn the_creation_crashes_unless_it_is_skipped() {
    let needs_file = || driver(None).reopen(|| Ok(fs::metadata("/log").and_then(|_| Log::open(None))?));
    fails(needs_file(), &["the code returns an error in `reopen`", "NotFound", "`skip_creation()`"]);
    let skipping = needs_file().skip_creation().without(BEYOND_CRASHES);
    assert!(skipping.assert_ok().to_string().contains("`create` had no faults"));
}

#[test]
fn a_failure_that_needs_no_crash_says_so() {
    let forgets = driver(None).reopen(|| Ok(fs::remove_file("/log").and_then(|()| Log::open(None))?));
    let report = fails(forgets, &["after a clean restart", "`drop`", "`reopen`", "No fault is needed"]);
    assert!(!report.contains("power"), "{report}");
}

#[test]
fn a_known_failure_is_counted_and_hides_no_other() {
    let needs_file = |bug| {
        let test = driver(bug).reopen(move || Ok(fs::metadata("/log").and_then(|_| Log::open(bug))?));
        test.without(BEYOND_TORN_WRITES).known_failure("NotFound")
    };
    assert!(needs_file(None).assert_ok().to_string().contains("runs ended with the known failure \"NotFound\""));
    fails(needs_file(Some(Bug::RepairInPlace)), &["after 2 crashes"]);
    fails(
        driver(None).reopen(|| Err("broken".into())).without(BEYOND_CRASHES).known_failure("broken"),
        &["is vacuous"],
    );
}

#[test]
fn a_test_that_would_not_notice_a_loss_is_vacuous() {
    fails(
        with_bug(Bug::NoSync).durable(|_| false).without(BEYOND_CRASHES),
        &["is vacuous: it would also pass if a crash lost all"],
    );
}

#[test]
fn a_model_that_cannot_restart_everywhere_is_incomplete() {
    fails(with_bug(Bug::NoSync).restart(|_| false), &["is incomplete", "at which the model cannot restart"]);
}

#[test]
fn a_pin_finds_its_bug_again_and_passes_after_the_fix() {
    let report = fails(with_bug(Bug::NoSyncOfRename), &["saved as: "]);
    let file = line_of(&report, "saved as: ");
    let pinned = |bug| driver(bug).seed(7).pin_file(file).reopen(move || Ok(Log::open(bug)?));
    assert_eq!(fails(pinned(Some(Bug::NoSyncOfRename)), &[]), report);
    assert!(pinned(None).without(BEYOND_TORN_WRITES).assert_ok().states > 0);
}

#[test]
fn a_pin_is_vacuous_without_its_fault_or_its_action() {
    let report = fails(with_bug(Bug::SyncRetried), &["saved as: "]);
    let file = line_of(&report, "saved as: ");
    // This failure has the same actions, but needs no optional fault.
    assert!(!fails(with_bug(Bug::NoSync), &["saved as: "]).contains(file));

    let pinned = |file| driver(Some(Bug::SyncRetried)).pin_file(file).reopen(|| Ok(Log::open(Some(Bug::SyncRetried))?));
    fails(pinned(file).without(BEYOND_CRASHES), &["is vacuous: the pin", "It needs the fault `DiscardingSync`"]);

    let renamed = tempfile::NamedTempFile::new().unwrap();
    fs::write(&renamed, fs::read_to_string(file).unwrap().replace("Set", "Assign")).unwrap();
    fails(pinned(renamed.path().to_str().unwrap()), &["is vacuous: the pin", "Assign("]);
}

#[test]
fn all_faults_keeps_earlier_exclusions() {
    let excluded = [FaultKind::FailingDisk, FaultKind::FullDisk, FaultKind::DiscardingSync];
    assert_eq!(with_bug(Bug::SyncErrorIgnored).without(excluded).all_faults().assert_ok().failed_calls, 0);
}

#[test]
fn a_recovery_may_neither_panic_nor_hang() {
    let on_torn_record = |timeout_seconds, react: fn()| {
        driver(None).threads(1).step_timeout(Duration::from_secs(timeout_seconds)).reopen(move || {
            if fs::read("/log").is_ok_and(|bytes| bytes.len() % 2 == 1) {
                react();
            }
            Ok(Log::open(None)?)
        })
    };
    fails(on_torn_record(64, || panic!("half a record")), &["the code panics in `reopen`", "half a record"]);
    fails(
        on_torn_record(64, || _ = thread::spawn(|| panic!("in a worker")).join()),
        &["in `reopen`", "A thread panicked", "in a worker"],
    );

    // A short timeout keeps the test fast, but a busy machine may stall another call for as long.
    let parts = ["the code hangs in `reopen`", "The power fails"];
    let blames_recovery = |timeout_seconds| {
        let report = fails(on_torn_record(timeout_seconds, thread::park), &["the code hangs"]);
        report.split_once(parts[0]).is_some_and(|(_, rest)| rest.contains(parts[1]))
    };
    if !blames_recovery(1) && !blames_recovery(8) {
        fails(on_torn_record(64, thread::park), &parts);
    }
}

#[test]
fn the_calls_of_a_background_thread_are_crash_points() {
    let open = || {
        let (requests, received) = mpsc::channel::<()>();
        thread::spawn(move || {
            for () in received {
                _ = fs::read("/log").and_then(|bytes| fs::write("/log", bytes));
            }
        });
        Ok((Log::open(None)?, requests))
    };
    let test = drive!(register())
        .create(move |_| open())
        .perform(|(log, requests), action, _| match action {
            Action::Compact => Ok(requests.send(())?),
            Action::Set(_) => Ok(log.perform(action)?),
        })
        .agree(|(log, _), model| model.equals("value", log.value, |value| *value))
        .reopen(open);
    fails(
        test,
        &["Compact", "or a thread of the code", "The power fails", "a crash in the work that follows `Compact`"],
    );
}

#[test]
fn the_calls_of_a_background_task_are_crash_points() {
    let test = without_perform(None)
        .runtime(|run| tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(run))
        .perform(|log, action, _| {
            match action {
                Action::Compact => drop(tokio::spawn(async { fs::write("/log", fs::read("/log")?) })),
                Action::Set(_) => log.perform(action)?,
            }
            Ok(())
        })
        .reopen(|| Ok(Log::open(None)?));
    fails(test, &["Compact", "The power fails"]);
}

#[test]
fn a_task_that_falls_behind_is_found_and_can_be_pinned() {
    // A task trims the log to a length that is stale if another action comes first.
    let lagging = || {
        without_perform(None)
            .runtime(|run| tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(run))
            .perform_async(async |log, action, _| {
                if *action == Action::Compact {
                    let length = fs::metadata("/log")?.len();
                    tokio::spawn(async move { fs::File::options().write(true).open("/log")?.set_len(length) });
                } else {
                    log.perform(action)?;
                    tokio::task::yield_now().await;
                }
                Ok(())
            })
    };
    let test = |driver: Driver<Register, Log>| {
        driver.reopen(|| Ok(Log::open(None)?)).without([
            FaultKind::TornWrite,
            FaultKind::FailingDisk,
            FaultKind::FullDisk,
        ])
    };
    let parts = ["`value` disagrees", "Compact", "Set(", "fell behind"];
    let report = fails(test(lagging()), &parts);
    let file = line_of(&report, "saved as: ");
    assert_eq!(fails(test(lagging().seed(7).pin_file(file)), &parts), report);
}

#[test]
fn a_runtime_that_waits_in_epoll_lets_its_blocking_threads_run() {
    let test = driver(Some(Bug::NoSync))
        .runtime(|run| tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(run))
        .reopen_async(async || Ok(tokio::task::spawn_blocking(|| Log::open(None)).await??));
    fails(test, &["after a crash, `value` disagrees"]);
}

#[test]
fn code_that_relies_on_the_runtime_of_its_test_gets_advice() {
    let open = async || Ok(tokio::task::spawn_blocking(|| Log::open(None)).await??);
    tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
        let parts = ["is incomplete", "the code needs a tokio runtime", ".runtime("];
        fails(driver(None).reopen_async(open), &parts);

        let creating = drive!(register())
            .create_async(async move |_| open().await)
            .perform(|log, action, _| Ok(log.perform(action)?))
            .agree(|log, model| model.equals("value", log.value, |value| *value));
        fails(creating.reopen_async(open), &parts);
    });
}

#[test]
fn the_monotonic_clock_advances_across_a_sync() {
    let test = driver(None).reopen(|| {
        let start = Instant::now();
        let log = Log::open(None)?;
        assert!(Instant::now() > start);
        Ok(log)
    });
    assert!(test.without(BEYOND_CRASHES).assert_ok().states > 0);
}

#[test]
fn a_call_that_cannot_be_simulated_is_incomplete() {
    let test = driver(None).reopen(|| {
        std::env::set_current_dir("/")?;
        Ok(Log::open(None)?)
    });
    fails(test, &["is incomplete: the code calls `chdir`"]);
}

/// The faults that matter only to code with timers or clocks.
const OF_TIME: [FaultKind; 3] = [FaultKind::SlowDisk, FaultKind::WallClockJump, FaultKind::PauseClient];
/// The faults that a test of something else excludes to save time. It keeps the power losses and their torn writes.
const BEYOND_TORN_WRITES: [FaultKind; 5] = [
    FaultKind::FailingDisk,
    FaultKind::FullDisk,
    FaultKind::SlowDisk,
    FaultKind::WallClockJump,
    FaultKind::PauseClient,
];
/// The same, for a test that needs only crashes that lose all unsynced changes or none.
const BEYOND_CRASHES: [FaultKind; 6] = [
    FaultKind::TornWrite,
    FaultKind::FailingDisk,
    FaultKind::FullDisk,
    FaultKind::SlowDisk,
    FaultKind::WallClockJump,
    FaultKind::PauseClient,
];
