//! Trace validation (L2) for the log of a real cluster, which has any number of sessions and locks.
//!
//! The code takes each committed command again. For each lock that the command concerns, the lock's holders and waiters
//! become the model's clients, and attempts and sequencers are renumbered. The model must then take the same step.

use proofmark_impl::Planted;
use proofmark_impl::locks::service::{Bug, Command, Locks, Mode, Name, Party, Request, Subject, Ticket};
use proofmark_impl::replicated::StateMachine;
use proofmark_model_lock_service::{
    self as model, Action, LockService, MOST_CLIENTS, Master, Session, State, attempt_of,
};
use proofmark_vocabulary::{Describe, Model};
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

/// Follows the committed commands of the lock service, from an empty state.
pub struct LogJudge {
    locks: Locks,
    names: BTreeSet<Name>,
    /// Whether the latest attempt of each handle has a lock-delay.
    has_delay: BTreeMap<Client, bool>,
    /// Number of steps that each kind of action has explained.
    pub witnessed: BTreeMap<&'static str, u64>,
    /// The number of changes of locks with more parties than the model has clients.
    pub undecided: u64,
}

/// A session and a handle.
type Client = (u64, u16);

/// One lock before a step, in the model's terms.
struct Step {
    clients: Vec<Client>,
    state: State,
    /// The greatest sequencer before the step. All up to it are the model's 0, and later ones its 1.
    generation: u64,
}

impl LogJudge {
    /// The kinds of action that a log should have.
    pub const KINDS: &[&str] = &["AcquireAgain", "ReleaseAgain", "Expire", "EndDelay"];

    /// Returns a judge of a state machine with this bug.
    pub fn new(planted: Planted<Bug>) -> Self {
        let (names, has_delay, witnessed) = Default::default();
        Self { locks: Locks::new(planted), names, has_delay, witnessed, undecided: 0 }
    }

    /// Returns the state after the commands so far.
    pub fn locks(&self) -> &Locks {
        &self.locks
    }

    /// Takes the next command.
    ///
    /// # Errors
    /// The difference between the code's step and the model's.
    pub fn take(&mut self, command: &Command) -> Result<(), String> {
        if let Command::Client(Request::Acquire(_, acquire)) = command {
            self.names.insert(acquire.name.clone());
        }
        let names = self.names.clone();
        let steps: Vec<_> = names.iter().map(|name| (self.locks.view(name), self.expect(name, command))).collect();
        if let Command::Client(Request::Acquire(ticket, acquire)) = command
            && ticket.attempt > self.locks.latest_attempt(*ticket)
        {
            self.has_delay.insert(client_of(*ticket), acquire.lock_delay_ms > 0);
        }
        self.locks.apply(command);
        for (before, step) in steps {
            match step {
                Some(step) => self.compare(&before.name, &step)?,
                None => self.undecided += u64::from(before != self.locks.view(&before.name)),
            }
        }
        Ok(())
    }

    /// Returns a lock after the model has taken a command, unless the model has no room for it.
    fn expect(&mut self, name: &Name, command: &Command) -> Option<Step> {
        let mut step = self.view(name, command)?;
        for (action, has_delay) in self.actions(name, command, &mut step) {
            let model = model(has_delay);
            // A request that the model does not enable changes nothing.
            if let Some(next) = model.next_state(&step.state, action) {
                step.state = next;
                *self.witnessed.entry(model.action_kinds()[model.action_kind(&action)]).or_default() += 1;
            }
        }
        Some(step)
    }

    fn view(&self, name: &Name, command: &Command) -> Option<Step> {
        let parties: Vec<_> = self.locks.parties(name).collect();
        let mut clients: Vec<_> = parties.iter().map(|party| (party.session, party.handle)).collect();
        if let Command::Client(Request::Acquire(ticket, acquire)) = command
            && acquire.name == *name
            && !clients.contains(&client_of(*ticket))
        {
            clients.push(client_of(*ticket));
        }
        let mut state = (clients.len() <= MOST_CLIENTS).then(|| model(false).init_states().swap_remove(0))?;
        (state.cell.began, state.cell.delayed) = (1, self.locks.view(name).is_delayed);
        for c in 0..MOST_CLIENTS {
            state.cell.handled.set(c, 1);
            state.granted.set(c, Some(0));
        }
        for (c, Party { mode, sequencer, .. }) in parties.into_iter().enumerate() {
            state.cell.shared = if mode == Mode::Shared { state.cell.shared.with(c) } else { state.cell.shared };
            match sequencer {
                Some(_) => state.cell.sequencer.set(c, Some(0)),
                None => state.cell.line = state.cell.line.with(c),
            }
        }
        Some(Step { clients, state, generation: self.locks.generation() })
    }

