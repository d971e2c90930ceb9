//! The counterexamples of users' models in `tests/data`.

#[path = "../testing/tests/stored/queue.rs"]
mod queue;

use proofmark_harness::actors::Actors;
use proofmark_harness::registry::Registry;
use proofmark_harness::replay::{self, Replay};
use queue::Queue;
use serde_json::Value;
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Id, Out};
use std::borrow::Cow;
use std::fs;
use std::path::Path;

#[test]
fn a_counterexample_of_a_plain_model_replays() {
    let registry = |limit| Registry::new().plain("overfull", "A bounded queue.", move || Queue { limit });
    let file = "d6af6282/overfull-7ca7cf219b.json";
    assert_eq!(open(&registry(3), file), Replay::Reproduced(None));
    assert!(matches!(open(&registry(2), file), Replay::Changed { step: 3, .. }));
}

#[test]
fn a_counterexample_with_omitted_states_replays_by_its_actions() {
    let registry = Registry::new().plain("overfull", "A bounded queue.", || Queue { limit: 3 });
    let file = Path::new("../tests/data/counterexamples/d6af6282/overfull-7ca7cf219b.json");
    let (mut saved, case) = replay::load(&registry, file).unwrap();
    for step in &mut saved.steps {
        step.state = "(omitted to save space)".into();
    }
    assert_eq!(case.subject.replay(&saved), Replay::Reproduced(None));
}

#[test]
fn a_counterexample_of_actors_replays() {
    let registry = |counts_repeats| Registry::new().actors("naive-tally", "A tally.", move || tally(counts_repeats));
    let file = "ee811736/naive-tally-f7a7769f9a.json";
    assert_eq!(open(&registry(true), file), Replay::Reproduced(None));
    assert!(matches!(open(&registry(false), file), Replay::Changed { step: 2, .. }));
}

/// Loads a counterexample, requires that nothing of it is lost, and compares each of its states with the model's.
fn open(registry: &Registry, file: &str) -> Replay {
    let path = Path::new("../tests/data/counterexamples").join(file);
    let (saved, case) = replay::load(registry, &path).unwrap();
    let stored: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    assert_eq!(serde_json::to_value(&saved).unwrap(), stored);
    case.subject.replay(&saved)
}

/// Returns a model in which two voters send their votes to a teller, over a network that repeats messages.
fn tally(counts_repeats: bool) -> Actors<Node, (), ()> {
    let model = ActorModel::new((), ()).actors([Node::Teller { counts_repeats }, Node::Voter, Node::Voter]);
    Actors::new(model).forget_last_delivery().each_actor_property(
        Expectation::Always,
        "no vote counts twice",
        |(), _, counted| !matches!(counted[..], [first, second] if first == second),
    )
}

enum Node {
    Teller { counts_repeats: bool },
    Voter,
}

impl Actor for Node {
    type Msg = ();
    /// The voters whose votes the actor has counted.
    type State = Vec<Id>;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> Vec<Id> {
        if matches!(self, Self::Voter) {
            out.send(Id::from(0), ());
        }
        Vec::new()
    }

    fn on_msg(&self, _: Id, counted: &mut Cow<Vec<Id>>, voter: Id, (): (), _: &mut Out<Self>) {
        let Self::Teller { counts_repeats } = *self else { return };
        if counted.len() < 2 && (counts_repeats || !counted.contains(&voter)) {
            counted.to_mut().push(voter);
        }
    }
}
