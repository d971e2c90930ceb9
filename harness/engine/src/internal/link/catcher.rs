//! The driver's treatment of panics, for tools that have no link.

use super::inbox::{Backtraces, Inbox, Policy, Process};
use super::panics;
use super::record::Fatal;
use std::sync::Arc;

/// Catches the panics of a test's runs, and prints only the first at each place.
pub struct Catcher {
    policy: Policy,
}

impl Catcher {
    /// The start of the text of a panic that the code has caught.
    pub const CAUGHT: &str = "the code has caught this panic: ";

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
    /// If the run panics, or catches a panic that is not accepted. The text has the message, and then its place in
    /// parentheses. In the second case, it begins with [`Self::CAUGHT`].
    pub fn run<T>(&self, report: Arc<dyn Fn(Fatal) + Send + Sync>, run: impl FnOnce() -> T) -> Result<T, String> {
        let inbox = Inbox::new(&self.policy, Backtraces::Omitted, Process::Real(report));
        let result = panics::record(&inbox, run)?;
        inbox.first_unaccepted().map_or(Ok(result), |text| Err(format!("{}{text}", Self::CAUGHT)))
    }
}
