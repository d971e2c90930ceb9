//! The tone of a result, which determines its colour, its symbol and its place in a list.

use crate::report::Conclusion;
use proofmark_check::verdict::{PropertyVerdict, Verdict};
use proofmark_conform::outcome::ConformVerdict;
use std::fmt;

/// The kind of a result. Its text is a class of the style sheet, and the ID of a symbol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tone {
    /// A violation, a divergence or an unexpected result.
    Bad,
    /// An incomplete check.
    Open,
    /// A vacuous check.
    Void,
    /// An expected failure.
    Expected,
    Good,
    /// A remark that is no result.
    Plain,
}

impl Tone {
    /// The tones of results that are not ok, the worst first.
    pub(crate) const FAILURES: [Self; 3] = [Self::Bad, Self::Open, Self::Void];

    pub(crate) fn is_good(self) -> bool {
        self == Self::Good
    }

    /// Returns the symbol for Markdown. The words beside it say the same.
    pub(crate) fn symbol(self) -> &'static str {
        match self {
            Self::Good => "✅",
            Self::Bad => "❌",
            Self::Open => "⏳",
            Self::Void | Self::Expected | Self::Plain => "⚠️",
        }
    }
}

impl fmt::Display for Tone {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&format!("{self:?}").to_lowercase())
    }
}

impl From<Conclusion> for Tone {
    fn from(conclusion: Conclusion) -> Self {
        match conclusion {
            Conclusion::Ok => Self::Good,
            Conclusion::Violated | Conclusion::Diverged | Conclusion::Survived => Self::Bad,
            Conclusion::Incomplete => Self::Open,
            Conclusion::Vacuous | Conclusion::Nothing => Self::Void,
        }
    }
}

impl From<Verdict> for Tone {
    fn from(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Ok => Self::Good,
            Verdict::Vacuous => Self::Void,
            Verdict::Incomplete => Self::Open,
            Verdict::Violated => Self::Bad,
        }
    }
}

impl From<PropertyVerdict> for Tone {
    fn from(verdict: PropertyVerdict) -> Self {
        match verdict {
            PropertyVerdict::Holds => Self::Good,
            PropertyVerdict::Violated => Self::Bad,
            PropertyVerdict::Expected => Self::Expected,
            PropertyVerdict::Unmet => Self::Void,
            PropertyVerdict::Unknown => Self::Open,
        }
    }
}

impl From<ConformVerdict> for Tone {
    fn from(verdict: ConformVerdict) -> Self {
        match verdict {
            ConformVerdict::Ok => Self::Good,
            ConformVerdict::Vacuous => Self::Void,
            ConformVerdict::Incomplete => Self::Open,
            _ => Self::Bad,
        }
    }
}
