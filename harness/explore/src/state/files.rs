//! Returns the files of failures, which `replay` and `pin` read.

use super::drivers::Cancelled;
use super::{ExplorerState, text_in};
use crate::RequestError;
use crate::export::{FailureFile, file_name};
use crate::view::AskedRun;
use proofmark_conform::links::{Link, Plan};
use std::sync::atomic::AtomicBool;

impl ExplorerState {
    /// Returns the file of a stored counterexample or of a simulated run that fails, in the format `json` or `itf`.
    pub(crate) fn failure_file(
        &self,
        request: &AskedRun,
        format: &str,
        cancelled: &AtomicBool,
    ) -> Result<FailureFile, RequestError> {
        let (id, saved) = match request {
            AskedRun::Counterexample { id } => {
                let saved = serde_json::from_str(&self.stored_text(id)?)
                    .map_err(|error| RequestError::Wrong(format!("{id} is not a counterexample file: {error}")))?;
                (id.clone(), saved)
            }
            AskedRun::Seed { system, seed, set, mutant } => {
                let set: Vec<_> = set.clone().into_iter().collect();
                let seeds = *seed..seed.saturating_add(1);
                let plan = Plan { mutant: mutant.as_deref(), set: &set, seeds, shrink: true, ..Plan::default() };
                let links = &self.registry.find_system(system)?.links;
                let results = links.simulate(&plan, &[Link::TraceValidation], &Cancelled(cancelled))?;
                let failure = results.into_iter().find_map(|(_, failure)| failure);
                failure.ok_or_else(|| RequestError::Wrong(format!("the run of seed {seed} has no counterexample")))?
            }
            AskedRun::Trace { .. } | AskedRun::Case { .. } => {
                return Err(RequestError::wrong("only a stored counterexample or a simulated run has a file"));
            }
        };

        let ending = if format == "itf" { "itf.json" } else { "json" };
        Ok(FailureFile { name: file_name(&id, ending), text: text_in(format, &saved)? })
    }
}
