//! The way in which the code departs from its model, as values that a report can lay out.
//!
//! A [`FoundDivergence`](crate::outcome::FoundDivergence) has the same facts in words, for the terminal, JSON and stored
//! files. Whoever replaces those words must also replace its [`Mismatch`].

use crate::trace::Difference;
use proofmark_vocabulary::{Change, Divergence};
use std::fmt;

/// The difference between the code and its model at a divergence.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Mismatch {
    /// The words of the divergence are all that is known.
    #[default]
    InWords,
    /// The model's actions lead to another state. Each change is from the model's value to the code's.
    WrongState(Vec<Change>),
    /// No step of the model explains the event. These come nearest to it, the nearest first.
    Nearest(Vec<Alternative>),
    /// The model has a step that the code lacks, or that the mapping wrongly exempts.
    MissingStep {
        /// The fault of the code or of the mapping, as a clause.
        why: String,
        /// The model's action, in words.
        action: String,
    },
}

/// A step that the model allows in place of an event, with the code's differences from it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Alternative {
    /// The step in words, such as `if nothing happened`.
    pub step: String,
    /// The fields and messages that differ.
    pub differences: Vec<Difference>,
    /// Further clauses, such as the reasons why other steps are not enabled.
    pub remarks: Vec<String>,
}

impl From<&Divergence> for Mismatch {
    fn from(divergence: &Divergence) -> Self {
        match divergence {
            Divergence::WrongState { changes } => Self::WrongState(changes.clone()),
            Divergence::NotInitial { .. } | Divergence::NotEnabled { .. } => Self::InWords,
        }
    }
}

impl fmt::Display for Alternative {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let differences = self.differences.iter().map(ToString::to_string);
        let clauses: Vec<_> = differences.chain(self.remarks.iter().cloned()).collect();
        if clauses.is_empty() { f.write_str(&self.step) } else { write!(f, "{}: {}", self.step, clauses.join("; ")) }
    }
}
