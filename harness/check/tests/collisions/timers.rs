//! Two workers each wait for a timer. Worker 1 must not start while worker 0 still waits, but nothing prevents it.
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Id, Out, model_timeout};
use std::borrow::Cow;

pub(crate) struct Worker;

impl Actor for Worker {
    type Msg = ();
    type State = ();
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) {
        out.set_timer((), model_timeout());
    }

    fn on_timeout(&self, _: Id, _: &mut Cow<()>, (): &(), _: &mut Out<Self>) {}
}

pub(crate) fn model() -> ActorModel<Worker> {
    ActorModel::new((), ()).actors([Worker, Worker]).property(
        Expectation::Always,
        "worker 0 starts first",
        |_, state| {
            let waits = |worker: usize| state.timers_set[worker].iter().next().is_some();
            waits(1) || !waits(0)
        },
    )
}
