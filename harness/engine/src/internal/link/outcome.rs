//! The result of a link, for the test, the command line and the tools that build on its runs.

use super::divergence::Divergence;
use super::transcript::Rule;
use crate::driver::Coverage;
use crate::internal::gaps::Gap;
use proofmark_check::verdict::Judgement;
use proofmark_check::{AnyAction, AnyState};
use std::time::Duration;

/// The result of a link.
pub struct Outcome {
    /// The verdict.
    pub verdict: Verdict,
    /// The coverage, up to a failure.
    pub coverage: Coverage,
    /// The promises that the runs have not checked. The list is complete only if no other fault was found.
    pub gaps: Vec<Gap>,
    /// The check of the model's own properties; `None` if it has none, or if a pin has failed before.
    pub model: Option<Judgement>,
    /// The pins that have passed, and in a test of crash points also the other runs.
    pub paths: Vec<Path>,
    /// Whether the model's `==` is known to omit a variable.
    pub omits_variables: bool,
    /// The time of the runs, which counts towards the `time_limit`.
    pub(super) time: Duration,
}

/// The verdict of a link.
pub enum Verdict {
    /// The code follows the model.
    Conforms,
    /// A run has failed.
    Diverges(Box<Divergence>),
    /// The model's own check has failed, so the code was not run. [`Outcome::model`] has the result.
    WrongModel,
    /// The search was cut short. The text has the reason on its first line, and then advice.
    Incomplete(String),
    /// Something was never tested. The text has the reason on its first line, and then advice.
    Vacuous(String),
}

/// The requests of a run that has passed.
#[derive(Clone, Debug)]
pub struct Path {
    /// The initial state.
    pub initial: AnyState,
    /// The actions.
    pub actions: Vec<AnyAction>,
    /// Whether it is one of the driver's pins.
    pub is_pinned: bool,
}

impl Outcome {
    pub(super) fn without_search(verdict: Verdict) -> Self {
        Self {
            verdict,
            coverage: Coverage::default(),
            gaps: Vec::new(),
            model: None,
            paths: Vec::new(),
            omits_variables: false,
            time: Duration::ZERO,
        }
    }
}

impl Verdict {
    /// Returns the verdict for a run that has not passed.
    pub(super) fn of(divergence: Divergence) -> Self {
        if divergence.failure.rule == Rule::Undecided {
            let steps = divergence.steps();
            return Self::Incomplete(format!("{}\nThe model's steps:\n{steps}", divergence.explanation()));
        }
        Self::Diverges(Box::new(divergence))
    }
}
