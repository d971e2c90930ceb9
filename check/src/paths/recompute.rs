//! Computes states of the frontier again from the trace log, if they are too large to keep.

use crate::initial::Roots;
use crate::order::{Unsteady, repeat_step};
use crate::trace_log::TraceLog;
use proofmark_vocabulary::Describe;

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
    pub(super) roots: &'a Roots,
    pub(super) log: &'a TraceLog,
}

impl Origins<'_> {
    /// Returns the states with these numbers, which ascend within one level.
    ///
    /// # Errors
    /// If the model does not list the actions that the search saw.
    pub(super) fn states<D: Describe>(&self, model: &D, numbers: &[u64]) -> Result<Vec<D::State>, Unsteady> {
        let ancestry = self.log.ancestry(numbers, usize::MAX).expect("there is no limit");
        let (mut states, mut actions) = (Vec::new(), Vec::new());
        for &index in &ancestry.roots {
            states.push(self.roots.get(index)?.get::<D::State>().clone());
        }
        for steps in ancestry.levels.iter().rev() {
            let mut next = Vec::with_capacity(steps.len());
            for (parent, family) in states.into_iter().zip(steps.chunk_by(|one, other| one.0 == other.0)) {
                actions.clear();
                self.roots.order.list(model, &parent, &mut actions);
                for &(_, index) in family {
                    next.push(repeat_step(model, &parent, (&actions, index as usize))?);
                }
            }
            states = next;
        }
        Ok(states)
    }
}
