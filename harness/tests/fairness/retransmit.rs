//! A sender that repeats its message over a lossy network.

use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Id, LossyNetwork, Out, model_timeout};
use std::borrow::Cow;

pub(super) struct Node {
    retransmits: bool,
}

impl Actor for Node {
    type Msg = ();
    /// Whether the message has arrived.
    type State = bool;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> bool {
        if id == Id::from(0) {
            self.send(out);
        }
        false
    }

    fn on_msg(&self, _: Id, arrived: &mut Cow<bool>, _: Id, (): (), _: &mut Out<Self>) {
        *arrived.to_mut() = true;
    }

    fn on_timeout(&self, _: Id, _: &mut Cow<bool>, (): &(), out: &mut Out<Self>) {
        self.send(out);
    }
}

impl Node {
    fn send(&self, out: &mut Out<Self>) {
        out.send(Id::from(1), ());
        if self.retransmits {
            out.set_timer((), model_timeout());
        }
    }
}

pub(super) fn model(retransmits: bool) -> ActorModel<Node> {
    ActorModel::new((), ())
        .actors([Node { retransmits }, Node { retransmits }])
        .lossy_network(LossyNetwork::Yes)
        .property(Expectation::Eventually, "the message arrives", |_, state| *state.actor_states[1])
}
