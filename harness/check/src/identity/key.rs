//! The choice of what a fingerprint is computed from.

use super::exact_table::Table;
use super::fingerprint::Print;
use crate::model::ErasedState;

/// The source of a state's fingerprint in one search.
#[derive(Clone, Copy)]
pub(crate) enum Key<'a> {
    /// Its `Hash`.
    Hash,
    /// Its `Hash` and its `Debug` text. This needs no memory, and all processes agree on it.
    Text,
    /// Its number in a table of all states.
    Exact(&'a Table),
}

impl Key<'_> {
    /// Returns the fingerprint of a state, given the one that its `Hash` yields.
    #[inline]
    pub(crate) fn refine(self, print: Print, state: &dyn ErasedState) -> Print {
        match self {
            Key::Hash => print,
            Key::Text => print.with_text(state),
            Key::Exact(table) => table.print(print, state),
        }
    }
}
