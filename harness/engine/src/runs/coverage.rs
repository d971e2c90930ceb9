//! The part of a model that the code was tested on.

use proofmark_check::text::{count, plural};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt::{self, Display};

/// The part of a model that the code was tested on. A *transition* is an enabled action in a reachable state that stays
/// within the boundary.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Coverage {
    /// Number of the model's transitions; `None` if it is too large to count them.
    pub transitions: Option<u64>,
    /// Number of distinct transitions that the code took. If several behaviours of the model explain a run, only one
    /// counts, with as few choices and internal steps as possible.
    pub taken: u64,
    /// Number of transitions that were left out because their actions are excluded.
    pub excluded: u64,
    /// Whether every action was requested in every state that the code reached, or may have reached.
    pub is_complete: bool,
    /// Number of actions that the code performed.
    pub steps: u64,
    /// Number of those steps whose actions were generated. They do not count as transitions.
    pub generated: u64,
    /// Number of times that the code was created.
    pub runs: u64,
    /// Number of times that the code refused a forbidden action.
    pub refused: u64,
    /// Number of times that the code performed an action that the model ignores.
    pub ignored: u64,
    /// Number of times that the code took each kind of action. A kind is usually a variant of the model's enum. Nested
    /// variants have no entries.
    pub actions: BTreeMap<String, u64>,
    /// Sentences about what was not tested.
    pub reservations: Vec<String>,
}

impl Display for Coverage {
    /// Writes the counts on one line, and an indented line for each reservation.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let transitions = |number: u64| plural(number as usize, "transition", "transitions");
        let has_only_generated = self.generated > 0 && self.generated == self.steps;
        match self.transitions {
            Some(all) => write!(f, "the code took {} of {}", count(self.taken), transitions(all))?,
            None if has_only_generated => write!(f, "the code took generated actions")?,
            None => write!(f, "the code took {}", transitions(self.taken))?,
        }
        write!(f, ", in {}", plural(self.steps as usize, "step", "steps"))?;
        if self.generated > 0 && !has_only_generated {
            write!(f, " ({} generated)", count(self.generated))?;
        }
        write!(f, " and {}", plural(self.runs as usize, "run", "runs"))?;
        if self.refused > 0 {
            write!(f, ", and refused {}", plural(self.refused as usize, "forbidden action", "forbidden actions"))?;
        }

        for reservation in &self.reservations {
            write!(f, "\n  {reservation}")?;
        }
        Ok(())
    }
}
