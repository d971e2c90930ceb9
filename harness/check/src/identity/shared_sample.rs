//! The sample of a depth-first search, which all its threads share.
//!
//! Each successor is compared with the kept state of its fingerprint. A state is kept for one of three reasons:
//!
//! - The group of its depth selects it, as a level of a breadth-first search would. So narrow levels have a sample.
//! - The group of all states selects it.
//! - It is pinned, as the target of one of a few steps that are spread over the search. This favours the first states,
//!   and those at which many paths join, whatever their lengths.

use super::comparisons::{Comparisons, Schedule};
use super::fingerprint::Print;
use super::sample::{Effort, MAX_BYTES, budget_within};
use crate::model::{AnyModel, AnyState, ErasedState};
use foldhash::fast::FixedState;
use proofmark_base::lock;
use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};

/// The kept states. Its atomics let most steps avoid the lock, and are written under it.
pub(crate) struct SharedSample {
    /// For each group, the bits that are zero in a selected fingerprint. Masks only grow, so a stale one selects more.
    masks: Vec<AtomicU64>,
    /// A Bloom filter of the states that were ever pinned, or in the group of a depth.
    filter: Vec<AtomicU64>,
    effort: Effort,
    /// Bytes that the states may occupy.
    budget: usize,
    store: Mutex<Store>,
}

/// The part that changes. It is aligned so that its lock shares no cache line with the fields that each step reads.
#[repr(align(128))]
struct Store {
    states: HashMap<Print, Kept, FixedState>,
    /// The fingerprints in each group. All are keys of `states`.
    groups: Vec<Vec<Print>>,
    /// Number of states that fit into the budget.
    capacity: usize,
    /// Number of states that were ever kept.
    copies: u64,
    /// Number of pinned states.
    pinned: usize,
}

/// A state, and the reasons to keep it. At least one of them applies.
struct Kept {
    state: AnyState,
    is_in_all: bool,
    is_in_depth: bool,
    is_pinned: bool,
}

/// One thread's access to the sample, and its findings.
pub(crate) struct Sampler {
    sample: Arc<SharedSample>,
    /// The group of the current depth.
    group: usize,
    /// The laxer of the masks of that group and of [`ALL`].
    mask: u64,
    pins: Schedule,
    pub(crate) comparisons: Comparisons,
}

impl SharedSample {
    /// Returns an empty sample. `memory` is the limit of the process.
    pub(crate) fn new(model: &AnyModel, memory: Option<u64>) -> Self {
        Self::with(model, memory, MAX_BYTES, if model.has_heap_states() { FIRST_MASK_OF_ALL } else { 0 })
    }

    /// Returns the sample of a search that continues a breadth-first one, and pins these states of that one's sample.
    pub(crate) fn continuing(model: &AnyModel, memory: Option<u64>, states: &[(Print, AnyState)]) -> Self {
        let sample = Self::with(model, memory, GENEROUS_BYTES, WIDE_MASK);
        for (print, state) in states {
            sample.find_or_keep(*print, state.erased(), group_of(0), true);
        }
        sample
    }

    fn with(model: &AnyModel, memory: Option<u64>, budget: usize, mask_of_all: u64) -> Self {
        let zeros = |count| (0..count).map(|_| AtomicU64::new(0)).collect::<Vec<_>>();
        let masks = zeros(GROUPS);
        masks[ALL].store(mask_of_all, Relaxed);

        let groups = vec![Vec::new(); GROUPS];
        Self {
            masks,
            filter: zeros(FILTER_WORDS),
            effort: Effort::of(model),
            budget: budget_within(budget, memory),
            store: Mutex::new(Store { states: HashMap::default(), groups, capacity: usize::MAX, copies: 0, pinned: 0 }),
        }
    }

    #[inline]
    fn mask(&self, group: usize) -> u64 {
        self.masks[group].load(Relaxed)
    }

    /// Returns the word and the two bits of a fingerprint in the filter. They come from bits that masks do not reach.
    #[inline]
    fn filter_bits(&self, print: Print) -> (&AtomicU64, u64) {
        let bits = print.short() as usize;
        (&self.filter[(bits >> 12) % FILTER_WORDS], 1 << (bits % 64) | 1 << ((bits >> 6) % 64))
    }

    /// Returns the state that was kept for a fingerprint. If there is none, keeps this one if there is a reason.
    fn find_or_keep(&self, print: Print, state: &dyn ErasedState, group: usize, pins: bool) -> Option<AnyState> {
        // A panic of the model's `Clone` ends the search.
        let store = &mut *lock(&self.store);
        let known = store.states.get(&print).map(|kept| kept.state.clone());
        let pins = pins && store.pinned < (store.capacity / 8).min(MAX_PINNED);
        let is_in_all = print.low & self.mask(ALL) == 0;
        let is_in_depth = print.low & self.mask(group) == 0;
        if !(pins || is_in_all || is_in_depth) {
            return known;
        }

        let kept = store.states.entry(print).or_insert_with(|| Kept {
            state: AnyState::copy_of(state),
            is_in_all: false,
            is_in_depth: false,
            is_pinned: false,
        });
        if is_in_all && !kept.is_in_all {
            kept.is_in_all = true;
            store.groups[ALL].push(print);
        }
        if is_in_depth && !kept.is_in_depth {
            kept.is_in_depth = true;
            store.groups[group].push(print);
        }
        if pins && !kept.is_pinned {
            kept.is_pinned = true;
            store.pinned += 1;
        }
        if is_in_depth || pins {
            let (word, bits) = self.filter_bits(print);
            word.fetch_or(bits, Relaxed);
        }

        if known.is_none() {
            store.copies += 1;
            if store.copies.is_power_of_two() || store.copies.is_multiple_of(WEIGHED_EVERY) {
                store.capacity = store.capacity.min(self.effort.states_within(self.budget, state));
            }
        }
        self.fit(store, group);
        known
    }

