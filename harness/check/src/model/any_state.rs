//! A state with its type erased. It keeps the equality, the hash and the text of the state itself.

use super::state_list::StateList;
use crate::display::state_text::digest;
use proofmark_vocabulary::Checkable;
use std::any::Any;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

/// A state of an [`AnyModel`](super::AnyModel).
#[derive(Clone)]
pub struct AnyState(Arc<dyn ErasedState>);

impl AnyState {
    /// Erases the type of a state.
    pub(crate) fn new<S: Clone + PartialEq + Hash + Debug + Send + Sync + 'static>(state: S) -> Self {
        Self(Arc::new(state))
    }

    /// Returns a copy of a state.
    pub(crate) fn copy_of(state: &dyn ErasedState) -> Self {
        innermost(state).copy()
    }

    /// Returns the same as [`Self::copy_of`], but shares the allocation.
    pub(crate) fn sharing<S: ErasedState>(state: &Arc<S>) -> Self {
        let mut shared = Self(Arc::<S>::clone(state));
        while let Some(inner) = (shared.erased() as &dyn Any).downcast_ref::<Self>() {
            shared = inner.clone();
        }
        shared
    }

    /// Returns the state without its type.
    pub(crate) fn erased(&self) -> &dyn ErasedState {
        &*self.0
    }

    /// Returns whether a state equals this one, which [`Self::copy_of`] made.
    pub(crate) fn is(&self, state: &dyn ErasedState) -> bool {
        let state = innermost(state);
        state.equals(self) || are_alike(self.erased(), state)
    }

    /// Returns the state itself.
    pub(crate) fn get<S: 'static>(&self) -> &S {
        let state: &dyn Any = &*self.0;
        state.downcast_ref().expect("a model is asked about its own states")
    }
}

impl PartialEq for AnyState {
    fn eq(&self, other: &Self) -> bool {
        self.0.equals(other)
    }
}

impl Hash for AnyState {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.hash_into(hasher);
    }
}

impl Debug for AnyState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Returns a state of the erased model `M` with its type.
pub fn state_of<M: Checkable>(state: &AnyState) -> &M::State {
    state.get()
}

/// A state of any model.
pub(crate) trait ErasedState: Any + Debug + Send + Sync {
    fn copy(&self) -> AnyState;
    fn empty_list(&self) -> Box<dyn StateList>;
    fn is_itself(&self) -> bool;
    fn equals(&self, other: &AnyState) -> bool;
    fn hash_into(&self, hasher: &mut dyn Hasher);
}

impl<S: Clone + PartialEq + Hash + Debug + Send + Sync + 'static> ErasedState for S {
    fn copy(&self) -> AnyState {
        AnyState::new(self.clone())
    }

    fn empty_list(&self) -> Box<dyn StateList> {
        Box::new(Vec::<S>::new())
    }

    #[expect(clippy::eq_op, reason = "a NaN is not equal to itself")]
    fn is_itself(&self) -> bool {
        self == self
    }

    fn equals(&self, other: &AnyState) -> bool {
        self == other.get::<S>()
    }

    fn hash_into(&self, mut hasher: &mut dyn Hasher) {
        self.hash(&mut hasher);
    }
}

/// Returns the state of the model itself, however often its type was erased.
#[inline]
pub(crate) fn innermost(mut state: &dyn ErasedState) -> &dyn ErasedState {
    while let Some(outer) = (state as &dyn Any).downcast_ref::<AnyState>() {
        state = outer.erased();
    }
    state
}

/// Returns whether two states are not equal to themselves, like those with a NaN, and have the same text.
pub(crate) fn are_alike(one: &dyn ErasedState, other: &dyn ErasedState) -> bool {
    !other.is_itself() && !one.is_itself() && digest(one) == digest(other)
}
