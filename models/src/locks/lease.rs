//! A lock with a lease, on one server or on a majority of several (Redlock).
//!
//! # Sources
//!
//! - The algorithm is that of "Distributed Locks with Redis" in the Redis documentation.
//! - Leases are those of Gray and Cheriton, *Leases: An Efficient Fault-Tolerant Mechanism for Distributed File Cache
//!   Consistency* (SOSP 1989). A server counts a lease from its grant, and a client subtracts a bound on clock drift.
//!   As in Redlock, the client counts from its request.
//! - Kleppmann, *How to do distributed locking* (2016), shows that a lease does not protect the resource, but that
//!   sequencers do. He calls them fencing tokens.
//!
//! With sequencers, the model refines [`mutual_exclusion`](proofmark_model_problems::mutual_exclusion). The README
//! lists each rule with its function.
//!
//! # Time and messages
//!
//! - Time passes in ticks, and the state has the remaining ticks of each lease. The drift of a client's clock is chosen
//!   when a lease begins: a slow clock makes the lease last longer at the client.
//! - Each request has a unique number, which is the value of its key.
//! - A message to a server may be lost or late. Within a budget, it may also be duplicated.
//! - An operation reaches the resource before the next tick, unless the network delays it. Delays have a budget.
//! - Pauses have a budget too. They come at the worst moment, between the check of the lease and the operation.
//!
//! # Omitted
//!
//! - Pauses at other moments, since the client would check its lease afterwards.
//! - Fast clocks at clients and slow clocks at servers, since they only add to the safety margin.
//! - Clock jumps that are shorter than the lease, since they do the same harm later.
//! - Duplicated operations if there are no sequencers, since they do the same harm as delayed ones.
//! - A renewal that arrives after its client has sent another or has stopped, since it only makes the key last longer.
//! - The restart of a client, since it would return as a new client.

mod bounds;
mod catalogue;
mod clients;
mod faults;
mod mutants;
mod picture;
mod properties;
mod refinement;
mod resource;
mod scene;
mod servers;
mod watchdog;

pub use mutants::Bug;

use proofmark_model_parts::{Few, guards, mutate};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{Model, Property};
use zerocopy::{ByteHash, Immutable, IntoBytes};

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct LeaseLock {
    /// Number of clients, at most [`MOST_CLIENTS`].
    pub clients: usize,
    /// Number of servers, which is odd and at most [`MOST_SERVERS`]. A majority of them grants the lock.
    pub servers: usize,
    /// Time to live of a key, in ticks.
    pub ttl: u8,
    /// Drift bound: the number of ticks that a client's clock may lose during a lease.
    pub drift: u8,
    /// Maximum number of requests for the lock, at most [`MOST_REQUESTS`].
    pub requests: u8,
    /// Whether grants have sequencers, and the resource rejects stale ones.
    pub sequencer: bool,
    /// Whether a holder's watchdog renews its lease.
    pub watchdog: bool,
    /// Whether clients also read the resource; otherwise they only write.
    pub reads: bool,
    /// Storage of a server's keys.
    pub store: Store,
    /// Restart policy of a crashed server.
    pub comeback: Comeback,
    /// Clock by which a server expires keys.
    pub clock: Clock,
    /// Limits on faults and other events: see [`Spent`].
    pub budget: Spent,
    /// The bug.
    pub bug: Option<Bug>,
}

/// Storage of a server's keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Store {
    /// On disk, durable at once.
    Disk,
    /// In memory, so that a crash loses them.
    Memory,
}

/// Restart policy of a crashed server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comeback {
    /// The server may restart at any time.
    AnyTime,
    /// The server restarts after the duration of a lease.
    Late,
}

/// Clock by which a server expires keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Clock {
    /// A monotonic clock, which never jumps.
    Monotonic,
    /// The wall clock, which jumps when an operator or a program sets it.
    Wall,
}

/// Maximum number of clients.
pub const MOST_CLIENTS: usize = 3;
/// Maximum number of servers.
pub const MOST_SERVERS: usize = 5;
/// Maximum number of requests. Their generations and those of two duplicates fit into a [`Few`].
pub const MOST_REQUESTS: usize = 5;
/// Remaining time of a key that never expires, which only a planted bug creates.
pub const FOREVER: u8 = u8::MAX;

