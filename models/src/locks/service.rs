//! A lock service over a replicated log, with one lock.
//!
//! The source is Burrows, *The Chubby Lock Service for Loosely-Coupled Distributed Systems* (OSDI 2006), sections 2.4
//! (locks, sequencers, lock-delay), 2.8 (sessions) and 2.9 (failovers). Waiting by watches is the lock recipe of Hunt
//! et al., `ZooKeeper` (USENIX ATC 2010), section 2.4. The README lists each rule with its function.
//!
//! The model refines [`mutual_exclusion`](proofmark_model_problems::mutual_exclusion).
//!
//! # The log
//!
//! The log is assumed to behave like [`replicated_log`](proofmark_model_problems::replicated_log), which Paxos and Raft
//! implement. A command is committed and applied to the [`Cell`] in one step. Each master has its own term, and knows a
//! prefix of the one log. These prefixes refine `replicated_log`, unless a mutant loses a committed command.
//!
//! # Leases
//!
//! Session leases are in the master's memory, so answering a `KeepAlive` needs no commit, and a new master restarts
//! every lease. A crashed holder's lock is still freed if `failovers` is limited, because the last master stays in
//! office. With `endless_failovers`, that property needs `checkpoints`.
//!
//! # Time
//!
//! - Time passes in ticks, on all clocks at once. A session lease is `lease` ticks.
//! - A client's clock may lose `drift` ticks during a lease. The model takes the worst case: the client relies on the
//!   lease for `lease + drift` ticks from its `KeepAlive`. A client with an exact clock would only stop earlier. The
//!   master keeps the lease for `lease + drift` ticks from its answer.
//! - A slow message, a pause or a long election is a step that happens late. The grace period may end at any time in
//!   jeopardy.
//! - The lock-delay lasts at least until the next tick, and a failover restarts it. That suffices if requests to the
//!   resource are `bounded`: they take at most one tick, and the holder sent its last one before the tick that ended
//!   its lease.
//!
//! # The network
//!
//! A holder's pause between the check of its lease and its request is modelled as a delay of that request. A partition
//! is a period in which no message arrives. With `duplicates`, every request that was ever sent to the master may
//! arrive again at any time. Without them, the requests of one client arrive in order, as on one connection.
//!
//! # Omitted
//!
//! - Files, caches and other events, since they do not affect the lock.
//! - `TryAcquire`, since it is either granted at once or changes nothing.
//! - Closing a session, since that is an expiry without lock-delay.
//! - The return of a client that has crashed or lost its session, since it would be a new client.
//! - Reading the queue at a stalled master, since that can only show nodes that have been deleted since.
//! - A `KeepAlive` that arrives after its client has sent another, since it only extends the lease at the master.

mod answers;
mod bounds;
mod catalogue;
mod cell;
mod client;
mod enabled;
mod failover;
mod history;
mod liveness;
mod lock;
mod mutants;
mod packed;
mod picture;
mod planted;
mod properties;
mod refinement;
mod resource;
mod scene;
mod sessions;
mod watches;

pub use catalogue::Bug;
pub use cell::{Cell, Command, Session};
pub use client::{Call, Phase, Watch, Wire};
pub use packed::{Checkpoints, Line};

use proofmark_model_parts::{Few, Map, guards};
use proofmark_model_problems::mutual_exclusion::Mode;
use proofmark_model_problems::replicated_log::Prefix;
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{Model, Property};

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is a feature that is there or not")]
pub struct LockService {
    /// Number of clients, at most [`MOST_CLIENTS`].
    pub clients: usize,
    /// Maximum number of requests of each client, at most [`MOST_ATTEMPTS`]; 0 is unlimited, without sequencers.
    pub attempts: u8,
    /// The session lease, in ticks. With 0, time is not modelled, and a session lasts until its client crashes.
    pub lease: u8,
    /// Drift bound: the number of ticks that a client's clock may lose during a lease.
    pub drift: u8,
    /// Whether clients open their sessions; otherwise the sessions exist from the start.
    pub opening: bool,
    /// Whether clients may also ask for shared mode.
    pub shared: bool,
    /// Whether a waiter watches its predecessor; otherwise the master notifies it.
    pub watch: bool,
    /// The resource that the lock protects.
    pub resource: Resource,
    /// Whether a request to the resource is lost if it has not arrived by the second tick; otherwise it may take any
    /// time.
    pub bounded: bool,
    /// Whether there is a lock-delay.
    pub lock_delay: bool,
    /// Whether every request that was ever sent to the master may arrive again.
    pub duplicates: bool,
    /// Maximum number of lost requests to the master and lost grants.
    pub losses: u8,
    /// Maximum number of clients that crash.
    pub crashes: usize,
    /// Maximum number of failovers, at most [`MOST_FAILOVERS`].
    pub failovers: u8,
    /// Whether the number of failovers is unlimited. Terms are not counted then.
    pub endless_failovers: bool,
    /// Whether the log has checkpoints of the session leases, from which a new master continues.
    pub checkpoints: bool,
    /// Whether the previous master keeps running after a failover, and masters have leases.
    pub stalled: bool,
    /// Maximum number of commands in the log; 0 if the log is not kept.
    pub commands: usize,
    /// The bug.
    pub bug: Option<Bug>,
}

