//! Shows the saved failure of a driver. Its steps are requests, so the code must repeat them to give a behaviour.

use super::ExplorerState;
use crate::RequestError;
use crate::view::{CounterexampleView, RunView};
use proofmark_check::{Progress, Watch};
use proofmark_registry::internal::driver::{self, Replay, ReplaySummary};
use proofmark_registry::store::Saved;
use std::sync::atomic::{AtomicBool, Ordering};

impl ExplorerState {
    /// Returns the run of the code, aligned with its model.
    pub(super) fn driver_run(&self, id: &str, saved: &Saved, cancelled: &AtomicBool) -> Result<RunView, RequestError> {
        let aligned = match driver::replay(&self.registry, saved, &Cancelled(cancelled))? {
            Replay::Passes { transcript, .. } => driver::align(&transcript, None),
            Replay::Fails(divergence) => driver::align(&divergence.transcript, Some(&divergence.failure)),
            other => return Err(RequestError::Wrong(ReplaySummary::of(&other).reason)),
        };
        let command = if self.commands.is_none() { Some(format!("{} replay {id}", self.program)) } else { None };
        Ok(RunView::new(&saved.model, &saved.model, id.to_owned(), command, aligned))
    }

    /// Returns the behaviour of the model that explains the run, or that the code should have followed.
    pub(super) fn driver_path(&self, saved: Saved) -> Result<CounterexampleView, RequestError> {
        let replayed = driver::replay(&self.registry, &saved, &())?;
        let summary = ReplaySummary::of(&replayed);
        let (steps, property) = match &replayed {
            Replay::Passes { transcript, .. } => (transcript.behaviour(), saved.property.clone()),
            Replay::Fails(divergence) => {
                (divergence.transcript.behaviour(), driver::property_of(divergence).to_owned())
            }
            Replay::Stale(_) | Replay::Interrupted => return Err(RequestError::Wrong(summary.reason)),
        };
        let behaviour = Saved { steps, property, back_to: None, explanation: None, ..saved };
        self.view(behaviour, summary.word, summary.reason)
    }
}

/// Stops a check, a replay or a simulation when the page no longer waits for it.
pub(super) struct Cancelled<'a>(pub(super) &'a AtomicBool);

impl Watch for Cancelled<'_> {
    fn progress(&self, _: &Progress) {}

    fn interrupted(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}
