//! The leader's part of the service: its clock, and the calls that wait for a change.

use super::journal::Position;
use super::{Bug, Command, Locks, Name, Request, Response, Subject, Ticket, View, WAIT_MS};
use crate::Planted;
use crate::locks::table::OwnerId;
use proofmark_core::Time;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The memory of a leader. A node makes a new one whenever it becomes the leader, and then:
///
/// - passes each answer of the state machine through [`Self::answer`];
/// - calls [`Self::observe`] after each step, when that is done;
/// - proposes the commands of [`Self::due`] at [`Self::next_deadline`];
/// - calls [`Self::end_waits`] a few times a second, and [`Self::resign`] when it loses the leadership.
///
/// It starts each countdown when it first sees it, which is after the client sent its request. So a lease never ends
/// early, and after a failover each session has all the time that the log says.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Master {
    /// The end of each countdown. Some may have been stopped.
    ///
    /// Invariant: no countdown is after `seen`.
    deadlines: BTreeMap<u64, Time>,
    /// The countdowns by the time of their next command.
    ///
    /// Invariant: each has a deadline, and is here at most once.
    agenda: BTreeSet<(Time, u64)>,
    /// The latest countdown that has got a deadline.
    seen: u64,
    /// Invariant: with the watchers, they are at most [`MOST_WAITING`].
    waiters: BTreeMap<OwnerId, Waiting<Ticket>>,
    watchers: BTreeMap<(Name, u64), Waiting<View>>,
    position: Position,
    planted: Planted<Bug>,
}

/// A call whose answer is held back.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Waiting<T> {
    call: u64,
    until: Time,
    about: T,
}

/// Answers, each with the identifier of its call.
type Answers = Vec<(u64, Response)>;

impl Master {
    /// Returns the memory of a node that has just become the leader.
    pub fn new(now: Time, locks: &Locks, planted: Planted<Bug>) -> Self {
        let mut master = Self { position: Position(locks.journal.end()), planted, ..Self::default() };
        master.inherit(now, locks);
        master
    }

    /// Starts all countdowns with the time that the log says. A node calls this again once it has applied the entries
    /// of earlier leaders. Otherwise it would miss their checkpoints, and a lease could outlast any number of restarts.
    pub(crate) fn inherit(&mut self, now: Time, locks: &Locks) {
        self.deadlines.clear();
        self.agenda.clear();
        for (number, countdown) in locks.countdowns.after(0) {
            let mut left = Duration::from_millis(countdown.left_ms);
            mutate!(self, FailoverGivesNoLease => left = Duration::ZERO);
            self.start(now, number, left, CHECKPOINT);
        }
    }

    /// Takes the state machine's answer to a call, and returns the answers to send now. One without news is held back.
    pub fn answer(&mut self, now: Time, call: u64, response: Response, locks: &Locks) -> Option<(u64, Response)> {
        let until = now + Duration::from_millis(WAIT_MS);
        mutate!(self, MissesWakeup => self.skip_journal_if_queued(&response, locks));
        match response {
            _ if self.waiters.len() + self.watchers.len() >= MOST_WAITING => Some((call, response)),
            Response::Queued(about) => {
                let earlier = self.waiters.insert(about.owner(), Waiting { call, until, about })?;
                Some((earlier.call, locks.position(earlier.about)))
            }
            Response::Unchanged(about) => {
                self.watchers.insert((about.name.clone(), call), Waiting { call, until, about });
                None
            }
            _ => Some((call, response)),
        }
    }

    /// Starts the new countdowns, and returns the answers for waiters that now hold and watchers that have news.
    pub fn observe(&mut self, now: Time, locks: &Locks) -> Answers {
        for (number, countdown) in locks.countdowns.after(self.seen) {
            // A client that is alive renews its lease before the first checkpoint.
            let left = Duration::from_millis(countdown.left_ms);
            self.start(now, number, left, CHECKPOINT.max(left / 2));
        }
        if self.deadlines.len() > 2 * locks.countdowns.len() {
            self.deadlines.retain(|number, _| locks.countdowns.get(*number).is_some());
            self.agenda.retain(|(_, number)| self.deadlines.contains_key(number));
        }
        if cfg!(debug_assertions) && self.planted.is_none() {
            self.check_invariants();
        }
        let Position(position) = std::mem::replace(&mut self.position, Position(locks.journal.end()));
        let Some(changed) = locks.journal.since(position) else { return self.end_waits(NEVER, locks) };
        let mut answers = Vec::new();
        if !self.waiters.is_empty() || !self.watchers.is_empty() {
            changed.collect::<BTreeSet<_>>().into_iter().for_each(|name| self.wake(name, locks, &mut answers));
        }
        answers
    }

    /// Returns the current answers for the calls that have waited long enough.
    pub fn end_waits(&mut self, now: Time, locks: &Locks) -> Answers {
        let waiters = self.waiters.extract_if(.., |_, waiter| waiter.until <= now);
        let watchers = self.watchers.extract_if(.., |_, watcher| watcher.until <= now);
        let waiters = waiters.map(|(_, waiter)| (waiter.call, locks.position(waiter.about)));
        waiters.chain(watchers.map(|(_, watcher)| (watcher.call, locks.watch(&watcher.about)))).collect()
    }

