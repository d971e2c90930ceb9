//! The result of a checker: a verdict with its explanation, or an error in the input.

use crate::RecordedHistory;
use crate::limits::LimitReached;
use crate::transactions::{Consistency, Numbering};
use proofmark_base::text::all_of;
use std::fmt;

/// The result of checking a history. The terminal, JSON and the page all show this.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct CheckResult {
    /// The violations that were found.
    pub anomalies: Vec<Anomaly>,
    /// A sentence that says why the check is incomplete, if it is.
    pub undecided: Option<String>,
    /// Sentences that qualify the verdict, such as what the method cannot prove.
    pub notes: Vec<String>,
    pub(crate) gaps: Vec<(Gap, String)>,
    /// The numbers by which the sentences name transactions, if they do not use [`RecordedHistory::label`].
    pub(crate) numbering: Option<Numbering>,
    pub(crate) is_vacuous: bool,
    pub(crate) satisfied: Vec<Consistency>,
    pub(crate) violated: Vec<Consistency>,
    /// Whether those levels were checked with the real-time order of each key.
    pub(crate) has_linearizable_keys: bool,
    /// Whether other levels were not tried, because the history is large.
    pub(crate) has_skipped_levels: bool,
}

/// The verdict on a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Validity {
    /// The check is complete, the history has the observations that its model needs, and it has no anomaly.
    Valid,
    /// The check found an anomaly.
    Violated,
    /// The check found no anomaly, but is incomplete or [vacuous](CheckResult::is_vacuous).
    Undecided,
}

/// A part of its model's promise that a valid history has not checked. `proofmark history` fails on each gap that is
/// not accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Gap {
    /// No read of a counter was invoked.
    UnreadCounter,
    /// No transfer of a bank was invoked.
    NoTransfers,
    /// A bank has only one read, and no total was given.
    UncheckedTotal,
    /// Each read returned the initial state.
    UnseenUpdates,
    /// Under a tenth of the operations succeeded.
    FewSuccesses,
    /// No read of a broadcast is marked as final.
    NoFinalReads,
    /// A part of the order of the operations is unknown or was not checked.
    UncheckedOrder,
    /// A process has several operations in progress.
    OverlappingOperations,
    /// The last value of a text log may be cut off.
    CutOffLine,
    /// A skipped line of a text log may be an event.
    SkippedLines,
}

/// A violation, reduced to the operations that show it. Operations are indices in [`RecordedHistory::operations`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Anomaly {
    /// The standard name, such as `G-single` or `lost-update`.
    pub name: String,
    /// The explanation. It names operations by [`RecordedHistory::label`].
    pub sentences: Vec<Sentence>,
    /// The operations involved, in ascending order.
    pub operations: Vec<usize>,
    /// The edges of a cycle of dependencies, in order, if the anomaly is one.
    pub cycle: Vec<Edge>,
    /// The first read that shows the loss of an update, if the anomaly is one.
    pub(crate) first_read: Option<usize>,
}

/// A sentence of an explanation.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Sentence {
    /// The text.
    pub text: String,
    /// The operations that it is about.
    pub operations: Vec<usize>,
}

/// A dependency: one operation must come before another.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Edge {
    /// The earlier operation.
    pub from: usize,
    /// The later operation.
    pub to: usize,
    /// The kind, such as `ww`, `wr`, `rw` or `rt` (real time).
    pub kind: &'static str,
    /// A sentence that says why.
    pub reason: String,
    /// Index of the read or write in the transaction `from` that forms the edge. An order of time has none.
    pub(crate) from_step: Option<usize>,
    /// The same for the transaction `to`.
    pub(crate) to_step: Option<usize>,
}

/// Error for a history that cannot be read, or has an operation that the model does not understand.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HistoryError {
    message: String,
    is_unknown_function: bool,
}

/// The reason why a model does not understand an operation. The text says what the model expects.
#[derive(Debug)]
pub(crate) enum Problem {
    UnknownFunction(String),
    Other(String),
}

/// The reason why a checker ends early.
pub(crate) enum Halt {
    Refused(HistoryError),
    LimitReached,
}

impl CheckResult {
    /// Returns the result of a complete check without anomalies.
    pub fn valid() -> Self {
        Self::default()
    }

    /// Returns the result of a complete check that found these anomalies.
    pub fn of(anomalies: Vec<Anomaly>) -> Self {
        Self { anomalies, ..Self::default() }
    }

    /// Returns the result of an incomplete check.
    pub fn undecided(reason: impl Into<String>) -> Self {
        Self { undecided: Some(reason.into()), ..Self::default() }
    }

    /// Returns the undecided result for a history that could not have shown an anomaly, such as one without reads.
    pub fn vacuous(reason: impl Into<String>) -> Self {
        Self { is_vacuous: true, ..Self::undecided(reason) }
    }

    /// Returns whether the result is undecided only because the history could not have shown an anomaly.
    pub fn is_vacuous(&self) -> bool {
        self.is_vacuous && self.validity() == Validity::Undecided
    }

    /// Removes the gaps of the check from the [notes](Self::notes), and returns each with its sentence. Those of the
    /// recording come from [`RecordedHistory::take_gaps`].
    pub fn take_gaps(&mut self) -> Vec<(Gap, String)> {
        self.notes.retain(|note| self.gaps.iter().all(|(_, sentence)| sentence != note));
        std::mem::take(&mut self.gaps)
    }

    pub(crate) fn add_gap(&mut self, gap: Gap, note: impl Into<String>) {
        let note = note.into();
        if !self.notes.contains(&note) {
            self.notes.push(note.clone());
            self.gaps.push((gap, note));
        }
    }

