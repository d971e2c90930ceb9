//! A table of all states of a search, which gives each state a fingerprint of its own.

use super::fingerprint::Print;
use crate::collections::compact;
use crate::collections::distinct::index::{Index, MOST_ALIKE};
use crate::control::{Details, Progress, Watch};
use crate::display::state_text::digest;
use crate::model::{AnyState, ErasedState};
use crate::results::Collision;
use proofmark_child::internal::lock;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// All states of a search. Their numbers depend on the timing of threads, which is harmless: no result of a search
/// depends on the values of fingerprints.
pub(crate) struct Table {
    shards: Vec<Mutex<Shard>>,
    /// Whether many states of one hash are looked up by their `Debug` text.
    uses_text: bool,
    is_crowded: AtomicBool,
    has_duplicates: AtomicBool,
}

#[derive(Default)]
struct Shard {
    index: Index,
    states: Vec<AnyState>,
}

/// An observer that also stops a search whose table cannot go on.
pub(crate) struct WhileUsable<'a> {
    pub(crate) table: &'a Table,
    pub(crate) watch: &'a dyn Watch,
}

impl Table {
    pub(crate) fn new(uses_text: bool) -> Self {
        let shards = (0..SHARDS).map(|_| Mutex::default()).collect();
        Self { shards, uses_text, is_crowded: AtomicBool::new(false), has_duplicates: AtomicBool::new(false) }
    }

    /// Returns the fingerprint that only this state has. `hashed` is the one that its `Hash` yields.
    pub(crate) fn print(&self, hashed: Print, state: &dyn ErasedState) -> Print {
        let at = hashed.short() as usize % SHARDS;
        let Shard { index, states } = &mut *lock(&self.shards[at]);
        let text = |place: Option<usize>| place.map_or_else(|| digest(state), |place| digest(&states[place]));
        let text = self.uses_text.then_some(&text as _);
        let is_equal = AnyState::equal_to(state);
        let known = index.find_or_add(hashed.low, states.len(), &|place| is_equal(&states[place]), text);
        if index.longest_scan() > MOST_ALIKE {
            self.is_crowded.store(true, Relaxed);
        }
        if index.may_have_duplicates() {
            self.has_duplicates.store(true, Relaxed);
        }
        let place = known.unwrap_or_else(|| {
            states.push(AnyState::copy_of(state));
            states.len() - 1
        });
        // Multiplying by an odd number spreads the numbers, and maps no two of them to one and none to zero.
        Print { low: ((place * SHARDS + at + 1) as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15), high: 0 }
    }

    /// Returns the number of states.
    pub(crate) fn len(&self) -> u64 {
        self.shards.iter().map(|shard| lock(shard).states.len() as u64).sum()
    }

    /// Returns whether too many states have one hash and one text to compare each new one with all of them.
    pub(crate) fn is_crowded(&self) -> bool {
        self.is_crowded.load(Relaxed)
    }

    /// Returns whether a state may have two numbers, because equal states have turned out to have different texts.
    pub(crate) fn may_have_duplicates(&self) -> bool {
        self.has_duplicates.load(Relaxed)
    }

    /// Returns two states of one hash, if there are any. The choice does not depend on the order of their arrival.
    pub(crate) fn collision(&self) -> Option<Collision> {
        self.shards.iter().find_map(|shard| {
            let Shard { index, states } = &*lock(shard);
            let mut alike: Vec<_> = index.least_collision()?.map(|place| &states[place]).collect();
            compact::sort_by_key(&mut alike, |state| (format!("{state:?}").len(), digest(state)));
            Some(Collision::of(alike[0], alike[1]))
        })
    }
}

impl Watch for WhileUsable<'_> {
    fn progress(&self, progress: &Progress) {
        self.watch.progress(progress);
    }

    fn details(&self, details: &dyn Fn() -> Details) {
        self.watch.details(details);
    }

    fn interrupted(&self) -> bool {
        self.watch.interrupted() || self.table.is_crowded() || self.table.may_have_duplicates()
    }
}

const SHARDS: usize = 64;