/// The resource that the lock protects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resource {
    /// The resource is not modelled.
    None,
    /// A file server that executes every request.
    Trusting,
    /// A file server that checks sequencers.
    Sequencers,
}

/// Maximum number of clients.
pub const MOST_CLIENTS: usize = 3;
/// Maximum number of attempts of a client, unless they are unlimited.
pub const MOST_ATTEMPTS: u8 = 2;
/// Maximum number of failovers, unless they are unlimited.
pub const MOST_FAILOVERS: u8 = 2;
/// Duration of a master lease, in ticks. One tick would hide bugs: until the next tick, a stalled master grants no
/// longer leases than its successor has already assumed.
const MASTER_LEASE: u8 = 2;
/// Upper bound on the number of generations. Each attempt begins at most one.
const MOST_GENERATIONS: u8 = 7;

/// The variables: those of clients, messages in flight, the cell, its masters and the resource, and history.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// Phase of each client.
    pub phase: Map<Phase, u32>,
    /// Number of each client's current attempt.
    pub attempt: Map<u8, u32>,
    /// The attempts that ask for shared mode, indexed by [`attempt_of`].
    pub shared: Few,
    /// Remaining ticks of each client's local lease. At 0, its session is in jeopardy.
    pub lease: Map<u8, u32>,
    /// The sequencer that each client has received.
    pub known: Map<Option<u8>, u32>,
    /// Next step of a client that waits by a watch.
    pub watch: Map<Watch, u32>,
    /// Each client's `KeepAlive` in flight.
    pub call: Map<Call, u32>,
    /// Each client's request in flight to the master.
    pub wire: Map<Wire, u32>,
    /// The sequencer of the grant in flight to each client.
    pub grant: Map<Option<u8>, u32>,
    /// Clients with a notification in flight that their watched node is gone.
    pub fired: Few,
    /// Owner of the node that each client watches.
    pub watched: Map<Option<u8>, u32>,
    /// State that results from the committed commands.
    pub cell: Cell,
    /// The newest master's term.
    pub term: u8,
    /// The newest master's memory: the remaining ticks of each session's lease; `None` if it does not know the session.
    pub granted: Map<Option<u8>, u32>,
    /// The newest master's memory: the remaining ticks of the lock-delay.
    pub delay: u8,
    /// Remaining ticks of the newest master's own lease; 0 if masters have none.
    pub master_left: u8,
    /// The stalled master's memory: the remaining ticks of each session's lease.
    pub stalled: Map<Option<u8>, u32>,
    /// Remaining ticks of the stalled master's own lease.
    pub stalled_left: u8,
    /// The clients whose expiry the stalled master has forwarded to the newest one. Only a planted bug does that.
    pub revokes: Few,
    /// The sequencer of each client's request in flight to the resource.
    pub operation: Map<Option<u8>, u32>,
    /// The clients whose request to the resource was in flight at the last tick, if requests are bounded.
    pub aged: Few,
    /// The greatest sequencer that the resource has observed.
    pub seen: Option<u8>,
    /// History variable: the greatest sequencer of an exclusive holder that the resource has accepted.
    pub seen_exclusive: Option<u8>,
    /// History variable: the greatest sequencer of a shared holder that the resource has accepted.
    pub seen_shared: Option<u8>,
    /// History variable: whether the resource has accepted a request after one of a later, conflicting grant.
    pub crossed: bool,
    /// History variable: the greatest sequencer of any exclusive grant.
    pub last_exclusive: Option<u8>,
    /// History variable: the greatest sequencer of any shared grant.
    pub last_shared: Option<u8>,
    /// History variable: whether a holder's session has ended since the last tick.
    pub settling: bool,
    /// History variable: the clients that were granted the lock after a wait, and have not learned of it yet.
    pub served: Few,
    /// History variable: the clients that knowingly held the lock at the last failover, and have not renewed their
    /// lease since.
    pub inherited: Few,
    /// History variable: the clients that have held the lock since the last failover, and have a lease from the new
    /// master.
    pub carried: Few,
    /// Number of lost messages.
    pub lost: u8,
    /// The commands that were committed.
    pub log: Prefix,
    /// Number of those commands that each earlier master knew.
    pub knew: Map<u8, u32>,
}

