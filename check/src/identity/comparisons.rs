//! The comparisons of states with equal fingerprints that one thread of a depth-first search makes.

use crate::display::state_text::digest;
use crate::model::{AnyState, ErasedState};
use crate::results::Collision;
use crate::runtime::panics::isolate;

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
pub(super) struct Schedule {
    events: u64,
    next: u64,
}

impl Comparisons {
    /// Takes note of two states with one fingerprint. `are_equal` is the result of `==`.
    #[inline]
    pub(crate) fn note(&mut self, known: &dyn ErasedState, state: &dyn ErasedState, are_equal: bool) {
        if !are_equal || self.of_texts.is_due(FIRST_TEXTS) {
            self.examine(&AnyState::copy_of(known), state);
        }
    }

    #[inline(never)]
    fn examine(&mut self, known: &AnyState, state: &dyn ErasedState) {
        if !known.is(state) {
            self.collision.get_or_insert_with(|| Collision::of(known, state));
            return;
        }

        // The digest ignores the order of sets and maps, but takes longer.
        let differ = || format!("{known:?}") != format!("{state:?}") && digest(known) != digest(state);
        self.is_equality_partial |= isolate(differ).unwrap_or(false);
    }
}

impl Schedule {
    /// Counts an event, and returns whether it is chosen. The `first` events all are.
    #[inline]
    pub(super) fn is_due(&mut self, first: u64) -> bool {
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
