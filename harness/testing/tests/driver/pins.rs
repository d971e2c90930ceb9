//! Saved failures as regression tests.

use super::log::{Action, correct, fails_with, gaps, lossy, steps, with_effect};
use crate::machine::Machine;
use proofmark_test_support::reports::file_in;
use proofmark_testing::drive;
use std::fs;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

fn saved_failure() -> String {
    file_in(&fails_with(lossy(), "Log diverges"))
}

#[test]
fn a_pin_fails_until_the_code_is_mended() {
    let file = saved_failure();
    let message = fails_with(lossy().pin_file(&file), "Log diverges: `records` disagrees with the model after Crash");
    assert_eq!(steps(&message), ["Append", "Append", "Sync", "Crash"]);
    assert!(message.ends_with(&format!("pinned in: {file}")), "{message}");

    assert_eq!(correct().pin_file(&file).assert_ok().taken, 28);
}

/// Never edit this file: it stands for the pins that users have stored.
#[test]
fn a_stored_pin_still_catches_its_bug() {
    let file = "../../tests/data/driver-pins/bc286b8f/lost-record.json";
    assert!(fails_with(lossy().pin_file(file), "Log diverges").contains("pinned in"));
    correct().pin_file(file).assert_ok();
}

#[test]
fn the_pin_of_a_flaky_failure_is_repeated() {
    let flaky = || {
        let calls = AtomicUsize::new(1);
        with_effect(move |code, action| {
            if action == Action::Truncate && calls.fetch_add(1, Relaxed).is_multiple_of(4) {
                code.records.durable = 1;
            }
        })
    };
    let file = file_in(&fails_with(flaky().threads(1), "Log diverges"));
    assert!(fails_with(flaky().pin_file(&file), "Log diverges").contains("pinned in"));
    correct().pin_file(&file).assert_ok();
}

#[test]
fn a_pin_whose_steps_are_gone_is_vacuous() {
    let driver = correct().exclude(|&action| action == Action::Sync).pin_file(saved_failure());
    let message = fails_with(driver, "Log is vacuous: the pin ");
    assert!(message.contains("its step 3, Sync, can no longer be requested"), "{message}");
}

#[test]
fn a_disabled_step_is_a_gap_but_a_missing_action_cannot_be_accepted() {
    // The code fails at its third step.
    let test = |model: Machine<u8, char>| {
        drive!(model).create(|_| Ok(())).perform(|(), _, step| step.returns(0, |model| model.after / 3)).walk_steps(0)
    };
    let up_to_three = |&count: &u8, _| (count < 3).then_some(count + 1);
    let up_to_two = |&count: &u8, _| (count < 2).then_some(count + 1);
    let file = file_in(&fails_with(test(Machine::new(|_| vec!['a'], up_to_three)), "Machine diverges"));

    let with_guard = Machine::new(|_| vec!['a'], up_to_two);
    let not_listed = Machine::new(|&count| if count < 2 { vec!['a'] } else { Vec::new() }, up_to_three);
    for fixed in [with_guard, not_listed] {
        let reasons = gaps(test(fixed).pin_file(&file)).concat();
        assert!(reasons.ends_with("in part: the model now disables step 3, 'a'"), "{reasons}");
    }

    let renamed = Machine::new(|_| vec!['b'], up_to_three);
    let smaller = Machine::new(|_| vec!['a'], up_to_three).within(|&count| count < 3);
    for (model, reason) in [
        (renamed, "its step 1, 'a', is no longer an action of the model"),
        (smaller, "its step 3, 'a', can no longer be requested"),
    ] {
        let message = fails_with(test(model).pin_file(&file), "Machine is vacuous: the pin ");
        assert!(message.contains(reason), "{message}");
    }
}

#[test]
fn a_pin_that_an_editor_has_saved_works_or_names_the_cause() {
    let text = fs::read_to_string(saved_failure()).unwrap();
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("pin.json");
    fails_with(correct().pin_file(&file), "cannot use the pin ");

    fs::write(&file, format!("\u{feff}{}", text.replace('\n', "\r\n\r\n"))).unwrap();
    assert!(fails_with(lossy().pin_file(&file), "Log diverges").contains("pinned in"));

    let damaged: [(Vec<u8>, &str); 4] = [
        (text.encode_utf16().flat_map(u16::to_le_bytes).collect(), "byte-order mark; save it as UTF-8"),
        (text[..100].into(), "it is not a saved failure: EOF"),
        (text.replace("\"schema\": 1", "\"schema\": 3, \"new\": 0").into(), "it has version 3 of the format"),
        (text.replace("\"driver\"", "\"always\"").into(), "it is a counterexample of a model"),
    ];
    for (bytes, cause) in damaged {
        fs::write(&file, bytes).unwrap();
        let message = fails_with(correct().pin_file(&file), "cannot use the pin ");
        assert!(message.contains(cause), "{message}");
    }
}
