//! Describes the states and steps of an actor model for people.

use super::{Action, CheckableActor, CheckableHistory};
use proofmark_vocabulary::{Model, Scene, Value};
use stateright::actor::{ActorModel, ActorModelState};

pub(super) fn action_in_words<A: CheckableActor, C, H: CheckableHistory>(
    model: &ActorModel<A, C, H>,
    action: &Action<A>,
) -> String {
    model.format_action(action)
}

pub(super) fn value<A: CheckableActor, C, H: CheckableHistory>(
    _: &ActorModel<A, C, H>,
    state: &ActorModelState<A, H>,
) -> Value {
    Value::Text(format!("{state:#?}"))
}

pub(super) fn processes<A: CheckableActor, C, H: CheckableHistory>(_: &ActorModel<A, C, H>) -> Vec<String> {
    Vec::new()
}

pub(super) fn scene<A: CheckableActor, C, H: CheckableHistory>(
    _: &ActorModel<A, C, H>,
    _: &ActorModelState<A, H>,
    _: &Action<A>,
    _: &ActorModelState<A, H>,
) -> Scene {
    Scene::default()
}
