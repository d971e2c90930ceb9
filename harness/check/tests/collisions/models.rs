//! Models whose `Hash` and `Debug` omit what a test chooses.

use proofmark_vocabulary::{Describe, Model, Property, Value};
use std::fmt;
use std::hash::{BuildHasher, Hash, Hasher, RandomState};

/// A number, of which `==` sees all.
#[derive(Clone, Copy)]
pub(crate) struct Number {
    pub(crate) value: u64,
    hashed: u64,
    text: Text,
}

/// The content of a number's `Debug` text.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Text {
    Value,
    /// Covers only the hashed variables.
    Hashed,
    /// The value, and from this value on something random, so that equal numbers have different texts.
    NoiseFrom(u64),
}

impl PartialEq for Number {
    fn eq(&self, other: &Self) -> bool {
        self.value == other.value
    }
}

impl Hash for Number {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.hashed.hash(hasher);
    }
}

impl fmt::Debug for Number {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.text {
            Text::Hashed => write!(f, "{}", self.hashed),
            Text::NoiseFrom(first) if self.value >= first => {
                write!(f, "{} at {}", self.value, RandomState::new().hash_one(0))
            }
            _ => write!(f, "{}", self.value),
        }
    }
}

/// A graph of numbers that begins at 0.
pub(crate) struct Graph {
    pub(crate) successors: Box<dyn Fn(u64) -> Vec<u64> + Send + Sync>,
    pub(crate) hashed: Box<dyn Fn(u64) -> u64 + Send + Sync>,
    pub(crate) text: Text,
    /// The number that must not be reached.
    pub(crate) bad: u64,
    /// The number that must eventually be reached, if any.
    pub(crate) goal: Option<u64>,
    /// Whether 2n + 1 is symmetric to 2n.
    pub(crate) is_symmetric: bool,
    pub(crate) hash_omits: Option<&'static str>,
}

impl Graph {
    pub(crate) fn new(successors: impl Fn(u64) -> Vec<u64> + Send + Sync + 'static) -> Self {
        Self {
            successors: Box::new(successors),
            hashed: Box::new(|value| value),
            text: Text::Value,
            bad: u64::MAX,
            goal: None,
            is_symmetric: false,
            hash_omits: None,
        }
    }

    /// Returns a square in which each step goes right or down. Its last number is the only one of the last level.
    pub(crate) fn square(side: u64) -> Self {
        Self::new(move |at| {
            let steps = [(at % side + 1 < side).then_some(at + 1), (at / side + 1 < side).then_some(at + side)];
            steps.into_iter().flatten().collect()
        })
    }

    /// Returns a random graph of up to `size` numbers.
    pub(crate) fn random(seed: u64, size: u64) -> Self {
        Self::new(move |at| {
            let mut random = fastrand::Rng::with_seed(seed ^ (at / 2).wrapping_mul(0x9e37_79b9));
            (0..random.u8(1..4)).map(|_| random.u64(..size) ^ (at & 1)).collect()
        })
    }

    pub(crate) fn hashing(self, hashed: impl Fn(u64) -> u64 + Send + Sync + 'static) -> Self {
        Self { hashed: Box::new(hashed), ..self }
    }

    fn number(&self, value: u64) -> Number {
        Number { value, hashed: (self.hashed)(value), text: self.text }
    }
}

impl Model for Graph {
    type State = Number;
    type Action = u64;

    fn init_states(&self) -> Vec<Number> {
        vec![self.number(0)]
    }

    fn actions(&self, state: &Number, actions: &mut Vec<u64>) {
        actions.extend((self.successors)(state.value));
    }

    fn next_state(&self, _: &Number, to: u64) -> Option<Number> {
        Some(self.number(to))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let is_safe = |graph: &Self, state: &Number| {
            if graph.is_symmetric { state.value / 2 != graph.bad / 2 } else { state.value != graph.bad }
        };
        let arrives = Property::eventually("arrives", |graph: &Self, state| Some(state.value) == graph.goal);
        [Property::always("is safe", is_safe)].into_iter().chain(self.goal.map(|_| arrives)).collect()
    }
}

impl Describe for Graph {
    fn action_kinds(&self) -> &'static [&'static str] {
        &[]
    }

    fn action_kind(&self, _: &u64) -> usize {
        0
    }

    fn action_in_words(&self, to: &u64) -> String {
        format!("to {to}")
    }

    fn value(&self, state: &Number) -> Value {
        Value::Text(state.value.to_string())
    }

    fn canonical(&self, state: &Number) -> Option<Number> {
        self.is_symmetric.then(|| self.number(state.value & !1))
    }

    fn hash_omits(&self) -> Option<&'static str> {
        self.hash_omits
    }
}
