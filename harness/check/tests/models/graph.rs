//! A graph of numbers, whose `Hash`, `==` and `Debug` omit what a test chooses. Its states own no memory on the heap.

use proofmark_vocabulary::{ActionFairness, Describe, Formula, Model, Refinement, Temporal, Value};
use std::collections::HashSet;
use std::fmt;
use std::hash::{BuildHasher, Hash, Hasher, RandomState};

/// A state of a [`Graph`].
#[derive(Clone, Copy)]
pub(crate) struct Number {
    pub(crate) value: u64,
    compared: u64,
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
        self.compared == other.compared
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

/// A model whose states and actions are numbers.
pub(crate) struct Graph {
    pub(crate) initial: Box<dyn Fn() -> Vec<u64> + Send + Sync>,
    pub(crate) actions: Function<Vec<u64>>,
    /// Returns the number after a number and an action.
    pub(crate) step: Box<dyn Fn(u64, u64) -> Option<u64> + Send + Sync>,
    /// The last number within the boundary.
    pub(crate) last: u64,
    pub(crate) hashed: Function<u64>,
    /// The bits that neither `==` nor `Hash` sees.
    pub(crate) omitted: u64,
    pub(crate) text: Text,
    /// The number that must not be reached.
    pub(crate) bad: u64,
    /// The number that must eventually be reached, if any.
    pub(crate) goal: Option<u64>,
    /// The properties that replace those two.
    pub(crate) claims: Option<Box<Claims>>,
    pub(crate) forbids_deadlock: bool,
    /// The kinds that the actions have in turn.
    pub(crate) kinds: &'static [&'static str],
    pub(crate) fairness: Function<ActionFairness>,
    /// Whether 2n + 1 is symmetric to 2n.
    pub(crate) is_symmetric: bool,
    pub(crate) hash_omits: Option<&'static str>,
}

type Function<T> = Box<dyn Fn(u64) -> T + Send + Sync>;

type Claims = dyn Fn() -> Vec<Temporal<Graph>> + Send + Sync;

impl Graph {
    /// Returns a graph that begins at 0, and in which an action is the number that it leads to.
    pub(crate) fn new(actions: impl Fn(u64) -> Vec<u64> + Send + Sync + 'static) -> Self {
        Self {
            initial: Box::new(|| vec![0]),
            actions: Box::new(actions),
            step: Box::new(|_, to| Some(to)),
            last: u64::MAX,
            hashed: Box::new(|value| value),
            omitted: 0,
            text: Text::Value,
            bad: u64::MAX,
            goal: None,
            claims: None,
            forbids_deadlock: false,
            kinds: &[],
            fairness: Box::new(|_| ActionFairness::NONE),
            is_symmetric: false,
            hash_omits: None,
        }
    }

    /// Returns a binary tree of so many numbers.
    pub(crate) fn tree(size: u64) -> Self {
        Self::new(move |at| [2 * at + 1, 2 * at + 2].into_iter().filter(|&child| child < size).collect())
    }

    /// Returns a binary tree whose 131,072 leaves lead to the two numbers after them.
    pub(crate) fn funnel() -> Self {
        const END: u64 = (1 << 18) - 1;
        Self::new(|at| match at {
            END.. => Vec::new(),
            _ if 2 * at + 1 >= END => vec![END + at % 2],
            _ => vec![2 * at + 1, 2 * at + 2],
        })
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

    pub(crate) fn stepping(self, step: impl Fn(u64, u64) -> Option<u64> + Send + Sync + 'static) -> Self {
        Self { step: Box::new(step), ..self }
    }

    pub(crate) fn claiming(self, claims: impl Fn() -> Vec<Temporal<Self>> + Send + Sync + 'static) -> Self {
        Self { claims: Some(Box::new(claims)), ..self }
    }

    /// Calls `observe` with each number whose actions are listed.
    pub(crate) fn observing(self, observe: impl Fn(u64) + Send + Sync + 'static) -> Self {
        let actions = self.actions;
        let observed = move |at| {
            observe(at);
            actions(at)
        };
        Self { actions: Box::new(observed), ..self }
    }

    /// Returns the property that a graph with the same steps refines this one. It counts the steps of each kind.
    pub(crate) fn refinement(self) -> Temporal<Self> {
        Temporal::refinement("refines", Specification(self))
    }

    fn number(&self, value: u64) -> Number {
        let compared = value & !self.omitted;
        Number { value, compared, hashed: (self.hashed)(compared), text: self.text }
    }
}

impl Model for Graph {
    type State = Number;
    type Action = u64;

    fn init_states(&self) -> Vec<Number> {
        (self.initial)().into_iter().map(|value| self.number(value)).collect()
    }

    fn actions(&self, state: &Number, actions: &mut Vec<u64>) {
        actions.extend((self.actions)(state.value));
    }

    fn next_state(&self, state: &Number, action: u64) -> Option<Number> {
        (self.step)(state.value, action).map(|value| self.number(value))
    }

    fn within_boundary(&self, state: &Number) -> bool {
        state.value <= self.last
    }
}

impl Describe for Graph {
    fn action_kinds(&self) -> &'static [&'static str] {
        self.kinds
    }

    fn action_kind(&self, &action: &u64) -> usize {
        (action as usize).checked_rem(self.kinds.len()).unwrap_or(0)
    }

    fn action_in_words(&self, action: &u64) -> String {
        format!("take {action}")
    }

    fn value(&self, state: &Number) -> Value {
        Value::Text(state.value.to_string())
    }

    fn claims(&self) -> Vec<Temporal<Self>> {
        if let Some(claims) = &self.claims {
            return claims();
        }
        let is_safe = Temporal::always("is safe", |graph: &Self, state| {
            if graph.is_symmetric { state.value / 2 != graph.bad / 2 } else { state.value != graph.bad }
        });
        let arrives = self.goal.map(|goal| Temporal {
            name: "arrives",
            formula: Formula::Inevitable(Box::new(move |_, state: &Number| state.value == goal)),
        });
        [is_safe].into_iter().chain(arrives).collect()
    }

    fn fairness(&self, &action: &u64) -> ActionFairness {
        (self.fairness)(action)
    }

    fn forbids_deadlock(&self) -> bool {
        self.forbids_deadlock
    }

    fn canonical(&self, state: &Number) -> Option<Number> {
        self.is_symmetric.then(|| self.number(state.value & !1))
    }

    fn hash_omits(&self) -> Option<&'static str> {
        self.hash_omits
    }
}

struct Specification(Graph);

impl Refinement for Specification {
    type Concrete = Number;
    type Event = u64;
    type Spec = Graph;

    fn spec(&self) -> &Graph {
        &self.0
    }

    fn abstraction(&self, &state: &Number) -> Number {
        state
    }

    fn witness(&self, _: &Number, &action: &u64, _: &Number) -> Vec<u64> {
        vec![action]
    }
}

/// Returns distinct numbers in another order each time.
pub(crate) fn shuffled(numbers: impl IntoIterator<Item = u64>) -> Vec<u64> {
    numbers.into_iter().collect::<HashSet<_>>().into_iter().collect()
}