/// The variables.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ByteHash, IntoBytes, Immutable)]
#[repr(C)]
pub struct State {
    /// The clients.
    pub clients: [Client; MOST_CLIENTS],
    /// The key at each server.
    pub keys: [Key; MOST_SERVERS],
    /// The requests by their numbers, from 1, with their messages.
    pub requests: [Request; MOST_REQUESTS + 1],
    /// Number of requests so far.
    pub asked: u8,
    /// The server's counter, which gives the sequencers.
    pub counter: u8,
    /// State of the resource.
    pub resource: Resource,
    /// History variable: the number of times that a majority of the servers has granted a request.
    pub generations: u8,
    /// The servers that have crashed and not restarted.
    pub down: Few,
    /// Number of ticks until each server may restart.
    pub waits: [u8; MOST_SERVERS],
    /// Used part of each budget.
    pub spent: Spent,
}

/// A client.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ByteHash, IntoBytes, Immutable)]
#[repr(C)]
pub struct Client {
    /// Phase of the client.
    pub phase: Phase,
    /// Number of its request, or 0 if it has none.
    pub request: u8,
    /// Remaining ticks of its lease by its own clock, counted from its request.
    pub left: u8,
    /// Remaining ticks of the renewed lease that its watchdog has asked for.
    pub renewed: u8,
    /// Messages: the servers that have not yet received the renewal.
    pub renewing: Few,
    /// Messages: the servers that have renewed the lease.
    pub renewers: Few,
}

/// Phase of a client.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ByteHash, IntoBytes, Immutable)]
#[repr(u8)]
pub enum Phase {
    /// The client does not need the lock.
    #[default]
    Idle,
    /// The client has asked for the lock.
    Waiting,
    /// The client was granted the lock, and may use it while its lease is valid.
    Holding,
    /// The client was paused just before a write.
    PausedToWrite,
    /// The client was paused just before a read.
    PausedToRead,
    /// The client has crashed, and does not restart.
    Crashed,
}

/// A server's key: absent, or created for a request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ByteHash, IntoBytes, Immutable)]
#[repr(C)]
pub struct Key {
    /// The key's value, which is the number of a request; 0 if the key is absent.
    pub request: u8,
    /// Number of ticks until the key expires.
    pub left: u8,
}

/// A request and its messages. Messages between the client and the servers are never removed, so they may arrive late.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ByteHash, IntoBytes, Immutable)]
#[repr(C)]
pub struct Request {
    /// The requesting client.
    pub client: u8,
    /// Messages: the servers that have granted it.
    pub granted: Few,
    /// The sequencer of the grant; 0 is none.
    pub sequencer: u8,
    /// History variable: the request's position in the order of grants by a majority, from 1; 0 if no majority has
    /// granted it.
    pub generation: u8,
    /// Message: whether the client has asked the servers to delete the key.
    pub released: bool,
    /// Message: the operation in flight to the resource.
    pub operation: Operation,
    /// Whether the network has delayed the operation.
    pub held_up: bool,
}

/// An operation on the resource, or none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ByteHash, IntoBytes, Immutable)]
#[repr(u8)]
pub enum Operation {
    /// None.
    #[default]
    Nothing,
    /// A write.
    Write,
    /// A read.
    Read,
}

/// The resource that the lock protects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ByteHash, IntoBytes, Immutable)]
#[repr(C)]
pub struct Resource {
    /// The greatest sequencer that it has accepted; 0 is none.
    pub greatest: u8,
    /// History variable: the generation of the last operation that it accepted; 0 is none.
    pub last: u8,
    /// History variable: the generations of all operations that it has accepted.
    pub served: Few,
}

/// Number of occurrences of each event that has a budget.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ByteHash, IntoBytes, Immutable)]
#[repr(C)]
pub struct Spent {
    /// Number of pauses of clients.
    pub pauses: u8,
    /// Number of crashes of clients.
    pub crashes: u8,
    /// Number of crashes of servers.
    pub server_crashes: u8,
    /// Number of jumps of servers' clocks.
    pub jumps: u8,
    /// Number of duplicated messages.
    pub duplicates: u8,
    /// Number of operations to the resource that the network delayed.
    pub delays: u8,
}

/// A request: its client and its number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct By {
    /// The requesting client.
    pub client: usize,
    /// The request's number.
    pub request: usize,
}

