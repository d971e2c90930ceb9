//! Describes the states and steps of an actor model for people.
//!
//! Words and values enter the IDs of counterexamples, so they must be the same on every run.

use super::{Action, CheckableActor, CheckableHistory};
use crate::collections::compact;
use crate::display::state_text::{on_one_line, with_names};
use proofmark_vocabulary::{Fault, Message, Model, Scene, Value};
use stateright::actor::{Actor, ActorModel, ActorModelState, Command, Envelope, Id, Network, Out};
use std::any::TypeId;
use std::borrow::Cow;
use std::fmt::Debug;
use std::hash::Hash;

/// Returns an action as a sentence. It has every part of the action, since replay and scripts find actions by it.
pub(super) fn action_in_words<A: CheckableActor, C, H: CheckableHistory>(
    model: &ActorModel<A, C, H>,
    action: &Action<A>,
) -> String {
    let name = |id: &Id| {
        let index = usize::from(*id);
        process_name(&model.actors.get(index).map_or_default(Actor::name), index)
    };
    match action {
        Action::<A>::Deliver { src, dst, msg } => format!("{} receives {} from {}", name(dst), text(msg), name(src)),
        Action::<A>::Drop(Envelope { src, dst, msg }) => {
            format!("the network loses {} from {} to {}", text(msg), name(src), name(dst))
        }
        Action::<A>::Timeout(id, _) if is_unit::<A::Timer>() => format!("{} times out", name(id)),
        Action::<A>::Timeout(id, timer) => format!("{} times out on {}", name(id), text(timer)),
        Action::<A>::Crash(id) => format!("{} crashes", name(id)),
        Action::<A>::Recover(id) => format!("{} restarts", name(id)),
        Action::<A>::SelectRandom { actor, key, random } => {
            format!("{} chooses {} for {key:?}", name(actor), text(random))
        }
    }
}

/// Returns a state with the fields `actor0`, `actor1`, … and `network`, and with those of `last_delivered`, `timers`,
/// `choices`, `storage`, `crashed` and `history` that the model uses.
pub(super) fn value<A: CheckableActor, C, H: CheckableHistory>(
    model: &ActorModel<A, C, H>,
    state: &ActorModelState<A, H>,
) -> Value {
    let actors = state.actor_states.iter().enumerate();
    let mut fields = compact::to_vec(actors.map(|(index, actor)| (format!("actor{index}"), value_of(actor))));
    let mut add = |name: &str, value| fields.push((name.to_owned(), value));

    let messages = in_flight(&state.network).into_iter().map(envelope);
    if let Network::UnorderedDuplicating(_, last) = &state.network {
        add("network", Value::set(messages));
        add("last_delivered", last.as_ref().map_or_else(|| "None".into(), |last| envelope(borrowed(last))));
    } else {
        add("network", Value::list(messages));
    }

    // A model that has no use for a type declares it as `()`. But a single timer may have that type too.
    let has_timers = |state: &ActorModelState<A, H>| state.timers_set.iter().any(|set| set.iter().next().is_some());
    if !is_unit::<A::Timer>() || has_timers(state) || model.init_states().iter().any(has_timers) {
        add("timers", Value::list(state.timers_set.iter().map(|set| Value::set(set.iter().map(|t| value_of(t))))));
    }
    if !is_unit::<A::Random>() || state.random_choices.iter().any(|choices| !choices.map.is_empty()) {
        add("choices", Value::list(state.random_choices.iter().map(|choices| value_of(&choices.map))));
    }
    if !is_unit::<A::Storage>() || state.actor_storages.iter().any(Option::is_some) {
        add("storage", value_of(&state.actor_storages));
    }
    if model.max_crashes > 0 {
        add("crashed", Value::set((0..state.crashed.len()).filter(|&index| state.crashed[index])));
    }
    if !is_unit::<H>() {
        add("history", value_of(&state.history));
    }
    Value::fields(fields)
}

pub(super) fn processes<A: CheckableActor, C, H: CheckableHistory>(model: &ActorModel<A, C, H>) -> Vec<String> {
    compact::to_vec(model.actors.iter().enumerate().map(|(index, actor)| process_name(&actor.name(), index)))
}

