//! A state that a search keeps until it has expanded it.

use std::sync::Arc;

/// A state of the search's own, or one that it shares with the table of an exact search, which then needs no copy.
///
/// This type implements no `Hash`, so that it cannot be mistaken for an `ErasedState`.
#[derive(Clone)]
pub(crate) enum Stored<S> {
    Own(S),
    Shared(Arc<S>),
}

impl<S> Stored<S> {
    #[inline]
    pub(crate) fn get(&self) -> &S {
        match self {
            Self::Own(state) => state,
            Self::Shared(state) => state,
        }
    }
}
