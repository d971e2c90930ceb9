//! Stateright's actor models.

mod fairness;
mod show;

use proofmark_vocabulary::{ActionFairness, Describe, Model, Scene, Temporal, Value};
use stateright::actor::{Actor, ActorModel, ActorModelAction, ActorModelState};
use std::fmt::Debug;
use std::hash::Hash;

/// An [`ActorModel`] with options for its check.
pub struct Actors<A: CheckableActor, C = (), H: CheckableHistory = ()> {
    model: ActorModel<A, C, H>,
    fairness: fairness::Assumptions<A>,
}

/// An actor whose model can be searched by several threads. Every actor with such types is one.
pub trait CheckableActor:
    Actor<
        Msg: Ord + Send + Sync,
        Timer: Ord + Send + Sync,
        State: Send + Sync,
        Storage: Send + Sync,
        Random: Send + Sync,
    > + Send
    + Sync
    + 'static
{
}

impl<A> CheckableActor for A where
    A: Actor<
            Msg: Ord + Send + Sync,
            Timer: Ord + Send + Sync,
            State: Send + Sync,
            Storage: Send + Sync,
            Random: Send + Sync,
        > + Send
        + Sync
        + 'static
{
}

/// The history of an actor model that can be searched by several threads. Every type with these traits is one.
pub trait CheckableHistory: Clone + Debug + Hash + PartialEq + Send + Sync + 'static {}

impl<H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static> CheckableHistory for H {}

type Action<A> = ActorModelAction<<A as Actor>::Msg, <A as Actor>::Timer, <A as Actor>::Random>;

impl<A: CheckableActor, C, H: CheckableHistory> Actors<A, C, H> {
    /// Wraps a model without changing it.
    pub fn new(model: ActorModel<A, C, H>) -> Self {
        Self { model, fairness: fairness::Assumptions::none() }
    }
}

impl<A: CheckableActor, C, H: CheckableHistory> From<ActorModel<A, C, H>> for Actors<A, C, H> {
    fn from(model: ActorModel<A, C, H>) -> Self {
        Self::new(model)
    }
}

impl<A: CheckableActor, C, H: CheckableHistory> Model for Actors<A, C, H> {
    type State = ActorModelState<A, H>;
    type Action = Action<A>;

    fn init_states(&self) -> Vec<Self::State> {
        self.model.init_states()
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
        self.model.actions(state, actions);
    }

    fn next_state(&self, state: &Self::State, action: Self::Action) -> Option<Self::State> {
        self.model.next_state(state, action)
    }

    fn within_boundary(&self, state: &Self::State) -> bool {
        Model::within_boundary(&self.model, state)
    }
}

impl<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory> Describe for Actors<A, C, H> {
    fn action_kinds(&self) -> &'static [&'static str] {
        &[]
    }

    fn action_kind(&self, _: &Self::Action) -> usize {
        0
    }

    fn action_in_words(&self, action: &Self::Action) -> String {
        show::action_in_words(&self.model, action)
    }

    fn value(&self, state: &Self::State) -> Value {
        show::value(&self.model, state)
    }

    fn processes(&self) -> Vec<String> {
        show::processes(&self.model)
    }

    fn scene(&self, before: &Self::State, action: &Self::Action, after: &Self::State) -> Scene {
        show::scene(&self.model, before, action, after)
    }

    fn claims(&self) -> Vec<Temporal<Self>> {
        self.model.properties.iter().map(|p| Temporal::from_property(p, |actors: &Self| &actors.model)).collect()
    }

    fn fairness(&self, action: &Self::Action) -> ActionFairness {
        self.fairness.of(action)
    }
}
