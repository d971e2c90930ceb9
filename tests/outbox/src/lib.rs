//! Follows `docs/tutorials/ordinary-code.md`, and compares its output. `build.rs` makes the edits that it describes.
//! With `SNAPSHOTS=overwrite`, the test rewrites the output in the tutorial.

#![cfg(test)]

#[path = "../../../examples/ordinary-code/tests/model/mod.rs"]
mod model;

include!(concat!(env!("OUT_DIR"), "/versions.rs"));

use proofmark_testing::driver::Coverage;
use std::process::Command;
use std::{env, fs, panic};

const TUTORIAL: &str = include_str!("../../../docs/tutorials/ordinary-code.md");

/// This must stay the only test of the crate, since it changes the current directory.
#[test]
fn the_tutorial_shows_the_real_output() {
    let project = tempfile::tempdir().unwrap();
    env::set_current_dir(&project).unwrap();
    fs::create_dir("tests").unwrap();

    let coverage = correct::run();
    let directory = env::current_dir().unwrap();
    let report = failure(faulty::run).replace(directory.to_str().unwrap(), "...");
    compare_output(&format!("OutboxModel conforms: {coverage}\n"), &format!("{report}\n"));

    assert_eq!(faulty_with_production_size::run(), coverage);

    let copy = blocks("sh\n").pop().unwrap();
    assert!(Command::new("sh").args(["-c", copy]).status().unwrap().success(), "{copy}");
    let pinned = failure(faulty_with_pin::run);
    assert_eq!(pinned.lines().next(), report.lines().next());
    assert!(pinned.ends_with("pinned in: tests/renumbered.json"), "{pinned}");
    assert!(correct_with_pin::run().is_complete);
}

fn compare_output(success: &str, failure: &str) {
    let [shown_success, shown_failure] = blocks("text\n")[..] else { panic!("the tutorial must show two outputs") };
    let real = TUTORIAL.replace(shown_success, success).replace(shown_failure, failure);

    if env::var_os("SNAPSHOTS").is_some_and(|value| value == "overwrite") {
        fs::write(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/tutorials/ordinary-code.md"), real).unwrap();
    } else {
        assert!(real == TUTORIAL, "the tutorial does not show this output:\n{success}\n{failure}");
    }
}

/// Returns the tutorial's blocks of code that start with this line.
fn blocks(language: &str) -> Vec<&'static str> {
    TUTORIAL.split("```").filter_map(|block| block.strip_prefix(language)).collect()
}

/// Returns the message of a test that must fail.
fn failure(test: fn() -> Coverage) -> String {
    *panic::catch_unwind(test).expect_err("the test must find the bug").downcast().unwrap()
}
