//! One core that contains the service, its clients and a fenced resource. Its requests are the events of their
//! environment, such as the arrival of a message or a tick of the clock.
//!
//! Like the model, it assumes a correct log: a command is committed and applied in one step. A tick is a second.

use proofmark_core::{Core, Effects, Input, Never, Time};
use proofmark_impl::Planted;
use proofmark_impl::locks::fence::Mark;
use proofmark_impl::locks::service::{
    Acquire, Bug, Command, Locks, Master, Mode, Phase, Request, Response, Session, Status, Subject, Ticket,
};
use proofmark_impl::replicated::StateMachine;
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct World {
    pub(crate) config: Config,
    pub(crate) now: Time,
    pub(crate) clients: Vec<Client>,
    pub(crate) locks: Locks,
    pub(crate) master: Master,
    pub(crate) fence: Mark,
    /// The last write that the fence has admitted.
    last_write: Option<Write>,
    /// Whether the fence has ever admitted a write that must not follow the previous one.
    pub(crate) has_crossed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[expect(clippy::struct_excessive_bools, reason = "each switches a feature on or off")]
pub(crate) struct Config {
    pub(crate) clients: usize,
    pub(crate) attempts: u8,
    pub(crate) lease: u8,
    pub(crate) shared: bool,
    pub(crate) fenced: bool,
    pub(crate) lock_delay: bool,
    pub(crate) duplicates: bool,
    pub(crate) failovers: bool,
    pub(crate) planted: Planted<Bug>,
}

/// A client, and the messages in flight from and to it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Client {
    pub(crate) session: Session,
    /// The client's attempts so far.
    pub(crate) attempts: Vec<(Ticket, Mode)>,
    /// The client's `KeepAlive`: when it was sent, and whether it has been answered.
    pub(crate) keep_alive: Option<(Time, bool)>,
    pub(crate) request: Option<Request>,
    /// A grant: the number of the attempt, and the sequencer.
    pub(crate) grant: Option<(u64, u64)>,
    pub(crate) write: Option<Write>,
}

/// A write to the resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Write {
    client: usize,
    attempt: u64,
    mode: Mode,
    pub(crate) sequencer: u64,
}

/// An event of the environment. The first field, if any, is the client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Event {
    SendKeepAlive(usize),
    /// The `KeepAlive` is committed, followed by any expiry or checkpoint that the master was about to propose.
    CommitKeepAlive(usize),
    ReceiveRenewal(usize),
    /// The client learns that its session has ended.
    ReceiveEnd(usize),
    Acquire(usize, Mode),
    /// The client releases the lock, or cancels its wait.
    Release(usize),
    Resend(usize),
    /// The client's request is committed and applied.
    Commit(usize),
    /// The requests of all clients are committed in one batch.
    CommitAll,
    /// The `Acquire` of an attempt is committed again.
    RepeatAcquire(usize, u8),
    RepeatRelease(usize, u8),
    LoseRequest(usize),
    LoseGrant(usize),
    ReceiveGrant(usize),
    /// The client learns that its release has taken effect.
    ReceiveRelease(usize),
    /// The master's expiry or checkpoint of the session is committed.
    CountDown(usize),
    EndDelay,
    SendWrite(usize),
    /// The write reaches the fence.
    DeliverWrite(usize),
    Tick,
    Failover,
}

impl Core for World {
    type Config = Config;
    type Message = Never;
    type Record = Never;
    type Request = Event;
    /// A write that the fence has admitted.
    type Reply = Write;
    type Timer = Never;

    fn recover(&config: &Config, _: &[Never]) -> (Self, Effects<Self>) {
        let now = Time::default();
        let lease = TICK * config.lease.into();
        let mut locks = Locks::new(config.planted);
        let mut master = Master::new(now, &locks, config.planted);

        let open = |_| {
            let response = locks.execute(&Request::Open { nonce: 0, lease_ms: lease.as_millis() as u64 });
            let Response::Opened(id) = response else { panic!("opening a session has returned {response:?}") };
            let session = Session::new(id, now, lease, GRACE, config.planted);
            Client { session, attempts: Vec::new(), keep_alive: None, request: None, grant: None, write: None }
        };
        let clients = (0..config.clients).map(open).collect();
        master.observe(now, &locks);

        let fence = Mark::default().with_planted(config.planted);
        (Self { config, now, clients, locks, master, fence, last_write: None, has_crossed: false }, Effects::none())
    }

    fn step(&mut self, _: Time, input: Input<Self>) -> Effects<Self> {
        let Input::Request(event) = input;
        let was_alive: Vec<_> = (0..self.clients.len()).map(|c| self.is_alive(c)).collect();
        let admitted = if self.allows(event) { self.apply(event) } else { None };

        for (c, was_alive) in was_alive.into_iter().enumerate() {
            self.drop_useless_messages(c, was_alive);
        }

        match admitted {
            Some(write) => Effects::none().reply(write),
            None => Effects::none(),
        }
    }
}

