//! The visited set of the linearizability search.

use foldhash::fast::FixedState;
use std::collections::{HashMap, HashSet};
use std::hash::Hash;
use std::sync::Arc;

/// The configurations that were visited: each a set of operations that took effect, with the state that they led to.
///
/// A configuration counts as visited if one was visited that differs only in having fewer pending operations. Any order
/// that can follow the former can also follow the latter.
pub(super) struct Visited<T>(HashMap<Configuration<T>, Reached, FixedState>);

/// A configuration without its pending operations.
#[derive(PartialEq, Eq, Hash)]
struct Configuration<T> {
    explained: usize,
    flags: Flags,
    state: T,
}

/// The sets of pending operations with which a configuration was reached. `None` is the empty set, which subsumes all
/// others.
struct Reached(Option<Box<Sets>>);

#[derive(Default)]
struct Sets {
    /// Minimal sets. Their supersets count as visited.
    least: Vec<Arc<[usize]>>,
    /// Sets that were added after `least` was full. Only equal sets count as visited.
    others: HashSet<Arc<[usize]>, FixedState>,
}

/// Result of visiting a configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Visit {
    /// The configuration is new, and is now recorded.
    First,
    /// The configuration was visited before.
    Another,
    /// The configuration is new, but no new one was allowed.
    Refused,
}

impl<T: Clone + Eq + Hash> Visited<T> {
    /// Visits a configuration, for the first time only if that is allowed.
    pub(super) fn visit(
        &mut self,
        explained: usize,
        flags: &Flags,
        state: &T,
        pending: &Arc<[usize]>,
        allowed: bool,
    ) -> Visit {
        let configuration = Configuration { explained, flags: flags.clone(), state: state.clone() };
        if !allowed {
            let known = self.0.get(&configuration).is_some_and(|reached| reached.covers(pending));
            return if known { Visit::Another } else { Visit::Refused };
        }
        match self.0.entry(configuration) {
            std::collections::hash_map::Entry::Occupied(mut known) => known.get_mut().add(pending),
            std::collections::hash_map::Entry::Vacant(new) => {
                new.insert(Reached::with(pending));
                Visit::First
            }
        }
    }
}

impl<T> Default for Visited<T> {
    fn default() -> Self {
        Self(HashMap::default())
    }
}

impl Reached {
    fn with(pending: &Arc<[usize]>) -> Self {
        Self((!pending.is_empty()).then(|| Box::new(Sets { least: vec![pending.clone()], ..Sets::default() })))
    }

    /// Returns whether this set, or a subset of it, was recorded.
    fn covers(&self, pending: &Arc<[usize]>) -> bool {
        let Some(sets) = &self.0 else { return true };
        sets.least.iter().any(|least| contains(pending, least)) || sets.others.contains(pending)
    }

    fn add(&mut self, pending: &Arc<[usize]>) -> Visit {
        if self.covers(pending) {
            return Visit::Another;
        }
        match &mut self.0 {
            Some(sets) if !pending.is_empty() => sets.add(pending),
            _ => *self = Self::with(pending),
        }
        Visit::First
    }
}

impl Sets {
    fn add(&mut self, pending: &Arc<[usize]>) {
        self.least.retain(|other| !contains(other, pending));
        if self.least.len() < MANY {
            self.least.push(pending.clone());
        } else {
            self.others.insert(pending.clone());
        }
    }
}

/// Whether a set has all members of another one, both in ascending order.
fn contains(set: &[usize], other: &[usize]) -> bool {
    let mut members = set.iter();
    other.iter().all(|member| members.any(|candidate| candidate == member))
}

/// A bit set of slots. Few operations overlap, so it usually fits into one word.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Flags {
    first: u64,
    more: Box<[u64]>,
}

impl Flags {
    pub(super) fn none(slots: usize) -> Self {
        Self { first: 0, more: vec![0; slots.div_ceil(64).saturating_sub(1)].into() }
    }

    pub(super) fn raise(&mut self, slot: usize) {
        *self.word(slot) |= 1 << (slot % 64);
    }

    /// Clears the flag of a slot, and returns whether it was set.
    pub(super) fn lower(&mut self, slot: usize) -> bool {
        let word = self.word(slot);
        let was_raised = *word >> (slot % 64) & 1 == 1;
        *word &= !(1 << (slot % 64));
        was_raised
    }

    fn word(&mut self, slot: usize) -> &mut u64 {
        match slot / 64 {
            0 => &mut self.first,
            word => &mut self.more[word - 1],
        }
    }
}

/// Maximum number of sets with which a new one is compared. More comparisons would cost more than they save.
const MANY: usize = 64;
