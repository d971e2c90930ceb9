//! Fairness for Stateright's `eventually`, whose classes are not known before the search.

use crate::Strength;
use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{PoisonError, RwLock};

/// The fairness classes of one action: at most one weak and one strong. See [`Describe::fairness`].
///
/// [`Describe::fairness`]: crate::Describe::fairness
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ActionFairness([Membership; 2]);

/// The fairness of an action at one strength.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Membership {
    None,
    Assumed(u32),
    Offered(&'static str),
}

impl ActionFairness {
    /// No fairness, and no option that would assume it. This suits faults.
    pub const NONE: Self = Self([Membership::None; 2]);

    /// Assumes fairness of this strength for the action's class. Actions with the same strength and ID form one class.
    /// Only the equality of IDs matters, so they may differ between runs.
    ///
    /// # Panics
    /// If the ID is `u32::MAX`.
    #[must_use]
    pub const fn assume(mut self, strength: Strength, class: u32) -> Self {
        assert!(class != u32::MAX, "the ID of a fairness class must be less than u32::MAX");
        self.0[strength as usize] = Membership::Assumed(class);
        self
    }

    /// Assumes nothing at this strength, and names the option that would make the action a fair class of its own. A
    /// counterexample whose loop never takes the action then suggests that option.
    #[must_use]
    pub const fn offer(mut self, strength: Strength, option: &'static str) -> Self {
        self.0[strength as usize] = Membership::Offered(option);
        self
    }

    /// Returns the ID of the action's class, if fairness of this strength is assumed.
    pub const fn class(&self, strength: Strength) -> Option<u32> {
        match self.0[strength as usize] {
            Membership::Assumed(class) => Some(class),
            _ => None,
        }
    }

    /// Returns the option that would assume fairness of this strength, if one is offered.
    pub const fn option(&self, strength: Strength) -> Option<&'static str> {
        match self.0[strength as usize] {
            Membership::Offered(option) => Some(option),
            _ => None,
        }
    }
}

/// Gives IDs to fairness classes as a search discovers them. Keys are compared with `==`, so unequal keys get different
/// IDs even if they have the same hash.
#[derive(Debug)]
pub struct ClassIds<K>(RwLock<HashMap<K, u32>>);

impl<K: Clone + Eq + Hash> ClassIds<K> {
    /// Returns the ID of a key. IDs count from 0 in the order of the first calls.
    pub fn of(&self, key: &K) -> u32 {
        // A key's `Hash` or `==` may panic, which leaves the map usable.
        if let Some(&id) = self.0.read().unwrap_or_else(PoisonError::into_inner).get(key) {
            return id;
        }
        let mut ids = self.0.write().unwrap_or_else(PoisonError::into_inner);
        let next = ids.len() as u32;
        *ids.entry(key.clone()).or_insert(next)
    }
}

impl<K> Default for ClassIds<K> {
    fn default() -> Self {
        Self(RwLock::default())
    }
}