impl Event {
    /// Returns whether simulated runs choose the event rarely. Ticks and faults are rare so that clients make progress.
    /// Releases and deliveries of writes are rare so that locks stay held and writes arrive late.
    pub(crate) fn is_rare(self) -> bool {
        let is_fault = matches!(
            self,
            Self::LoseRequest(_) | Self::LoseGrant(_) | Self::RepeatAcquire(..) | Self::RepeatRelease(..)
        );
        is_fault || matches!(self, Self::Tick | Self::Failover | Self::Release(_) | Self::DeliverWrite(_))
    }
}

impl Config {
    /// Returns all events, whether or not they are possible.
    pub(crate) fn events(self) -> Vec<Event> {
        use Event as E;
        let mut events = vec![E::CommitAll, E::EndDelay, E::Tick, E::Failover];
        for c in 0..self.clients {
            let renewals = [E::SendKeepAlive, E::CommitKeepAlive, E::ReceiveRenewal, E::ReceiveEnd, E::CountDown];
            let requests = [E::Release, E::Resend, E::Commit, E::LoseRequest, E::LoseGrant, E::ReceiveGrant];
            let others = [E::ReceiveRelease, E::SendWrite, E::DeliverWrite];
            events.extend(renewals.iter().chain(&requests).chain(&others).map(|event| event(c)));
            events.extend([Mode::Exclusive, Mode::Shared].map(|mode| E::Acquire(c, mode)));
            events.extend((1..=self.attempts).flat_map(|n| [E::RepeatAcquire(c, n), E::RepeatRelease(c, n)]));
        }
        events
    }
}

impl World {
    /// Returns whether an event is possible. The code under test decides its effect.
    pub(crate) fn allows(&self, event: Event) -> bool {
        let config = self.config;
        let client = |c: usize| &self.clients[c];
        let is_alive = |c| self.is_alive(c);
        let phase = |c| if is_alive(c) { Some(client(c).phase()) } else { None };

        match event {
            Event::SendKeepAlive(c) => client(c).keep_alive.is_none() && client(c).session.next_renewal() <= self.now,
            Event::CommitKeepAlive(c) => matches!(client(c).keep_alive, Some((_, false))),
            Event::ReceiveRenewal(c) => is_alive(c) && matches!(client(c).keep_alive, Some((_, true))),
            Event::ReceiveEnd(c) => is_alive(c) && !self.locks.is_open(client(c).session.id()),
            Event::Acquire(c, mode) => {
                let has_attempts = client(c).attempts.len() < config.attempts.into();
                phase(c) == Some(&Phase::Over) && has_attempts && (config.shared || mode == Mode::Exclusive)
            }
            Event::Release(c) => matches!(phase(c), Some(Phase::Waiting(_) | Phase::Holding(_))),
            Event::Resend(c) => {
                client(c).request.is_none() && matches!(phase(c), Some(Phase::Waiting(_) | Phase::Releasing))
            }
            Event::Commit(c) | Event::LoseRequest(c) => client(c).request.is_some(),
            Event::CommitAll => self.clients.iter().filter(|client| client.request.is_some()).count() > 1,
            Event::RepeatAcquire(c, attempt) => config.duplicates && usize::from(attempt) <= client(c).attempts.len(),
            Event::RepeatRelease(c, attempt) => {
                // The latest attempt has a release to repeat only once the client has begun to release it.
                let is_released = matches!(phase(c), Some(Phase::Releasing | Phase::Over));
                config.duplicates && usize::from(attempt) < client(c).attempts.len() + usize::from(is_released)
            }
            Event::LoseGrant(c) | Event::ReceiveGrant(c) => client(c).grant.is_some(),
            Event::ReceiveRelease(c) => phase(c) == Some(&Phase::Releasing),
            Event::CountDown(c) => !self.due(&client(c).subject()).is_empty(),
            Event::EndDelay => !self.due(&Subject::Delay(NAME.into())).is_empty(),
            Event::SendWrite(c) => {
                config.fenced && client(c).write.is_none() && matches!(phase(c), Some(Phase::Holding(_)))
            }
            Event::DeliverWrite(c) => client(c).write.is_some(),
            Event::Tick => true,
            Event::Failover => config.failovers,
        }
    }

    /// Returns the number of messages in flight.
    pub(crate) fn messages(&self) -> usize {
        let in_flight = |client: &Client| {
            [client.keep_alive.is_some(), client.request.is_some(), client.grant.is_some(), client.write.is_some()]
        };
        self.clients.iter().flat_map(in_flight).filter(|is_present| *is_present).count()
    }

