//! Explains the counterexample of a mutant by the first step that the correct model does not take.

use super::ExplorerState;
use proofmark_check::behaviour::{Departure, Replay};
use proofmark_registry::store::Saved;
use proofmark_vocabulary::{Change, Describe, Value};

impl ExplorerState {
    /// Returns a sentence on where a mutant's behaviour leaves the correct model. There is none if the bug only takes
    /// steps away.
    pub(super) fn departure(&self, saved: &Saved) -> Option<String> {
        let entry = self.registry.find(&saved.model).ok()?;
        let correct = entry.case(Some(&saved.bound), &saved.settings(), None).ok()?.subject;
        let Replay::Changed { step, departure } = correct.replay(saved) else { return None };

        let outcome = match departure {
            Departure::WrongState(changes) => difference(&changes),
            Departure::NotEnabled { guard: Some(guard), .. } => {
                let condition = correct.model().guard_says(guard).unwrap_or(guard);
                format!("is not enabled. It requires: {}", condition.trim_end_matches('.'))
            }
            Departure::NotEnabled { guard: None, .. } => "is not enabled".to_owned(),
            Departure::NotInitial(_) | Departure::NotClosed => return None,
        };
        let action = saved.steps[step].action.as_deref()?;
        Some(format!("Without the bug, step {step} ({action}) {outcome}."))
    }
}

/// Names the variables in which the correct state differs from the mutant's, with their values if those are short.
fn difference(changes: &[Change]) -> String {
    let show = |value: &Option<Value>| value.as_ref().map_or_else(|| "absent".to_owned(), ToString::to_string);
    let mut parts = Vec::new();
    for change in changes.iter().take(MAX_CHANGES) {
        let path = if change.path.is_empty() { "state" } else { &change.path };
        let values = format!("`{}` instead of `{}`", show(&change.after), show(&change.before));
        parts.push(if values.len() <= MAX_VALUES_BYTES {
            format!("`{path}` = {values}")
        } else {
            format!("another `{path}`")
        });
    }
    if changes.len() > MAX_CHANGES {
        parts.push("and more".to_owned());
    }
    format!("leads to {}", parts.join(", "))
}

/// Maximum number of variables in a sentence.
const MAX_CHANGES: usize = 6;
/// Maximum length of the two values of a variable.
const MAX_VALUES_BYTES: usize = 100;