    /// Returns the actions that a command is for a lock, each with whether its client has a lock-delay.
    fn actions(&self, name: &Name, command: &Command, step: &mut Step) -> Vec<(Action, bool)> {
        let place = |ticket: &Ticket| step.clients.iter().position(|client| *client == client_of(*ticket));
        let of_session =
            |session: u64| (0..step.clients.len()).filter(|&c| step.clients[c].0 == session).collect::<Vec<_>>();
        let is_running = |subject, number| self.locks.countdown(&subject).is_some_and(|(running, _)| running == number);
        let actions = match command {
            Command::Client(Request::Acquire(ticket, acquire)) => {
                let Some(c) = place(ticket) else { return Vec::new() };
                let attempt = self.renumbered(*ticket);
                if !self.locks.is_open(ticket.session) {
                    step.state.cell.session.set(c, Session::Ended);
                }
                if acquire.mode == Mode::Shared {
                    step.state.shared = step.state.shared.with(attempt_of(c, attempt));
                }
                let queues = |state: State| state.cell.line.contains(c);
                let action = Action::AcquireAgain(c, attempt);
                let is_refused = !acquire.waits && model(false).next_state(&step.state, action).is_some_and(queues);
                if is_refused { Vec::new() } else { vec![action] }
            }
            Command::Client(Request::Release(ticket)) => {
                Vec::from_iter(place(ticket).map(|c| Action::ReleaseAgain(c, self.renumbered(*ticket))))
            }
            Command::Client(Request::Close(id)) => {
                of_session(id.number).into_iter().rev().map(|c| Action::ReleaseAgain(c, 1)).collect()
            }
            Command::Expire(number) if is_running(Subject::Delay(name.clone()), *number) => vec![Action::EndDelay],
            Command::Expire(number) => {
                // Waiters come first, so that the lock does not pass to the same session.
                let expires = |&c: &usize| is_running(Subject::Session(step.clients[c].0), *number);
                (0..step.clients.len()).rev().filter(expires).map(|c| Action::Expire(c, Master::Newest)).collect()
            }
            _ => Vec::new(),
        };
        let has_delay = |action| matches!(action, Action::Expire(c, _) if self.has_delay[&step.clients[c]]);
        actions.into_iter().map(|action| (action, has_delay(action))).collect()
    }

    /// Returns the model's number for an attempt. The latest one of its handle is 1.
    fn renumbered(&self, ticket: Ticket) -> u8 {
        match ticket.attempt.cmp(&self.locks.latest_attempt(ticket)) {
            Ordering::Less => 0,
            Ordering::Equal => 1,
            Ordering::Greater => 2,
        }
    }

    /// Compares the holders, the queue and the lock-delay.
    fn compare(&self, name: &Name, Step { clients, state, generation }: &Step) -> Result<(), String> {
        let model::Cell { sequencer, line, delayed, shared, .. } = state.cell;
        let of_model = |c: usize| (clients[c], shared.contains(c), sequencer.get(c).map(|held| held > 0));
        let mut holders: Vec<_> = (0..clients.len()).filter(|&c| state.cell.holds(c)).map(of_model).collect();
        holders.sort_unstable();
        let expected = (holders, line.iter().map(of_model).collect(), delayed);
        let of_code = |Party { session, handle, mode, sequencer }| {
            ((session, handle), mode == Mode::Shared, sequencer.map(|held| held > *generation))
        };
        let (mut holders, queue): (Vec<_>, Vec<_>) =
            self.locks.parties(name).map(of_code).partition(|party| party.2.is_some());
        holders.sort_unstable();
        let found = (holders, queue, self.locks.view(name).is_delayed);
        if found == expected {
            return Ok(());
        }
        Err(format!(
            "lock {name} has (holders, queue, lock-delay) = {found:?}, but the model has {expected:?}; each party is \
             ((session, handle), whether shared, whether its sequencer is new)"
        ))
    }
}

fn client_of(ticket: Ticket) -> Client {
    (ticket.session.number, ticket.handle)
}

fn model(lock_delay: bool) -> LockService {
    LockService { clients: MOST_CLIENTS, shared: true, duplicates: true, lock_delay, ..crate::plain_model() }
}
