//! The messages and files of checks that fail.

use crate::machine::Machine;
use crate::models::{Lamps, Lit, counting};
use proofmark_check::counterexample_file::Saved;
use proofmark_test_support::reports::{failure, failure_starts, line_of};
use proofmark_testing::check;
use proofmark_testing::stateright::Property;
use std::path::Path;
use std::process::Command;
use std::{env, fs};

#[test]
#[should_panic(expected = "Lamps violates `at most one` (always)")]
fn a_violation_fails_the_test() {
    check!(Lamps::new().with(Property::always("at most one", |_, lit: &Lit| lit.count() <= 1)));
}

/// Runs the test above in a directory, and returns the output of its panic.
fn violation_in(directory: &Path) -> String {
    let arguments = ["--exact", "failures::a_violation_fails_the_test", "--nocapture"];
    let output = Command::new(env::current_exe().unwrap()).args(arguments).current_dir(directory).output().unwrap();
    assert!(output.status.success());
    String::from_utf8(output.stderr).unwrap()
}

#[test]
fn a_violation_has_its_steps_its_file_and_its_page() {
    let directory = tempfile::tempdir().unwrap();
    let message = violation_in(directory.path());
    assert!(message.contains(concat!("panicked at ", file!())), "{message}");
    assert!(message.contains("\n  2  lamp 1 is switched on\n"), "{message}");

    let path = Path::new(line_of(&message, "saved as: "));
    let saved: Saved = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
    assert_eq!(saved.property, "at most one");
    assert_eq!(saved.steps.len(), 3);
    assert_eq!(fs::read_to_string(path.with_file_name(".gitignore")).unwrap(), "*\n");

    let page = line_of(&message, "page: ");
    assert!(page.starts_with(path.with_extension("").to_str().unwrap()) && Path::new(page).is_file(), "{message}");
    assert!(message.contains(".html\nrepeat: "), "{message}");
}

/// Windows cannot replace an open file.
#[test]
fn a_violation_is_saved_again_if_its_file_is_open_or_damaged() {
    let directory = tempfile::tempdir().unwrap();
    let first = violation_in(directory.path());
    let path = line_of(&first, "saved as: ");
    let text = fs::read_to_string(path).unwrap();

    fs::write(path, "damaged").unwrap();
    violation_in(directory.path());
    assert_eq!(fs::read_to_string(path).unwrap(), text);

    let _open = fs::File::open(path).unwrap();
    let again = violation_in(directory.path());
    assert!(again.contains(&format!("saved as: {path}")), "{again}");
}

#[test]
fn a_violation_is_shown_even_if_it_cannot_be_saved() {
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join(".proofmark"), "").unwrap();

    let message = violation_in(directory.path());
    assert!(message.contains("lamp 1 is switched on") && message.contains("\nnot saved: cannot write "), "{message}");
}

#[test]
fn a_property_that_was_never_tested_fails() {
    check!(counting(3));

    failure_starts(|| check!(counting(2)), "Machine is vacuous: no state satisfies `reaches 3`\n");
}

#[test]
fn the_name_of_a_property_stays_text() {
    let model = Lamps::new().with(Property::always("a\n::error::b", |_, _| false));
    failure_starts(|| check!(model), "Lamps violates `a\\n::error::b`");
}

#[test]
fn a_huge_state_is_shortened_in_the_report_and_whole_on_the_page() {
    // The only state has a long text and many fields.
    let state = ("x".repeat(5_000), (0..500).map(|index| format!("entry {index}")).collect::<Vec<_>>());
    let huge = Machine::new(|_| Vec::new(), |_, ()| None).starting_in(vec![state]);
    let message = failure(|| check!(huge.always("is empty", |_, (text, _)| text.is_empty())));
    assert!(message.len() < 10_000 && message.contains("xxx…\n"), "{message}");
    assert!(message.contains("\"entry 98\"\n       and 401 more\n"), "{message}");

    let page = line_of(&message, "page: ");
    let page = fs::read_to_string(page).unwrap();
    assert!(page.contains(&"x".repeat(5_000)) && page.contains("entry 499"));
}
