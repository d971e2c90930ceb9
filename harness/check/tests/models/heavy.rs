//! A graph whose states own memory on the heap. Unlike those of an erased model, they are cloned in full.

use super::graph::{Graph, Number};
use proofmark_vocabulary::{Model, Plain, Property};
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// A graph that counts its steps and its states. Its only property is that the bad number is not reached.
pub(crate) struct Heavy {
    pub(crate) graph: Graph,
    /// Returns the length of a number's `Debug` text, by which a search estimates the size of a state.
    pub(crate) text: fn(u64) -> usize,
    /// Bytes that each state really owns.
    pub(crate) bytes: usize,
    pub(crate) counts: Arc<Counts>,
}

#[derive(Debug, Default)]
pub(crate) struct Counts {
    pub(crate) steps: AtomicU64,
    pub(crate) copies: AtomicU64,
    /// The most states that have existed at a time.
    pub(crate) most_states: AtomicU64,
}

pub(crate) struct State {
    number: Number,
    text: usize,
    bytes: Vec<u8>,
    counts: Arc<Counts>,
}

impl Heavy {
    pub(crate) fn new(graph: Graph) -> Self {
        Self { graph, text: |_| 0, bytes: 0, counts: Arc::default() }
    }

    /// Returns the model for a search, and the counts that it updates.
    pub(crate) fn counted(self) -> (Arc<Plain<Self>>, Arc<Counts>) {
        let counts = Arc::clone(&self.counts);
        (Arc::new(Plain(self)), counts)
    }

    fn state(&self, number: Number) -> State {
        self.counts.most_states.fetch_max(Arc::strong_count(&self.counts) as u64, Relaxed);
        State { number, text: (self.text)(number.value), bytes: vec![1; self.bytes], counts: Arc::clone(&self.counts) }
    }
}

impl Model for Heavy {
    type State = State;
    type Action = u64;

    fn init_states(&self) -> Vec<State> {
        self.graph.init_states().into_iter().map(|number| self.state(number)).collect()
    }

    fn actions(&self, state: &State, actions: &mut Vec<u64>) {
        self.graph.actions(&state.number, actions);
    }

    fn next_state(&self, state: &State, action: u64) -> Option<State> {
        self.counts.steps.fetch_add(1, Relaxed);
        self.graph.next_state(&state.number, action).map(|number| self.state(number))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("is safe", |heavy: &Self, state: &State| state.number.value != heavy.graph.bad)]
    }
}

impl Clone for State {
    fn clone(&self) -> Self {
        self.counts.copies.fetch_add(1, Relaxed);
        Self { bytes: self.bytes.clone(), counts: Arc::clone(&self.counts), ..*self }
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
        // Counterexamples have the alternate form.
        write!(f, "{}{}", self.number.value, " ".repeat(if f.alternate() { 0 } else { self.text }))
    }
}
