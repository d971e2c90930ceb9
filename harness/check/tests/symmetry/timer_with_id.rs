//! A watchdog is not told when the token moves. All actors run the same handlers, and the property names none of them.
//! But Stateright's `Representative` does not rename an `Id` in a timer, so it merges unlike states.

use stateright::actor::{Actor, ActorModel, Id, Network, Out, Timers, model_timeout};
use stateright::{Expectation, Rewrite, RewritePlan};
use std::borrow::Cow;

/// An actor is its initial state.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(super) enum Node {
    Watchdog,
    Holder { peer: Id },
    Idle { peer: Id },
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(super) enum Timer {
    Watch(Id),
    Pass,
}

impl Actor for Node {
    type Msg = ();
    type State = Node;
    type Timer = Timer;
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> Node {
        match self {
            Node::Watchdog => out.set_timer(Timer::Watch(Id::from(1)), model_timeout()),
            Node::Holder { .. } => out.set_timer(Timer::Pass, model_timeout()),
            Node::Idle { .. } => {}
        }
        self.clone()
    }

    fn on_msg(&self, _: Id, state: &mut Cow<Node>, from: Id, (): (), out: &mut Out<Self>) {
        *state.to_mut() = Node::Holder { peer: from };
        out.set_timer(Timer::Pass, model_timeout());
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<Node>, timer: &Timer, out: &mut Out<Self>) {
        if let Node::Holder { peer } = **state {
            *state.to_mut() = Node::Idle { peer };
            out.send(peer, ());
        } else {
            out.set_timer(timer.clone(), model_timeout());
        }
    }
}

impl Rewrite<Id> for Node {
    fn rewrite<S>(&self, plan: &RewritePlan<Id, S>) -> Self {
        match self {
            Node::Watchdog => Node::Watchdog,
            Node::Holder { peer } => Node::Holder { peer: plan.rewrite(peer) },
            Node::Idle { peer } => Node::Idle { peer: plan.rewrite(peer) },
        }
    }
}

/// This is never called.
impl Rewrite<Id> for Timer {
    fn rewrite<S>(&self, plan: &RewritePlan<Id, S>) -> Self {
        match self {
            Timer::Watch(id) => Timer::Watch(plan.rewrite(id)),
            Timer::Pass => Timer::Pass,
        }
    }
}

pub(super) fn model() -> ActorModel<Node> {
    ActorModel::new((), ())
        .actors([Node::Watchdog, Node::Holder { peer: Id::from(2) }, Node::Idle { peer: Id::from(1) }])
        .init_network(Network::new_unordered_nonduplicating([]))
        .property(Expectation::Always, "the holder is watched", |_, state| {
            let mut timers = state.timers_set.iter().flat_map(Timers::iter);
            let holder = state.actor_states.iter().position(|node| matches!(**node, Node::Holder { .. }));
            holder.is_none_or(|holder| timers.any(|timer| *timer == Timer::Watch(Id::from(holder))))
        })
}
