//! States that own memory on the heap are costly to make and to copy, so a search does little of either.

use crate::automatic::of_test;
use crate::by_fingerprints;
use crate::collisions::models::Graph;
use proofmark_check::{AnyModel, Options, check, panics};
use proofmark_vocabulary::{Model, Plain, Property};
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// A tree in which each state has `branches` children. It counts the steps that are computed, and the copies.
struct Tree {
    size: u64,
    branches: u64,
    /// The length of a state's `Debug` text.
    text: usize,
    /// The state from which steps lead somewhere else each time.
    fickle_from: u64,
    counts: Arc<Counts>,
}

#[derive(Default)]
struct Counts {
    steps: AtomicU64,
    copies: AtomicU64,
    /// The most states that have existed at a time.
    most_states: AtomicU64,
}

struct State {
    number: u64,
    text: usize,
    counts: Arc<Counts>,
}

impl Tree {
    fn new(size: u64, branches: u64) -> Self {
        Self { size, branches, text: 0, fickle_from: u64::MAX, counts: Arc::default() }
    }

    fn state(&self, number: u64) -> State {
        self.counts.most_states.fetch_max(Arc::strong_count(&self.counts) as u64, Relaxed);
        State { number, text: self.text, counts: Arc::clone(&self.counts) }
    }

    /// Searches by fingerprints.
    fn search(self, depth_first: bool) -> Arc<Counts> {
        self.search_with(&by_fingerprints(Options { threads: 1, depth_first, ..Options::default() }))
    }

    fn search_as_test(self, threads: usize) -> Arc<Counts> {
        self.search_with(&of_test(Options { threads, ..Options::default() }))
    }

    fn search_with(self, options: &Options) -> Arc<Counts> {
        let counts = Arc::clone(&self.counts);
        let size = self.size;
        let outcome = check(&Arc::new(Plain(self)), |_| true, options, &()).unwrap();
        assert_eq!((outcome.distinct, outcome.cut), (size, None));
        counts
    }
}

impl Model for Tree {
    type State = State;
    type Action = u64;

    fn init_states(&self) -> Vec<State> {
        vec![self.state(0)]
    }

    fn actions(&self, state: &State, actions: &mut Vec<u64>) {
        let children = (1..=self.branches).map(|branch| state.number * self.branches + branch);
        actions.extend(children.filter(|&child| child < self.size));
    }

    fn next_state(&self, state: &State, child: u64) -> Option<State> {
        let steps = self.counts.steps.fetch_add(1, Relaxed);
        Some(self.state(if state.number >= self.fickle_from { self.size + steps } else { child }))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("anything", |_, _| true)]
    }
}

impl Clone for State {
    fn clone(&self) -> Self {
        self.counts.copies.fetch_add(1, Relaxed);
        Self { counts: Arc::clone(&self.counts), ..*self }
    }
}

impl PartialEq for State {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
    }
}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.number.hash(hasher);
    }
}

impl Debug for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.number, " ".repeat(self.text))
    }
}

/// A chain has the most levels, and a bushy tree the widest.
#[test]
fn a_search_copies_few_states() {
    for (branches, depth_first) in [(1, false), (2, false), (30, false), (2, true), (30, true)] {
        let copies = Tree::new(200_000, branches).search(depth_first).copies.load(Relaxed);
        assert!((2_048..12_000).contains(&copies), "{copies} copies with {branches} branches");
    }
}

/// Only the first 2,048 states or so are computed twice.
#[test]
fn a_test_computes_and_copies_each_state_once() {
    for (size, threads) in [(8_000, 1), (20_000, 3), (100_000, 1)] {
        let counts = Tree::new(size, 2).search_as_test(threads);
        for count in [counts.steps.load(Relaxed), counts.copies.load(Relaxed)] {
            assert!(count < size + size / 20 + 4_000, "{count} steps or copies for {size} states");
        }
    }
}

#[test]
fn few_states_are_computed_twice() {
    for depth_first in [false, true] {
        let steps = Tree::new(200_000, 2).search(depth_first).steps.load(Relaxed);
        assert!(steps < 210_000, "{steps}");
    }
}

/// The last level has 160,000 states, with 8,000 parents.
#[test]
fn a_large_family_is_kept_as_its_parent() {
    let most = Tree::new(168_421, 20).search(false).most_states.load(Relaxed);
    assert!(most < 12_000, "{most}");
}

/// Each state may take 400 kB, of which 64 MiB hold 167. Nothing else keeps many in a depth-first search.
#[test]
fn the_sample_keeps_few_large_states() {
    let most = Tree { text: 50_000, ..Tree::new(20_000, 2) }.search(true).most_states.load(Relaxed);
    assert!(most < 400, "{most}");
}

#[test]
fn a_model_that_stops_being_deterministic_late_gets_no_verdict() {
    for depth_first in [false, true] {
        let model = Tree { fickle_from: 50_000, ..Tree::new(400_000, 2) };
        let text = panics::catch(|| model.search(depth_first)).map(drop).unwrap_err();
        assert!(text.contains("the model gives different results for the same state"), "{text}");
    }
}

/// The states of an erased model are on the heap. The tree has 131,072 leaves, which lead to two last states.
#[test]
fn the_smaller_sample_notices_collisions_in_wide_and_in_narrow_levels() {
    const END: u64 = (1 << 18) - 1;
    let hashes: [fn(u64) -> u64; 2] = [|at| if at > 1 << 17 && at % 25 == 0 { at - 1 } else { at }, |at| at.min(END)];
    for hash in hashes {
        let funnel = Graph::new(|at| match at {
            END.. => Vec::new(),
            _ if 2 * at + 1 >= END => vec![END + at % 2],
            _ => vec![2 * at + 1, 2 * at + 2],
        });
        let erased = Arc::new(AnyModel::new(Arc::new(funnel.hashing(hash))));
        let options = |threads| by_fingerprints(Options { threads, ..Options::default() });
        let found = [1, 4].map(|threads| check(&erased, |_| true, &options(threads), &()).unwrap());
        assert_eq!(found[0].distinct, END + 2);
        assert_eq!(found[0].comparison, found[1].comparison);
    }
}