    fn is_alive(&self, c: usize) -> bool {
        self.clients[c].session.status(self.now) != Status::Lost
    }

    /// Applies an event, and returns the write that the fence has admitted, if any.
    fn apply(&mut self, event: Event) -> Option<Write> {
        let now = self.now;
        match event {
            Event::SendKeepAlive(c) => {
                self.clients[c].keep_alive = self.clients[c].session.keep_alive(now).map(|_| (now, false));
            }
            Event::CommitKeepAlive(c) => self.commit_keep_alive(c),
            Event::ReceiveRenewal(c) => {
                let client = &mut self.clients[c];
                let (sent, _) = client.keep_alive.take()?;
                client.session.receive(now, sent, &Request::KeepAlive(client.session.id()), &Response::Done);
            }
            Event::ReceiveEnd(c) => self.query(c, &Request::KeepAlive(self.clients[c].session.id())),
            Event::Acquire(c, mode) => {
                let ticket = self.clients[c].session.acquire(now, acquire(self.config, mode))?;
                self.clients[c].attempts.push((ticket, mode));
                self.clients[c].send(now);
            }
            Event::Release(c) => {
                let ticket = self.clients[c].ticket()?;
                self.clients[c].session.release(ticket);
                self.clients[c].send(now);
            }
            Event::Resend(c) => self.clients[c].send(now),
            Event::Commit(c) => self.commit_requests(c..c + 1),
            Event::CommitAll => self.commit_requests(0..self.clients.len()),
            Event::RepeatAcquire(c, attempt) => self.commit(vec![(c, self.acquire_request(c, attempt.into()))], &[]),
            Event::RepeatRelease(c, attempt) => {
                self.commit(vec![(c, Request::Release(self.clients[c].attempts[usize::from(attempt) - 1].0))], &[]);
            }
            Event::LoseRequest(c) => self.clients[c].request = None,
            Event::LoseGrant(c) => self.clients[c].grant = None,
            Event::ReceiveGrant(c) => {
                let (attempt, sequencer) = self.clients[c].grant.take()?;
                let request = self.acquire_request(c, attempt);
                let response = Response::Granted { sequencer, data: Vec::new().into() };
                self.clients[c].session.receive(now, now, &request, &response);
            }
            Event::ReceiveRelease(c) => self.query(c, &Request::Release(self.clients[c].ticket()?)),
            Event::CountDown(c) => self.commit(Vec::new(), &self.due(&self.clients[c].subject())),
            Event::EndDelay => self.commit(Vec::new(), &self.due(&Subject::Delay(NAME.into()))),
            Event::SendWrite(c) => self.clients[c].write = self.clients[c].next_write(c, now),
            Event::DeliverWrite(c) => return self.deliver_write(c),
            Event::Tick => {
                self.now = now + TICK;
                let answers = self.master.end_waits(self.now, &self.locks);
                self.send_answers(answers);
            }
            Event::Failover => self.master = Master::new(now, &self.locks, self.config.planted),
        }
        None
    }

    fn commit_keep_alive(&mut self, c: usize) {
        let client = &self.clients[c];
        let due = self.due(&client.subject());
        if self.locks.execute(&Request::KeepAlive(client.session.id())) == Response::Done {
            self.clients[c].keep_alive = client.keep_alive.map(|(sent, _)| (sent, true));
        }
        self.commit(Vec::new(), &due);
    }

    fn commit_requests(&mut self, clients: std::ops::Range<usize>) {
        let requests = clients.filter_map(|c| Some((c, self.clients[c].request.take()?))).collect();
        self.commit(requests, &[]);
    }

    /// Applies a batch of clients' requests and the master's commands, and then lets the master react, as a real node
    /// does. The ID of each call is the number of its client.
    fn commit(&mut self, requests: Vec<(usize, Request)>, commands: &[Command]) {
        let responses: Vec<_> = requests.into_iter().map(|(c, request)| (c, self.locks.execute(&request))).collect();
        for command in commands {
            self.locks.apply(command);
        }

        let answer = |(c, response)| self.master.answer(self.now, c as u64, response, &self.locks);
        let mut answers: Vec<_> = responses.into_iter().filter_map(answer).collect();
        answers.extend(self.master.observe(self.now, &self.locks));
        self.send_answers(answers);
    }

    /// Sends the grants. Other answers change nothing, or have events of their own.
    fn send_answers(&mut self, answers: Vec<(u64, Response)>) {
        for (call, response) in answers {
            let client = &mut self.clients[call as usize];
            if let (Response::Granted { sequencer, .. }, Some(ticket)) = (response, client.ticket()) {
                client.grant = Some((self.locks.latest_attempt(ticket), sequencer));
            }
        }
    }

