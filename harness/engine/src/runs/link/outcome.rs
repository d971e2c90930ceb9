//! The result of a link, for the test, the command line and the tools that build on its runs.

use super::divergence::Divergence;
use super::transcript::Rule;
use crate::report::gaps::Gap;
use crate::runs::coverage::Coverage;
use proofmark_base::Verdict;
use proofmark_check::verdict::{self, Judgement};
use proofmark_check::{AnyAction, AnyState};
use std::time::Duration;

/// The result of a link.
pub struct Outcome {
    /// The verdict. It is that of the model's own check if the [model is wrong](Self::wrong_model).
    pub verdict: Verdict,
    /// The reason for any verdict but *ok*, on the first line. Advice may follow.
    pub reason: String,
    /// The run that has failed, exactly if the verdict is *diverged*.
    pub divergence: Option<Box<Divergence>>,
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
    /// Returns an outcome without any runs.
    pub(super) fn new(verdict: Verdict, reason: impl Into<String>) -> Self {
        Self {
            verdict,
            reason: reason.into(),
            divergence: None,
            coverage: Coverage::default(),
            gaps: Vec::new(),
            model: None,
            paths: Vec::new(),
            omits_variables: false,
            time: Duration::ZERO,
        }
    }

    /// Returns the outcome of a run that has not passed.
    pub(super) fn of(divergence: Divergence) -> Self {
        if divergence.failure.rule == Rule::Undecided {
            let reason = format!("{}\nThe model's steps:\n{}", divergence.explanation(), divergence.steps());
            return Self::new(Verdict::Incomplete, reason);
        }
        let diverged = Self::new(Verdict::Diverged, &divergence.failure.headline);
        Self { divergence: Some(Box::new(divergence)), ..diverged }
    }

    /// Returns the model's own check if that has failed, so that the code was not run.
    pub fn wrong_model(&self) -> Option<&Judgement> {
        self.model.as_ref().filter(|judgement| verdict_of_model(judgement).is_some())
    }
}

/// Returns the verdict of a link whose model has failed its own check. A check that was only cut short has not.
pub(super) fn verdict_of_model(judgement: &Judgement) -> Option<Verdict> {
    match judgement.verdict {
        verdict::Verdict::Violated => Some(Verdict::Violated),
        verdict::Verdict::Vacuous => Some(Verdict::Vacuous),
        verdict::Verdict::Incomplete if !judgement.undecided.is_empty() => Some(Verdict::Incomplete),
        verdict::Verdict::Incomplete | verdict::Verdict::Ok => None,
    }
}
