//! A client of the lock service. It sends and repeats the requests of its `Session`, and opens another if that is lost.

use super::Message;
use crate::nodes::host::now;
use fastrand::Rng;
use proofmark_core::Time;
use proofmark_impl::Planted;
use proofmark_impl::locks::service::{
    Acquire, Bug, Mode, Phase, Request, Response, Session, SessionId, Status, Ticket,
};
use proofmark_testing::nodes::{LockState, Start};
use std::collections::BTreeMap;
use std::mem;
use std::time::Duration;

pub(super) struct Client {
    pub(super) next_tick: Duration,
    start: Start,
    lease: Duration,
    planted: Planted<Bug>,

    session: Option<Session>,
    /// Earlier sessions. As in production, each is renewed for as long as it asks for that.
    lost: Vec<Session>,
    /// The application's request, until it releases the lock.
    wanted: Option<Acquire>,
    /// The attempt for that request.
    ticket: Option<Ticket>,
    /// The attempts whose requests may need to be repeated.
    unanswered: Vec<Ticket>,

    calls: BTreeMap<u64, Call>,
    /// The server that has answered since the last tick. Without one, requests go to all.
    leader: Option<usize>,
    outbox: Vec<(usize, Message)>,
}

struct Call {
    session: Option<SessionId>,
    sent: Time,
    request: Request,
}

impl Client {
    pub(super) fn new(start: Start, planted: Planted<Bug>) -> Self {
        let lease = if Rng::with_seed(start.run_seed).bool() { LONG_LEASE } else { SHORT_LEASE };
        Self {
            next_tick: start.clock.now() + lease / 4,
            start,
            lease,
            planted,
            session: None,
            lost: Vec::new(),
            wanted: None,
            ticket: None,
            unanswered: Vec::new(),
            calls: BTreeMap::new(),
            leader: None,
            outbox: Vec::new(),
        }
    }

    pub(super) fn acquire(&mut self, random: u64) {
        self.wanted = Some(Acquire {
            name: "lock".into(),
            mode: if random % 4 == 3 { Mode::Shared } else { Mode::Exclusive },
            waits: true,
            lock_delay_ms: if random % 3 == 2 { 200 } else { 0 },
        });
        self.open_if_needed();
    }

    /// Releases the lock, or cancels the wait for it.
    pub(super) fn release(&mut self) {
        self.wanted = None;
        if let (Some(session), Some(ticket)) = (&mut self.session, self.ticket.take()) {
            session.release(ticket);
            self.send_attempt(ticket);
        }
    }

    pub(super) fn state(&self) -> LockState {
        let Some(wanted) = &self.wanted else { return LockState::Idle };
        if let (Some(session), Some(ticket)) = (&self.session, self.ticket)
            && let Phase::Holding(sequencer) = *session.phase(ticket)
            && session.status(now(&self.start.clock)) == Status::Held
        {
            return match wanted.mode {
                Mode::Exclusive => LockState::Exclusive(Some(sequencer)),
                Mode::Shared => LockState::Shared(Some(sequencer)),
            };
        }
        LockState::Waiting
    }

    pub(super) fn receive(&mut self, server: usize, call: u64, response: &Response) {
        let Some(call) = self.calls.get(&call) else { return };
        self.leader = Some(server);
        match (&mut self.session, response) {
            // A repeated answer returns a session that is lost by now, and `tick` discards it again.
            (None, Response::Opened(id)) => {
                self.session = Some(Session::new(*id, call.sent, self.lease, self.lease / 2, self.planted));
            }
            (Some(session), _) if call.session == Some(session.id()) => {
                session.receive(now(&self.start.clock), call.sent, &call.request, response);
            }
            _ => {}
        }
    }

    pub(super) fn outgoing(&mut self) -> Vec<(usize, Message)> {
        if let (Some(session), Some(wanted), None) = (&mut self.session, &self.wanted, self.ticket)
            && let Some(ticket) = session.acquire(now(&self.start.clock), wanted.clone())
        {
            self.ticket = Some(ticket);
            self.send_attempt(ticket);
        }
        mem::take(&mut self.outbox)
    }

    pub(super) fn tick(&mut self) {
        let now = now(&self.start.clock);
        self.next_tick = self.start.clock.now() + self.lease / 4;
        if let Some(session) = self.session.take_if(|session| session.status(now) == Status::Lost) {
            self.lost.push(session);
            self.ticket = None;
            self.unanswered.clear();
        }
        self.open_if_needed();

        let due = self.lost.iter().chain(&self.session).filter(|session| session.next_renewal() <= now);
        let renewals: Vec<_> = due.filter_map(|session| Some((session.id(), session.keep_alive(now)?))).collect();
        for (session, request) in renewals {
            self.send(Some(session), request);
        }
        for ticket in mem::take(&mut self.unanswered) {
            self.send_attempt(ticket);
        }
        self.leader = None;
    }

    fn open_if_needed(&mut self) {
        if self.session.is_none() && self.wanted.is_some() {
            self.send(None, Request::Open { nonce: self.start.id as u64, lease_ms: self.lease.as_millis() as u64 });
        }
    }

    fn send_attempt(&mut self, ticket: Ticket) {
        let Some(session) = &mut self.session else { return };
        let Some(request) = session.request(now(&self.start.clock), ticket) else { return };
        self.send(Some(ticket.session), request);
        if !self.unanswered.contains(&ticket) {
            self.unanswered.push(ticket);
        }
    }

    fn send(&mut self, session: Option<SessionId>, request: Request) {
        // No other client has this number, and no other start of this one.
        let call = (self.calls.len() as u64 * 1000 + self.start.restarts) * 10 + self.start.id as u64;
        for server in self.leader.map_or(0..self.start.nodes, |leader| leader..leader + 1) {
            self.outbox.push((server, Message::Request { call, request: request.clone() }));
        }
        self.calls.insert(call, Call { session, sent: now(&self.start.clock), request });
    }
}

const SHORT_LEASE: Duration = Duration::from_millis(800);
/// The master commits checkpoints only for leases of more than a second.
pub(super) const LONG_LEASE: Duration = Duration::from_millis(1600);
