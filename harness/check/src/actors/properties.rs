//! The properties of an actor model. Those that read only one part of a state are evaluated once for each such part.

use super::{Actors, CheckableActor, CheckableHistory};
use proofmark_vocabulary::{Expectation, Model, StatePredicate, Temporal};
use stateright::actor::{ActorModel, ActorModelState, Id};

pub(super) struct ActorProperty<A: CheckableActor, C, H: CheckableHistory> {
    pub(super) expectation: Expectation,
    pub(super) name: &'static str,
    pub(super) condition: Condition<A, C, H>,
}

/// A condition, by the part of a state that it reads.
pub(super) enum Condition<A: CheckableActor, C, H: CheckableHistory> {
    Whole(Predicate<ActorModel<A, C, H>>),
    History(fn(&C, &H) -> bool),
    Actors(Quantifier, fn(&C, Id, &A::State) -> bool),
}

type Predicate<M> = fn(&M, &<M as Model>::State) -> bool;

/// The actors for which a condition must hold.
#[derive(Clone, Copy)]
pub(super) enum Quantifier {
    Each,
    Some,
}

impl<A: CheckableActor, C, H: CheckableHistory> Actors<A, C, H> {
    /// Adds a property that reads only the configuration and the history, such as linearizability. It is evaluated once
    /// for each distinct history. It replaces the model's property of the same name, if there is one.
    #[must_use]
    pub fn history_property(self, expectation: Expectation, name: &'static str, condition: fn(&C, &H) -> bool) -> Self {
        self.with_property(ActorProperty { expectation, name, condition: Condition::History(condition) })
    }

    /// Adds a property whose condition must hold for each actor by itself. It is evaluated once for each distinct state
    /// of an actor. It replaces the model's property of the same name, if there is one.
    #[must_use]
    pub fn each_actor_property(
        self,
        expectation: Expectation,
        name: &'static str,
        condition: fn(&C, Id, &A::State) -> bool,
    ) -> Self {
        let condition = Condition::Actors(Quantifier::Each, condition);
        self.with_property(ActorProperty { expectation, name, condition })
    }

    /// Adds a property like [`Self::each_actor_property`], whose condition must hold for at least one actor.
    #[must_use]
    pub fn some_actor_property(
        self,
        expectation: Expectation,
        name: &'static str,
        condition: fn(&C, Id, &A::State) -> bool,
    ) -> Self {
        let condition = Condition::Actors(Quantifier::Some, condition);
        self.with_property(ActorProperty { expectation, name, condition })
    }

    fn with_property(mut self, property: ActorProperty<A, C, H>) -> Self {
        let is_replaced = |own: &&mut ActorProperty<A, C, H>| {
            own.name == property.name && matches!(own.condition, Condition::Whole(_))
        };
        match self.properties.iter_mut().find(is_replaced) {
            Some(own) => *own = property,
            None => self.properties.push(property),
        }
        self
    }
}

impl<A: CheckableActor, C, H: CheckableHistory> ActorProperty<A, C, H> {
    /// Returns the properties that a model states itself.
    pub(super) fn all_of(model: &ActorModel<A, C, H>) -> Vec<Self> {
        let own = model.properties().into_iter();
        own.map(|own| Self { expectation: own.expectation, name: own.name, condition: Condition::Whole(own.condition) })
            .collect()
    }

    /// Returns the property for a model in whose states `holds` evaluates the condition.
    pub(super) fn claim<M: Model>(&self, holds: StatePredicate<M>) -> Temporal<M> {
        Temporal::expecting(&self.expectation, self.name, holds)
    }

    /// Evaluates the condition in a state that is not packed.
    pub(super) fn holds(&self, model: &ActorModel<A, C, H>, state: &ActorModelState<A, H>) -> bool {
        match self.condition {
            Condition::Whole(holds) => holds(model, state),
            Condition::History(holds) => holds(&model.cfg, &state.history),
            Condition::Actors(quantifier, holds) => {
                let actors = state.actor_states.iter().enumerate();
                quantifier.apply(actors.map(|(actor, state)| holds(&model.cfg, actor.into(), state)))
            }
        }
    }
}

impl Quantifier {
    pub(super) fn apply(self, mut truths: impl Iterator<Item = bool>) -> bool {
        match self {
            Quantifier::Each => truths.all(|holds| holds),
            Quantifier::Some => truths.any(|holds| holds),
        }
    }
}