/// Returns the index at which the mode of a client's attempt is kept.
pub const fn attempt_of(c: usize, attempt: u8) -> usize {
    c * MOST_ATTEMPTS as usize + (attempt.saturating_sub(1)) as usize
}

/// A master.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Master {
    /// The master of the newest term.
    Newest,
    /// The master of the previous term, which is still running.
    Stalled,
}

/// The actions. The first argument is a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A client sends a `KeepAlive`; the first one asks for a session.
    KeepAlive(usize),
    /// The request for a session arrives and is committed.
    OpenSession(usize),
    /// A master answers a `KeepAlive`.
    Answer(usize, Master),
    /// A client receives the answer to its `KeepAlive`.
    Renew(usize),
    /// A client is told that its session has ended.
    LearnEnd(usize),
    /// A client's grace period ends.
    GiveUp(usize),
    /// A client asks for the lock.
    Request(usize, Mode),
    /// A client cancels its request.
    Cancel(usize),
    /// A client releases the lock.
    Release(usize),
    /// A client sends its request again.
    Resend(usize),
    /// A request arrives at the master and is committed.
    Receive(usize),
    /// A duplicate of an attempt's request arrives.
    AcquireAgain(usize, u8),
    /// A duplicate of an attempt's release arrives.
    ReleaseAgain(usize, u8),
    /// A request is lost.
    LoseRequest(usize),
    /// A grant is lost.
    LoseGrant(usize),
    /// A grant arrives.
    LearnGrant(usize),
    /// A client looks up its predecessor, and sets a watch.
    Look(usize),
    /// A client sleeps until its watch fires.
    Sleep(usize),
    /// A client is notified that its watched node is gone.
    Notify(usize),
    /// A client learns that its release is committed.
    LearnRelease(usize),
    /// A master commits the end of a session whose lease has expired by its clock.
    Expire(usize, Master),
    /// The master commits the end of the lock-delay.
    EndDelay,
    /// The master commits how much of a session's lease is left.
    Checkpoint(usize),
    /// A request to the resource is sent.
    Operate(usize),
    /// The resource accepts a request.
    Accept(usize),
    /// The resource rejects a request whose sequencer is stale.
    Reject(usize),
    /// A tick of all clocks.
    Tick,
    /// The replicas renew the master's own lease.
    RenewMaster,
    /// A new master takes over.
    Failover,
    /// A client crashes.
    Crash(usize),
}

guards! {
    LockService, Never:
    /// The client has neither crashed nor lost its session.
    Alive = "alive",
    /// The client has never had a session.
    SessionNew = "session-new",
    /// The session of the `KeepAlive` is live.
    SessionLive = "session-live",
    /// The answering master's own lease is valid.
    MasterLease = "master-lease",
    /// A client is told that its session has ended only if it has.
    SessionEnded = "session-ended",
    /// If sequencers are not checked, the holder has no request in flight to the resource.
    OperationsAnswered = "operations-answered",
    /// The session that asks for the lock is live.
    SessionLiveToAcquire = "session-live-to-acquire",
    /// The attempt is later than all that the cell has handled.
    NewAttempt = "new-attempt",
    /// The release is not of an earlier attempt than the latest one.
    NotOlder = "not-older",
    /// A grant is in flight to the client.
    GrantOnItsWay = "grant-on-its-way",
    /// The node of the client that looks at the queue is still there.
    OwnNode = "own-node",
    /// The release has arrived, and the grant or request is gone.
    Released = "released",
    /// The session's lease has expired by the master's clock.
    LeaseOver = "lease-over",
    /// The command is of the newest term.
    NewestTerm = "newest-term",
    /// The master's clock says that the lock-delay is over.
    DelayOver = "delay-over",
    /// The previous master's own lease has expired.
    OldMasterLeaseOver = "old-master-lease-over",
    /// The client's lease is valid by its own clock.
    LeaseValid = "lease-valid",
    /// If sequencers are checked, the resource has seen none that is greater.
    SequencerCurrent = "sequencer-current",
}

