//! Searches again with sorted actions if their order changes between calls.

use super::failure::Failed;
use crate::model::{Order, Unsteady};
use crate::results::{Collision, Finding, Outcome};
use serde::{Deserialize, Serialize};

/// One search. It records what it observes, even if it fails.
pub(crate) type SearchOnce<'a> = dyn Fn(Order, &mut Observed) -> Result<Outcome, Failed> + 'a;

/// Results of a search that do not depend on the order of actions.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Observed {
    pub(crate) levels: Levels,
    /// The indices of the claims that were violated.
    pub(crate) violated: Vec<usize>,
}

/// A checksum of each level. Its high half sums the states' short fingerprints, and its low half counts them.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Levels {
    complete: Vec<u64>,
    current: u64,
}

/// The end of a search in a steady order.
pub(crate) type Steady = Result<Outcome, Merged>;

/// Evidence that a search has taken unequal states for one.
pub(crate) enum Merged {
    /// Two such states.
    Certainly(Collision),
    /// A behaviour in its graph that is not one of the model.
    Perhaps(Unsteady),
}

/// Searches in the model's own order of actions. If that changes between calls, searches again with sorted actions.
///
/// # Panics
/// If the model panics, or if the order does not explain why it gave two answers.
pub(crate) fn in_any_order(search: &SearchOnce<'_>) -> Result<Steady, String> {
    let mut first = Observed::default();
    let mut second = Observed::default();
    let mut found = search(Order::Listed, &mut first);
    let may_be_order = match &found {
        Err(Failed::Unsteady(unsteady)) => unsteady.may_be_order,
        Err(Failed::Panic(panic)) => panic.is_unsteady,
        _ => false,
    };
    if may_be_order {
        found = match (found, search(Order::Sorted, &mut second)) {
            // The order then decides which of the two states is explored, which explains any difference.
            (_, merged @ Err(Failed::Collided(_) | Failed::Misled(_))) => merged,
            (Err(Failed::Unsteady(unsteady)), sorted) if first.contradicts(&second, sorted.as_ref().ok()) => {
                unsteady.give_up()
            }
            // The second search only makes the trace reproducible. If it does not panic, report the first panic.
            (Err(Failed::Panic(panic)), Ok(_) | Err(Failed::Refused(_) | Failed::Unsteady(_))) => panic.pass_on(),
            (_, sorted) => sorted,
        };
    }
    found.map(Ok).or_else(Failed::end_search)
}

impl Failed {
    /// Returns the end of a search that no other order of actions would mend.
    ///
    /// # Panics
    /// If the model has panicked, or is not deterministic.
    pub(crate) fn end_search(self) -> Result<Steady, String> {
        match self {
            Failed::Collided(collision) => Ok(Err(Merged::Certainly(collision))),
            Failed::Misled(unsteady) => Ok(Err(Merged::Perhaps(unsteady))),
            Failed::Refused(why) => Err(why),
            Failed::Unsteady(unsteady) => unsteady.give_up(),
            Failed::Panic(panic) => panic.pass_on(),
        }
    }
}

impl Observed {
    /// Returns whether another search found other states, or rules out a violation that this one found.
    fn contradicts(&self, other: &Self, outcome: Option<&Outcome>) -> bool {
        let is_ruled_out = |&claim: &usize| {
            outcome.is_some_and(|outcome| matches!(outcome.properties[claim].finding, Finding::Holds | Finding::Unmet))
        };
        let mut levels = self.levels.complete.iter().zip(&other.levels.complete);
        levels.any(|(one, other)| one != other) || self.violated.iter().any(is_ruled_out)
    }
}

impl Levels {
    /// Adds states to the current level, by their short fingerprints.
    pub(crate) fn add(&mut self, prints: impl Iterator<Item = u32>) {
        self.current = prints.fold(self.current, |sum, print| sum.wrapping_add(u64::from(print) << 32 | 1));
    }

    /// Marks the current level as complete, and begins the next.
    pub(crate) fn advance(&mut self) {
        self.complete.push(std::mem::take(&mut self.current));
    }
}
