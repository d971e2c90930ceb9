//! Finds the steps of nodes in their logs, such as the end of an election, so that faults can hit them.

use proofmark_scenario::{Fault, FaultKind};
use std::collections::{HashMap, HashSet};

/// A part of a line. Each number in it stands for any number.
#[derive(Clone, Debug)]
pub(crate) struct Pattern(String);

/// The counts of the lines that the nodes have logged.
#[derive(Default)]
pub(crate) struct Rarity {
    counts: HashMap<String, usize>,
    /// The steps that were first logged during the current series of faults at new steps, and that none of these has
    /// hit. `None` outside such a series.
    untried: Option<HashSet<String>>,
}

impl Pattern {
    pub(crate) fn new(text: &str) -> Self {
        Self(masked(text))
    }

    pub(crate) fn matches(&self, line: &str) -> bool {
        masked(line).contains(&self.0)
    }

    pub(crate) fn text(&self) -> &str {
        &self.0
    }
}

impl Rarity {
    /// Counts a line, and returns its step if that has now occurred at most this number of times, or is untried.
    ///
    /// The step is the longest part without a number. So it has no time, no date and no identifier, and matches the
    /// line in a later run too.
    pub(crate) fn count(&mut self, line: &str, most: usize) -> Option<Pattern> {
        let line = masked(line);
        let parts = line.split(NUMBER).map(|part| part.trim_matches(|it: char| !it.is_alphabetic()));
        let mut step = parts.max_by_key(|part| part.len())?;
        // A long part begins with the names of a thread and a class, and ends with the message.
        while step.len() > LONGEST_STEP {
            step = step.trim_start_matches(char::is_alphabetic).trim_start_matches(|it: char| !it.is_alphabetic());
        }
        let step = step.to_owned();
        if step.len() < SHORTEST_STEP || self.counts.len() >= MOST_STEPS && !self.counts.contains_key(&step) {
            return None;
        }
        let count = self.counts.entry(step.clone()).or_default();
        *count += 1;
        if *count == 1
            && let Some(untried) = &mut self.untried
        {
            untried.insert(step.clone());
        }

        let is_untried = self.untried.as_ref().is_some_and(|untried| untried.contains(&step));
        (*count <= most || is_untried).then_some(Pattern(step))
    }

    /// Begins, continues or ends a series of faults at new steps.
    ///
    /// A node often logs several lines before a fault at the first one stops it. They must stay new, so that the next
    /// faults of the series hit them one by one.
    pub(crate) fn set_series(&mut self, is_in_series: bool) {
        if is_in_series {
            self.untried.get_or_insert_default();
        } else {
            self.untried = None;
        }
    }

    /// Notes that a fault has hit a step.
    pub(crate) fn mark_tried(&mut self, step: &Pattern) {
        if let Some(untried) = &mut self.untried {
            untried.remove(step.text());
        }
    }
}

/// Returns whether the step of a fault is a line of a log. Other steps are requests, and moments of a disk.
pub(crate) fn waits_for_line(fault: &Fault) -> bool {
    !fault.step.is_empty() && fault.kind != FaultKind::PauseClient && fault.moment().is_none()
}

/// Replaces each word that has a digit, such as `42`, `n3` or `8e9e05c5`, and removes the colours of terminals.
fn masked(text: &str) -> String {
    let mut parts = text.split('\u{1b}');
    let first = parts.next();
    let plain: String =
        first.into_iter().chain(parts.map(|part| part.split_once('m').map_or(part, |it| it.1))).collect();
    let mut masked = String::new();
    for piece in plain.split_inclusive(|it: char| !it.is_alphanumeric()) {
        let word = piece.trim_end_matches(|it: char| !it.is_alphanumeric());
        masked.push_str(if word.contains(|it: char| it.is_ascii_digit()) { NUMBER } else { word });
        masked.push_str(&piece[word.len()..]);
    }
    masked
}

const NUMBER: &str = "#";
/// A shorter part would match other lines.
const SHORTEST_STEP: usize = 8;
const LONGEST_STEP: usize = 80;
/// The bound of the memory, for logs with random words.
const MOST_STEPS: usize = 10_000;

#[cfg(test)]
mod tests {
    use super::*;
    use proofmark_scenario::Rng;

    const ETCD: &str = "raft2026/03/01 09:15:02 INFO: 8e9e05c52164694d became leader at term 2";

    #[test]
    fn a_pattern_matches_any_number() {
        for (pattern, matches) in
            [("became leader", true), ("leader at term 7", true), ("# became", true), ("Leader", false)]
        {
            assert_eq!(Pattern::new(pattern).matches(ETCD), matches, "{pattern}");
        }
    }

    #[test]
    fn the_step_of_a_line_has_no_time_and_is_rare_only_at_first() {
        for (line, step) in [
            (ETCD, Some("became leader at term")),
            ("71:M 30 Dec 2026 01:50:00.123 * Ready to accept connections", Some("Ready to accept connections")),
            ("\u{1b}[32m INFO\u{1b}[0m snapshot is installed", Some("INFO snapshot is installed")),
            (
                "[Peer[id=2](secure=off)] INFO org.example.server.quorum.FastLeaderElection - a new election begins",
                Some("off)] INFO org.example.server.quorum.FastLeaderElection - a new election begins"),
            ),
            ("12:00:01 ok 17", None),
        ] {
            let mut rarity = Rarity::default();
            assert_eq!(rarity.count(line, 1).as_ref().map(Pattern::text), step);
            assert!(rarity.count(&line.replace('1', "5"), 1).is_none());
        }
    }

    #[test]
    fn a_series_hits_each_of_the_lines_that_are_logged_together() {
        let lines = ["the node starts", "a snapshot is received", "the snapshot is applied"];
        let mut rarity = Rarity::default();
        rarity.count(lines[0], 1);

        for expected in [Some(lines[1]), Some(lines[2]), None] {
            rarity.set_series(true);
            let steps: Vec<_> = lines.iter().filter_map(|line| rarity.count(line, 1)).collect();
            assert_eq!(steps.first().map(Pattern::text), expected);
            if let Some(step) = steps.first() {
                rarity.mark_tried(step);
            }
        }
    }

    #[test]
    fn the_saved_step_of_any_line_matches_that_line() {
        let pieces =
            ["word", "Überlänge", " ", " ", "7", "x9", "#", ":", "\u{1b}[1m", "\u{1b}", "m", "\u{fffd}", "日本"];
        for seed in 0..2_000 {
            let mut rng = Rng::of(seed, &[]);
            let line: String = (0..rng.below(40)).map(|_| *rng.pick(&pieces).unwrap()).collect();
            if let Some(step) = Rarity::default().count(&line, 1) {
                assert!(Pattern::new(step.text()).matches(&line), "{step:?} of {line:?}");
            }
        }
    }
}
