//! Saved failures as regression tests.

use super::backup::{Bug, Disk, Node, log, replicas};
use super::{fails_with, is_vacuous, passes, violates};
use fastrand::Rng;
use proofmark_test_support::reports::{failure, file_in};
use proofmark_testing::nodes::{Fault, Nodes};
use std::fs;

#[test]
fn a_pin_fails_until_the_code_is_mended() {
    let file = file_in(&violates(broken(), RULE));
    catches(broken().seed(7), &file);
    passes(log(None).pin_file(file));
}

#[test]
fn a_stored_pin_still_catches_its_bug() {
    catches(broken(), STORED);
    catches(broken(), "../../tests/data/node-pins/4ea0f633/older-log.json");
}

#[test]
fn a_pin_needs_no_rule_but_the_broken_one() {
    let file = file_in(&violates(broken().invariant("old name", |_| true), RULE));
    catches(broken().invariant("new name", |_| true), &file);
}

#[test]
fn a_pin_is_vacuous_without_its_faults_calls_or_rules() {
    is_vacuous(broken().pin_file(STORED).without([Fault::Reordering]), "needs the fault `Reordering`");
    is_vacuous(broken().pin_file(STORED).sizes([5]), "needs 3 in `sizes`");
    is_vacuous(broken().pin_file(STORED).clients(1), "needs `clients(0)`");
    is_vacuous(broken().pin_file(STORED).max_drift(0.1), "`max_drift`");

    let test = |call, rule| {
        replicas(None)
            .call(call, Node::propose)
            .invariant(rule, |nodes| nodes[0].is_none_or(|node| node.log.is_empty()))
    };
    let file = file_in(&violates(test("append", "empty"), "empty"));
    is_vacuous(test("other", "empty").pin_file(&file), "needs `append`");
    is_vacuous(test("append", "other").pin_file(&file), "needs `empty`");
}

#[test]
fn a_pin_is_vacuous_if_its_crash_is_refused() {
    let forgetful = || log(Some(Bug::StoresOnlyInDrop));
    let file = file_in(&violates(forgetful(), "agreement"));
    is_vacuous(forgetful().may_crash(|_, _| false).pin_file(file), "`may_crash`");
}

#[test]
fn a_pin_is_vacuous_if_fewer_nodes_may_fail() {
    let test = |failures| {
        let test = replicas(None).without([Fault::Restart]).tolerated_failures(move |_| failures);
        test.invariant("two run", |nodes| nodes.iter().flatten().count() >= 2).sizes([3])
    };
    let file = file_in(&violates(test(2), "two run"));
    is_vacuous(test(1).pin_file(file), "`tolerated_failures`");
}

#[test]
fn a_pin_may_have_other_line_endings_but_no_other_encoding() {
    let text = fs::read_to_string(STORED).unwrap();
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("pin.json");
    fails_with(broken().pin_file(&file), "cannot use the pin");
    fails_with(broken().pin_file("tests/driver/lost-record.json"), "cannot use the pin");

    fs::write(&file, format!("\u{feff}{}", text.replace('\n', "\r\n"))).unwrap();
    catches(broken(), file.to_str().unwrap());
    fs::write(&file, text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>()).unwrap();
    assert!(fails_with(broken().pin_file(&file), "cannot use the pin").contains("UTF-8"));
}

#[test]
fn a_damaged_pin_never_blames_correct_code() {
    let text = fs::read_to_string(STORED).unwrap();
    let digits: Vec<_> = text.match_indices(char::is_numeric).map(|(index, _)| index).collect();
    let numbers = ["0", "1", "2", "3", "11", "-1", "1024", "4294967295", "18446744073709551615"];
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("pin.json");
    let missing = directory.path().join("missing.json");

    let mut rng = Rng::with_seed(1);
    for _ in 0..150 {
        let mut damaged = text.clone();
        let index = digits[rng.usize(..digits.len())];
        match rng.u8(..8) {
            0 => damaged.truncate(index),
            1 => damaged = text.replacen("Deliver", if rng.bool() { "Lose" } else { "Duplicate" }, rng.usize(1..4)),
            _ => damaged.replace_range(index..=index, numbers[rng.usize(..numbers.len())]),
        }
        fs::write(&file, &damaged).unwrap();

        // The second pin ends the test before its search.
        let report = failure(|| log(None).pin_file(&file).pin_file(&missing).assert_ok());
        assert!(report.starts_with("cannot use the pin") || report.contains("tests nothing"), "{report}\n{damaged}");
    }
}

fn broken() -> Nodes<Node, Disk> {
    log(Some(Bug::TakesOlderLog))
}

#[track_caller]
fn catches(test: Nodes<Node, Disk>, file: &str) {
    let report = violates(test.pin_file(file), RULE);
    assert!(report.ends_with(&format!("pinned in: {file}")), "{report}");
}

const RULE: &str = "no lost decision";
/// Never edit this file: it stands for the pins that users have stored.
const STORED: &str = "../../tests/data/node-pins/bc0cc689/older-log.json";
