//! An actor model: two voters send their votes to a teller, over a network that repeats messages.
//!
//! `--assert` checks it as a test does. All other arguments belong to the harness's command line.

use proofmark_harness::actors::Actors;
use proofmark_harness::registry::Registry;
use proofmark_harness::{cli, testing};
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Id, Out};
use std::borrow::Cow;
use std::process::ExitCode;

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

fn model(counts_repeats: bool) -> Actors<Node, (), ()> {
    let model = ActorModel::new((), ()).actors([Node::Teller { counts_repeats }, Node::Voter, Node::Voter]);
    Actors::new(model)
        .forget_last_delivery()
        .fair_delivery()
        .some_actor_property(Expectation::Eventually, "two votes are counted", |(), _, counted| counted.len() == 2)
        .each_actor_property(
            Expectation::Always,
            "no vote counts twice",
            |(), _, counted| !matches!(counted[..], [first, second] if first == second),
        )
}

fn main() -> ExitCode {
    if std::env::args().any(|argument| argument == "--assert") {
        testing::check_actors(model(false));
        return ExitCode::SUCCESS;
    }
    let mut registry = Registry::new();
    for (name, counts_repeats) in [("tally", false), ("naive-tally", true)] {
        registry = registry.actors(name, "A teller counts two votes.", move || model(counts_repeats));
    }
    cli::main(registry)
}