/// The actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A client asks every server for the lock. Its clock will lose the given number of ticks during the lease.
    Ask(usize, u8),
    /// A server grants a request.
    Grant(usize, By),
    /// A server grants a duplicate of a request.
    GrantCopy(usize, By),
    /// A client learns that a majority of the servers has granted its request.
    Acquire(usize),
    /// A client stops waiting, and asks all servers to delete its key.
    GiveUp(usize),
    /// A client finds its lease valid and sends an operation to the resource.
    Operate(usize, Operation),
    /// A client finds its lease valid and is paused before it sends the operation.
    Pause(usize, Operation),
    /// A paused client resumes, and sends its operation.
    Resume(usize),
    /// A holder asks all servers to delete its key.
    Release(usize),
    /// A server deletes the key of a request.
    Delete(usize, By),
    /// A holder's watchdog asks for a renewal. Its clock will lose the given number of ticks during the new lease.
    Renew(usize, u8),
    /// A server resets the time to live of a client's key.
    Extend(usize, usize),
    /// A client learns that a majority of the servers has extended its key.
    Extended(usize),
    /// The resource executes the operation of a request.
    Accept(By),
    /// The resource executes an operation, and a delayed duplicate of it stays in flight.
    AcceptCopy(By),
    /// The resource rejects an operation whose sequencer is stale.
    Refuse(By),
    /// The network delays an operation.
    HoldUp(By),
    /// A client crashes.
    Crash(usize),
    /// A server crashes.
    CrashServer(usize),
    /// A server restarts.
    Restart(usize),
    /// The clock of a server jumps ahead.
    Jump(usize),
    /// A tick of time.
    Tick,
}

guards! {
    LeaseLock, Never:
    /// The requesting client is idle.
    Idle = "idle",
    /// The acquiring client has asked and is waiting.
    Waiting = "waiting",
    /// A majority of the servers has granted the request.
    MajorityGranted = "majority-granted",
    /// The client that gives up is waiting.
    StillWaiting = "still-waiting",
    /// The server has no key.
    KeyAbsent = "key-absent",
    /// The client that sends an operation holds the lock.
    HoldingToOperate = "holding-to-operate",
    /// The lease is valid by its holder's clock.
    LeaseValid = "lease-valid",
    /// The resuming client is paused.
    Paused = "paused",
    /// The releasing client holds the lock.
    HoldingToRelease = "holding-to-release",
    /// The holder's operations were answered, or its lease has expired.
    Answered = "answered",
    /// The key's value is that of the request which is released.
    OwnToDelete = "own-to-delete",
    /// The client whose watchdog renews holds the lock.
    HoldingToRenew = "holding-to-renew",
    /// The lease is still valid when the watchdog asks for a renewal.
    LeaseValidToRenew = "lease-valid-to-renew",
    /// The key's value is that of the request which is renewed.
    OwnToExtend = "own-to-extend",
    /// A majority of the servers has extended the key.
    MajorityExtended = "majority-extended",
    /// The lease is still valid when its holder learns of the renewal.
    RenewedInTime = "renewed-in-time",
    /// The sequencer is no smaller than the greatest that was accepted.
    NotTooSmall = "not-too-small",
    /// The sequencer is smaller than the greatest that was accepted.
    TooSmall = "too-small",
    /// The server is up.
    Up = "up",
    /// The restarting process is down.
    Down = "down",
    /// A server that restarts late has waited for the duration of a lease.
    WaitedOut = "waited-out",
}

impl LeaseLock {
    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::Ask(c, slow) => self.ask(s, c, slow),
            Action::Grant(i, by) => self.grant(s, i, by),
            Action::GrantCopy(i, by) => self.grant_duplicate(s, i, by),
            Action::Acquire(c) => self.acquire(s, c),
            Action::GiveUp(c) => self.give_up(s, c),
            Action::Operate(c, operation) => self.operate(s, c, operation),
            Action::Pause(c, operation) => self.pause(s, c, operation),
            Action::Resume(c) => self.resume(s, c),
            Action::Release(c) => self.release(s, c),
            Action::Delete(i, by) => self.delete(s, i, by),
            Action::Renew(c, slow) => self.renew(s, c, slow),
            Action::Extend(i, c) => self.extend(s, i, c),
            Action::Extended(c) => self.confirm_renewal(s, c),
            Action::Accept(by) => self.accept(s, by),
            Action::AcceptCopy(by) => self.accept_and_duplicate(s, by),
            Action::Refuse(by) => self.refuse(s, by),
            Action::HoldUp(by) => Ok(Self::delay(s, by)),
            Action::Crash(c) => Ok(Self::crash(s, c)),
            Action::CrashServer(i) => self.crash_server(s, i),
            Action::Restart(i) => self.restart(s, i),
            Action::Jump(i) => Ok(Self::jump(s, i)),
            Action::Tick => Ok(self.tick(s)),
        }
    }
}

impl Phase {
    /// Whether the client is paused.
    pub const fn is_paused(self) -> bool {
        matches!(self, Phase::PausedToWrite | Phase::PausedToRead)
    }
}

impl State {
    /// Returns the number of the client's request, if it has one.
    fn request(&self, c: usize) -> Option<usize> {
        match self.clients[c].request {
            0 => None,
            request => Some(request.into()),
        }
    }

    /// Returns all requests so far.
    fn all_requests(&self) -> impl Iterator<Item = By> {
        let requests = self.requests;
        (1..=usize::from(self.asked)).map(move |request| By { client: usize::from(requests[request].client), request })
    }
}

