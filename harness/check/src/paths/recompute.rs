//! Computes states of the frontier again from the trace log, if they are too large to keep.

use super::trace_log::TraceLog;
use crate::model::{AnyModel, AnyState, Order, Unsteady, repeat_step};
use proofmark_vocabulary::Describe;
use std::sync::OnceLock;

/// All initial states, from which paths are followed again. They are listed when the first one is needed.
pub(crate) struct Roots {
    pub(crate) model: AnyModel,
    pub(crate) order: Order,
    states: OnceLock<Vec<AnyState>>,
}

impl Roots {
    pub(crate) fn new(model: AnyModel, order: Order) -> Self {
        Self { model, order, states: OnceLock::new() }
    }

    pub(crate) fn all(&self) -> &[AnyState] {
        self.states.get_or_init(|| self.order.initial(&self.model))
    }

    pub(crate) fn get(&self, index: usize) -> Result<&AnyState, Unsteady> {
        self.all().get(index).ok_or_else(|| Unsteady::new("an initial state is missing"))
    }
}

/// All that is needed to compute states again.
#[derive(Clone, Copy)]
pub(crate) struct Origins<'a> {
    pub(crate) roots: &'a Roots,
    pub(crate) log: &'a TraceLog,
}

impl Origins<'_> {
    /// Returns the states with these numbers, which ascend within one level.
    ///
    /// # Errors
    /// If the model does not list the actions that the search saw.
    pub(crate) fn states<D: Describe>(&self, model: &D, numbers: &[u64]) -> Result<Vec<D::State>, Unsteady> {
        let ancestry = self.log.ancestry(numbers, usize::MAX).expect("there is no limit");
        let mut states = Vec::new();
        let mut actions = Vec::new();
        for &index in &ancestry.roots {
            states.push(self.roots.get(index)?.get::<D::State>().clone());
        }
        for steps in ancestry.levels.iter().rev() {
            let mut next = Vec::with_capacity(steps.len());
            for (parent, family) in states.into_iter().zip(steps.chunk_by(|one, other| one.parent == other.parent)) {
                actions.clear();
                self.roots.order.list(model, &parent, &mut actions);
                for link in family {
                    next.push(repeat_step(model, &parent, &actions, link.action as usize)?);
                }
            }
            states = next;
        }
        Ok(states)
    }
}
