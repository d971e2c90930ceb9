//! A server that is busy and idle in turn, and has a request on its way.

use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Id, Out, model_timeout};
use std::borrow::Cow;

pub(super) struct Server {
    ignores_while_busy: bool,
}

#[derive(Clone, Debug, PartialEq, Hash)]
pub(super) struct State {
    is_busy: bool,
    has_served: bool,
}

impl Actor for Server {
    type Msg = ();
    type State = State;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> State {
        out.send(id, ());
        out.set_timer((), model_timeout());
        State { is_busy: false, has_served: false }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<State>, _: Id, (): (), _: &mut Out<Self>) {
        if !(state.is_busy && self.ignores_while_busy) {
            state.to_mut().has_served = true;
        }
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<State>, (): &(), out: &mut Out<Self>) {
        state.to_mut().is_busy ^= true;
        out.set_timer((), model_timeout());
    }
}

pub(super) fn model(ignores_while_busy: bool) -> ActorModel<Server> {
    let model = ActorModel::new((), ()).actor(Server { ignores_while_busy });
    model.property(Expectation::Eventually, "the request is served", |_, state| state.actor_states[0].has_served)
}
