//! Small models for the tests.

use crate::machine::Machine;
use proofmark_testing::stateright::{Model, Property, Representative};

/// Four lamps that are switched on one by one.
#[derive(Clone)]
pub(crate) struct Lamps {
    properties: Vec<Property<Self>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Lit(pub(crate) [bool; 4]);

impl Lit {
    pub(crate) fn count(&self) -> usize {
        self.0.iter().filter(|&&is_on| is_on).count()
    }
}

impl Representative for Lit {
    fn representative(&self) -> Self {
        let mut sorted = self.clone();
        sorted.0.sort_unstable();
        sorted
    }
}

impl Lamps {
    /// Returns the model with one property, which holds.
    pub(crate) fn new() -> Self {
        Self { properties: vec![Property::sometimes("all are on", |_, lit: &Lit| lit.count() == 4)] }
    }

    pub(crate) fn with(mut self, property: Property<Self>) -> Self {
        self.properties.push(property);
        self
    }
}

impl Model for Lamps {
    type State = Lit;
    type Action = usize;

    fn init_states(&self) -> Vec<Lit> {
        vec![Lit([false; 4])]
    }

    fn actions(&self, _: &Lit, actions: &mut Vec<usize>) {
        actions.extend(0..4);
    }

    fn next_state(&self, lit: &Lit, lamp: usize) -> Option<Lit> {
        let mut next = lit.clone();
        next.0[lamp] = true;
        Some(next)
    }

    fn format_action(&self, lamp: &usize) -> String {
        format!("lamp {lamp} is switched on")
    }

    fn properties(&self) -> Vec<Property<Self>> {
        self.properties.clone()
    }
}

/// Returns a model that counts for ever, and is checked up to its boundary.
pub(crate) fn counting(boundary: u64) -> Machine<u64, ()> {
    let model = Machine::new(|_| vec![()], |count: &u64, ()| Some(count + 1)).within(move |&count| count <= boundary);
    model.with(Property::sometimes("reaches 3", |_, &count| count == 3))
}

/// Returns the next state of a model whose actions select one of its counters.
#[expect(clippy::unnecessary_wraps, reason = "a model may disable an action")]
pub(crate) fn increment<const N: usize>(counters: &[u32; N], at: usize) -> Option<[u32; N]> {
    let mut next = *counters;
    next[at] += 1;
    Some(next)
}
