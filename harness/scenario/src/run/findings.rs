//! Turns the checked history of a run into the reasons why the run is not ok.

use super::Failure;
use proofmark_history::durability::{DIRTY_READ, LOST_ELEMENT};
use proofmark_history::{Anomaly, CheckResult, RecordedHistory};

/// The facts of a finished run that every tool has. A tool adds the findings of its own checks.
pub struct Evidence<'a> {
    /// The clients' operations.
    pub history: &'a RecordedHistory,
    /// The result of the workload's checker.
    pub checked: &'a CheckResult,
    /// The way in which the run has ended.
    pub ending: Ending,
}

/// The way in which a run ends.
pub enum Ending {
    /// All final requests have succeeded.
    Complete,
    /// The [`Session`](super::Session) has returned this failure.
    Stalled(Failure),
    /// The tool has stopped the run.
    Early,
}

/// A reason why a run is not ok.
#[derive(Debug, PartialEq, Eq)]
pub enum Finding {
    /// A rule is broken.
    Broken(Failure),
    /// A check is undecided, for the reason in this text.
    Incomplete(String),
    /// The run could not have shown a violation, for the reason in this text.
    Vacuous(String),
}

impl Evidence<'_> {
    /// Returns the findings, the worst first.
    pub fn findings(&self) -> Vec<Finding> {
        let mut findings: Vec<_> = self.checked.anomalies.iter().map(|anomaly| self.finding_of(anomaly)).collect();
        match &self.checked.undecided {
            Some(reason) if self.checked.is_vacuous() => findings.push(Finding::Vacuous(reason.clone())),
            Some(reason) => findings.push(Finding::undecided("history", reason)),
            None => {}
        }
        match &self.ending {
            Ending::Stalled(failure) if failure.rule.has_never_worked() => {
                findings.push(Finding::Vacuous(format!("A request type never succeeded. {}", failure.explanation[0])));
            }
            Ending::Stalled(failure) => findings.push(Finding::Broken(failure.clone())),
            Ending::Complete | Ending::Early => {}
        }
        findings.sort_by_key(|finding| match finding {
            Finding::Broken(_) => 0,
            Finding::Incomplete(_) => 1,
            Finding::Vacuous(_) => 2,
        });
        findings
    }

    fn finding_of(&self, anomaly: &Anomaly) -> Finding {
        // A set's checker takes the last read for a final one, but that may be stale if the run has ended early.
        let has_final_read = anomaly.operations.iter().any(|&index| self.history.operations()[index].is_final());
        if [LOST_ELEMENT, DIRTY_READ].contains(&anomaly.name.as_str())
            && !has_final_read
            && !matches!(self.ending, Ending::Complete)
        {
            return Finding::Incomplete("The last read lacks elements, but it may only be stale.".to_owned());
        }
        Finding::Broken(anomaly.into())
    }
}

impl Finding {
    /// Returns the finding that the check of the `history` or the `trace` is undecided.
    pub fn undecided(subject: &str, reason: &str) -> Self {
        Self::Incomplete(format!("The {subject} is undecided. {reason}"))
    }
}