pub(super) fn scene<A: CheckableActor, C, H: CheckableHistory>(
    model: &ActorModel<A, C, H>,
    before: &ActorModelState<A, H>,
    action: &Action<A>,
    after: &ActorModelState<A, H>,
) -> Scene {
    let at = |id: &Id| Scene::at(usize::from(*id));
    let mut scene = match action {
        Action::<A>::Deliver { src, dst, msg } => at(dst).receives(usize::from(*src), text(msg)),
        Action::<A>::Drop(lost) => Scene::default().fault(Fault::Drop).loses(message(borrowed(lost))),
        Action::<A>::Timeout(actor, _) | Action::<A>::SelectRandom { actor, .. } => at(actor),
        Action::<A>::Crash(actor) => at(actor).fault(Fault::Crash),
        Action::<A>::Recover(actor) => at(actor).fault(Fault::Restart),
    };
    // The explorer also asks about actions that are not enabled, on which a handler may panic.
    if let Some(index) = scene.process.filter(|_| before != after || is_enabled(model, before, action)) {
        for command in commands(&model.actors[index], index, before, action) {
            if let Command::Send(to, message) = command {
                scene = scene.sends(usize::from(to), text(&message));
            }
        }
    }
    scene
}

pub(super) fn messages<M: Debug + Ord + Hash>(network: &Network<M>) -> Vec<Message> {
    compact::to_vec(in_flight(network).into_iter().map(message))
}

/// Runs an action's handler again. The states do not show a message that a duplicating network already holds.
fn commands<A: Actor, H>(actor: &A, index: usize, before: &ActorModelState<A, H>, action: &Action<A>) -> Out<A> {
    let (id, mut state, mut out) = (Id::from(index), Cow::Borrowed(&*before.actor_states[index]), Out::new());
    match action {
        Action::<A>::Deliver { src, msg, .. } => actor.on_msg(id, &mut state, *src, msg.clone(), &mut out),
        Action::<A>::Timeout(_, timer) => actor.on_timeout(id, &mut state, timer, &mut out),
        Action::<A>::SelectRandom { random, .. } => actor.on_random(id, &mut state, random, &mut out),
        Action::<A>::Recover(_) => drop(actor.on_start(id, &before.actor_storages[index], &mut out)),
        Action::<A>::Drop(_) | Action::<A>::Crash(_) => {}
    }
    out
}

fn is_enabled<A: CheckableActor, C, H: CheckableHistory>(
    model: &ActorModel<A, C, H>,
    state: &ActorModelState<A, H>,
    action: &Action<A>,
) -> bool {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    actions.contains(action) && model.next_state(state, action.clone()).is_some()
}

/// Returns each copy of each message, by sender and receiver, and then in the channel's order or else ascending.
///
/// Stateright's `Network::iter_all` has a copy too many for a multiset, and never ends for an ordered network.
fn in_flight<M: Ord + Hash>(network: &Network<M>) -> Vec<Envelope<&M>> {
    let mut all = Vec::new();
    match network {
        Network::UnorderedDuplicating(set, _) => {
            for envelope in set {
                all.push(borrowed(envelope));
            }
        }
        Network::UnorderedNonDuplicating(counts) => {
            for (envelope, &count) in counts {
                for _ in 0..count {
                    all.push(borrowed(envelope));
                }
            }
        }
        Network::Ordered(channels) => {
            for (&(src, dst), queue) in channels {
                for msg in queue {
                    all.push(Envelope { src, dst, msg });
                }
            }
            return all;
        }
    }
    compact::sort_by(&mut all, Ord::cmp);
    all
}

fn borrowed<M>(envelope: &Envelope<M>) -> Envelope<&M> {
    Envelope { src: envelope.src, dst: envelope.dst, msg: &envelope.msg }
}

fn envelope<M: Debug>(envelope: Envelope<&M>) -> Value {
    value_of(&envelope)
}

fn message<M: Debug>(Envelope { src, dst, msg }: Envelope<&M>) -> Message {
    Message { from: src.into(), to: Some(dst.into()), text: text(msg) }
}

/// Returns a name with the actor's index, since [`Actor::name`] is often empty or the same for several actors.
fn process_name(name: &str, index: usize) -> String {
    let name = name.trim();
    match &name[name.trim_end_matches(|c: char| c.is_ascii_digit()).len()..] {
        _ if name.is_empty() => format!("actor {index}"),
        "" => format!("{name} {index}"),
        number if number == index.to_string() => name.to_owned(),
        _ => format!("{name} (actor {index})"),
    }
}

/// Returns a value on one line, with the members of hash sets and hash maps sorted.
fn text(value: &dyn Debug) -> String {
    on_one_line(&format!("{value:#?}"))
}

fn value_of(value: &dyn Debug) -> Value {
    with_names(&format!("{value:#?}"))
}

fn is_unit<T: 'static>() -> bool {
    TypeId::of::<T>() == TypeId::of::<()>()
}
