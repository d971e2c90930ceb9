//! A table of all states of a search, which gives each state a fingerprint of its own.

use super::comparisons::Texts;
use super::fingerprint::Print;
use crate::collections::compact;
use crate::collections::distinct::index::{Index, MOST_ALIKE};
use crate::control::{Details, Progress, Watch};
use crate::display::state_text::digest;
use crate::model::{AnyModel, AnyState, ErasedState, SharedStates, StateList, Stored, are_alike, innermost};
use crate::results::Collision;
use proofmark_base::lock;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex};

/// All states of a search. Their numbers depend on the timing of threads, which is harmless: no result of a search
/// depends on the values of fingerprints.
pub(crate) struct Table {
    shards: Box<[Aligned; SHARDS]>,
    /// Whether many states of one hash are looked up by their `Debug` text.
    uses_text: bool,
    /// Whether states are costly to copy, so that [`Self::share`] pays.
    pub(crate) shares_states: bool,
    is_crowded: AtomicBool,
    has_duplicates: AtomicBool,
    is_equality_partial: AtomicBool,
    /// Bytes of the texts that were compared to find that out.
    compared_text: AtomicUsize,
}

/// A lock that shares no cache line with another.
#[derive(Default)]
#[repr(align(128))]
struct Aligned(Mutex<Shard>);

#[derive(Default)]
struct Shard {
    index: Index,
    /// The first state gives the list its type.
    states: Option<Box<dyn StateList>>,
}

/// An observer that also stops a search whose table cannot go on.
pub(crate) struct WhileUsable<'a> {
    pub(crate) table: &'a Table,
    pub(crate) watch: &'a dyn Watch,
}

impl Table {
    pub(crate) fn new(model: &AnyModel, uses_text: bool) -> Self {
        Self {
            shards: Box::new(std::array::from_fn(|_| Aligned::default())),
            uses_text,
            shares_states: model.has_heap_states(),
            is_crowded: AtomicBool::new(false),
            has_duplicates: AtomicBool::new(false),
            is_equality_partial: AtomicBool::new(false),
            compared_text: AtomicUsize::new(0),
        }
    }

    /// Returns the fingerprint that only this state has. `hashed` is the one that its `Hash` yields.
    pub(crate) fn print(&self, hashed: Print, state: &dyn ErasedState) -> Print {
        let state = innermost(state);
        let shard = &mut *lock(&self.shards[shard_of(hashed)].0);
        let (print, missing_from) = self.look_up(shard, hashed, state);
        if let Some(states) = missing_from {
            states.push(state);
        }
        print
    }

    /// Returns the same, and the state. If that is new, the table shares it instead of copying it.
    #[inline]
    pub(crate) fn share<S: ErasedState>(&self, hashed: Print, state: S) -> (Print, Stored<S>) {
        let shard = &mut *lock(&self.shards[shard_of(hashed)].0);
        let (print, missing_from) = self.look_up(shard, hashed, innermost(&state));
        // The search goes on with this state and not with its equal in the table, since `==` may omit a variable.
        let Some(states) = missing_from else { return (print, Stored::Own(state)) };
        let state = Arc::new(state);
        states.push_shared(AnyState::sharing(&state));
        (print, Stored::Shared(state))
    }

    /// Returns the fingerprint of a state. If it is new, also returns the list to which the caller must append it.
    fn look_up<'a>(
        &self,
        Shard { index, states }: &'a mut Shard,
        hashed: Print,
        state: &dyn ErasedState,
    ) -> (Print, Option<&'a mut dyn StateList>) {
        let states: &mut dyn StateList = match states {
            Some(states) => &mut **states,
            None if self.shares_states => &mut **states.insert(Box::new(SharedStates::default())),
            None => &mut **states.insert(state.empty_list()),
        };
        let next = states.len();
        let mut place = index.first_or_add(hashed.low, next);
        if place != next && !states.has_at(place, state) {
            place = self.place_in_crowd(index, states, hashed, state);
        }
        let print = Print { low: ((place * SHARDS + shard_of(hashed) + 1) as u64).wrapping_mul(SPREAD), high: 0 };
        (print, if place == next { Some(states) } else { None })
    }

    /// Returns the place of a state that is unequal to the first one of its hash, or the next place if it is new.
    #[cold]
    fn place_in_crowd(
        &self,
        index: &mut Index,
        states: &dyn StateList,
        hashed: Print,
        state: &dyn ErasedState,
    ) -> usize {
        let text = |place: Option<usize>| digest(place.map_or(state, |place| states.at(place)));
        let is_itself = state.is_itself();
        let is_equal = |place| if is_itself { states.has_at(place, state) } else { are_alike(states.at(place), state) };
        let known = index.find_or_add(hashed.low, states.len(), &is_equal, self.uses_text.then_some(&text as _));
        if index.longest_scan() > MOST_ALIKE {
            self.is_crowded.store(true, Relaxed);
        }
        if index.may_have_duplicates() {
            self.has_duplicates.store(true, Relaxed);
        }
        known.unwrap_or(states.len())
    }

    /// Compares the text of a state with that of the equal one in the table. `print` is the result of [`Self::print`].
    #[cold]
    pub(crate) fn compare_texts(&self, print: Print, state: &dyn ErasedState) {
        if self.is_equality_partial() || self.compared_text.load(Relaxed) > MOST_COMPARED_TEXT {
            return;
        }
        let number = print.low.wrapping_mul(UNSPREAD) as usize - 1;
        let Some(states) = &lock(&self.shards[number % SHARDS].0).states else { return };
        let texts = Texts::of(states.at(number / SHARDS), state);
        self.compared_text.fetch_add(texts.length, Relaxed);
        self.is_equality_partial.fetch_or(texts.differ, Relaxed);
    }

    /// Returns whether two equal states had different texts, so that `==` omits a variable.
    pub(crate) fn is_equality_partial(&self) -> bool {
        self.is_equality_partial.load(Relaxed)
    }

    /// Returns the number of states.
    pub(crate) fn len(&self) -> u64 {
        self.shards.iter().map(|shard| lock(&shard.0).states.as_ref().map_or(0, |states| states.len()) as u64).sum()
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
            let Shard { index, states } = &*lock(&shard.0);
            let states = states.as_ref()?;
            let mut alike: Vec<_> = index.least_collision()?.map(|place| states.at(place)).collect();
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

#[inline]
fn shard_of(hashed: Print) -> usize {
    hashed.short() as usize % SHARDS
}

const SHARDS: usize = 64;

/// An odd factor, which spreads the numbers of states, and maps no two of them to one and none to zero.
const SPREAD: u64 = 0x9e37_79b9_7f4a_7c15;

/// Its inverse.
const UNSPREAD: u64 = 0xf1de_83e1_9937_733d;
const _: () = assert!(SPREAD.wrapping_mul(UNSPREAD) == 1);

/// Bytes of text after which no more states are compared by it. Only very large states reach that.
const MOST_COMPARED_TEXT: usize = 4 << 20;
