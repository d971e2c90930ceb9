//! Liveness properties that the model's boundary leaves undecided.

use super::outcome::Step;
use crate::display::state_text::value_on_one_line;
use crate::display::text::abridge;
use serde::Serialize;
use std::fmt;

/// A liveness property that is pending in a state from which the checker has found no way to its goal, within the
/// boundary or beyond it. The property is neither violated nor known to hold.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Undecided {
    /// The property's name.
    pub property: String,
    /// A shortest path to that state.
    pub steps: Vec<Step>,
    /// Whether a panic of the model ended a path from that state.
    pub has_panicked: bool,
}

impl fmt::Display for Undecided {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = self.steps.last().map_or_default(|step| value_on_one_line(&step.state));
        write!(
            f,
            "the goal of `{}` is out of reach within the boundary, and was not found in up to {PROBE_STEPS} steps \
             beyond it, from the state {}{}",
            self.property,
            abridge(&state, 200),
            if self.has_panicked { "; a panic of the model ended some of these paths" } else { "" }
        )
    }
}

/// Number of steps on the longest path that looks for a goal beyond the boundary.
pub(crate) const PROBE_STEPS: usize = 100;
