//! A leader that serves no one still sends heartbeats. Each restarts the follower's timer, so the follower never takes
//! over.

use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Id, Out};
use std::{borrow::Cow, time::Duration};

#[derive(Clone)]
pub(super) enum Node {
    StuckLeader,
    Follower,
}

impl Node {
    fn start_timer(&self, out: &mut Out<Self>) {
        let period = Duration::from_millis(if matches!(self, Node::StuckLeader) { 10 } else { 1000 });
        out.set_timer((), period..period);
    }
}

impl Actor for Node {
    type Msg = ();
    /// Whether it serves clients.
    type State = bool;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> bool {
        self.start_timer(out);
        false
    }

    fn on_msg(&self, _: Id, _: &mut Cow<bool>, _: Id, (): (), out: &mut Out<Self>) {
        self.start_timer(out);
    }

    fn on_timeout(&self, _: Id, serves: &mut Cow<bool>, (): &(), out: &mut Out<Self>) {
        match self {
            Node::StuckLeader => {
                out.send(Id::from(1), ());
                self.start_timer(out);
            }
            Node::Follower => *serves.to_mut() = true,
        }
    }
}

pub(super) fn model() -> ActorModel<Node> {
    ActorModel::new((), ()).actors([Node::StuckLeader, Node::Follower]).property(
        Expectation::Eventually,
        "some node serves clients",
        |_, state| state.actor_states.iter().any(|serves| **serves),
    )
}
