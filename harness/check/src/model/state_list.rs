//! A list of states of one type, which needs no allocation for each.

use super::erased::ErasedState;
use std::any::Any;

/// A vector of the states of one model, with their type erased.
pub(crate) trait StateList: Send + Sync {
    fn len(&self) -> usize;

    fn at(&self, index: usize) -> &dyn ErasedState;

    /// Returns whether the state at this index equals a state of the same type.
    fn has_at(&self, index: usize, state: &dyn ErasedState) -> bool;

    /// Appends a copy of a state of the same type.
    fn push(&mut self, state: &dyn ErasedState);
}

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
