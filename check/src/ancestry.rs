//! Computes states of the frontier again from the trace log, if they are too large to keep.

use crate::any_model::{AnyModel, AnyState};
use crate::order::{Order, Unsteady};
use crate::trace_log::TraceLog;
use proofmark_vocabulary::Describe;
use std::sync::OnceLock;

/// The shortest paths to some states of one level, as a tree. Close relatives share most of their paths.
pub(super) struct Ancestry {
    /// The indices of the initial states.
    pub(super) roots: Vec<usize>,
    /// The steps to each further level, the last one first. Each has the place of its state in the level before, and
    /// the index of its action.
    pub(super) levels: Vec<Vec<(u32, u32)>>,
}

/// All that is needed to compute states again.
#[derive(Clone, Copy)]
pub(super) struct Origins<'a> {
    pub(super) model: &'a AnyModel,
    pub(super) log: &'a TraceLog,
    pub(super) initial: &'a OnceLock<Vec<AnyState>>,
}

impl Origins<'_> {
    /// Returns the states with these numbers, which ascend within one level.
    ///
    /// # Errors
    /// If the model does not list the actions that the search saw.
    pub(super) fn states<D: Describe>(
        &self,
        (model, order): (&D, Order),
        numbers: &[u64],
    ) -> Result<Vec<D::State>, Unsteady> {
        let ancestry = self.log.ancestry(numbers, usize::MAX).expect("there is no limit");
        let initial = self.initial.get_or_init(|| order.initial(self.model));
        let root = |&index: &usize| initial.get(index).map(|state| state.get::<D::State>().clone());
        let roots: Option<Vec<_>> = ancestry.roots.iter().map(root).collect();
        let (mut states, mut actions) =
            (roots.ok_or_else(|| Unsteady::new("an initial state is missing"))?, Vec::new());
        for steps in ancestry.levels.iter().rev() {
            let mut next = Vec::with_capacity(steps.len());
            for (parent, family) in states.into_iter().zip(steps.chunk_by(|one, other| one.0 == other.0)) {
                actions.clear();
                order.list(model, &parent, &mut actions);
                for &(_, index) in family {
                    let state =
                        actions.get(index as usize).and_then(|action| model.next_state(&parent, action.clone()));
                    next.push(state.ok_or_else(|| Unsteady::new("an action is missing or no longer enabled"))?);
                }
            }
            states = next;
        }
        Ok(states)
    }
}
