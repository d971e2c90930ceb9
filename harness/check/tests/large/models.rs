//! Models with every kind of safety property.

use proofmark_vocabulary::{Describe, Model, Plain, Property, Refinement, Temporal, Value};
use std::collections::HashSet;
use std::hash::BuildHasher;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// A random graph on the numbers below `size`, with many steps back to old states.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Maze {
    pub(crate) seed: u64,
    pub(crate) size: u64,
    pub(crate) initial: u64,
    /// About one in this many states violates each property.
    pub(crate) rarity: u64,
    /// Whether actions and initial states are listed in another order each time.
    pub(crate) shuffles: bool,
    /// Whether the property panics instead of failing.
    pub(crate) panics: bool,
}

impl Maze {
    pub(crate) fn new(size: u64) -> Self {
        Self { seed: 1, size, initial: 3, rarity: size / 3, shuffles: false, panics: false }
    }

    fn hash(&self, state: u64, salt: u64) -> u64 {
        foldhash::quality::FixedState::with_seed(self.seed).hash_one((state, salt))
    }

    /// Returns the numbers below `count`, shuffled if the maze does that.
    fn list(&self, count: u64) -> Vec<u64> {
        if self.shuffles { (0..count).collect::<HashSet<_>>().into_iter().collect() } else { (0..count).collect() }
    }

    fn is_rare(&self, state: u64, salt: u64) -> bool {
        self.hash(state, salt).is_multiple_of(self.rarity)
    }
}

impl Model for Maze {
    type State = u64;
    type Action = u64;

    fn init_states(&self) -> Vec<u64> {
        self.list(self.initial).into_iter().map(|at| self.hash(at, 1000) % self.size).collect()
    }

    fn actions(&self, &state: &u64, actions: &mut Vec<u64>) {
        // Some indices need two bytes.
        let count = if state.is_multiple_of(97) { 140 } else { 4 };
        actions.extend(self.list(count));
    }

    fn next_state(&self, &state: &u64, action: u64) -> Option<u64> {
        let is_enabled = !(3..138).contains(&action) && !self.is_rare(state, 1001);
        is_enabled.then(|| self.hash(state, action) % (self.size + self.size / 50))
    }

    fn within_boundary(&self, &state: &u64) -> bool {
        state < self.size
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("holds", |_, _| true),
            Property::always("usual", |maze: &Self, &state| {
                assert!(!(maze.panics && maze.is_rare(state, 1002)), "state {state} is rare");
                !maze.is_rare(state, 1002)
            }),
            Property::sometimes("rare", |maze: &Self, &state| maze.is_rare(state, 1003)),
        ]
    }
}

impl Describe for Maze {
    fn action_kinds(&self) -> &'static [&'static str] {
        &["Even", "Odd"]
    }

    fn action_kind(&self, action: &u64) -> usize {
        usize::from(action % 2 == 1)
    }

    fn action_in_words(&self, action: &u64) -> String {
        format!("take {action}")
    }

    fn value(&self, &state: &u64) -> Value {
        Value::from(usize::try_from(state).unwrap())
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        vec![
            Temporal::step("usual step", |maze: &Self, &from, &action, _| !maze.is_rare(from, 2000 + action)),
            Temporal::refinement("refines itself", Itself(*self)),
        ]
    }

    fn forbids_deadlock(&self) -> bool {
        true
    }
}

/// A refinement that always holds, and counts the steps of each kind.
struct Itself(Maze);

impl Refinement for Itself {
    type Concrete = u64;
    type Event = u64;
    type Spec = Maze;

    fn spec(&self) -> &Maze {
        &self.0
    }

    fn abstraction(&self, &state: &u64) -> u64 {
        state
    }

    fn witness(&self, _: &u64, &action: &u64, _: &u64) -> Vec<u64> {
        vec![action]
    }
}

/// Two counters. The paths to the states of a level share little.
pub(crate) struct Grid(pub(crate) u32);

impl Grid {
    pub(crate) fn plain(side: u32) -> Plain<Self> {
        Plain(Self(side))
    }
}

impl Model for Grid {
    type State = [u32; 2];
    type Action = usize;

    fn init_states(&self) -> Vec<[u32; 2]> {
        vec![[0, 0]]
    }

    fn actions(&self, _: &[u32; 2], actions: &mut Vec<usize>) {
        actions.extend([0, 1]);
    }

    fn next_state(&self, &(mut state): &[u32; 2], counter: usize) -> Option<[u32; 2]> {
        state[counter] += 1;
        (state[counter] < self.0).then_some(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("not near the end", |grid: &Self, state| *state != [grid.0 - 3, grid.0 - 7])]
    }
}

/// Leads from 0 to 1 the first time that it is asked, and to 2 afterwards.
#[derive(Default)]
pub(crate) struct Forgetful(AtomicBool);

impl Model for Forgetful {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, &state: &u8, (): ()) -> Option<u8> {
        (state == 0).then(|| 1 + u8::from(self.0.swap(true, Relaxed)))
    }
}

/// Has no steps. Of its initial states, 0 violates its property and 1 is beyond its boundary. They swap on each call.
#[derive(Default)]
pub(crate) struct Swapping(AtomicBool);

impl Model for Swapping {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        if self.0.fetch_not(Relaxed) { vec![1, 0] } else { vec![0, 1] }
    }

    fn actions(&self, _: &u8, _: &mut Vec<()>) {}

    fn next_state(&self, _: &u8, (): ()) -> Option<u8> {
        None
    }

    fn within_boundary(&self, &state: &u8) -> bool {
        state == 0
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("never 0", |_, &state| state != 0)]
    }
}
