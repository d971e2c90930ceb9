//! Trace validation for the log of a real cluster, which has any number of sessions and locks.
//!
//! The judge replays each committed command on the code's state machine, and compares each lock with the model on its
//! own. The lock's holders and waiters become the model's clients, and attempts and sequencers are renumbered to fit
//! its bounds. After the command's actions, the model must have the same holders, queue and lock-delay as the code.

use proofmark_impl::Planted;
use proofmark_impl::locks::service::{Bug, Command, Locks, Mode, Name, Party, Request, Subject, Ticket};
use proofmark_impl::replicated::StateMachine;
use proofmark_models::locks::service::{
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
    /// Number of changes that were not checked, because the lock had more holders and waiters than the model allows.
    pub undecided: u64,
}

/// A session and a handle.
type Client = (u64, u16);

/// One lock, in the model's terms.
struct ModelLock {
    /// The session and handle of each of the model's clients.
    clients: Vec<Client>,
    state: State,
    /// The greatest sequencer before the command. The model has 0 for each sequencer up to it, and 1 for later ones.
    generation: u64,
}

impl LogJudge {
    /// The kinds of action that a cluster's log is expected to exercise.
    pub const KINDS: &[&str] = &["AcquireAgain", "ReleaseAgain", "Expire", "EndDelay"];

    /// Returns a judge of a state machine with this bug.
    pub fn new(planted: Planted<Bug>) -> Self {
        Self {
            locks: Locks::new(planted),
            names: BTreeSet::new(),
            has_delay: BTreeMap::new(),
            witnessed: BTreeMap::new(),
            undecided: 0,
        }
    }

    /// Returns the state after the commands so far.
    pub fn locks(&self) -> &Locks {
        &self.locks
    }

    /// Applies and checks the next command.
    ///
    /// # Errors
    /// The difference between the code's step and the model's.
    pub fn take(&mut self, command: &Command) -> Result<(), String> {
        if let Command::Client(Request::Acquire(_, acquire)) = command {
            self.names.insert(acquire.name.clone());
        }

        let names = self.names.clone();
        let expected: Vec<_> =
            names.iter().map(|name| (self.locks.view(name), self.after_command(name, command))).collect();

        if let Command::Client(Request::Acquire(ticket, acquire)) = command
            && ticket.attempt > self.locks.latest_attempt(*ticket)
        {
            self.has_delay.insert(client_of(*ticket), acquire.lock_delay_ms > 0);
        }
        self.locks.apply(command);

        for (before, lock) in expected {
            match lock {
                Some(lock) => self.compare(&before.name, &lock)?,
                None => self.undecided += u64::from(before != self.locks.view(&before.name)),
            }
        }
        Ok(())
    }

    /// Returns the model's state of a lock after a command, or `None` if it has too many holders and waiters.
    fn after_command(&mut self, name: &Name, command: &Command) -> Option<ModelLock> {
        let mut lock = self.before_command(name, command)?;
        for (action, has_delay) in self.actions(name, command, &mut lock) {
            let model = model(has_delay);
            // A request that the model does not enable changes nothing.
            if let Some(next) = model.next_state(&lock.state, action) {
                lock.state = next;
                *self.witnessed.entry(model.action_kinds()[model.action_kind(&action)]).or_default() += 1;
            }
        }
        Some(lock)
    }

    /// Returns the model's state of a lock before a command, or `None` if it has too many holders and waiters.
    fn before_command(&self, name: &Name, command: &Command) -> Option<ModelLock> {
        let parties: Vec<_> = self.locks.parties(name).collect();
        let mut clients: Vec<_> = parties.iter().map(|party| (party.session, party.handle)).collect();
        if let Command::Client(Request::Acquire(ticket, acquire)) = command
            && acquire.name == *name
            && !clients.contains(&client_of(*ticket))
        {
            clients.push(client_of(*ticket));
        }
        if clients.len() > MOST_CLIENTS {
            return None;
        }

        // One generation has begun. Each client has made one attempt, and its lease may expire at once.
        let mut state = model(false).init_states().swap_remove(0);
        state.cell.began = 1;
        state.cell.delayed = self.locks.view(name).is_delayed;
        for c in 0..MOST_CLIENTS {
            state.cell.handled.set(c, 1);
            state.granted.set(c, Some(0));
        }

        for (c, Party { mode, sequencer, .. }) in parties.into_iter().enumerate() {
            if mode == Mode::Shared {
                state.cell.shared = state.cell.shared.with(c);
            }
            match sequencer {
                Some(_) => state.cell.sequencer.set(c, Some(0)),
                None => state.cell.line = state.cell.line.with(c),
            }
        }
        Some(ModelLock { clients, state, generation: self.locks.generation() })
    }

