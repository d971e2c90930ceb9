//! The states and actions of a walk.

use crate::model::behaviour::{self, Replay};
use crate::model::{AnyAction, AnyModel, AnyState, Claims};
use crate::paths::Path;

/// A path or a lasso of the model.
pub(crate) type Trace = behaviour::Path<AnyModel>;

/// Maximum number of states that are searched to judge an `always-can` property in one state.
pub(super) const MAX_SEARCHED: usize = 100;

impl Trace {
    /// Returns the path that has only this state.
    pub(crate) fn starting_in(state: AnyState) -> Self {
        Self { states: vec![state], actions: Vec::new(), back_to: None }
    }

    /// Returns the last state.
    pub(crate) fn current(&self) -> &AnyState {
        &self.states[self.actions.len()]
    }

    /// Adds a step.
    pub(crate) fn push(&mut self, action: AnyAction, state: AnyState) {
        self.actions.push(action);
        self.states.push(state);
    }

    /// Returns the path of the first `steps` steps.
    pub(super) fn prefix(&self, steps: usize) -> Self {
        Self { states: self.states[..=steps].to_vec(), actions: self.actions[..steps].to_vec(), back_to: None }
    }

    /// Judges the claim of that index.
    pub(crate) fn judge(&self, model: &AnyModel, claims: &Claims<AnyModel>, claim: usize) -> Replay {
        behaviour::judge_among(&claims.list, model, (claims.name(claim), claims.kind(claim)), self, MAX_SEARCHED)
    }

    /// Returns whether the trace violates the claim of that index.
    pub(crate) fn violates(&self, model: &AnyModel, claims: &Claims<AnyModel>, claim: usize) -> bool {
        matches!(self.judge(model, claims, claim), Replay::Reproduced(_))
    }

    /// Returns the steps in the form that counterexamples and panics are described from.
    pub(crate) fn to_path(&self) -> Path {
        let actions = std::iter::once(None).chain(self.actions.iter().cloned().map(Some));
        Path::of(actions.zip(self.states.iter().cloned()).collect())
    }
}
