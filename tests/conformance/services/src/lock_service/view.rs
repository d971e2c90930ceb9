//! The abstraction function: the model's variables, from the state of the code.

use crate::lock_service::world::{Client, NAME, TICK, World};
use proofmark_impl::locks::service::{Mode, Party, Phase, Request, Status, Subject};
use proofmark_models::locks::service::{self as model, Call, Line, State, Wire, attempt_of};
use std::time::Duration;

/// Sets all variables but the budgets and the history variables.
pub(crate) fn map_world(state: &mut State, world: &World) {
    for (c, client) in world.clients.iter().enumerate() {
        map_client(state, c, client, world);
        map_messages(state, c, client, world);
        map_session(state, c, client, world);
    }
    map_lock(state, world);
    state.seen = world.fence.greatest().checked_sub(1).map(|sequencer| sequencer as u8);
}

/// Sets the variables that a client holds.
fn map_client(state: &mut State, c: usize, client: &Client, world: &World) {
    let is_lost = client.session.status(world.now) == Status::Lost;
    let (phase, known) = match client.phase() {
        _ if is_lost => (model::Phase::Over, None),
        Phase::Waiting(_) => (model::Phase::Waiting, None),
        Phase::Holding(held) => (model::Phase::Holding, Some(sequencer(*held))),
        Phase::Releasing => (model::Phase::Releasing, None),
        Phase::Over => (model::Phase::Idle, None),
    };
    state.phase.set(c, phase);
    state.known.set(c, known);

    state.attempt.set(c, client.attempts.len() as u8);
    for (attempt, (_, mode)) in (1..).zip(&client.attempts) {
        let key = attempt_of(c, attempt);
        state.shared = if *mode == Mode::Shared { state.shared.with(key) } else { state.shared.without(key) };
    }

    state.lease.set(c, if is_lost { 0 } else { ticks(client.session.safe_until() - world.now) });
}

/// Sets the messages that are in flight from and to a client.
fn map_messages(state: &mut State, c: usize, client: &Client, world: &World) {
    let call = match client.keep_alive {
        None => Call::None,
        Some((sent, is_answered)) => {
            let age = ticks(world.now - sent);
            if is_answered { Call::Answered(age) } else { Call::Sent(age) }
        }
    };
    state.call.set(c, call);

    let wire = match client.request {
        None => Wire::None,
        Some(Request::Acquire(..)) => Wire::Acquire,
        Some(_) => Wire::Release,
    };
    state.wire.set(c, wire);

    state.grant.set(c, client.awaited_grant().map(sequencer));
    state.operation.set(c, client.write.map(|write| sequencer(write.sequencer)));
}

/// Sets the service's variables of a session. The code forgets the attempts of a session that has ended, so `handled`
/// is compared only before that.
fn map_session(state: &mut State, c: usize, client: &Client, world: &World) {
    let is_open = world.locks.is_open(client.session.id());
    state.cell.session.set(c, if is_open { model::Session::Live } else { model::Session::Ended });
    if is_open {
        state.cell.handled.set(c, client.ticket().map_or(0, |ticket| world.locks.latest_attempt(ticket) as u8));
    }

    // The log has less than a whole lease left only after a checkpoint.
    let logged = world.locks.countdown(&client.subject()).map(|(_, left_ms)| ticks(Duration::from_millis(left_ms)));
    let checkpoint = logged.filter(|left| *left < world.config.lease);
    state.cell.checkpoints = state.cell.checkpoints.with(c, checkpoint);
    state.granted.set(c, time_left(world, &client.subject()));
}

/// Sets the lock's holders, queue and lock-delay.
fn map_lock(state: &mut State, world: &World) {
    let cell = &mut state.cell;
    cell.line = Line::default();
    cell.began = world.locks.generation() as u8;
    for c in 0..world.clients.len() {
        cell.sequencer.set(c, None);
    }

    for Party { session, mode, sequencer: held, .. } in world.locks.parties(NAME) {
        // Sessions are numbered from 1, in the order of their clients.
        let c = session as usize - 1;
        cell.shared = if mode == Mode::Shared { cell.shared.with(c) } else { cell.shared.without(c) };
        match held {
            Some(held) => cell.sequencer.set(c, Some(sequencer(held))),
            None => cell.line = cell.line.with(c),
        }
    }

    cell.delayed = world.locks.view(&NAME.into()).is_delayed;
    state.delay = time_left(world, &Subject::Delay(NAME.into())).unwrap_or(0);
}

/// Returns the ticks that a countdown has left by the master's clock.
fn time_left(world: &World, subject: &Subject) -> Option<u8> {
    let (countdown, _) = world.locks.countdown(subject)?;
    world.master.time_left(world.now, countdown).map(ticks)
}

fn ticks(duration: Duration) -> u8 {
    duration.as_millis().div_ceil(TICK.as_millis()) as u8
}

/// Returns the model's sequencer. The model counts from 0, and the code from 1.
fn sequencer(of_code: u64) -> u8 {
    of_code.saturating_sub(1) as u8
}
