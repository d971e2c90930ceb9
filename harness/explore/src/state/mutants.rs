//! Explains the counterexample of a mutant by the first step that the correct model does not take.

use super::ExplorerState;
use crate::{StateId, Walk};
use proofmark_check::{Step, state_text};
use proofmark_registry::store::Saved;
use proofmark_vocabulary::Value;

impl ExplorerState {
    /// Returns a sentence on where a mutant's behaviour leaves the correct model. There is none if the bug only takes
    /// steps away.
    pub(super) fn departure(&self, saved: &Saved) -> Option<String> {
        let entry = self.registry.find(&saved.model).ok().filter(|_| saved.mutant.is_some())?;
        let mut walk = entry.case(Some(&saved.bound), &saved.settings(), None).ok()?.subject.walk();
        let is_state_of = |walk: &dyn Walk, id, step: &Step| state_text::alike(&walk.value(id), &step.state);

        let (first, rest) = saved.steps.split_first()?;
        let mut state = *walk.initial().iter().find(|&&id| is_state_of(&*walk, id, first))?;
        for (number, step) in (1..).zip(rest) {
            let action = step.action.as_deref()?;
            let edges = walk.edges(state);
            let targets: Vec<_> =
                edges.iter().filter(|&&edge| walk.action(state, edge).0 == action).map(|edge| edge.to()).collect();
            if let Some(&next) = targets.iter().flatten().find(|&&id| is_state_of(&*walk, id, step)) {
                state = next;
                continue;
            }

            let outcome = match targets.first() {
                Some(&target) => difference(&walk.value(target?), &step.state),
                None => refusal(&mut *walk, state, action),
            };
            return Some(format!("Without the bug, step {number} ({action}) {outcome}."));
        }
        None
    }
}

/// Says that an action is not enabled, with the guard that is false.
fn refusal(walk: &mut dyn Walk, state: StateId, action: &str) -> String {
    let disabled = walk.disabled(state).into_iter().find(|disabled| disabled.action == action);
    match disabled.and_then(|disabled| disabled.guard_says.or(disabled.guard)) {
        Some(condition) => format!("is not enabled. It requires: {}", condition.trim_end_matches('.')),
        None => "is not enabled".to_owned(),
    }
}

/// Names the variables in which the correct state differs from the mutant's, with their values if those are short.
fn difference(correct: &Value, planted: &Value) -> String {
    let show = |value: &Option<Value>| value.as_ref().map_or_else(|| "absent".to_owned(), ToString::to_string);
    let changes = correct.changes(planted);
    let mut parts = Vec::new();
    for change in changes.iter().take(MAX_CHANGES) {
        let path = if change.path.is_empty() { "state" } else { &change.path };
        let values = format!("`{}` instead of `{}`", show(&change.before), show(&change.after));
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
