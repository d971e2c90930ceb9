//! The safety rules of replicated logs, atomic commitment and locks, as monitors without bounds.
//!
//! A monitor is told each observation of a run, and refuses the first that breaks a rule. Nodes have numbers or names.
//! The models in `models/problems` state the same rules within bounds, and `tests/conformance/services` compares them.
//!
//! ```
//! let mut log = proofmark_base::monitors::ReplicatedLog::new();
//! log.propose("a");
//! log.propose("b");
//! assert!(log.observe(0, &["a", "b"]).is_ok());
//! assert_eq!(log.observe(1, &["b"]).unwrap_err().rule(), "agreement");
//! ```

mod commitment;
mod leaders;
mod lock;
mod log;

pub use commitment::{AtomicCommitment, Phase};
pub use leaders::Leaders;
pub use lock::{Lock, Mode};
pub use log::ReplicatedLog;

use std::fmt;

/// A broken rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    rule: &'static str,
    detail: String,
}

impl Violation {
    /// Returns the name of the rule.
    pub fn rule(&self) -> &'static str {
        self.rule
    }

    /// Returns a clause about the observations that break it.
    pub fn detail(&self) -> &str {
        &self.detail
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`: {}", self.rule, self.detail)
    }
}

impl std::error::Error for Violation {}

/// Lets an invariant of the simulator use `?`.
impl From<Violation> for String {
    fn from(violation: Violation) -> Self {
        violation.to_string()
    }
}
