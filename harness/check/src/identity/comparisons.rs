//! The comparisons of states with equal fingerprints that one thread of a depth-first search makes.

use crate::display::state_text::digest;
use crate::model::{AnyState, ErasedState};
use crate::results::Collision;
use crate::runtime::panics::tolerate;
use std::fmt::Debug;

/// The findings of those comparisons.
#[derive(Default)]
pub(crate) struct Comparisons {
    /// The equal states whose `Debug` texts are compared too.
    of_texts: Schedule,
    pub(crate) collision: Option<Collision>,
    /// Whether two equal states had different texts, so that `==` omits a variable.
    pub(crate) is_equality_partial: bool,
}

/// A choice of the first events, and then of ever fewer: their number grows with the logarithm of all events.
#[derive(Default)]
pub(crate) struct Schedule {
    events: u64,
    next: u64,
}

impl Comparisons {
    /// Takes note of two states with one fingerprint. `are_equal` is the result of `==`.
    #[inline]
    pub(crate) fn note(&mut self, known: &dyn ErasedState, state: &dyn ErasedState, are_equal: bool) {
        if !are_equal || self.of_texts.is_due() {
            self.examine(&AnyState::copy_of(known), state);
        }
    }

    #[inline(never)]
    fn examine(&mut self, known: &AnyState, state: &dyn ErasedState) {
        if !known.is(state) {
            self.collision.get_or_insert_with(|| Collision::of(known, state));
            return;
        }
        self.is_equality_partial |= Texts::of(known, state).differ;
    }
}

/// The result of comparing the `Debug` texts of two states.
#[derive(Default)]
pub(crate) struct Texts {
    /// Whether they differ in more than the order of sets and maps.
    pub(crate) differ: bool,
    /// The length of one of them.
    pub(super) length: usize,
}

impl Texts {
    pub(crate) fn of(one: &dyn Debug, other: &dyn Debug) -> Self {
        let compare = || {
            let text = format!("{one:?}");
            // The digest ignores the order, but takes longer.
            Self { differ: text != format!("{other:?}") && digest(one) != digest(other), length: text.len() }
        };
        tolerate(compare).unwrap_or_default()
    }
}

impl Schedule {
    /// Counts a pair of equal states, and returns whether their texts are to be compared.
    #[inline]
    pub(crate) fn is_due(&mut self) -> bool {
        self.is_due_after(FIRST_TEXTS)
    }

    /// Counts an event, and returns whether it is chosen. The `first` events all are.
    #[inline]
    pub(super) fn is_due_after(&mut self, first: u64) -> bool {
        self.events += 1;
        let is_due = self.events > self.next;
        if is_due {
            self.next = self.events + self.events / first;
        }
        is_due
    }
}

/// Number of first pairs of equal states whose texts are all compared.
const FIRST_TEXTS: u64 = 16;
