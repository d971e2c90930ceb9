//! The states that a thread of a depth-first search would drop, kept in order to compare them with `==`.
//!
//! Each state that the search computes ends here: at once if its fingerprint is known, and otherwise when it leaves the
//! path. The first of each fingerprint stays, and all later ones are compared with it. So the comparison needs neither a
//! copy of each state nor a second pass.

use super::frontier::States;
use crate::identity::{ByPrint, Comparisons, Print};
use crate::model::{AnyState, ErasedState};

/// The archive of one thread.
pub(crate) struct Archive {
    states: Box<dyn States>,
    /// The fingerprint of each state, in the same order.
    prints: ByPrint<()>,
    pub(crate) comparisons: Comparisons,
}

/// An archive with the type of its states.
pub(crate) struct TypedArchive<'a, S> {
    states: &'a mut Vec<S>,
    prints: &'a mut ByPrint<()>,
    comparisons: &'a mut Comparisons,
}

impl Archive {
    /// Returns an empty archive that uses this empty vector.
    pub(crate) fn new(states: Box<dyn States>) -> Self {
        Self { states, prints: ByPrint::default(), comparisons: Comparisons::default() }
    }

    pub(crate) fn typed<S: 'static>(&mut self) -> TypedArchive<'_, S> {
        TypedArchive { states: self.states.typed_mut(), prints: &mut self.prints, comparisons: &mut self.comparisons }
    }

    /// Estimates the bytes of its states from the last one.
    pub(crate) fn bytes(&self) -> usize {
        self.prints.len() * self.states.bytes_of_last()
    }

    /// Returns each state with its fingerprint.
    pub(crate) fn states(&self) -> impl Iterator<Item = (Print, &dyn ErasedState)> {
        self.prints.entries().iter().enumerate().map(|(index, &(print, ()))| (print, self.states.erased(index)))
    }

    /// Takes over the states and the findings of another thread's archive.
    pub(crate) fn merge(&mut self, mut other: Self) {
        let prints: Vec<_> = other.prints.entries().iter().map(|&(print, ())| print).collect();
        other.states.move_to_archive(&prints, self);
        self.comparisons.collision = self.comparisons.collision.take().or(other.comparisons.collision);
        self.comparisons.is_equality_partial |= other.comparisons.is_equality_partial;
    }

    pub(crate) fn has(&self, print: Print) -> bool {
        self.prints.index(print).is_some()
    }

    /// Compares a state with the one of its fingerprint, if there is one.
    pub(crate) fn compare(&mut self, print: Print, state: &AnyState) {
        if let Some(index) = self.prints.index(print) {
            let known = self.states.erased(index);
            self.comparisons.note(known, state.erased(), state.is(known));
        }
    }
}

impl<S: ErasedState + PartialEq> TypedArchive<'_, S> {
    /// Compares a state with the one of its fingerprint, or keeps it if it is the first.
    #[inline(never)]
    pub(crate) fn add(&mut self, print: Print, state: S) {
        if let Some(index) = self.prints.index(print) {
            let known = &self.states.as_slice()[index];
            self.comparisons.note(known, &state, *known == state);
        } else {
            self.prints.push(print, ());
            self.states.push(state);
        }
    }
}