    /// Returns the strongest levels that a history of transactions was shown to satisfy. There are none unless
    /// [`tries_other_levels`](crate::transactions::Options::tries_other_levels) was set.
    pub fn satisfied_levels(&self) -> &[Consistency] {
        // The rest of a history that was cut off may violate any level.
        if self.undecided.is_some() { &[] } else { &self.satisfied }
    }

    /// Returns the weakest levels that a history of transactions was shown to violate, under the same condition.
    pub fn violated_levels(&self) -> &[Consistency] {
        &self.violated
    }

    /// Returns a sentence with the satisfied and the violated levels, if there are any.
    pub fn describe_levels(&self) -> Option<String> {
        let clauses = [("satisfies", self.satisfied_levels()), ("violates", self.violated_levels())].into_iter();
        let clauses = clauses.filter(|(_, levels)| !levels.is_empty()).map(|(verb, levels)| {
            let names: Vec<_> = levels.iter().map(|level| level.name()).collect();
            format!("{verb} {}", all_of(&names))
        });
        let subject = if self.has_linearizable_keys { "With linearizable keys required, the" } else { "The" };
        let skipped = if self.has_skipped_levels { " To try the other levels too, add `--all-levels`." } else { "" };
        Some(format!("{subject} history {}.{skipped}", clauses.reduce(|one, other| format!("{one}, but {other}"))?))
    }

    /// Returns the verdict.
    pub fn validity(&self) -> Validity {
        match (self.anomalies.is_empty(), &self.undecided) {
            (false, _) => Validity::Violated,
            (true, Some(_)) => Validity::Undecided,
            (true, None) => Validity::Valid,
        }
    }
}

impl Validity {
    /// Returns `valid`, `violated` or `undecided`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Valid => "valid",
            Self::Violated => "violated",
            Self::Undecided => "undecided",
        }
    }
}

impl Anomaly {
    /// Returns an anomaly without an explanation.
    pub fn new(name: impl Into<String>) -> Self {
        Self { name: name.into(), sentences: Vec::new(), operations: Vec::new(), cycle: Vec::new(), first_read: None }
    }

    /// Appends a sentence about some operations, which become involved.
    #[must_use]
    pub fn sentence(mut self, text: impl Into<String>, operations: &[usize]) -> Self {
        self.sentences.push(Sentence { text: text.into(), operations: operations.to_vec() });
        self.involving(operations)
    }

    /// Appends an edge to the cycle. Its operations become involved.
    #[must_use]
    pub fn edge(mut self, from: usize, to: usize, kind: &'static str, reason: impl Into<String>) -> Self {
        self.cycle.push(Edge { from, to, kind, reason: reason.into(), from_step: None, to_step: None });
        self.involving(&[from, to])
    }

    /// Adds operations to those involved.
    #[must_use]
    pub fn involving(mut self, operations: &[usize]) -> Self {
        self.operations.extend(operations);
        self.operations.sort_unstable();
        self.operations.dedup();
        self
    }
}

impl HistoryError {
    /// Returns an error with this message.
    pub fn new(message: impl Into<String>) -> Self {
        Self { message: message.into(), is_unknown_function: false }
    }

    /// Returns the error for an operation that a model does not understand. `problem` says what the model expects.
    ///
    /// # Panics
    /// If there is no such operation.
    pub fn operation(history: &RecordedHistory, index: usize, problem: impl fmt::Display) -> Self {
        Self::new(format!("{}: cannot check `{}`: {problem}", history.label(index), history.operations()[index]))
    }

    pub(crate) fn of_problem(history: &RecordedHistory, index: usize, problem: &Problem) -> Self {
        let (Problem::UnknownFunction(text) | Problem::Other(text)) = problem;
        let is_unknown_function = matches!(problem, Problem::UnknownFunction(_));
        Self { is_unknown_function, ..Self::operation(history, index, text) }
    }

    /// Returns whether a built-in model has refused an operation because it has no function of that name.
    pub fn is_unknown_function(&self) -> bool {
        self.is_unknown_function
    }
}

impl From<LimitReached> for Halt {
    fn from(_: LimitReached) -> Self {
        Self::LimitReached
    }
}

impl From<String> for Problem {
    fn from(text: String) -> Self {
        Self::Other(text)
    }
}

impl From<&str> for Problem {
    fn from(text: &str) -> Self {
        Self::Other(text.to_owned())
    }
}

impl fmt::Display for HistoryError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for HistoryError {}

#[cfg(test)]
mod tests {
    use crate::invariants::{self, Invariant};
    use crate::objects::{self, Model};
    use crate::{Limits, RecordedHistory};

    #[test]
    fn only_the_refusal_of_a_function_has_that_kind() {
        let call = |operation| RecordedHistory::parse(&format!("0 :invoke {operation}\n0 :ok {operation}\n")).unwrap();
        let limits = Limits::default();
        let refusal = |operation| {
            objects::check(&call(operation), Model::CasRegister, &objects::Options::default(), &limits).unwrap_err()
        };
        assert!(refusal(":insert 8").is_unknown_function());
        assert!(!refusal(":cas \"` has only \"").is_unknown_function());
        for invariant in [Invariant::SetFull, Invariant::TotalQueue, Invariant::Kafka] {
            let checked = invariants::check(&call(":insert 8"), invariant, &invariants::Options::default(), &limits);
            assert!(checked.unwrap_err().is_unknown_function(), "{invariant:?}");
        }
    }
}