/// Candidate actions within the budgets.
impl LeaseLock {
    /// Lists the candidate actions of a client. It has at most one operation in flight.
    fn client_actions(&self, s: &State, c: usize, actions: &mut Vec<Action>) {
        let client = s.clients[c];
        let spent = &s.spent;
        let slow = 0..=self.drift;
        if s.asked < self.requests {
            actions.extend(slow.clone().map(|slow| Action::Ask(c, slow)));
        }
        actions.extend([Action::Acquire(c), Action::GiveUp(c), Action::Release(c)]);

        if s.request(c).is_none_or(|request| s.requests[request].operation == Operation::Nothing) {
            let operations = if self.reads { &[Operation::Write, Operation::Read][..] } else { &[Operation::Write] };
            actions.extend(operations.iter().map(|&operation| Action::Operate(c, operation)));
            if spent.pauses < self.budget.pauses {
                actions.extend(operations.iter().map(|&operation| Action::Pause(c, operation)));
            }
        }

        // Extension (watchdog): it asks for a renewal only if that would make the lease longer.
        if self.watchdog {
            let longer = slow.filter(|&slow| client.left.max(client.renewed) < self.validity_time(slow));
            actions.extend(longer.map(|slow| Action::Renew(c, slow)));
        }
        if self.renews() {
            actions.extend(client.renewing.iter().map(|i| Action::Extend(i, c)));
            actions.push(Action::Extended(c));
        }

        if spent.crashes < self.budget.crashes && client.phase != Phase::Crashed {
            actions.push(Action::Crash(c));
        }
    }

    fn server_actions(&self, s: &State, i: usize, actions: &mut Vec<Action>) {
        for by in s.all_requests() {
            let request = s.requests[by.request];
            if !request.granted.contains(i) {
                actions.push(Action::Grant(i, by));
            } else if s.spent.duplicates < self.budget.duplicates {
                actions.push(Action::GrantCopy(i, by));
            }
            if request.released {
                actions.push(Action::Delete(i, by));
            }
        }
    }

    /// Lists a server's crash, restart and clock jump.
    fn server_faults(&self, s: &State, i: usize, actions: &mut Vec<Action>) {
        if self.budget.server_crashes > 0 {
            if s.spent.server_crashes < self.budget.server_crashes {
                actions.push(Action::CrashServer(i));
            }
            actions.push(Action::Restart(i));
        }
        if s.spent.jumps < self.max_jumps() && s.keys[i].request > 0 {
            actions.push(Action::Jump(i));
        }
    }

    fn resource_actions(&self, s: &State, by: By, actions: &mut Vec<Action>) {
        let request = s.requests[by.request];
        if request.operation == Operation::Nothing {
            return;
        }
        actions.push(Action::Accept(by));
        if self.sequencer {
            if s.spent.duplicates < self.budget.duplicates {
                actions.push(Action::AcceptCopy(by));
            }
            actions.push(Action::Refuse(by));
        }
        if s.spent.delays < self.budget.delays && !request.held_up {
            actions.push(Action::HoldUp(by));
        }
    }

    /// Returns whether a client extends keys: by a watchdog, or by setting the time to live separately.
    fn renews(&self) -> bool {
        mutate!(self, ExpireApart => return true);
        self.watchdog
    }

    /// Returns the budget of clock jumps.
    fn max_jumps(&self) -> u8 {
        mutate!(self, WallClock if self.clock == Clock::Monotonic => return self.budget.jumps.max(1));
        match self.clock {
            Clock::Wall => self.budget.jumps,
            Clock::Monotonic => 0,
        }
    }
}

impl Model for LeaseLock {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        for c in 0..self.clients {
            self.client_actions(s, c, actions);
        }
        for i in 0..self.servers {
            self.server_actions(s, i, actions);
        }
        for by in s.all_requests() {
            self.resource_actions(s, by, actions);
        }

        // An operation reaches the resource before the next tick, unless the network has delayed it.
        let is_due = |request: Request| request.operation != Operation::Nothing && !request.held_up;
        if !s.all_requests().any(|by| is_due(s.requests[by.request])) {
            actions.push(Action::Tick);
        }

        // These actions are listed last, so that the search prefers counterexamples in which they happen late.
        if self.budget.pauses > 0 {
            actions.extend((0..self.clients).map(Action::Resume));
        }
        for i in 0..self.servers {
            self.server_faults(s, i, actions);
        }
    }

    #[inline]
    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        properties::of_states(self)
    }
}

/// Returns the model as a row of a registry.
pub fn row() -> ModelEntry {
    ModelEntry::of::<LeaseLock>()
}
