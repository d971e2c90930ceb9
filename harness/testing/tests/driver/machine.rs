//! A model that a test states in a few lines.

use proofmark_testing::stateright::{Model, Property};

/// Starts in the default state.
pub(super) struct Machine<S, A> {
    actions: fn(&S) -> Vec<A>,
    next: fn(&S, A) -> Option<S>,
    goal: Option<fn(&S) -> bool>,
    invariant: Option<fn(&S) -> bool>,
    is_inside: fn(&S) -> bool,
}

impl<S, A> Machine<S, A> {
    pub(super) fn new(actions: fn(&S) -> Vec<A>, next: fn(&S, A) -> Option<S>) -> Self {
        Self { actions, next, goal: None, invariant: None, is_inside: |_| true }
    }

    /// Adds the property `goal`.
    pub(super) fn eventually(self, goal: fn(&S) -> bool) -> Self {
        Self { goal: Some(goal), ..self }
    }

    /// Adds the property `invariant`.
    pub(super) fn always(self, invariant: fn(&S) -> bool) -> Self {
        Self { invariant: Some(invariant), ..self }
    }

    pub(super) fn within(self, is_inside: fn(&S) -> bool) -> Self {
        Self { is_inside, ..self }
    }
}

impl<S: Default, A> Model for Machine<S, A> {
    type State = S;
    type Action = A;

    fn init_states(&self) -> Vec<S> {
        vec![S::default()]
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
        let mut properties = Vec::new();
        if self.goal.is_some() {
            properties.push(Property::<Self>::eventually("goal", |model, state| model.goal.unwrap()(state)));
        }
        if self.invariant.is_some() {
            properties.push(Property::<Self>::always("invariant", |model, state| model.invariant.unwrap()(state)));
        }
        properties
    }
}
