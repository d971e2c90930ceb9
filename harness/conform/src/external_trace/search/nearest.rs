//! The steps that come nearest to explaining an event.

use super::observation::Valued;
use crate::mismatch::{AllowedState, Alternative, Difference};
use proofmark_check::{AnyAction, AnyModel, AnyState};
use proofmark_vocabulary::Describe;

/// Number of disabled actions that are shown.
const MOST_DISABLED: usize = 3;

/// The reasons why the steps that were tried do not explain an event.
#[derive(Default)]
pub(crate) struct Nearest {
    /// The step whose state differs least.
    pub(crate) allowed: Option<AllowedState>,
    /// Actions of the event's name that are disabled, each with its guard.
    pub(super) disabled: Vec<String>,
    /// The reason why a step could not be compared with the event.
    incomparable: Option<String>,
}

impl Nearest {
    pub(super) fn note_disabled(&mut self, model: &AnyModel, state: &AnyState, action: &AnyAction) {
        if self.disabled.len() == MOST_DISABLED {
            return;
        }
        let Some(guard) = model.refusal(state, action) else { return };
        let says = model.guard_says(guard).unwrap_or_default();
        let why = format!("not possible: {}: {says} ({guard})", model.action_in_words(action));
        if !self.disabled.contains(&why) {
            self.disabled.push(why);
        }
    }

    pub(super) fn note_mismatch(
        &mut self,
        model: &AnyModel,
        action: Option<&AnyAction>,
        after: &Valued<'_>,
        mismatch: Result<Vec<Difference>, String>,
    ) {
        match mismatch {
            Ok(differences) => {
                if self.allowed.as_ref().is_none_or(|nearest| differences.len() < nearest.differences.len()) {
                    let actions = action.map(|action| model.action_in_words(action)).into_iter().collect();
                    self.allowed = Some(AllowedState { actions, value: after.value().clone(), differences });
                }
            }
            Err(why) => self.incomparable = self.incomparable.take().or(Some(why)),
        }
    }

    /// Returns the reason why no step could be compared with the event, if that is so.
    pub(super) fn incomparable(&self) -> Option<&str> {
        self.incomparable.as_deref().filter(|_| self.allowed.is_none())
    }

    /// Returns the nearest step or, if no step was enabled, the reason in its place.
    pub(super) fn alternative(&self) -> Alternative {
        let Some(allowed) = &self.allowed else {
            let step = match self.disabled.as_slice() {
                [] => "the model has no such step here".to_owned(),
                disabled => disabled.join("; "),
            };
            return Alternative { step, ..Alternative::default() };
        };
        Alternative {
            step: allowed.actions.first().map_or("if nothing happens", String::as_str).to_owned(),
            differences: allowed.differences.clone(),
            remarks: self.disabled.clone(),
        }
    }
}
