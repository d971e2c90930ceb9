//! A client asks and a server answers, on Stateright's default network, which may deliver a message again.
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Id, Out};
use std::borrow::Cow;

pub(super) struct Node;

impl Actor for Node {
    type Msg = char;
    /// Whether an answer has arrived.
    type State = bool;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> bool {
        if id == Id::from(0) {
            out.send(Id::from(1), '?');
        }
        false
    }

    fn on_msg(&self, _: Id, answered: &mut Cow<bool>, from: Id, message: char, out: &mut Out<Self>) {
        if message == '?' { out.send(from, '!') } else { *answered.to_mut() = true }
    }
}

pub(super) fn model() -> ActorModel<Node> {
    ActorModel::new((), ())
        .actors([Node, Node])
        .property(Expectation::Always, "the server gets no answer", |_, state| !*state.actor_states[1])
        .property(Expectation::Eventually, "the client is answered", |_, state| *state.actor_states[0])
}