    /// Lowers rates until a group that has grown, the group of all states and the whole sample have room.
    fn fit(&self, store: &mut Store, group: usize) {
        while store.groups[group].len() > if self.mask(group) < WIDE_MASK { NARROW_STATES } else { WIDE_STATES } {
            self.halve(store, group);
        }
        while store.groups[ALL].len() > self.effort.capacity {
            self.halve(store, ALL);
        }
        while store.states.len() - store.pinned > store.capacity {
            let largest = (0..GROUPS).max_by_key(|&group| store.groups[group].len()).unwrap_or(ALL);
            self.halve(store, largest);
        }
    }

    /// Halves the rate of a group, and drops the states that have no reason left to be kept.
    fn halve(&self, store: &mut Store, group: usize) {
        let mask = self.mask(group) << 1 | 1;
        self.masks[group].store(mask, Relaxed);
        for print in store.groups[group].extract_if(.., |print| print.low & mask != 0) {
            let kept = store.states.get_mut(&print).expect("the members of a group are kept");
            if group == ALL {
                kept.is_in_all = false;
            } else {
                kept.is_in_depth = false;
            }
            if !(kept.is_in_all || kept.is_in_depth || kept.is_pinned) {
                store.states.remove(&print);
            }
        }
    }
}

impl Sampler {
    /// Returns a sampler for the initial states.
    pub(crate) fn new(sample: Arc<SharedSample>) -> Self {
        Self { sample, group: group_of(0), mask: 0, pins: Schedule::default(), comparisons: Comparisons::default() }
    }

    /// Prepares for states that are reached in so many steps.
    #[inline]
    pub(crate) fn set_depth(&mut self, steps: usize) {
        self.group = group_of(steps);
        self.mask = self.sample.mask(self.group) & self.sample.mask(ALL);
    }

    /// Compares a state with the kept one of its fingerprint, or keeps a copy if it is selected.
    #[inline]
    pub(crate) fn offer(&mut self, print: Print, state: &dyn ErasedState) {
        let pins = self.pins.is_due_after(FIRST_PINS);
        let (word, bits) = self.sample.filter_bits(print);
        if pins || print.low & self.mask == 0 || word.load(Relaxed) & bits == bits {
            self.compare(print, state, pins);
        }
    }

    #[inline(never)]
    fn compare(&mut self, print: Print, state: &dyn ErasedState, pins: bool) {
        if let Some(known) = self.sample.find_or_keep(print, state, self.group, pins) {
            self.comparisons.note(known.erased(), state, known.is(state));
        }
    }
}

/// Returns the group of a depth. Long paths are mostly detours, so great depths share their groups.
#[inline]
fn group_of(steps: usize) -> usize {
    if steps < SEPARATE_DEPTHS {
        return steps;
    }
    let doublings = (steps / SEPARATE_DEPTHS).ilog2() as usize;
    let part = ((steps >> doublings) - SEPARATE_DEPTHS) * GROUPS_PER_DOUBLING / SEPARATE_DEPTHS;
    (SEPARATE_DEPTHS + doublings * GROUPS_PER_DOUBLING + part).min(ALL - 1)
}

/// Number of depths that have a group of their own.
const SEPARATE_DEPTHS: usize = 128;
const GROUPS_PER_DOUBLING: usize = 8;

/// The group of all states. It follows those of the depths, which suffice for the longest path of a search.
const ALL: usize = SEPARATE_DEPTHS + 10 * GROUPS_PER_DOUBLING;
const GROUPS: usize = ALL + 1;

/// The first mask of that group if states are costly to copy. A search that ends with a higher rate is so small that a
/// second pass compares all its states.
const FIRST_MASK_OF_ALL: u64 = 31;

/// A depth keeps [`NARROW_STATES`] until its mask is this one, and then [`WIDE_STATES`]. These are the figures of a
/// breadth-first level of states on the heap.
const WIDE_MASK: u64 = 63;
const NARROW_STATES: usize = 64;
const WIDE_STATES: usize = 256;

/// Number of first steps whose targets are all pinned.
const FIRST_PINS: u64 = 32;

const MAX_PINNED: usize = 2048;

/// The budget of a search that stands in for a breadth-first one. That needs less, since it thins its older levels.
const GENEROUS_BYTES: usize = 256 << 20;

/// Number of copies between two estimates of the size of a state.
const WEIGHED_EVERY: u64 = 512;

const FILTER_WORDS: usize = 1 << 12;
