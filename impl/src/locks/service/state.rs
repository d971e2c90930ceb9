//! The state machine: sessions, and the locks that they hold or wait for.

use super::countdowns::Countdowns;
use super::journal::Journal;
use super::lock::{Lock, Party, mode_of, owner};
use super::{Acquire, Bug, Mode, Name, Request, Response, SessionId, Subject, Ticket, View};
use crate::Planted;
use crate::locks::table::OwnerId;
use crate::replicated::{Bytes, StateMachine};
use crate::tree::Tree;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The state machine of the lock service. A clone shares its sessions and locks, so it is cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Locks {
    /// Invariant: no number is above `last_session`.
    sessions: Tree<u64, Session>,
    /// Invariant: each lock is held, awaited or delayed, or has data. One with waiters is held or delayed.
    pub(super) by_name: Tree<Name, Lock>,
    /// Invariant: one runs for each session and each lock-delay.
    pub(super) countdowns: Countdowns,
    last_session: u64,
    /// The greatest sequencer so far.
    ///
    /// Invariant: no holder has a greater one.
    generation: u64,
    /// The number of attempts that hold or wait.
    ///
    /// Invariant: it counts the holders and waiters of all locks, and is at most [`ATTEMPTS`].
    attempts: u64,
    /// The size of all data, as [`data_size`] counts it.
    ///
    /// Invariant: it counts the data of all locks.
    data_bytes: u64,
    #[serde(skip)]
    pub(super) journal: Journal,
    #[serde(skip)]
    pub(crate) planted: Planted<Bug>,
}

/// A command in the log.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Command {
    /// A request of a client.
    Client(Request),
    /// By the leader's clock, the countdown with this number is over.
    Expire(u64),
    /// By the leader's clock, a countdown has this much left. The next leader continues from there.
    Checkpoint {
        /// The number of the countdown.
        countdown: u64,
        /// The time that is left.
        left_ms: u64,
    },
}

