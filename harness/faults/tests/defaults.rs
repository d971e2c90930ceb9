//! Tests whose files name no kinds of fault, and so have power losses.

use crate::fixtures::embedded;
use proofmark_faults::{Report, Verdict};
use proofmark_scenario::FaultKind;

/// Runs the beginning of a default plan against SQLite, which keeps its database in this directory.
fn run(directory: &str, synchronous: &str, accepted: &[&str]) -> Report {
    let start = format!("start = ['python3', '-S', 'sqlite_store.py', '{directory}/set.db', '{synchronous}']");
    let test = embedded(&start, "", accepted);

    let mut plan = test.plan(1);
    plan.faults.retain(|fault| fault.kind == FaultKind::Crash && fault.step.is_empty() && fault.pace.start_after > 0);
    plan.faults.truncate(3);
    plan.traffic.bursts.clear();
    for (fault, number) in plan.faults.iter_mut().zip(1..) {
        (fault.start_ms, fault.end_ms) = (number * 60_000, number * 60_000 + 1);
        (fault.pace.start_after, fault.pace.deadline_ms) = (10, 0);
    }
    plan.duration_ms = plan.faults.last().expect("the default plan has no crash").end_ms;
    test.run(&plan, &()).unwrap().report
}

#[test]
fn a_store_that_never_syncs_fails_and_one_that_syncs_passes() {
    needs_python_and_ptrace!();
    let broken = run("{dir}", "OFF", &[]);
    assert_eq!(broken.verdict(), Verdict::Violated, "{broken}");
    assert!(broken.json()["faults"].to_string().contains("n1 lost the bytes"), "{broken}");

    let correct = run("{dir}", "FULL", &[]);
    assert_eq!(correct.verdict(), Verdict::Ok, "{correct}");
}

#[test]
fn data_that_no_crash_can_reach_is_a_gap() {
    needs_python_and_ptrace!();
    let unsynced = run("{shared}", "OFF", &[]);
    assert_eq!(unsynced.verdict(), Verdict::Vacuous, "{unsynced}");
    assert!(unsynced.to_string().contains("add `--accept unused-directory`"), "{unsynced}");

    let synced = run("{shared}", "FULL", &["unused-directory"]);
    assert_eq!(synced.verdict(), Verdict::Incomplete, "{synced}");
    assert!(synced.to_string().contains("add `--accept outside-data`"), "{synced}");

    let accepted = run("{shared}", "FULL", &["outside-data", "unused-directory"]);
    assert_eq!(accepted.verdict(), Verdict::Ok, "{accepted}");
}
