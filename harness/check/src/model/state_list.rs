//! The lists in which an exact search keeps its states.

use super::any_state::{AnyState, ErasedState};
use std::any::Any;

/// A vector of the states of one model, with their type erased.
pub(crate) trait StateList: Send + Sync {
    fn len(&self) -> usize;

    fn at(&self, index: usize) -> &dyn ErasedState;

    /// Returns whether the state at this index equals a state of the same type.
    fn has_at(&self, index: usize, state: &dyn ErasedState) -> bool;

    /// Appends a copy of a state of the same type.
    fn push(&mut self, state: &dyn ErasedState);

    /// Appends a state of the same type, without a copy if the list can share it.
    fn push_shared(&mut self, state: AnyState) {
        self.push(state.erased());
    }
}

/// A list of states that are costly to copy. Each has an allocation of its own, which a search can refer to.
#[derive(Default)]
pub(crate) struct SharedStates(Vec<AnyState>);

impl StateList for SharedStates {
    fn len(&self) -> usize {
        self.0.len()
    }

    fn at(&self, index: usize) -> &dyn ErasedState {
        self.0[index].erased()
    }

    fn has_at(&self, index: usize, state: &dyn ErasedState) -> bool {
        state.equals(&self.0.as_slice()[index])
    }

    fn push(&mut self, state: &dyn ErasedState) {
        self.0.push(state.copy());
    }

    fn push_shared(&mut self, state: AnyState) {
        self.0.push(state);
    }
}

/// A list that needs no allocation for each state.
impl<S: ErasedState + Clone + PartialEq> StateList for Vec<S> {
    fn len(&self) -> usize {
        Vec::len(self)
    }

    fn at(&self, index: usize) -> &dyn ErasedState {
        &self[index]
    }

    fn has_at(&self, index: usize, state: &dyn ErasedState) -> bool {
        self.as_slice()[index] == *typed(state)
    }

    fn push(&mut self, state: &dyn ErasedState) {
        Vec::push(self, typed::<S>(state).clone());
    }
}

fn typed<S: 'static>(state: &dyn ErasedState) -> &S {
    (state as &dyn Any).downcast_ref().expect("a list has the states of one model")
}