impl LockService {
    #[inline]
    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::KeepAlive(c) => self.keep_alive(s, c),
            Action::OpenSession(c) => self.open_session(s, c),
            Action::Answer(c, Master::Newest) => self.answer(s, c),
            Action::Answer(c, Master::Stalled) => self.answer_as_stalled(s, c),
            Action::Renew(c) => Ok(self.renew(s, c)),
            Action::LearnEnd(c) => self.learn_end(s, c),
            Action::GiveUp(c) => Ok(Self::give_up(s, c)),
            Action::Request(c, mode) => Ok(self.request(s, c, mode)),
            Action::Cancel(c) => Ok(Self::cancel(s, c)),
            Action::Release(c) => self.release(s, c),
            Action::Resend(c) => Ok(Self::resend(s, c)),
            Action::Receive(c) => self.receive(s, c),
            Action::AcquireAgain(c, attempt) => self.handle_acquire(s, c, attempt),
            Action::ReleaseAgain(c, attempt) => self.handle_release(s, c, attempt),
            Action::LoseRequest(c) => Ok(self.lose_request(s, c)),
            Action::LoseGrant(c) => Ok(State { grant: s.grant.with(c, None), lost: s.lost + 1, ..*s }),
            Action::LearnGrant(c) => self.learn_grant(s, c),
            Action::Look(c) => self.look(s, c),
            Action::Sleep(c) => Ok(Self::sleep(s, c)),
            Action::Notify(c) => Ok(self.notify(s, c)),
            Action::LearnRelease(c) => self.learn_release(s, c),
            Action::Expire(c, master) => self.expire(s, c, master),
            Action::EndDelay => self.end_delay(s),
            Action::Checkpoint(c) => Ok(Self::checkpoint(s, c)),
            Action::Operate(c) => self.operate(s, c),
            Action::Accept(c) => self.accept(s, c),
            Action::Reject(c) => Ok(Self::remove_operation(s, c)),
            Action::Tick => Ok(self.tick(s)),
            Action::RenewMaster => Ok(Self::renew_master_lease(s)),
            Action::Failover => self.fail_over(s),
            Action::Crash(c) => Ok(self.crash(s, c)),
        }
    }
}

impl State {
    /// Returns the mode that a client's attempt requests.
    fn mode(&self, c: usize, attempt: u8) -> Mode {
        if self.shared.contains(attempt_of(c, attempt)) { Mode::Shared } else { Mode::Exclusive }
    }

    /// Whether the client believes that it holds the lock.
    fn believes(&self, c: usize) -> bool {
        self.phase.get(c) == Phase::Holding && self.lease.get(c) > 0
    }
}

impl Model for LockService {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let master_left = if self.stalled { MASTER_LEASE } else { 0 };
        let start = State { cell: Cell::start(self), master_left, ..State::default() };
        if self.opening {
            return vec![start];
        }
        let clients = 0..self.clients;
        vec![State {
            phase: clients.clone().map(|_| Phase::Idle).collect(),
            lease: clients.clone().map(|_| self.lease_at_client()).collect(),
            granted: clients.map(|_| Some(self.lease_at_master())).collect(),
            ..start
        }]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        for c in 0..self.clients {
            self.session_actions(s, c, actions);
            self.lock_actions(s, c, actions);
            if self.resource != Resource::None {
                self.resource_actions(s, c, actions);
            }
        }

        let crashed = s.phase.values(self.clients).filter(|phase| *phase == Phase::Crashed).count();
        if crashed < self.crashes {
            let may_crash = |&c: &usize| s.phase.get(c).is_alive() && s.phase.get(c) != Phase::Fresh;
            actions.extend((0..self.clients).filter(may_crash).map(Action::Crash));
        }

        if s.cell.delayed {
            actions.push(Action::EndDelay);
        }
        if self.stalled && s.master_left < MASTER_LEASE {
            actions.push(Action::RenewMaster);
        }
        if self.endless_failovers || s.term < self.failovers {
            actions.push(Action::Failover);
        }
        if self.lease > 0 {
            actions.push(Action::Tick);
        }

        actions.retain(|action| self.has_room(s, *action));
    }

    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok().map(State::without_ended_grants)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        properties::of_states(self)
    }
}

/// Returns the model as a row of a registry.
pub fn row() -> ModelEntry {
    ModelEntry::of::<LockService>()
}
