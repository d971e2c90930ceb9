//! A model with every kind of safety property.

use crate::models::{Graph, shuffled};
use proofmark_vocabulary::Temporal;
use std::hash::BuildHasher;
use std::sync::Arc;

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

    pub(crate) fn graph(self) -> Arc<Graph> {
        Arc::new(Graph { forbids_deadlock: true, ..self.steps().claiming(move || self.claims()) })
    }

    fn steps(self) -> Graph {
        // Some indices need two bytes.
        let graph = Graph::new(move |at| self.list(if at.is_multiple_of(97) { 140 } else { 4 }));
        let graph = graph.stepping(move |at, action| {
            let is_enabled = !(3..138).contains(&action) && !self.is_rare(at, 1001);
            is_enabled.then(|| self.hash(at, action) % (self.size + self.size / 50))
        });
        let initial = move || self.list(self.initial).into_iter().map(|at| self.hash(at, 1000) % self.size).collect();
        Graph { initial: Box::new(initial), last: self.size - 1, kinds: &["Even", "Odd"], ..graph }
    }

    fn claims(self) -> Vec<Temporal<Graph>> {
        vec![
            Temporal::always("holds", |_, _| true),
            Temporal::always("usual", move |_: &Graph, at| {
                assert!(!(self.panics && self.is_rare(at.value, 1002)), "state {at:?} is rare");
                !self.is_rare(at.value, 1002)
            }),
            Temporal::can("rare", move |_: &Graph, at| self.is_rare(at.value, 1003)),
            Temporal::step("usual step", move |_: &Graph, from, action, _| !self.is_rare(from.value, 2000 + action)),
            self.steps().refinement(),
        ]
    }

    fn hash(&self, state: u64, salt: u64) -> u64 {
        foldhash::quality::FixedState::with_seed(self.seed).hash_one((state, salt))
    }

    /// Returns the numbers below `count`, shuffled if the maze does that.
    fn list(&self, count: u64) -> Vec<u64> {
        if self.shuffles { shuffled(0..count) } else { (0..count).collect() }
    }

    fn is_rare(&self, state: u64, salt: u64) -> bool {
        self.hash(state, salt).is_multiple_of(self.rarity)
    }
}
