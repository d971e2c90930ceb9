//! A divergence of the code from its model: in words, and as values that a report can lay out.
//!
//! The words of a [`FoundDivergence`] are for the terminal, JSON and stored files. Whoever replaces them must also
//! replace its [`Mismatch`].

use proofmark_core::NodeId;
use proofmark_history::Drawing;
use proofmark_vocabulary::{Change, Divergence, Value};
use serde::Serialize;
use std::fmt;

/// A divergence of the code from its model.
#[derive(Clone, Debug, Default, Serialize)]
pub struct FoundDivergence {
    /// Location: a bound, a seed, or a line of a trace.
    pub at: String,
    /// The number of that line, if it is in a trace.
    #[serde(skip)]
    pub line: Option<usize>,
    /// The seed of the run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seed: Option<u64>,
    /// Whether the run is a guided one, which no seed repeats.
    #[serde(skip)]
    pub is_guided: bool,
    /// The claim that fails.
    pub property: String,
    /// The evidence by name, as mutants name it. Refinement gives the claim, and other links give a field of the
    /// model's state or an action.
    pub evidence: String,
    /// ID of the stored counterexample; empty if there is none.
    pub id: String,
    /// The event of the code, in words.
    pub event: Option<String>,
    /// Whether no single event causes it. `event` then only says so.
    #[serde(skip)]
    pub is_of_whole_run: bool,
    /// The reason why the model does not allow the event.
    pub explanation: Option<String>,
    /// The facts that `event` and `explanation` put into words.
    #[serde(skip)]
    pub mismatch: Mismatch,
    /// Number of events up to and including the diverging one.
    pub events: usize,
    /// Drawing of the client history, if it is not linearizable.
    #[serde(skip)]
    pub drawing: Option<Drawing>,
}

impl FoundDivergence {
    /// Returns the violation of a property, which is also its evidence. The caller adds the place.
    pub fn new(property: &str, event: impl Into<Option<String>>, explanation: impl Into<Option<String>>) -> Self {
        let (event, explanation) = (event.into(), explanation.into());
        Self { property: property.to_owned(), evidence: property.to_owned(), event, explanation, ..Self::default() }
    }

    /// Attributes it to the whole run instead of an event.
    pub(crate) fn of_whole_run(self) -> Self {
        Self { event: Some("the whole run".to_owned()), is_of_whole_run: true, ..self }
    }

    /// Returns the divergence of model-driven tests at an action that the model allows in a state.
    pub(crate) fn of_missing_step(evidence: &str, why: &str, action: String, state: &str) -> Self {
        let found = Self::new(TAKES_ALL, format!("{why}: {action}"), format!("the step is enabled in {state}"));
        let mismatch = Mismatch::MissingStep { why: why.to_owned(), action };
        Self { at: "a step of the model".to_owned(), evidence: evidence.to_owned(), mismatch, ..found }
    }
}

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

/// A state that the model allows after an event, with the code's differences from it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AllowedState {
    /// The actions that lead to the state; empty for a stuttering step.
    pub actions: Vec<String>,
    /// The state.
    pub value: Value,
    /// The fields that differ.
    pub differences: Vec<Difference>,
}

/// A field in which the code differs from its model.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The model's variable that contains the field; `sent` for a message.
    pub variable: String,
    /// The field, or the message.
    pub field: String,
    /// The value in the code; `None` for a message that only the code sent.
    pub code: Option<Value>,
    /// The value in the model; `None` for a message that only the code sent.
    pub model: Option<Value>,
    /// The receiver of the message.
    pub(crate) to: Option<NodeId>,
}

impl Difference {
    /// A field that the code and the model both have.
    pub fn of_field(field: &str, code: Value, model: Value) -> Self {
        let (variable, field) = (field.to_owned(), field.to_owned());
        Self { variable, field, code: Some(code), model: Some(model), to: None }
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.code, &self.model, self.to) {
            (Some(code), Some(model), _) => write!(f, "{} is {code} and should be {model}", self.field),
            (.., Some(to)) => write!(f, "the model does not send {} to {to}", self.field),
            _ => write!(f, "{} differs", self.field),
        }
    }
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

/// The name of the property that the code can take every step that the model allows.
pub const TAKES_ALL: &str = "the code can take every step of the model";
