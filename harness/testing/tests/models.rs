//! Small models for the tests.

use proofmark_testing::stateright::{Model, Property, Representative};
use std::fmt::Debug;
use std::panic::{self, AssertUnwindSafe};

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

/// Counts for ever, and is checked up to its boundary.
pub(crate) struct Counter {
    pub(crate) boundary: u64,
}

impl Model for Counter {
    type State = u64;
    type Action = ();

    fn init_states(&self) -> Vec<u64> {
        vec![0]
    }

    fn actions(&self, _: &u64, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, count: &u64, (): ()) -> Option<u64> {
        Some(count + 1)
    }

    fn within_boundary(&self, count: &u64) -> bool {
        *count <= self.boundary
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::sometimes("reaches 3", |_, &count| count == 3)]
    }
}

/// Returns the message with which a check fails.
pub(crate) fn failure<T: Debug>(check: impl FnOnce() -> T) -> String {
    let panic = panic::catch_unwind(AssertUnwindSafe(check)).expect_err("the check has passed");
    match panic.downcast_ref::<&str>() {
        Some(&message) => message.to_owned(),
        None => *panic.downcast().expect("the panic has a message"),
    }
}
