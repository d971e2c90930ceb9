//! The notes that show the progress of a slow test.

use super::lock;
use std::io::{self, Write as _};
use std::sync::Mutex;
use std::time::Duration;

/// The times of a test's notes: after 30 seconds, and then at every full minute. Its threads may share it.
#[derive(Default)]
pub struct Pace {
    /// The time of the last note.
    last: Mutex<Duration>,
}

impl Pace {
    /// Returns whether a test that has run for `elapsed` should print a note, and if so counts it as printed.
    pub fn is_due(&self, elapsed: Duration) -> bool {
        let mut last = lock(&self.last);
        let is_due = elapsed >= *last + (*last).clamp(MIN_INTERVAL, MAX_INTERVAL);
        if is_due {
            *last = elapsed;
        }
        is_due
    }
}

/// Prints `note: SUBJECT: TEXT` at once, while the test still runs.
pub fn note(subject: &str, text: &str) {
    // libtest holds back only macros such as `eprintln!`. A single write keeps the lines of two tests apart.
    let _ = io::stderr().write_all(format!("note: {subject}: {text}\n").as_bytes());
}

const MIN_INTERVAL: Duration = Duration::from_secs(30);
const MAX_INTERVAL: Duration = Duration::from_secs(60);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_intervals_double_up_to_a_minute() {
        let pace = Pace::default();
        let due: Vec<_> = (0..250).filter(|&seconds| pace.is_due(Duration::from_secs(seconds))).collect();
        assert_eq!(due, [30, 60, 120, 180, 240]);
    }
}