    /// Lets a client repeat a request that changes nothing, and receive the answer.
    fn query(&mut self, c: usize, request: &Request) {
        if let Some(response) = self.locks.answer(request) {
            self.clients[c].session.receive(self.now, self.now, request, &response);
        }
    }

    /// Returns the commands that the master would now propose for a countdown. It can propose them again, as if the
    /// first proposal were lost.
    fn due(&self, subject: &Subject) -> Vec<Command> {
        let Some((number, _)) = self.locks.countdown(subject) else { return Vec::new() };
        if self.master.next_deadline().is_none_or(|next| next > self.now) {
            return Vec::new();
        }

        let mut commands = self.master.clone().due(self.now, &self.locks);
        commands.retain(|command| match command {
            Command::Expire(countdown) | Command::Checkpoint { countdown, .. } => *countdown == number,
            Command::Client(Request::Close(id)) => *subject == Subject::Session(id.number),
            _ => false,
        });
        commands
    }

    fn deliver_write(&mut self, c: usize) -> Option<Write> {
        let write = self.clients[c].write.take()?;
        self.fence.admit(write.sequencer).ok()?;

        if let Some(previous) = self.last_write.replace(write) {
            self.has_crossed |= !write.may_follow(previous);
        }
        Some(write)
    }

    /// Drops a client's messages that can have no effect, and that the model does not represent.
    fn drop_useless_messages(&mut self, c: usize, was_alive: bool) {
        let is_lost = !self.is_alive(c);
        let lease = TICK * self.config.lease.into();
        let client = &mut self.clients[c];

        // A `KeepAlive` that is as old as a lease cannot extend it. Its answer is dropped when the session is lost.
        if let Some((sent, is_answered)) = client.keep_alive {
            let is_too_old = self.now - sent >= lease;
            let is_just_lost = was_alive && is_lost;
            if is_too_old || (is_just_lost && is_answered) {
                client.keep_alive = None;
            }
        }

        // With `duplicates`, a grant that is no longer awaited stays, so that it can arrive during a later attempt.
        if is_lost || (!self.config.duplicates && client.awaited_grant().is_none()) {
            client.grant = None;
        }
    }

    fn acquire_request(&self, c: usize, attempt: u64) -> Request {
        let (ticket, mode) = self.clients[c].attempts[attempt as usize - 1];
        Request::Acquire(ticket, acquire(self.config, mode))
    }
}

impl Client {
    pub(crate) fn ticket(&self) -> Option<Ticket> {
        self.attempts.last().map(|(ticket, _)| *ticket)
    }

    pub(crate) fn phase(&self) -> &Phase {
        self.ticket().map_or(&Phase::Over, |ticket| self.session.phase(ticket))
    }

    pub(crate) fn subject(&self) -> Subject {
        Subject::Session(self.session.id().number)
    }

    /// Returns the sequencer of the grant in flight, if it is for the attempt that waits.
    pub(crate) fn awaited_grant(&self) -> Option<u64> {
        let (attempt, sequencer) = self.grant?;
        (attempt == self.attempts.len() as u64 && matches!(self.phase(), Phase::Waiting(_))).then_some(sequencer)
    }

    /// Returns the mode and the sequencer, if the client believes that it holds the lock.
    pub(crate) fn held_lock(&self, now: Time) -> Option<(Mode, u64)> {
        let (Phase::Holding(sequencer), Status::Held) = (self.phase(), self.session.status(now)) else { return None };
        self.attempts.last().map(|(_, mode)| (*mode, *sequencer))
    }

    fn next_write(&self, client: usize, now: Time) -> Option<Write> {
        let (mode, sequencer) = self.held_lock(now)?;
        Some(Write { client, attempt: self.attempts.len() as u64, mode, sequencer })
    }

    fn send(&mut self, now: Time) {
        self.request = self.ticket().and_then(|ticket| self.session.request(now, ticket));
    }
}

impl Write {
    /// Returns whether this write is by an earlier write's holder, by a later holder, or by one that shares the lock.
    pub(crate) fn may_follow(self, earlier: Self) -> bool {
        let are_shared = self.mode == Mode::Shared && earlier.mode == Mode::Shared;
        self == earlier || self.sequencer > earlier.sequencer || self.sequencer == earlier.sequencer && are_shared
    }
}

fn acquire(config: Config, mode: Mode) -> Acquire {
    let lock_delay_ms = if config.lock_delay { TICK.as_millis() as u64 } else { 0 };
    Acquire { name: NAME.into(), mode, waits: true, lock_delay_ms }
}

/// The only lock.
pub(crate) const NAME: &str = "lock";
pub(crate) const TICK: Duration = Duration::from_secs(1);
/// The grace period. It is shorter than a tick, so a client in jeopardy gives up at the next one.
const GRACE: Duration = Duration::from_millis(500);
