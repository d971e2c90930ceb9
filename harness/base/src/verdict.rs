//! The verdict of simulations, fault tests, links and gaps, with its word and its exit code.

use crate::exit;

/// The verdict on a run or a test. Of several, the first in this order counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Verdict {
    /// Two simulated runs of one plan differed.
    Nondeterministic,
    /// A run broke a rule: for example, its history has an anomaly, or a node ended by itself.
    Violated,
    /// In a fault test, the system worked at some time, but not after the last fault, or a majority of its nodes made
    /// no progress.
    NotRecovered,
    /// The code takes a step that its model does not allow.
    Diverged,
    /// A fault test was interrupted, and had broken no rule until then.
    Interrupted,
    /// A run ended early or did something that cannot be simulated, a check is undecided, a limit has cut the search
    /// short, or a gap leaves the result in doubt.
    Incomplete,
    /// The faults had no effect, the history could not have shown a violation, or a gap shows that the runs have left
    /// something out.
    Vacuous,
    /// No run broke a rule, and the test accepts each of its gaps.
    Ok,
}

impl Verdict {
    /// Returns the name in reports, such as `violated`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Nondeterministic => "nondeterministic",
            Self::Violated | Self::NotRecovered => "violated",
            Self::Diverged => "diverged",
            Self::Interrupted => "interrupted",
            Self::Incomplete => "incomplete",
            Self::Vacuous => "vacuous",
            Self::Ok => "ok",
        }
    }

    /// Returns the exit code, as of `proofmark faults`. Nondeterminism has the code that it has in a model.
    pub fn exit_code(self) -> u8 {
        match self {
            Self::Nondeterministic => exit::INTERNAL,
            Self::Violated => exit::SAFETY,
            Self::NotRecovered => exit::LIVENESS,
            Self::Diverged => exit::DIVERGED,
            Self::Interrupted => exit::INTERRUPTED,
            Self::Incomplete => exit::INCOMPLETE,
            Self::Vacuous => exit::VACUOUS,
            Self::Ok => exit::OK,
        }
    }
}
