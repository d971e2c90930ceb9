//! The reports with which our tools fail a test, and tests that run again in a process of their own.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Command;
use std::{env, thread};

/// Returns the message with which a test fails.
///
/// # Panics
///
/// Panics if the test passes.
#[track_caller]
pub fn failure<T>(test: impl FnOnce() -> T) -> String {
    let Err(panic) = catch_unwind(AssertUnwindSafe(test)) else { panic!("the test has passed") };
    match panic.downcast_ref::<&str>() {
        Some(&message) => message.to_owned(),
        None => *panic.downcast().expect("the panic has a message"),
    }
}

/// Requires that a test fails with a message that has this start, and returns the message.
///
/// # Panics
///
/// Panics if the test passes, or has another message.
#[track_caller]
pub fn failure_starts<T>(test: impl FnOnce() -> T, start: &str) -> String {
    let message = failure(test);
    assert!(message.starts_with(start), "{message}");
    message
}

/// Requires that a report has all these parts, and returns it.
///
/// # Panics
///
/// Panics if a part is missing.
#[track_caller]
pub fn assert_has<R: AsRef<str>>(report: R, parts: &[&str]) -> R {
    for part in parts {
        assert!(report.as_ref().contains(part), "`{part}` is missing in:\n{}", report.as_ref());
    }
    report
}

/// Returns the rest of the first line that has this start.
///
/// # Panics
///
/// Panics if there is none.
#[track_caller]
pub fn line_of<'a>(report: &'a str, start: &str) -> &'a str {
    let Some(rest) = report.lines().find_map(|line| line.strip_prefix(start)) else {
        panic!("no `{start}` in {report}")
    };
    rest
}

/// Returns the path of the first failure that a report has saved.
#[track_caller]
pub fn file_in(report: &str) -> String {
    line_of(report, "saved as: ").to_owned()
}

/// Returns the command that runs only the current test again, as a user would, with its output captured.
///
/// # Panics
///
/// Panics unless it is called on the test's own thread.
pub fn this_test() -> Command {
    let mut command = Command::new(env::current_exe().unwrap());
    command.args(["--exact", thread::current().name().unwrap()]);
    command.env_remove("RUST_TEST_NOCAPTURE").env_remove("NEXTEST");
    command
}

/// Runs a command, and returns its standard output and then its standard error.
///
/// # Panics
///
/// Panics if the command cannot start.
pub fn printed(command: &mut Command) -> String {
    let output = command.output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}
