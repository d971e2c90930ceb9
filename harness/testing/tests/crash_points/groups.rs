//! Code with several bugs, and the faults that show them.

use crate::log::{Action, Bug, Log, Register};
use crate::report::{fails, reports};
use crate::stores::{Byte, Store, load, sync, test_of};
use crate::warnings::warns;
use crate::{driver, with_bug, without_perform};
use proofmark_testing::crash_points::{CrashTest, Reopen};
use proofmark_testing::sim::FaultKind;
use std::fs::{self, File};
use std::io::Write;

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
    fails(driver(bug).pin(files[2]).reopen(move || Ok(Log::open(bug)?)), &["/log: fails with EIO"]);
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
    fails(test_of(Byte(1), open), &parts);

    // An append can leave zeros, so atomic sectors would not help.
    let report = fails(with_bug(Bug::NoChecksum), &["shows it is a power loss on ext4."]);
    assert!(!report.contains("atomic_sectors"), "{report}");
}

#[test]
fn the_texts_of_a_report_accept_its_failures_and_no_others() {
    warns("it accepted wrong data as the known failure", || {
        let report = reports(with_three_bugs(2), &[]);
        let texts = report.lines().filter_map(|line| line.strip_prefix("To accept it, add `.known_failure(\""));
        let texts: Vec<_> = texts.map(|text| text.trim_end_matches("\")`.").replace("\\\"", "\"")).collect();
        let [lost_write, missing_file, failed_open] = &texts[..] else { panic!("{report}") };

        let knowing_two = || with_three_bugs(2).known_failure(lost_write).known_failure(missing_file);
        fails(knowing_two(), &["after a failed call and a crash", failed_open]);
        let coverage = knowing_two().known_failure(failed_open).run().to_string();
        assert!(coverage.contains(&format!("runs ended with the known failure {lost_write:?}")), "{coverage}");
    });
}

#[test]
fn a_part_of_a_cause_accepts_no_wrong_data() {
    fails(with_bug(Bug::NoSync).known_failure("`value` disagrees"), &["diverges"]);
}

/// Returns the test of a log that needs its file in `reopen`, ignores a failed read, and does not sync the value 3.
fn with_three_bugs(threads: usize) -> CrashTest<Register, Log> {
    let bug = Some(Bug::ReadErrorIgnored);
    without_perform(bug)
        .perform(|log, action, _| {
            if *action != Action::Set(3) {
                return Ok(log.perform(action)?);
            }
            File::options().append(true).open("/log")?.write_all(&[3, !3])?;
            log.value = 3;
            Ok(())
        })
        .threads(threads)
        .reopen(move || Ok(fs::metadata("/log").and_then(|_| Log::open(bug))?))
        .stop_after_errors()
        .without([FaultKind::TornWrite, FaultKind::FullDisk])
}