    /// Returns the calls that still wait. Their clients must ask the next leader.
    pub fn resign(self) -> impl Iterator<Item = u64> {
        let waiters = self.waiters.into_values().map(|waiter| waiter.call);
        waiters.chain(self.watchers.into_values().map(|watcher| watcher.call))
    }

    /// Returns the expiries and checkpoints to propose. A proposal can be lost, so an expiry comes again until it has
    /// taken effect.
    pub fn due(&mut self, now: Time, locks: &Locks) -> Vec<Command> {
        let mut commands = Vec::new();
        while commands.len() < BATCH
            && self.next_deadline().is_some_and(|next| next <= now)
            && let Some((_, number)) = self.agenda.pop_first()
        {
            let Some(countdown) = locks.countdowns.get(number) else { continue };
            let left = self.deadlines[&number] - now;
            if left.is_zero() {
                let mut command = Command::Expire(number);
                mutate!(self, RevokesRenewedLease => Self::close_instead(&mut command, &countdown.subject, locks));
                commands.push(command);
                self.agenda.insert((now + RETRY, number));
            } else {
                self.agenda.insert((now + left.min(CHECKPOINT), number));
                mutate!(self, NoCheckpoints => continue);
                let left_ms = left.as_nanos().div_ceil(1_000_000) as u64;
                commands.push(Command::Checkpoint { countdown: number, left_ms });
            }
        }
        commands
    }

    /// Adds time to all countdowns. A leader that was paused or had no quorum calls this, since it could take no
    /// renewals meanwhile.
    pub fn postpone(&mut self, pause: Duration) {
        self.deadlines.values_mut().for_each(|deadline| *deadline = *deadline + pause);
        self.agenda = self.agenda.iter().map(|&(time, number)| (time + pause, number)).collect();
    }

    /// Returns the earliest time at which a command may be due.
    pub fn next_deadline(&self) -> Option<Time> {
        self.agenda.first().map(|(time, _)| *time)
    }

    /// Returns the time that a countdown has left.
    pub fn time_left(&self, now: Time, countdown: u64) -> Option<Duration> {
        self.deadlines.get(&countdown).map(|deadline| *deadline - now)
    }

    /// Returns whether the answer for a ticket is held back.
    pub fn is_waiting(&self, ticket: Ticket) -> bool {
        self.waiters.get(&ticket.owner()).is_some_and(|waiter| waiter.about == ticket)
    }

    fn check_invariants(&self) {
        assert!(self.waiters.len() + self.watchers.len() <= MOST_WAITING, "too many calls wait");
        assert!(self.agenda.len() <= self.deadlines.len(), "a countdown is twice on the agenda");
        if let Some((_, next)) = self.agenda.first() {
            assert!(self.deadlines.contains_key(next), "a countdown on the agenda has no deadline");
        }
        if let Some((&latest, _)) = self.deadlines.last_key_value() {
            assert!(latest <= self.seen, "a countdown would be started twice");
        }
    }

    fn start(&mut self, now: Time, number: u64, left: Duration, first_checkpoint: Duration) {
        self.deadlines.insert(number, now + left);
        self.agenda.insert((now + left.min(first_checkpoint), number));
        self.seen = number;
    }

    fn wake(&mut self, name: &Name, locks: &Locks, answers: &mut Answers) {
        let holdings = locks.by_name.get(name).into_iter().flat_map(|lock| lock.entry.holdings());
        let granted = holdings.filter_map(|holding| self.waiters.remove(&holding.owner));
        answers.extend(granted.map(|waiter| (waiter.call, locks.position(waiter.about))));
        let view = locks.view(name);
        let all = (name.clone(), 0)..=(name.clone(), u64::MAX);
        let outdated = self.watchers.extract_if(all, |_, watcher| watcher.about != view);
        answers.extend(outdated.map(|(_, watcher)| (watcher.call, Response::View(view.clone()))));
    }
}

/// Code that only planted bugs call.
impl Master {
    fn skip_journal_if_queued(&mut self, response: &Response, locks: &Locks) {
        if matches!(response, Response::Queued(_)) {
            self.position = Position(locks.journal.end());
        }
    }

    /// Replaces the expiry of a session, which a renewal would cancel, by a request to close it.
    fn close_instead(command: &mut Command, subject: &Subject, locks: &Locks) {
        if let Subject::Session(number) = subject
            && let Some(session) = locks.session(*number)
        {
            *command = Command::Client(Request::Close(session));
        }
    }
}

/// The time between two checkpoints. A lease runs out even if no leader lasts much longer than this.
const CHECKPOINT: Duration = Duration::from_secs(1);
const RETRY: Duration = Duration::from_millis(500);
/// The number of commands that are proposed at once, so that clients are served in between.
const BATCH: usize = 4_096;
/// The number of waiting calls beyond which clients must poll. Each takes a place in the driver's queue.
const MOST_WAITING: usize = 2_048;
const NEVER: Time = Time::from_nanos(u64::MAX);
