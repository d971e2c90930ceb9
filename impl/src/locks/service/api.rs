//! Requests and responses. The order of fields and variants is part of the wire format and of the log's format.

use crate::replicated::Bytes;
use serde::{Deserialize, Serialize};
use std::ops::RangeInclusive;
use std::sync::Arc;

/// A request of a client. Each can be repeated, also late and out of order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Request {
    /// Open a session. A repetition opens another, which expires unused.
    Open {
        /// A random number, which becomes part of the session's identifier.
        nonce: u64,
        /// The duration of its lease.
        lease_ms: u64,
    },
    /// Renew the lease of a session.
    KeepAlive(SessionId),
    /// End a session, and release its locks without a lock-delay.
    Close(SessionId),
    /// Ask for a lock. If the ticket is known, this only returns its state.
    Acquire(Ticket, Acquire),
    /// Release a lock, or leave its queue. If the `Acquire` arrives later, it has no effect.
    Release(Ticket),
    /// Replace the data of a lock that the ticket holds exclusively.
    Write {
        /// The ticket.
        ticket: Ticket,
        /// The number of the write, from 1. It has no effect after a write of this ticket with a greater one.
        number: u64,
        /// The data.
        data: Bytes,
    },
    /// Return the state of a lock.
    Read(Name),
    /// Return the state of a lock once it differs from this one.
    Watch(View),
}

/// The answer to a request.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Response {
    /// The session is open, and its lease has begun.
    Opened(SessionId),
    /// The lease is renewed, or the data is written.
    Done,
    /// The session has ended, or never existed.
    SessionEnded,
    /// The ticket holds the lock.
    Granted {
        /// The fencing token. Of two holders whose modes conflict, the later one has the greater.
        sequencer: u64,
        /// The data of the lock.
        data: Bytes,
    },
    /// The ticket still waits. Repeat the request to wait longer.
    Queued(Ticket),
    /// The ticket neither holds nor waits, and never will. To a write: the ticket does not hold the lock exclusively.
    Over,
    /// The service has reached a limit. The request has had no effect, and an `Acquire` is over.
    Full,
    /// The state of a lock.
    View(View),
    /// The watched lock is still in this state. Repeat the request to wait longer.
    Unchanged(View),
}

/// The name of a lock. Locks need not be created.
pub type Name = Arc<str>;

/// The identifier of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct SessionId {
    /// The number, which the service uses only once.
    pub number: u64,
    /// The client's random number. A cluster that was created again reuses numbers, but not these.
    pub nonce: u64,
}

/// The identifier of one attempt to get a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Ticket {
    /// The session.
    pub session: SessionId,
    /// A number below [`HANDLES`]. A handle has one attempt at a time, so the service remembers only its last one.
    pub handle: u16,
    /// The number of the attempt, from 1. It ends all earlier attempts of its handle.
    pub attempt: u64,
}

/// The parameters of an attempt.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Acquire {
    /// The lock.
    pub name: Name,
    /// The mode.
    pub mode: Mode,
    /// Whether it joins the queue if the lock is taken.
    pub waits: bool,
    /// The time for which nobody gets the lock if the session expires while it holds it.
    pub lock_delay_ms: u64,
}

/// The mode of a lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Mode {
    /// One holder.
    #[default]
    Exclusive,
    /// Any number of holders, with the same sequencer.
    Shared,
}

/// The state of a lock, as watchers see it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct View {
    /// The lock.
    pub name: Name,
    /// The holders, unless it is free.
    pub holders: Option<Holders>,
    /// The length of its queue.
    pub waiters: u64,
    /// Whether its lock-delay runs.
    pub is_delayed: bool,
    /// The data. It outlasts its writer.
    pub data: Bytes,
}

/// The holders of a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Holders {
    /// Their mode.
    pub mode: Mode,
    /// Their sequencer.
    pub sequencer: u64,
    /// Their number.
    pub count: u64,
}

impl Request {
    /// Returns whether the request can take an entry in the log.
    pub fn writes(&self) -> bool {
        !matches!(self, Self::Read(_) | Self::Watch(_))
    }

    /// Returns whether the master may hold the answer back, for [`WAIT_MS`].
    pub fn waits(&self) -> bool {
        matches!(self, Self::Acquire(_, Acquire { waits: true, .. }) | Self::Watch(_))
    }

    /// Checks the limits that do not depend on the state of the service.
    ///
    /// # Errors
    /// A text for the user.
    pub fn validate(&self) -> Result<(), String> {
        match self {
            Self::Open { lease_ms, .. } if !LEASE_MS.contains(lease_ms) => {
                Err("the lease must be between 100 ms and 1 hour".to_owned())
            }
            Self::Open { .. } | Self::KeepAlive(_) | Self::Close(_) => Ok(()),
            Self::Acquire(ticket, acquire) => ticket.validate().and(acquire.validate()),
            Self::Release(ticket) => ticket.validate(),
            Self::Write { ticket, data, .. } => ticket.validate().and(check_data(data)),
            Self::Read(name) => check_name(name),
            Self::Watch(view) => check_name(&view.name).and(check_data(&view.data)),
        }
    }
}

impl Ticket {
    fn validate(&self) -> Result<(), String> {
        if self.handle < HANDLES && self.attempt > 0 {
            return Ok(());
        }
        Err(format!("a ticket needs a handle below {HANDLES} and an attempt above 0"))
    }
}

impl Acquire {
    /// Checks the name and the lock-delay.
    ///
    /// # Errors
    /// A text for the user.
    pub fn validate(&self) -> Result<(), String> {
        if self.lock_delay_ms > LOCK_DELAY_MS {
            return Err("the lock-delay can be at most 1 minute".to_owned());
        }
        check_name(&self.name)
    }
}

/// Checks the size of a lock's data.
///
/// # Errors
/// A text for the user.
pub fn check_data(data: &[u8]) -> Result<(), String> {
    match data.len() {
        ..=DATA_BYTES => Ok(()),
        bytes => Err(format!("the data has {bytes} bytes; the limit is {DATA_BYTES}")),
    }
}

fn check_name(name: &str) -> Result<(), String> {
    match name.len() {
        0 => Err("the name of the lock is empty".to_owned()),
        1..=NAME_BYTES => Ok(()),
        bytes => Err(format!("the name of the lock has {bytes} bytes; the limit is {NAME_BYTES}")),
    }
}

/// The number of locks that a session can hold or wait for at a time.
pub const HANDLES: u16 = 1_024;
/// The time after which a waiter or a watcher gets an answer without news. It shows that the leader is alive.
pub const WAIT_MS: u64 = 500;
const LEASE_MS: RangeInclusive<u64> = 100..=3_600_000;
const LOCK_DELAY_MS: u64 = 60_000;
const NAME_BYTES: usize = 256;
const DATA_BYTES: usize = 1_024;
