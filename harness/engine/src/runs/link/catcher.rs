//! The driver's treatment of panics, for tools that have no link.

use super::inbox::{Backtraces, Inbox, Policy, Process};
use super::panics;
use super::record::{Fatal, Panicked};
use std::sync::Arc;

/// Catches the panics of a test's runs, and prints only the first at each place.
pub struct Catcher {
    policy: Policy,
}

/// A panic that has failed a run.
pub struct RunPanic {
    /// The message, and then its place in parentheses.
    pub text: String,
    /// The file, line and column; `None` after `resume_unwind`, which has none.
    pub place: Option<String>,
    /// Whether the code has caught it, although the test does not accept that.
    pub is_caught: bool,
}

impl Catcher {
    /// Installs the panic hook. The code may catch the panics whose message or place contains one of these texts.
    pub fn install(accepted: Vec<String>) -> Self {
        panics::install_hook();
        let mut policy = Policy::default();
        policy.accepted = accepted;
        policy.aborts = cfg!(panic = "abort");
        Self { policy }
    }

    /// Performs a run. It calls `report` if the code is about to end the process.
    ///
    /// # Errors
    /// If the run panics, or catches a panic that is not accepted.
    pub fn run<T>(&self, report: Arc<dyn Fn(Fatal) + Send + Sync>, run: impl FnOnce() -> T) -> Result<T, RunPanic> {
        let inbox = Inbox::new(&self.policy, Backtraces::Omitted, Process::Real(report));
        let of = |Panicked { text, place, .. }, is_caught| RunPanic { text, place, is_caught };
        let result = panics::record(&inbox, run).map_err(|panic| of(panic, false))?;
        inbox.first_unaccepted().map_or(Ok(result), |panic| Err(of(panic, true)))
    }
}
