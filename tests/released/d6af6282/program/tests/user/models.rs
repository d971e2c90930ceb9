//! Uses `check!` with each kind of model.

use crate::assert_fails;
use crate::queue::{PATIENCE, Queue};
use proofmark_testing::stateright::Expectation;
use proofmark_testing::stateright::actor::{Actor, ActorModel, Id, Out};
use proofmark_testing::{Actors, Adapted, Config, Summary, check};
use std::borrow::Cow;

#[test]
fn each_search_finds_all_states() {
    let summary: Summary = check!(Queue { limit: 2 });
    assert_eq!((summary.distinct_states, summary.generated_states), (7, 27));

    let limited = Config::default().max_states(100).max_depth(10).max_memory(1 << 36).timeout(PATIENCE);
    for config in [limited.breadth_first(), Config::new().depth_first().threads(1), Config::new().exact()] {
        assert_eq!(check!(Queue { limit: 2 }, config).distinct_states, 7);
    }
}

/// A session replays the counterexample that this test has saved.
#[test]
fn a_violation_fails_the_test_unless_it_is_expected() {
    let config = Config::new().name("overfull").keep_going();
    assert_fails(|| check!(Queue { limit: 3 }, config), &["overfull violates `within capacity`"]);
    check!(Queue { limit: 3 }, Config::new().expect_failure("within capacity"));
}

#[test]
#[should_panic = "Queue is incomplete"]
fn a_limit_fails_the_test() {
    check!(Queue { limit: 2 }, Config::new().max_depth(1));
}

/// An actor that greets actor 0 with its number. Its state is the highest number that it has received.
struct Greeter;

impl Actor for Greeter {
    type Msg = usize;
    type State = usize;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> usize {
        out.send(Id::from(0), id.into());
        0
    }

    fn on_msg(&self, id: Id, highest: &mut Cow<usize>, _: Id, number: usize, out: &mut Out<Self>) {
        *highest.to_mut() = number.max(**highest);
        out.send(id, 0);
    }
}

#[test]
fn a_greeting_arrives_only_with_fairness() {
    let model = || {
        let model = ActorModel::new((), ()).actors([Greeter, Greeter]);
        model.property(Expectation::Eventually, "greeted", |_, state| *state.actor_states[0] == 1)
    };
    check!(model(), Config::new().expect_failure("greeted"));
    check!(Actors::new(model()).fair_delivery());
    check!(Adapted::new(model()).weakly_fair_per("delivery", |action| Some(format!("{action:?}"))));
}
