//! Defects that runs show.

use crate::trace::check;
use proofmark_conform::outcome::ConformVerdict;

/// A defect that a run shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The broken rule, the variable that differs, `panic`, `liveness`, `linearizability` or `vacuous`.
    pub evidence: String,
    /// The reason in full, with the line of the trace.
    pub explanation: String,
}

impl Finding {
    /// Returns what is wrong with a simulated run: a rule of Raft was broken, a node has stopped by itself, or the
    /// cluster did not answer any more within this time after the last fault. The first of these counts.
    pub fn of_run(trace: &str, panic: Option<&str>, has_settled: bool, time: &str) -> Option<Self> {
        let named = |evidence: &str, explanation: String| Self { evidence: evidence.to_owned(), explanation };
        let hangs = || named("liveness", format!("no command is answered within {time} after the last fault"));
        let panicked = || panic.map(|panic| named("panic", panic.to_owned()));
        let mut of_trace = Self::of_trace(trace);
        // A panic or a hang is the likely reason why nothing has happened.
        let vacuous = of_trace.take_if(|finding| finding.evidence == VACUOUS);
        of_trace.or_else(panicked).or_else(|| (!has_settled).then(hangs)).or(vacuous)
    }

    /// Returns the rule of Raft that a trace breaks, if it breaks one. An incomplete check gives `undecided`, and a
    /// trace in which no node does anything `vacuous`.
    pub fn of_trace(trace: &str) -> Option<Self> {
        let incomplete = || Self { evidence: UNDECIDED.to_owned(), explanation: "the check is incomplete".to_owned() };
        match check(trace) {
            Ok(found) if found.verdict == ConformVerdict::Ok => None,
            Ok(found) if found.verdict == ConformVerdict::Vacuous => {
                Some(Self { evidence: VACUOUS.to_owned(), explanation: NO_STEP.to_owned() })
            }
            Ok(found) => Some(found.divergence.map_or_else(incomplete, |divergence| Self {
                explanation: format!(
                    "{}: {}: {}",
                    divergence.at,
                    divergence.event.unwrap_or_default(),
                    divergence.explanation.unwrap_or_default()
                ),
                evidence: divergence.evidence,
            })),
            Err(error) => Some(Self { evidence: "trace".to_owned(), explanation: error.to_string() }),
        }
    }

    /// Returns whether two runs show the same defect. Panics must have the same message, apart from its numbers.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        let words = |finding: &Self| finding.explanation.replace(|it: char| it.is_ascii_digit(), "");
        self.evidence == other.evidence && (self.evidence != "panic" || words(self) == words(other))
    }

    /// Returns whether the run shows a defect, and has not merely checked too little.
    pub(crate) fn is_violation(&self) -> bool {
        self.evidence != VACUOUS && self.evidence != UNDECIDED
    }
}

const VACUOUS: &str = "vacuous";
pub(crate) const UNDECIDED: &str = "undecided";
pub(crate) const NO_STEP: &str = "no node took a step of Raft, so nothing was checked";
