//! A client's view of its session.

use super::{Acquire, Bug, HANDLES, Request, Response, SessionId, Ticket};
use crate::Planted;
use proofmark_core::Time;
use std::time::Duration;

/// A client's session. Its driver sends the requests that it returns, repeats them, and passes the answers to
/// [`Self::receive`]. All times are by the client's clock, which must keep running while the client is paused.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Session {
    id: SessionId,
    lease: Duration,
    grace: Duration,
    /// The time at which the latest confirmed renewal was sent.
    renewed: Time,
    has_ended: bool,
    /// The latest attempt of each handle.
    handles: Vec<(u64, Phase)>,
    planted: Planted<Bug>,
}

/// The state of a session's lease, and so of its locks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Status {
    /// The lease has not expired, so nobody else has a conflicting lock.
    Held,
    /// The lease may have expired. Do not use the lock. It is held again if a renewal succeeds in the grace period.
    Jeopardy,
    /// The session has ended, or the grace period is over. This is final.
    Lost,
}

/// The progress of an attempt.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Phase {
    /// It has asked for the lock.
    Waiting(Acquire),
    /// It was granted the lock, with this sequencer.
    Holding(u64),
    /// It has asked for a release.
    Releasing,
    /// The service has confirmed that it is over.
    Over,
}

impl Session {
    /// Returns the session that an `Open` has returned, which was sent at `sent`.
    pub fn new(id: SessionId, sent: Time, lease: Duration, grace: Duration, planted: Planted<Bug>) -> Self {
        Self { id, lease, grace, renewed: sent, has_ended: false, handles: Vec::new(), planted }
    }

    /// Returns the identifier.
    pub fn id(&self) -> SessionId {
        self.id
    }

    /// Returns the state of the lease.
    pub fn status(&self, now: Time) -> Status {
        let mut is_safe = now < self.safe_until();
        mutate!(self, WaitsToBeTold => is_safe = true);
        if self.has_ended {
            Status::Lost
        } else if is_safe {
            Status::Held
        } else if now < self.safe_until() + self.grace {
            Status::Jeopardy
        } else {
            Status::Lost
        }
    }

    /// Returns the time at which jeopardy begins. The client relies on four fifths of the lease, counted from when it
    /// sent the renewal. So the leader's clock may run up to 25 % faster than its own.
    pub fn safe_until(&self) -> Time {
        let mut safe = self.lease * 4 / 5;
        mutate!(self, NoDriftMargin => safe = self.lease);
        self.renewed + safe
    }

    /// Returns the time at which the next renewal is due.
    pub fn next_renewal(&self) -> Time {
        self.renewed + self.lease / 4
    }

    /// Returns a renewal, unless the session is lost.
    pub fn keep_alive(&self, now: Time) -> Option<Request> {
        let mut renews = self.status(now) != Status::Lost;
        mutate!(self, RenewsLostSession => renews = true);
        renews.then_some(Request::KeepAlive(self.id))
    }

    /// Gives up the session and its locks, and returns the request that tells the service.
    pub fn close(&mut self) -> Request {
        self.has_ended = true;
        Request::Close(self.id)
    }

    /// Begins an attempt. Returns `None` unless the lease is held and a handle is free.
    pub fn acquire(&mut self, now: Time, acquire: Acquire) -> Option<Ticket> {
        let handle = self.handles.iter().position(|(_, phase)| *phase == Phase::Over).unwrap_or(self.handles.len());
        if self.status(now) != Status::Held || handle == usize::from(HANDLES) {
            return None;
        }
        self.handles.resize(self.handles.len().max(handle + 1), (0, Phase::Over));
        let attempt = self.handles[handle].0 + 1;
        self.handles[handle] = (attempt, Phase::Waiting(acquire));
        Some(Ticket { session: self.id, handle: handle as u16, attempt })
    }

    /// Begins to release a lock, or to cancel a wait.
    pub fn release(&mut self, ticket: Ticket) {
        if *self.phase(ticket) != Phase::Over {
            self.set_phase(ticket, Phase::Releasing);
        }
    }

    /// Returns the progress of an attempt.
    pub fn phase(&self, ticket: Ticket) -> &Phase {
        match self.handles.get(usize::from(ticket.handle)) {
            Some((attempt, phase)) if *attempt == ticket.attempt => phase,
            _ => &Phase::Over,
        }
    }

    /// Returns the request to send for an attempt, for the first time or again. Returns `None` if it needs no answer.
    pub fn request(&mut self, now: Time, ticket: Ticket) -> Option<Request> {
        match self.phase(ticket) {
            _ if self.status(now) == Status::Lost => None,
            Phase::Waiting(acquire) => Some(Request::Acquire(ticket, acquire.clone())),
            Phase::Releasing => {
                mutate!(self, ReleaseSentOnce => self.set_phase(ticket, Phase::Over));
                Some(Request::Release(ticket))
            }
            Phase::Holding(_) | Phase::Over => None,
        }
    }

    /// Takes the answer to a request that was first sent at `sent`. Answers may be late, repeated and out of order.
    pub fn receive(&mut self, now: Time, mut sent: Time, request: &Request, response: &Response) {
        self.has_ended |= self.status(now) == Status::Lost || *response == Response::SessionEnded;
        match (request, response) {
            (Request::KeepAlive(_), Response::Done) => {
                mutate!(self, CountsFromAnswer => sent = now);
                self.renewed = self.renewed.max(sent);
            }
            (Request::Acquire(ticket, _), _) => self.receive_verdict(*ticket, response),
            (Request::Release(ticket), Response::Over) if *self.phase(*ticket) == Phase::Releasing => {
                self.set_phase(*ticket, Phase::Over);
            }
            _ => {}
        }
    }

    fn receive_verdict(&mut self, mut ticket: Ticket, response: &Response) {
        mutate!(self, TakesStaleGrant => ticket.attempt = self.handles[usize::from(ticket.handle)].0);
        match (self.phase(ticket), response) {
            (Phase::Waiting(_), Response::Granted { sequencer, .. }) => {
                self.set_phase(ticket, Phase::Holding(*sequencer));
            }
            (Phase::Waiting(_), Response::Over | Response::Full) => self.set_phase(ticket, Phase::Over),
            _ => {}
        }
    }

    fn set_phase(&mut self, ticket: Ticket, phase: Phase) {
        self.handles[usize::from(ticket.handle)].1 = phase;
    }
}
