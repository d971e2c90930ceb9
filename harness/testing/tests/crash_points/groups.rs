//! Code with several bugs, and the faults that show them.

use crate::log::{Action, Bug, Log, Register, endless};
use crate::report::{fails, reports};
use crate::stores::{Store, byte, load, replace, sync, test_of};
use crate::{BEYOND_TORN_WRITES, OF_TIME, driver, driver_of, with_bug, without_perform};
use proofmark_test_support::reports::file_in;
use proofmark_testing::crash_points::{CrashTest, Reopen};
use proofmark_testing::driver::{Driver, Result};
use proofmark_testing::sim::{Durability, FaultKind};
use std::fs::{self, File};
use std::io::{Error, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

#[test]
fn each_cause_is_reported_once_and_lost_data_under_a_mild_fault_comes_first() {
    let parts = [
        "diverges: after a crash, `value` disagrees",
        "Failure 2 of 3: after a crash, the code returns an error in `reopen`",
        "Failure 3 of 3: after a failed call and a crash",
        "1. a power loss on ext4: `value` disagrees with the model after the loss of a finished write to log\n",
        "2. a kill: Os { code: #, kind: NotFound",
        "3. an I/O error: `value` disagrees with the model after a failed read of log",
    ];
    let report = reports(with_three_bugs(1), &parts);
    assert_eq!(reports(with_three_bugs(3), &[]), report);

    let mut files: Vec<_> = report.lines().filter_map(|line| line.strip_prefix("saved as: ")).collect();
    let bug = Some(Bug::ReadErrorIgnored);
    fails(driver(bug).pin_file(files[2]).reopen(move || Ok(Log::open(bug)?)), &["/log: fails with EIO"]);
    files.sort_unstable();
    files.dedup();
    assert_eq!(files.len(), 3, "{report}");
}

#[test]
fn the_search_ends_at_max_failures() {
    reports(with_three_bugs(1).max_failures(2), &["Failure 2 of 2", "ended at `max_failures`"]);
    assert!(!fails(with_three_bugs(1), &["NotFound"]).contains("Failure 2"));
}

#[test]
fn a_bug_that_each_fault_shows_is_one_failure() {
    let report = reports(with_bug(Bug::NoSync).states_per_point(4), &["is a power loss on ext4."]);
    assert!(!report.contains("Failure 2") && !report.contains("further failures"), "{report}");
}

#[test]
fn a_loss_that_ext4_prevents_is_labelled_so() {
    fails(with_bug(Bug::NoSyncOfCreation), &["The mildest fault that shows it is a power loss that POSIX allows."]);
}

#[test]
fn a_torn_sector_is_the_label_only_if_the_failure_needs_it() {
    // Both bytes are in one sector, which exists before they are overwritten.
    let open = || {
        let file = File::options().write(true).create(true).truncate(false).open("/pair")?;
        file.set_len(2)?;
        sync("/pair").and_then(|()| sync("/"))?;
        let bytes = fs::read("/pair")?;
        Ok(Store::new(if bytes[0] == bytes[1] { load("/pair")? } else { 9 }, |value| {
            File::options().write(true).open("/pair")?.write_all(&[value, value])?;
            sync("/pair")
        }))
    };
    let parts = ["`atomic_sectors(true)`", "shows it is a torn sector.", "after a torn sector of pair"];
    fails(test_of(byte(1), open), &parts);

    // An append can leave zeros, so atomic sectors would not help.
    let report = fails(with_bug(Bug::NoChecksum), &["shows it is a power loss on ext4."]);
    assert!(!report.contains("atomic_sectors"), "{report}");
}

#[test]
fn the_texts_of_a_report_accept_its_failures_and_no_others() {
    let report = reports(with_three_bugs(2), &[]);
    let texts = report.lines().filter_map(|line| line.strip_prefix("To accept it, add `.known_failure(\""));
    let texts: Vec<_> = texts.map(|text| text.trim_end_matches("\")`.").replace("\\\"", "\"")).collect();
    let [lost_write, missing_file, failed_open] = &texts[..] else { panic!("{report}") };

    let knowing_two = || with_three_bugs(2).known_failure(lost_write).known_failure(missing_file);
    fails(knowing_two(), &["after a failed call and a crash", failed_open]);
    let coverage = knowing_two().known_failure(failed_open).assert_ok().to_string();
    assert!(coverage.contains(&format!("the known failure {lost_write:?}, which accepts wrong data")), "{coverage}");
}

#[test]
fn a_part_of_the_printed_cause_accepts_a_panic() {
    let test = driver(None).reopen(|| {
        assert!(fs::read("/log").unwrap_or_default().len().is_multiple_of(2), "half a record");
        Ok(Log::open(None)?)
    });
    let test = test.without(BEYOND_TORN_WRITES).known_failure("record (groups.rs:#)");
    let coverage = test.states_per_point(8).assert_ok().to_string();
    assert!(coverage.contains("ended with the known failure") && !coverage.contains(" 0 runs ended"), "{coverage}");
}

#[test]
fn a_part_of_a_cause_accepts_no_wrong_data() {
    fails(with_bug(Bug::NoSync).known_failure("`value` disagrees"), &["diverges"]);
}

#[test]
fn a_bug_of_a_clean_restart_hides_no_missing_sync_and_no_ignored_error() {
    let known = |bug| forgets_3(bug).known_failure(RESTART);
    fails(known(Some(Bug::NoSync)), &["after the loss of a finished write to log"]);
    fails(known(Some(Bug::SyncErrorIgnored)), &["after a failed sync of log"]);

    let parts = ["The 2 failures", "1. none: ", RESTART, "2. a power loss on ext4: ", "finished write to log"];
    reports(forgets_3(Some(Bug::NoSync)).max_failures(2), &parts);
}

#[test]
fn a_known_bug_of_a_clean_restart_is_accepted_under_each_fault() {
    assert!(forgets_3(None).known_failure(RESTART).assert_ok().failed_calls > 0);
}

#[test]
fn a_bug_of_a_clean_restart_hides_no_action_that_is_not_atomic() {
    let driver = without_perform(None).perform(|log, action, _| {
        if *action == Action::Compact {
            fs::write("/log", [])?;
        }
        Ok(log.perform(action)?)
    });
    let test = driver.reopen(|| forgetting(3, None)).known_failure(RESTART);
    fails(test.without([FaultKind::TornWrite]), &["shows it is a kill.", "after a crash in `Compact`"]);
}

#[test]
fn a_known_bug_of_a_clean_restart_is_accepted_if_the_next_action_is_lost() {
    let test = driver_of(endless(), None).reopen(|| forgetting(2, None)).known_failure(RESTART);
    assert!(
        test.without([FaultKind::TornWrite, FaultKind::FullDisk, FaultKind::DiscardingSync]).assert_ok().failed_calls
            > 0
    );
}

#[test]
fn a_bug_of_a_kill_hides_no_loss_in_the_same_action() {
    // It shows a wrong value while its lock exists, and does not detect a torn copy.
    let open = || {
        let is_torn = fs::read("/copy").is_ok_and(|bytes| bytes.contains(&0));
        let value = if is_torn || fs::exists("/lock")? { 9 } else { load("/value")? };
        Ok(Store::new(value, |value| {
            File::create("/lock")?;
            fs::remove_file("/lock")?;
            sync("/")?;
            File::options().append(true).create(true).open("/copy")?.write_all(&[value])?;
            sync("/copy")?;
            replace("/value", value)
        }))
    };
    let cause = "`value` disagrees with the model after a crash in `Set`";
    fails(test_of(byte(1), open), &[cause]);
    let lock_kept = "`value` disagrees with the model after the loss of the removal of lock";
    let test = test_of(byte(1), open).known_failure(cause).known_failure(lock_kept);
    fails(test, &["after a crash, ", "after the loss of an unfinished write to copy"]);
}

#[test]
fn no_search_follows_a_pin_that_fails() {
    let report = fails(with_bug(Bug::NoSync), &[]);
    let bug = Some(Bug::NoSync);
    let pinned = driver(bug).pin_file(file_in(&report)).reopen(move || {
        let log = Log::open(bug)?;
        if fs::exists("/new")? { Err("a temporary file".into()) } else { Ok(log) }
    });
    let report = reports(pinned, &["`value` disagrees"]);
    assert!(!report.contains("Failure 2") && !report.contains("further failures"), "{report}");
}

#[test]
fn a_pin_is_tried_although_the_time_is_over() {
    let report = fails(with_bug(Bug::SyncErrorIgnored), &[]);
    let bug = Some(Bug::SyncErrorIgnored);
    let pinned = |timeout| {
        driver(bug).pin_file(file_in(&report)).sample(8).time_limit(timeout).reopen(move || Ok(Log::open(bug)?))
    };

    // The runs without faults come first, and are vacuous if they have no time for any step.
    let mut timeout = Duration::from_millis(1);
    let mut report = fails(pinned(timeout), &[]);
    while !report.contains("crash") {
        timeout *= 2;
        report = fails(pinned(timeout), &[]);
    }
    assert!(report.contains("diverges: after a failed call and a crash"), "{report}");
}

#[test]
fn a_missing_sync_is_labelled_so_whichever_pass_meets_it_first() {
    // With these seeds, a pass with more faults is the first to meet it.
    for seed in [0, 5] {
        let driver = without_sync_of_3(None).seed(seed).time_limit(Duration::from_secs(3_600));
        let test = driver.reopen(|| Ok(Log::open(None)?)).without([FaultKind::TornWrite]);
        fails(test, &["diverges: after a crash, ", "shows it is a power loss on ext4.", "finished write to log"]);
    }
}

#[test]
fn a_kill_is_the_label_if_it_has_the_error_of_an_earlier_loss() {
    let open = || {
        if fs::exists("/second")? && !fs::exists("/first")? {
            return Err(Error::other("the first file is missing"));
        }
        Ok(Store::new(load("/value")?, |value| {
            File::create("/first")?;
            File::create("/second")?;
            sync("/")?;
            fs::remove_file("/first")?;
            fs::remove_file("/second")?;
            replace("/value", value)
        }))
    };
    fails(test_of(byte(1), open), &["The disk loses nothing.", "shows it is a kill."]);
}

#[test]
fn a_loss_on_ext4_is_labelled_so_although_it_does_not_repeat() {
    static HAS_FAILED: AtomicBool = AtomicBool::new(false);
    let open = || {
        if fs::exists("/value")? && load("/copy")? == 0 && !HAS_FAILED.swap(true, Ordering::Relaxed) {
            return Err(Error::other("the copy is missing"));
        }
        Ok(Store::new(load("/value")?, |value| {
            File::options().append(true).create(true).open("/copy")?.write_all(&[value])?;
            replace("/value", value)
        }))
    };
    let test = test_of(byte(1), open).durability(Durability::Ext4).atomic_sectors(true);
    fails(test, &["did not fail again", "shows it is a power loss on ext4."]);
}

#[test]
fn the_pin_of_a_failure_that_is_shown_on_another_disk_fails_on_that_of_the_test() {
    let bug = Some(Bug::NoChecksum);
    let report = fails(with_bug(Bug::NoChecksum), &["on ext4."]);
    // Without any other run, only the pin can fail.
    let pinned = driver(bug).pin_file(file_in(&report)).sample(1).reopen(move || Ok(Log::open(bug)?));
    assert_eq!(reports(pinned, &[]), report);
}

#[test]
fn a_lost_change_of_a_length_is_not_called_a_write() {
    let open = || {
        let file = File::options().write(true).create(true).truncate(false).open("/length")?;
        sync("/")?;
        Ok(Store::new(file.metadata()?.len().try_into().unwrap(), move |value| file.set_len(value.into())))
    };
    fails(test_of(byte(1), open), &["after the loss of a finished growth of length"]);
}

/// Returns the test of a log that needs its file in `reopen`, ignores a failed read, and does not sync the value 3.
fn with_three_bugs(threads: usize) -> CrashTest<Register, Log> {
    let bug = Some(Bug::ReadErrorIgnored);
    without_sync_of_3(bug)
        .threads(threads)
        .reopen(move || Ok(fs::metadata("/log").and_then(|_| Log::open(bug))?))
        .stop_after_errors()
        .without([FaultKind::TornWrite, FaultKind::FullDisk, FaultKind::DiscardingSync])
        .without(OF_TIME)
}

/// Returns the test of a log that recovers 0 in place of 3.
fn forgets_3(bug: Option<Bug>) -> CrashTest<Register, Log> {
    driver(bug).reopen(move || forgetting(3, bug)).without([FaultKind::TornWrite, FaultKind::FullDisk])
}

/// Opens a log, which recovers 0 in place of the model's largest value.
fn forgetting(largest: u8, bug: Option<Bug>) -> Result<Log> {
    let mut log = Log::open(bug)?;
    log.value %= largest;
    Ok(log)
}

fn without_sync_of_3(bug: Option<Bug>) -> Driver<Register, Log> {
    without_perform(bug).perform(|log, action, _| {
        if *action != Action::Set(3) {
            return Ok(log.perform(action)?);
        }
        File::options().append(true).open("/log")?.write_all(&[3, !3])?;
        log.value = 3;
        Ok(())
    })
}

const RESTART: &str = "`value` disagrees with the model after `Set` and a restart";
