//! A model that a test states in a few lines. The tests of crash points include this file too.

use proofmark_testing::stateright::{Model, Property};
use std::sync::Arc;

/// Starts in the default state, and has neither properties nor a boundary, unless a method changes that.
#[derive(Clone)]
pub(crate) struct Machine<S: Clone + Default, A> {
    /// Without these, each call builds a new state, so that its hash tables have their own order.
    initial: Option<Vec<S>>,
    actions: Arc<Actions<S, A>>,
    next: Arc<Next<S, A>>,
    is_inside: Arc<dyn Fn(&S) -> bool + Send + Sync>,
    properties: Vec<Property<Self>>,
}

type Actions<S, A> = dyn Fn(&S) -> Vec<A> + Send + Sync;
type Next<S, A> = dyn Fn(&S, A) -> Option<S> + Send + Sync;

impl<S: Clone + Default, A> Machine<S, A> {
    pub(crate) fn new(
        actions: impl Fn(&S) -> Vec<A> + Send + Sync + 'static,
        next: impl Fn(&S, A) -> Option<S> + Send + Sync + 'static,
    ) -> Self {
        let is_inside = Arc::new(|_: &S| true);
        Self { initial: None, actions: Arc::new(actions), next: Arc::new(next), is_inside, properties: Vec::new() }
    }

    pub(crate) fn starting_in(self, initial: Vec<S>) -> Self {
        Self { initial: Some(initial), ..self }
    }

    pub(crate) fn within(self, is_inside: impl Fn(&S) -> bool + Send + Sync + 'static) -> Self {
        Self { is_inside: Arc::new(is_inside), ..self }
    }

    pub(crate) fn always(self, name: &'static str, condition: fn(&Self, &S) -> bool) -> Self {
        self.with(Property::always(name, condition))
    }

    pub(crate) fn eventually(self, name: &'static str, condition: fn(&Self, &S) -> bool) -> Self {
        self.with(Property::eventually(name, condition))
    }

    pub(crate) fn with(mut self, property: Property<Self>) -> Self {
        self.properties.push(property);
        self
    }
}

impl<S: Clone + Default, A> Model for Machine<S, A> {
    type State = S;
    type Action = A;

    fn init_states(&self) -> Vec<S> {
        self.initial.clone().unwrap_or_else(|| vec![S::default()])
    }

    fn actions(&self, state: &S, actions: &mut Vec<A>) {
        actions.extend((self.actions)(state));
    }

    fn next_state(&self, state: &S, action: A) -> Option<S> {
        (self.next)(state, action)
    }

    fn within_boundary(&self, state: &S) -> bool {
        (self.is_inside)(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        self.properties.clone()
    }
}
