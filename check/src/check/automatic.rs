//! Chooses the faster search for a caller that needs only the verdict, the counts and the counterexample.
//!
//! The check begins breadth first, which settles small models and shallow bugs. A larger model is searched depth first,
//! and that result counts only if it is complete and has no violation.

use super::{Check, Checked, depth_first};
use crate::control::{Details, Progress, Watch};
use crate::results::{Comparison, Outcome, Traversal};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

impl Check<'_> {
    /// Returns whether a depth-first search may take the place of the breadth-first one, and is likely to be faster.
    pub(super) fn may_choose(&self) -> bool {
        let settings = self.settings;
        let options = &settings.options;
        // The order decides which states a limit leaves out, and which of an orbit's representatives are counted.
        let depends_on_order = options.max_states.is_some() || options.timeout.is_some() || options.symmetry;
        let would_gain = self.any.has_heap_states() && !settings.exact && options.tolerated.is_empty();
        let is_possible = depth_first::choose(self.any, settings, self.claims) == Traversal::DepthFirst;
        settings.chooses_search && !settings.depth_first && is_possible && would_gain && !depends_on_order
    }

    pub(super) fn run_fastest(&self) -> Checked {
        let prefix = Prefix::new(SMALL_STATES, self.watch);
        let (outcome, comparison) = Check { watch: &prefix, ..*self }.run()?;
        if !prefix.is_exceeded.load(Relaxed) {
            return Ok((outcome, comparison));
        }

        let (outcome, mut comparison) = Check { is_automatic: !has_finding(&outcome, &comparison), ..*self }.run()?;
        // Nobody has asked for another search, so the breadth-first one needs no explanation.
        if !matches!(comparison.traversal, Traversal::DepthFirst | Traversal::DepthFirstCounterexample) {
            comparison.traversal = Traversal::BreadthFirst;
        }
        Ok((outcome, comparison))
    }

    /// Searches breadth first for a fraction of the states that a depth-first search has found. In a huge model, that
    /// search alone might never return to a violation near the initial states.
    pub(super) fn has_shallow_finding(&self, found: u64) -> Result<bool, String> {
        let prefix = Prefix::new(found / BREADTH_FIRST_SHARE, self.watch);
        let (outcome, comparison) = Check { watch: &prefix, is_automatic: false, ..*self }.run()?;
        Ok(has_finding(&outcome, &comparison))
    }
}

fn has_finding(outcome: &Outcome, comparison: &Comparison) -> bool {
    comparison.collision.is_some() || outcome.properties.iter().any(|property| property.counterexample().is_some())
}

/// An observer that also stops a search which has found more than a number of states.
struct Prefix<'a> {
    states: u64,
    is_exceeded: AtomicBool,
    watch: &'a dyn Watch,
}

impl<'a> Prefix<'a> {
    fn new(states: u64, watch: &'a dyn Watch) -> Self {
        Self { states, is_exceeded: AtomicBool::new(false), watch }
    }
}

impl Watch for Prefix<'_> {
    fn progress(&self, progress: &Progress) {
        self.is_exceeded.fetch_or(progress.distinct > self.states, Relaxed);
        self.watch.progress(progress);
    }

    fn details(&self, details: &dyn Fn() -> Details) {
        self.watch.details(details);
    }

    fn interrupted(&self) -> bool {
        self.is_exceeded.load(Relaxed) || self.watch.interrupted()
    }
}

/// Number of states that are searched breadth first at the start. That search compares as many with `==`.
const SMALL_STATES: u64 = 2048;

/// Number of states at which the depth-first search first pauses for a breadth-first one, and its growth.
pub(super) const FIRST_PAUSE: u64 = 1 << 19;
pub(super) const PAUSE_FACTOR: u64 = 4;

/// Number of states of the depth-first search for each state of the breadth-first one in a pause.
const BREADTH_FIRST_SHARE: u64 = 64;
