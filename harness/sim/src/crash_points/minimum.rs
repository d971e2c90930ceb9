//! The faults that a sample must try before its time limit may end it.
//!
//! A time limit lets the speed of the build and of the machine decide how much is tested, so a sample that misses the
//! minimum is incomplete. Two rules help it to get there:
//!
//! - A default limit is followed by overtime, in which the rounds go on until the minimum is reached.
//! - In the second half of the last time that the sample gets, the passes that have their minimum wait for the others.

use super::gaps::UNTRIED_FAULTS;
use super::passes::Pass;
use super::search::Stop;
use super::test::Test;
use proofmark_base::lock;
use proofmark_check::text::duration;
use proofmark_engine::internal::gaps::Gap;
use std::collections::HashSet;
use std::time::Instant;

/// A sample's progress towards the minimum.
#[derive(Default)]
pub(super) struct Minimum {
    /// The passes that have tested something in the rounds.
    pub(super) served_passes: HashSet<Pass>,
    /// Whether each crash point of each run has had its first crashes. A small sample has fewer than [`MIN_POINTS`].
    pub(super) has_all_points: bool,
    /// Number of the crash points that pins had before the rounds. If they counted, a pin would shorten the search.
    pub(super) points_of_pins: usize,
    /// Whether the time limit has passed, so that the rounds end at the minimum.
    pub(super) is_overtime: bool,
}

impl Minimum {
    /// Forgets the progress, for a search that starts again without its memory.
    pub(super) fn restart(&mut self) {
        *self = Self { is_overtime: self.is_overtime, ..Self::default() };
    }
}

impl Test<'_> {
    /// Continues a search that the time limit has ended, until it has its minimum or has used up its overtime.
    pub(super) fn work_overtime(&mut self) -> Result<(), Stop> {
        let overtime = self.search.link.link().options().overtime;
        if overtime.is_zero() || self.has_minimum() {
            return Err(Stop::Timeout);
        }

        // The schedule starts again, and skips the tests that have passed. It may not get as far as before.
        let (deadline, changed_runs) = (self.deadline, self.changed_runs);
        self.deadline = Instant::now().checked_add(overtime);
        self.minimum.is_overtime = true;
        let ended = self.find_failure();
        self.minimum.is_overtime = false;
        self.deadline = deadline;
        self.changed_runs = self.changed_runs.max(changed_runs);
        ended
    }

    /// Returns whether the search is in overtime, and has reached the minimum.
    pub(super) fn has_finished_overtime(&self) -> bool {
        self.minimum.is_overtime && self.has_minimum()
    }

    /// Returns whether a pass must leave its turn to those that are short of the minimum.
    pub(super) fn must_wait(&self, pass: Pass) -> bool {
        self.is_short_of_time() && self.has_minimum_of(pass) && !self.has_minimum()
    }

    /// Returns whether a pass may exceed its slice of the time. Slow code would otherwise finish hardly any crash point.
    /// A very costly point must not take all the overtime, so this holds only in its first half.
    pub(super) fn must_finish_share(&self, pass: Pass) -> bool {
        self.minimum.is_overtime && pass == Pass::Crashes && !self.has_minimum_of(pass) && !self.is_short_of_time()
    }

    /// Returns the gap of a sample that has ended below its minimum. `reason` names its time limit.
    pub(super) fn gap_of_minimum(&self, reason: &str) -> Option<Gap> {
        let describe = |pass: Pass| match pass {
            Pass::Crashes if self.lacks_points() => format!("{MIN_POINTS} crash points"),
            _ => pass.plan().label.to_owned(),
        };
        let untried: Vec<_> =
            self.passes().into_iter().filter(|&pass| !self.has_minimum_of(pass)).map(describe).collect();
        if untried.is_empty() {
            return None;
        }
        let overtime = self.search.link.link().options().overtime;
        let further = if overtime.is_zero() {
            String::new()
        } else {
            format!(" and used a further {}", duration(overtime.as_secs_f64()))
        };
        Some(UNTRIED_FAULTS.gap(format!("{reason}{further} before it tried {}", untried.join(", "))))
    }

    /// Returns the number of crash points that have had their first crashes.
    pub(super) fn tried_points(&self) -> usize {
        lock(&self.search.tally).coverage.points
    }

    fn has_minimum(&self) -> bool {
        self.passes().into_iter().all(|pass| self.has_minimum_of(pass))
    }

    fn has_minimum_of(&self, pass: Pass) -> bool {
        self.minimum.served_passes.contains(&pass) && !(pass == Pass::Crashes && self.lacks_points())
    }

    fn lacks_points(&self) -> bool {
        !self.minimum.has_all_points && self.tried_points() < self.minimum.points_of_pins + MIN_POINTS
    }

    /// Returns whether a sample without a failure has used half of the last time that it gets.
    fn is_short_of_time(&self) -> bool {
        let options = self.search.link.link().options();
        let last_time = match self.timeout {
            _ if self.minimum.is_overtime => options.overtime,
            Some(limit) if options.overtime.is_zero() && options.sample.is_some() && self.groups.is_empty() => limit,
            _ => return false,
        };
        self.deadline.is_some_and(|deadline| deadline.saturating_duration_since(Instant::now()) < last_time / 2)
    }
}

/// About this many crash points are due in the first round of a ready model, which gives each pass a turn in each run.
const MIN_POINTS: usize = 100;
