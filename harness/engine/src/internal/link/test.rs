//! Runs a driver in a `#[test]` function, and turns its verdict into a panic.

use super::{Divergence, Link, Outcome, Verdict};
use crate::internal::search::{explorer_advice, in_turn, print_reservations};
use crate::internal::steps::{plain, plain_lines};
use crate::internal::{failure, reservation, store};
use crate::slow_build::SlowBuild;
use proofmark_check::text::{count, duration};
use proofmark_check::verdict::Judgement;
use proofmark_check::{Progress, Watch};
use std::io::{self, Write as _};
use std::sync::atomic::{AtomicU64, Ordering};

/// Runs a link when no other test searches, and prints its progress if it is slow.
#[track_caller]
pub fn run(link: &Link) -> Outcome {
    let name = &link.name;
    let slow_build = SlowBuild { is_optimised: link.config.is_optimised };
    let watch = SlowTest { name, slow_build, next_note: AtomicU64::new(FIRST_NOTE_SECONDS) };
    in_turn(name, || link.run(&watch))
}

/// Requires that the code conforms, and prints the reservations about the model's own check.
///
/// # Panics
/// With any other verdict.
#[track_caller]
pub fn require_conformance(name: &str, outcome: &Outcome) {
    if let Some((judgement, comparison)) = &outcome.model {
        // The coverage has a line about the boundary.
        print_reservations(name, &Judgement { left_boundary: 0, ..judgement.clone() }, comparison);
        if matches!(outcome.verdict, Verdict::WrongModel) {
            let next = format!("This is a fault of the model, so the code was not run.\n{}", explorer_advice(name));
            failure::require_ok(name, judgement, comparison, &next);
        }
    }

    let coverage = plain_lines(&outcome.coverage.to_string());
    match &outcome.verdict {
        Verdict::Conforms => {}
        Verdict::Diverges(divergence) => panic!("{name} {}{}", divergence.text(), save(name, divergence)),
        Verdict::Incomplete(reason) => panic!("{name} is incomplete: {}\n{coverage}", plain_lines(reason)),
        Verdict::Vacuous(reason) => panic!("{name} is vacuous: {}\n{coverage}", plain_lines(reason)),
        Verdict::WrongModel => unreachable!("the model's verdict has failed the test"),
    }
}

/// Prints one line that `cargo test` shows, if a test has passed with any of these weaknesses.
pub fn warn(weaknesses: &[String]) {
    if !weaknesses.is_empty() {
        reservation::print(&plain(&weaknesses.join("; ")));
    }
}

/// Saves a failure unless it is pinned, and returns the lines about its file.
pub fn save(name: &str, divergence: &Divergence) -> String {
    if let Some(file) = &divergence.pinned_in {
        return format!("pinned in: {}", file.display());
    }

    let (id, saved) = divergence.saved(name);
    store::save_pin(&id, &saved)
}

/// An observer that prints the progress of a slow test, at growing intervals.
struct SlowTest<'a> {
    name: &'a str,
    slow_build: SlowBuild,
    /// Seconds of runs after which the next note is due.
    next_note: AtomicU64,
}

impl Watch for SlowTest<'_> {
    fn progress(&self, progress: &Progress) {
        // The time of runs may well go to a disk, so only a slow search of the model gets the advice to optimise.
        if progress.phase != "runs" {
            return self.slow_build.progress(progress);
        }
        let seconds = progress.elapsed.as_secs();
        if seconds < self.next_note.load(Ordering::Relaxed) {
            return;
        }
        self.next_note.store(2 * seconds, Ordering::Relaxed);

        // libtest would hold back the text of `eprintln!` until the test ends.
        let _ = writeln!(
            io::stderr(),
            "note: {}: {} steps in {}, and at least {} to go; smaller constants, `walk_steps` or `sample` shorten it",
            self.name,
            count(progress.generated),
            duration(progress.elapsed.as_secs_f64()),
            count(progress.queue.unwrap_or(0)),
        );
    }

    fn interrupted(&self) -> bool {
        false
    }
}

const FIRST_NOTE_SECONDS: u64 = 30;
