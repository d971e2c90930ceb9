//! Plain models that are given by closures. Those with the same types share one compiled search.

use proofmark_vocabulary::{Model, Property};
use stateright::Expectation;
use std::sync::Arc;

/// A model with one initial state.
#[derive(Clone)]
pub(crate) struct Toy<S, A> {
    initial: S,
    actions: Actions<S, A>,
    step: Step<S, A>,
    boundary: Arc<dyn Fn(&S) -> bool + Send + Sync>,
    properties: Vec<(Expectation, &'static str, Condition<S, A>)>,
}

type Actions<S, A> = Arc<dyn Fn(&S) -> Vec<A> + Send + Sync>;
type Step<S, A> = Arc<dyn Fn(&S, A) -> Option<S> + Send + Sync>;
type Condition<S, A> = fn(&Toy<S, A>, &S) -> bool;

impl<S, A> Toy<S, A> {
    /// Returns a model without a boundary and without properties.
    pub(crate) fn new(
        initial: S,
        actions: impl Fn(&S) -> Vec<A> + Send + Sync + 'static,
        step: impl Fn(&S, A) -> Option<S> + Send + Sync + 'static,
    ) -> Self {
        let boundary = Arc::new(|_: &S| true);
        Self { initial, actions: Arc::new(actions), step: Arc::new(step), boundary, properties: Vec::new() }
    }

    pub(crate) fn within(self, boundary: impl Fn(&S) -> bool + Send + Sync + 'static) -> Self {
        Self { boundary: Arc::new(boundary), ..self }
    }

    pub(crate) fn always(self, name: &'static str, condition: Condition<S, A>) -> Self {
        self.property(Expectation::Always, name, condition)
    }

    pub(crate) fn eventually(self, name: &'static str, condition: Condition<S, A>) -> Self {
        self.property(Expectation::Eventually, name, condition)
    }

    pub(crate) fn property(mut self, kind: Expectation, name: &'static str, condition: Condition<S, A>) -> Self {
        self.properties.push((kind, name, condition));
        self
    }
}

impl<S: Clone, A> Model for Toy<S, A> {
    type State = S;
    type Action = A;

    fn init_states(&self) -> Vec<S> {
        vec![self.initial.clone()]
    }

    fn actions(&self, state: &S, actions: &mut Vec<A>) {
        actions.extend((self.actions)(state));
    }

    fn next_state(&self, state: &S, action: A) -> Option<S> {
        (self.step)(state, action)
    }

    fn within_boundary(&self, state: &S) -> bool {
        (self.boundary)(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let properties = self.properties.iter().cloned();
        properties.map(|(expectation, name, condition)| Property { expectation, name, condition }).collect()
    }
}
