//! The ways in which a run fails.

use proofmark_history::Anomaly;

/// A broken rule, with its explanation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// The rule.
    pub rule: Rule,
    /// Sentences that explain it.
    pub explanation: Vec<String>,
    /// The operations that show it.
    pub operations: Vec<usize>,
}

/// A rule that a run can break.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rule {
    /// The workload's checker has found the anomaly of this name.
    Anomaly(String),
    /// The user's check of this name has failed.
    Check(String),
    /// A client or a function has not succeeded in time after the faults.
    Recovery {
        /// Whether it has ever succeeded. If not, the test is more likely at fault than the system.
        has_worked: bool,
    },
    /// A connected majority has completed no update in time.
    Progress,
    /// The recorded trace is no behaviour of its model.
    Trace,
    /// A task has panicked.
    Panic,
    /// A server has ended by itself.
    Exit,
    /// Simulated time stands still.
    Hang,
    /// A client has returned a value that the checker does not understand.
    Workload,
}

impl Failure {
    /// Returns a failure that one sentence explains.
    pub fn new(rule: Rule, sentence: String) -> Self {
        Self { rule, explanation: vec![sentence], operations: Vec::new() }
    }
}

impl From<&Anomaly> for Failure {
    fn from(anomaly: &Anomaly) -> Self {
        let sentences = anomaly.sentences.iter().map(|sentence| &sentence.text);
        let explanation = sentences.chain(anomaly.cycle.iter().map(|edge| &edge.reason)).cloned().collect();
        Self { rule: Rule::Anomaly(anomaly.name.clone()), explanation, operations: anomaly.operations.clone() }
    }
}

impl Rule {
    /// Returns whether this is the recovery of a client or a function that has never succeeded.
    pub fn has_never_worked(&self) -> bool {
        *self == Self::Recovery { has_worked: false }
    }

    /// Returns the name in reports.
    pub fn name(&self) -> &str {
        match self {
            Self::Anomaly(name) | Self::Check(name) => name,
            Self::Recovery { .. } => "recovery",
            Self::Progress => "progress",
            Self::Trace => "trace",
            Self::Panic => "panic",
            Self::Exit => "exit",
            Self::Hang => "hang",
            Self::Workload => "workload",
        }
    }
}
