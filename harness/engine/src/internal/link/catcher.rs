//! The driver's treatment of panics, for tools that have no link.

use super::inbox::{Inbox, Policy};
use super::panics;
use super::record::Fatal;
use std::sync::Arc;

/// Catches the panics of a test's runs, and prints only the first at each place.
pub struct Catcher {
    policy: Policy,
}

impl Catcher {
    /// Installs the panic hook.
    pub fn install() -> Self {
        panics::install_hook();
        let mut policy = Policy::default();
        policy.aborts = cfg!(panic = "abort");
        Self { policy }
    }

    /// Performs a run. It calls `report` if the code is about to end the process.
    ///
    /// # Errors
    /// If the run panics. The text has the message, and then its place in parentheses.
    pub fn run<T>(&self, report: Arc<dyn Fn(Fatal) + Send + Sync>, run: impl FnOnce() -> T) -> Result<T, String> {
        panics::record(&Inbox::new(&self.policy, false, Some(report)), run)
    }
}