/// The part of the service that a backup keeps: the greatest sequencer and the data.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Saved {
    generation: u64,
    data: Vec<(Name, Bytes)>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Session {
    nonce: u64,
    lease_ms: u64,
    /// The countdown of its lease.
    countdown: u64,
    handles: BTreeMap<u16, Handle>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Handle {
    /// The number of its latest attempt.
    latest: u64,
    /// That attempt, while it holds or waits.
    attempt: Option<Attempt>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Attempt {
    name: Name,
    lock_delay_ms: u64,
    /// The number of its latest write.
    written: u64,
}

/// The way in which a session ends. Only an expiry starts the lock-delays of its locks.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Ending {
    Closed,
    Expired,
}

impl StateMachine for Locks {
    type Command = Command;
    type Output = Response;

    fn apply(&mut self, command: &Command) -> Response {
        match command {
            Command::Client(request) => return self.execute(request),
            Command::Expire(countdown) => self.expire(*countdown),
            Command::Checkpoint { countdown, left_ms } => self.countdowns.checkpoint(*countdown, *left_ms),
        }
        if cfg!(debug_assertions) && self.planted.is_none() {
            self.check_invariants();
        }
        Response::Done
    }

    fn query(&self, command: &Command) -> Option<Response> {
        if let Command::Client(request) = command { self.answer(request) } else { None }
    }
}

/// Requests.
impl Locks {
    /// Returns the answer to a request that changes nothing, such as a repeated one.
    pub fn answer(&self, request: &Request) -> Option<Response> {
        let session = match request {
            Request::Open { .. } => return (self.sessions.len() >= SESSIONS).then_some(Response::Full),
            Request::Read(name) => return Some(Response::View(self.view(name))),
            Request::Watch(known) => return Some(self.watch(known)),
            Request::KeepAlive(session) | Request::Close(session) => session,
            Request::Acquire(ticket, _) | Request::Release(ticket) | Request::Write { ticket, .. } => &ticket.session,
        };
        if !self.is_open(*session) {
            return Some(Response::SessionEnded);
        }
        match request {
            Request::Acquire(ticket, _) if !self.is_new_attempt(*ticket) => {
                let mut position = self.position(*ticket);
                mutate!(self, RepeatRequeues if matches!(position, Response::Queued(_)) => return None);
                mutate!(self, GrantsToWaiter => self.grant_if_queued(&mut position));
                Some(position)
            }
            &Request::Release(mut ticket) => {
                mutate!(self, ReleaseIgnoresAttempt => self.take_for_latest(&mut ticket));
                self.is_over(ticket).then_some(Response::Over)
            }
            _ => None,
        }
    }

    fn is_new_attempt(&self, ticket: Ticket) -> bool {
        ticket.attempt > self.latest_attempt(ticket)
    }

    /// Applies a request.
    pub fn execute(&mut self, request: &Request) -> Response {
        if let Some(response) = self.answer(request) {
            return response;
        }
        let response = match request {
            Request::Open { nonce, lease_ms } => self.open(*nonce, *lease_ms),
            Request::KeepAlive(session) => {
                self.renew(session.number);
                Response::Done
            }
            Request::Close(session) => {
                self.end_session(session.number, Ending::Closed);
                Response::SessionEnded
            }
            Request::Acquire(ticket, acquire) => self.acquire(*ticket, acquire),
            Request::Release(ticket) => {
                mutate!(self, EarlyReleaseForgotten if self.is_new_attempt(*ticket) => return Response::Over);
                self.advance(*ticket);
                Response::Over
            }
            Request::Write { ticket, number, data } => self.write(*ticket, *number, data),
            Request::Read(_) | Request::Watch(_) => unreachable!("reads change nothing"),
        };
        if cfg!(debug_assertions) && self.planted.is_none() {
            self.check_invariants();
        }
        response
    }

    fn open(&mut self, nonce: u64, lease_ms: u64) -> Response {
        self.last_session += 1;
        let number = self.last_session;
        self.sessions.insert(number, Session { nonce, lease_ms, countdown: 0, handles: BTreeMap::new() });
        let opened = Response::Opened(SessionId { number, nonce });
        mutate!(self, OpenStartsNoLease => return opened);
        self.renew(number);
        opened
    }

    fn renew(&mut self, number: u64) {
        let session = self.sessions.get_mut(&number).expect("the session is open");
        let old = session.countdown;
        let mut left_ms = session.lease_ms;
        mutate!(self, RenewalKeepsCheckpoint => left_ms = self.countdowns.get(old).map_or(left_ms, |old| old.left_ms));
        self.countdowns.stop(old);
        session.countdown = self.countdowns.start(Subject::Session(number), left_ms);
    }

    fn acquire(&mut self, ticket: Ticket, acquire: &Acquire) -> Response {
        let Acquire { name, mode, waits, lock_delay_ms } = acquire.clone();
        self.advance(ticket);
        if self.attempts >= ATTEMPTS {
            return Response::Full;
        }
        if self.by_name.get(&name).is_none() {
            self.by_name.insert(name.clone(), Lock::default());
        }
        let lock = self.by_name.get_mut(&name).expect("the lock exists");
        let mut is_open = lock.delay.is_none();
        mutate!(self, GrantsInLockDelay => is_open = true);
        if !(is_open && lock.try_grant(ticket.owner(), mode, &mut self.generation)) {
            if !waits {
                return Response::Over;
            }
            lock.enqueue(ticket.owner(), mode);
        }
        self.attempts += 1;
        self.journal.push(name.clone());
        self.handle_mut(ticket).attempt = Some(Attempt { name, lock_delay_ms, written: 0 });
        self.position(ticket)
    }

    /// Ends the current attempt of a handle, and remembers that this ticket was seen.
    fn advance(&mut self, ticket: Ticket) {
        let handle = self.handle_mut(ticket);
        handle.latest = handle.latest.max(ticket.attempt);
        if let Some(Attempt { name, .. }) = handle.attempt.take() {
            self.remove(&name, ticket.owner());
            self.settle(name);
        }
    }

    fn write(&mut self, ticket: Ticket, number: u64, data: &Bytes) -> Response {
        let is_exclusive = |attempt: &&Attempt| {
            self.by_name[&attempt.name]
                .entry
                .holding_of(ticket.owner())
                .is_some_and(|held| mode_of(held.mode) == Mode::Exclusive)
        };
        let Some(attempt) = self.attempt(ticket).filter(is_exclusive).cloned() else { return Response::Over };
        let mut is_repeated = number <= attempt.written;
        mutate!(self, SecondWriteLost => is_repeated = attempt.written > 0);
        if is_repeated {
            return Response::Done;
        }
        let lock = self.by_name.get_mut(&attempt.name).expect("a lock with a holder is kept");
        let data_bytes = self.data_bytes - data_size(&attempt.name, &lock.data) + data_size(&attempt.name, data);
        if data_bytes > DATA_BYTES {
            return Response::Full;
        }
        lock.data = data.clone();
        self.data_bytes = data_bytes;
        self.journal.push(attempt.name.clone());
        self.handle_mut(ticket).attempt = Some(Attempt { written: number, ..attempt });
        Response::Done
    }

    fn handle_mut(&mut self, ticket: Ticket) -> &mut Handle {
        let session = self.sessions.get_mut(&ticket.session.number).expect("the session is open");
        session.handles.entry(ticket.handle).or_default()
    }
}

/// The ends of sessions, attempts and lock-delays.
impl Locks {
    fn expire(&mut self, countdown: u64) {
        match self.countdowns.stop(countdown).map(|countdown| countdown.subject) {
            Some(Subject::Session(number)) => self.end_session(number, Ending::Expired),
            Some(Subject::Delay(name)) => {
                self.by_name.get_mut(&name).expect("a delayed lock is kept").delay = None;
                mutate!(self, DelayEndServesNobody => return);
                self.settle(name);
            }
            None => {}
        }
    }

    fn end_session(&mut self, number: u64, ending: Ending) {
        let session = self.sessions.remove(&number).expect("the session is open");
        self.countdowns.stop(session.countdown);
        let mut names = Vec::new();
        for (handle, attempt) in session.handles {
            let Some(Attempt { name, lock_delay_ms, .. }) = attempt.attempt else { continue };
            let holds = self.by_name[&name].entry.holding_of(owner(number, handle)).is_some();
            let mut needs_delay = holds && ending == Ending::Expired && lock_delay_ms > 0;
            mutate!(self, NoLockDelay => needs_delay = false);
            if needs_delay {
                self.delay(&name, lock_delay_ms);
            }
            mutate!(self, ExpiryKeepsWaiter if !holds => { names.push(name); continue });
            self.remove(&name, owner(number, handle));
            names.push(name);
        }
        // Only now, or a lock could pass to another attempt of the same session.
        for name in names {
            self.settle(name);
        }
    }

    /// Starts the lock-delay. If that of another shared holder still runs, the new one covers both.
    fn delay(&mut self, name: &Name, millis: u64) {
        let lock = self.by_name.get_mut(name).expect("a lock with a holder is kept");
        let running = lock.delay.and_then(|countdown| self.countdowns.stop(countdown));
        let mut left_ms = running.map_or(millis, |running| running.left_ms.max(millis));
        mutate!(self, LatestDelayWins => left_ms = millis);
        lock.delay = Some(self.countdowns.start(Subject::Delay(name.clone()), left_ms));
    }

    fn remove(&mut self, name: &Name, owner: OwnerId) {
        self.by_name.get_mut(name).expect("a lock with an attempt is kept").entry.remove(owner);
        self.attempts -= 1;
    }

    /// Hands a lock to the next waiters, or forgets it if it is unused.
    fn settle(&mut self, name: Name) {
        let Some(lock) = self.by_name.get_mut(&name) else { return };
        lock.serve(&mut self.generation);
        if lock.is_unused() {
            self.by_name.remove(&name);
        }
        mutate!(self, SequencersRestart if self.by_name.is_empty() => self.generation = 0);
        self.journal.push(name);
    }
}

/// Invariants.
impl Locks {
    /// Checks the newest session and the lock that has changed last, so that the time does not depend on their numbers.
    fn check_invariants(&self) {
        assert!(self.attempts <= ATTEMPTS, "there are too many attempts");
        assert!(self.countdowns.len() >= self.sessions.len(), "a session has no lease");
        let next_session = self.last_session + 1;
        assert!(self.sessions.rank(&next_session) == self.sessions.len(), "the number of a session would be reused");
        if let Some(session) = self.sessions.get(&self.last_session) {
            assert!(self.countdowns.get(session.countdown).is_some(), "the lease of a session does not run");
        }

        let Some(name) = self.journal.last() else { return };
        let Some(lock) = self.by_name.get(name) else { return };
        let holdings = lock.entry.holdings();
        let waiters = lock.entry.waiter_count();
        assert!(!lock.is_unused(), "an unused lock is kept");
        assert!(waiters == 0 || !holdings.is_empty() || lock.delay.is_some(), "a free lock has waiters");
        assert!(lock.delay.is_none_or(|delay| self.countdowns.get(delay).is_some()), "a lock-delay does not run");
        assert!(holdings.last().is_none_or(|held| held.sequencer <= self.generation), "a sequencer would be reused");
        assert!((holdings.len() + waiters) as u64 <= self.attempts, "an attempt is not counted");
        assert!(data_size(name, &lock.data) <= self.data_bytes, "the data of a lock is not counted");
    }
}

/// Reads.
impl Locks {
    /// Returns a state machine without sessions that has a planted bug.
    pub fn new(planted: Planted<Bug>) -> Self {
        Self { planted, ..Self::default() }
    }

    /// Returns whether no session was ever opened, here or before a backup.
    pub fn is_unused(&self) -> bool {
        self.last_session == 0 && self.generation == 0
    }

    /// Returns whether a session is open.
    pub fn is_open(&self, id: SessionId) -> bool {
        mutate!(self, NonceIgnored => return self.sessions.get(&id.number).is_some());
        self.session(id.number) == Some(id)
    }

    /// Returns the greatest sequencer so far.
    pub fn generation(&self) -> u64 {
        self.generation
    }

    /// Returns the state of a lock.
    pub fn view(&self, name: &Name) -> View {
        match self.by_name.get(name) {
            Some(lock) => lock.view(name.clone()),
            None => Lock::default().view(name.clone()),
        }
    }

    /// Returns the holders of a lock, and then its waiters in their order.
    pub fn parties(&self, name: &str) -> impl Iterator<Item = Party> {
        self.by_name.get(name).into_iter().flat_map(Lock::parties)
    }

    /// Returns the running countdown of a session or a lock-delay: its number, and the milliseconds that were left at
    /// its start or its last checkpoint.
    pub fn countdown(&self, subject: &Subject) -> Option<(u64, u64)> {
        let number = match subject {
            Subject::Session(number) => self.sessions.get(number)?.countdown,
            Subject::Delay(name) => self.by_name.get(name)?.delay?,
        };
        Some((number, self.countdowns.get(number)?.left_ms))
    }

    /// Returns the latest attempt that the service has seen of a ticket's handle, or 0.
    pub fn latest_attempt(&self, ticket: Ticket) -> u64 {
        self.handle(ticket).map_or(0, |handle| handle.latest)
    }

    /// Returns the numbers of locks in use, of sessions, and of attempts that hold or wait.
    #[cfg(feature = "kv")]
    pub(crate) fn counts(&self) -> (u64, u64, u64) {
        (self.by_name.len() as u64, self.sessions.len() as u64, self.attempts)
    }

    /// Returns the lock that a ticket holds or awaits.
    #[cfg(feature = "kv")]
    pub(crate) fn lock_of(&self, ticket: Ticket) -> Option<&Name> {
        self.attempt(ticket).map(|attempt| &attempt.name)
    }

    pub(super) fn session(&self, number: u64) -> Option<SessionId> {
        self.sessions.get(&number).map(|session| SessionId { number, nonce: session.nonce })
    }

    pub(super) fn watch(&self, known: &View) -> Response {
        let view = self.view(&known.name);
        if view == *known { Response::Unchanged(view) } else { Response::View(view) }
    }

    /// Returns whether a ticket holds, waits or is over.
    pub(super) fn position(&self, ticket: Ticket) -> Response {
        let Some(attempt) = self.attempt(ticket) else {
            return if self.is_open(ticket.session) { Response::Over } else { Response::SessionEnded };
        };
        let lock = &self.by_name[&attempt.name];
        match lock.entry.holding_of(ticket.owner()) {
            Some(held) => Response::Granted { sequencer: held.sequencer, data: lock.data.clone() },
            None => Response::Queued(ticket),
        }
    }

    /// Returns whether a ticket was seen, and neither holds nor waits.
    fn is_over(&self, ticket: Ticket) -> bool {
        ticket.attempt <= self.latest_attempt(ticket) && self.attempt(ticket).is_none()
    }

    fn attempt(&self, ticket: Ticket) -> Option<&Attempt> {
        self.handle(ticket).filter(|handle| handle.latest == ticket.attempt)?.attempt.as_ref()
    }

    fn handle(&self, ticket: Ticket) -> Option<&Handle> {
        self.sessions.get(&ticket.session.number)?.handles.get(&ticket.handle)
    }
}

/// Backups.
impl Locks {
    /// Returns the part that a backup keeps.
    pub fn save(&self) -> Saved {
        let with_data = self.by_name.iter().filter(|(_, lock)| !lock.data.is_empty());
        let data = with_data.map(|(name, lock)| (name.clone(), lock.data.clone())).collect();
        Saved { generation: self.generation, data }
    }

    /// Returns the state of a cluster that starts from a backup. It skips 2⁴⁰ sequencers, since the old cluster may
    /// have given out more after the backup.
    pub fn restore(Saved { generation, data }: Saved) -> Self {
        Self {
            generation: generation.saturating_add(RESTORE_SKIP),
            data_bytes: data.iter().map(|(name, data)| data_size(name, data)).sum(),
            by_name: data.into_iter().map(|(name, data)| (name, Lock { data, ..Lock::default() })).collect(),
            ..Self::default()
        }
    }

    /// Returns whether the cluster has begun with a backup.
    #[cfg(feature = "kv")]
    pub(crate) fn is_restored(&self) -> bool {
        self.generation >= RESTORE_SKIP
    }

    /// Sets the floor of a restored cluster that has issued no sequencer. `clock` is in microseconds since 1970.
    ///
    /// No cluster grants a million locks a second, so sequencers that begin at the clock stay behind it. A later
    /// restore of any backup therefore begins above them. The skip of [`Self::restore`] would defeat that, since it
    /// leads 12 days ahead of the clock. It is kept only if the clock is evidently wrong.
    #[cfg(feature = "kv")]
    pub(crate) fn set_floor(&mut self, clock: u64) {
        self.generation = self.floor(clock);
    }

    /// Returns the floor for a clock. It is the clock itself, unless that is evidently wrong.
    #[cfg(feature = "kv")]
    pub(crate) fn floor(&self, clock: u64) -> u64 {
        /// The start of 2020.
        const EARLIEST_CLOCK: u64 = 1_577_836_800_000_000;

        let is_plausible = clock > self.saved_generation().max(EARLIEST_CLOCK);
        if is_plausible { clock } else { self.generation.max(RESTORE_SKIP).saturating_add(clock) }
    }

    /// Returns the greatest sequencer in the backup of a cluster that awaits its floor.
    #[cfg(feature = "kv")]
    pub(crate) fn saved_generation(&self) -> u64 {
        self.generation.saturating_sub(RESTORE_SKIP)
    }
}

/// Returns the bytes that the data of a lock counts against [`DATA_BYTES`].
fn data_size(name: &str, data: &[u8]) -> u64 {
    if data.is_empty() { 0 } else { (name.len() + data.len() + 256) as u64 }
}

/// Code that only planted bugs call.
impl Locks {
    fn take_for_latest(&self, ticket: &mut Ticket) {
        ticket.attempt = ticket.attempt.max(self.latest_attempt(*ticket));
    }

    fn grant_if_queued(&self, response: &mut Response) {
        if matches!(response, Response::Queued(_)) {
            *response = Response::Granted { sequencer: self.generation, data: Bytes::new() };
        }
    }
}

/// The sequencers of a restored cluster are above this, and those of any other are below it.
pub(crate) const RESTORE_SKIP: u64 = 1 << 40;
const SESSIONS: usize = 65_536;
const ATTEMPTS: u64 = 262_144;
const DATA_BYTES: u64 = 32 << 20;
