//! Follows the part of `docs/tutorials/threads.md` that uses loom.

include!(concat!(env!("OUT_DIR"), "/threads.rs"));

use std::path::PathBuf;
use std::sync::OnceLock;
use tutorials::{Tutorial, failure};

/// The saved failure, which the tutorial copies.
static SAVED: OnceLock<PathBuf> = OnceLock::new();

/// The test has the same path as the example's, since reports start with it.
mod tests {
    use super::*;

    #[test]
    fn queue() {
        let coverage = correct::tests::run();
        let message = failure(early::tests::run);
        SAVED.get_or_init(|| message.lines().find_map(|line| line.strip_prefix("saved as: ")).unwrap().into());
        let early = report(&message, "early");
        let relaxed = report(&failure(relaxed::tests::run), "relaxed");
        let pinned = report(&failure(early_with_pin::tests::run), "early_with_pin");
        assert_eq!(correct_with_pin::tests::run().scenarios, 1);

        let tutorial = Tutorial::read("threads.md");
        tutorial.compare_output(&[&format!("tests::queue is ok: {coverage}"), &relaxed, &early]);
        assert_eq!(pinned, early);
    }
}

/// Returns a report as the example prints it: with the name of its crate, and without debug information and paths.
fn report(message: &str, module: &str) -> String {
    let message = message.replace(&format!("threads::{module}::"), "spsc::");
    let lines =
        message.lines().take_while(|line| !line.starts_with("page: ")).map(|line| match line.split_once(" at ") {
            Some((function, place)) if place.contains(".rs:") => function,
            _ => line,
        });
    lines.collect::<Vec<_>>().join("\n")
}