    /// Returns the model's actions for a command, each with whether its client has a lock-delay. Also adds to `lock`
    /// the facts about the request that these actions read.
    fn actions(&self, name: &Name, command: &Command, lock: &mut ModelLock) -> Vec<(Action, bool)> {
        let model_client = |ticket: &Ticket| lock.clients.iter().position(|client| *client == client_of(*ticket));
        let of_session =
            |session: u64| (0..lock.clients.len()).filter(|&c| lock.clients[c].0 == session).collect::<Vec<_>>();
        let is_running = |subject, number| self.locks.countdown(&subject).is_some_and(|(running, _)| running == number);

        let actions = match command {
            Command::Client(Request::Acquire(ticket, acquire)) => {
                let Some(c) = model_client(ticket) else { return Vec::new() };
                let attempt = self.renumbered(*ticket);
                if !self.locks.is_open(ticket.session) {
                    lock.state.cell.session.set(c, Session::Ended);
                }
                if acquire.mode == Mode::Shared {
                    lock.state.shared = lock.state.shared.with(attempt_of(c, attempt));
                }

                // The model's requests always wait. One that must not wait has no effect where it would be queued.
                let queues = |state: State| state.cell.line.contains(c);
                let action = Action::AcquireAgain(c, attempt);
                let is_refused = !acquire.waits && model(false).next_state(&lock.state, action).is_some_and(queues);
                if is_refused { Vec::new() } else { vec![action] }
            }
            Command::Client(Request::Release(ticket)) => {
                Vec::from_iter(model_client(ticket).map(|c| Action::ReleaseAgain(c, self.renumbered(*ticket))))
            }
            // Closing a session releases the latest attempt of each of its handles, those that wait first.
            Command::Client(Request::Close(id)) => {
                of_session(id.number).into_iter().rev().map(|c| Action::ReleaseAgain(c, 1)).collect()
            }
            Command::Expire(number) if is_running(Subject::Delay(name.clone()), *number) => vec![Action::EndDelay],
            Command::Expire(number) => {
                // Waiters come first, so that the lock does not pass to the same session.
                let expires = |&c: &usize| is_running(Subject::Session(lock.clients[c].0), *number);
                (0..lock.clients.len()).rev().filter(expires).map(|c| Action::Expire(c, Master::Newest)).collect()
            }
            _ => Vec::new(),
        };

        let has_delay = |action| matches!(action, Action::Expire(c, _) if self.has_delay[&lock.clients[c]]);
        actions.into_iter().map(|action| (action, has_delay(action))).collect()
    }

    /// Returns the model's number for an attempt: 1 for the latest of its handle, 0 if earlier, and 2 if later.
    fn renumbered(&self, ticket: Ticket) -> u8 {
        match ticket.attempt.cmp(&self.locks.latest_attempt(ticket)) {
            Ordering::Less => 0,
            Ordering::Equal => 1,
            Ordering::Greater => 2,
        }
    }

    /// Compares the holders, the queue and the lock-delay.
    fn compare(&self, name: &Name, ModelLock { clients, state, generation }: &ModelLock) -> Result<(), String> {
        let model::Cell { sequencer, line, delayed, shared, .. } = state.cell;
        let of_model = |c: usize| (clients[c], shared.contains(c), sequencer.get(c).map(|held| held > 0));
        let mut holders: Vec<_> = (0..clients.len()).filter(|&c| state.cell.holds(c)).map(of_model).collect();
        holders.sort_unstable();
        let expected = (holders, line.iter().map(of_model).collect(), delayed);

        let of_code = |Party { session, handle, mode, sequencer }| {
            ((session, handle), mode == Mode::Shared, sequencer.map(|held| held > *generation))
        };
        let (mut holders, queue): (Vec<_>, Vec<_>) =
            self.locks.parties(name).map(of_code).partition(|(_, _, sequencer)| sequencer.is_some());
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
    LockService {
        clients: MOST_CLIENTS,
        shared: true,
        duplicates: true,
        lock_delay,
        ..crate::lock_service::plain_model()
    }
}
