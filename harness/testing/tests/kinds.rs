//! `check!` selects the search by the type of the model.

use crate::models::{Lamps, Lit};
use proofmark_test_support::reports::{failure, failure_starts};
use proofmark_testing::stateright::actor::{Actor, ActorModel, Id, Out};
use proofmark_testing::stateright::{Checker, Expectation, Model, Property};
use proofmark_testing::vocabulary::{Describe, Value};
use proofmark_testing::{Actors, Adapted, Summary, check};
use std::borrow::Cow;

#[test]
fn a_plain_model_has_the_counts_of_stateright() {
    let model = Lamps::new().with(Property::always("at most four", |_, lit: &Lit| lit.count() <= 4));
    let expected = model.clone().checker().spawn_bfs().join();

    let summary = check!(model);
    assert_eq!(summary.distinct_states, expected.unique_state_count() as u64);
    assert_eq!(summary.generated_states, expected.state_count() as u64);
}

#[test]
fn an_adapted_model_has_its_fairness() {
    let model = Lamps::new().with(Property::eventually("ends bright", |_, lit: &Lit| lit.count() == 4));
    failure_starts(|| check!(Adapted::new(model.clone())), "Lamps violates `ends bright` (eventually):");

    check!(Adapted::new(model).weakly_fair_per("each lamp", |&lamp| Some(lamp)));
}

/// A model whose only flaw is a deadlock, which only `Describe` forbids.
struct Stuck;

impl Model for Stuck {
    type State = bool;
    type Action = ();

    fn init_states(&self) -> Vec<bool> {
        vec![true]
    }

    fn actions(&self, _: &bool, _: &mut Vec<()>) {}

    fn next_state(&self, _: &bool, (): ()) -> Option<bool> {
        None
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("is set", |_, &is_set| is_set)]
    }
}

impl Describe for Stuck {
    fn action_kinds(&self) -> &'static [&'static str] {
        &[]
    }

    fn action_kind(&self, (): &()) -> usize {
        0
    }

    fn action_in_words(&self, (): &()) -> String {
        String::new()
    }

    fn value(&self, &is_set: &bool) -> Value {
        is_set.into()
    }

    fn forbids_deadlock(&self) -> bool {
        true
    }
}

#[test]
fn a_described_model_has_its_further_properties() {
    fn generic(model: impl Describe) -> Summary {
        check!(model)
    }

    for message in [failure(|| check!(Stuck)), failure(|| generic(Stuck))] {
        assert!(message.starts_with("Stuck violates `deadlock`"), "{message}");
    }
}

#[test]
#[should_panic(expected = "Stuck implements `Describe`, and `Adapted` would hide")]
fn a_wrapper_that_would_hide_properties_is_refused() {
    check!(Adapted::new(Stuck));
}

/// Sends a message to actor 0. The state says whether one has arrived.
struct Greeter;

impl Actor for Greeter {
    type Msg = char;
    type State = bool;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> bool {
        out.send(Id::from(0), 'h');
        false
    }

    fn on_msg(&self, _: Id, is_greeted: &mut Cow<bool>, _: Id, _: char, _: &mut Out<Self>) {
        *is_greeted.to_mut() = true;
    }
}

#[test]
fn an_actor_model_is_shown_by_its_actors() {
    let model = || {
        let actors = ActorModel::new((), ()).actors([Greeter, Greeter]);
        actors.property(Expectation::Always, "silence", |_, state| !*state.actor_states[0])
    };

    let message = failure_starts(|| check!(model()), "Greeter violates `silence` (always):");
    assert!(message.contains("actor0"), "{message}");
    assert_eq!(failure(|| check!(Actors::new(model()))), message);
}
