//! The service, its clients and a fenced resource as one core, whose requests are all that can happen to them.
//!
//! Like the model, it assumes the log: a command is committed and applied in one step. A tick is a second.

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
    /// Whether it has admitted one that must not follow the one before.
    pub(crate) has_crossed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[expect(clippy::struct_excessive_bools, reason = "each is a feature that is there or not")]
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

/// A client, and the messages on their way from and to it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Client {
    pub(crate) session: Session,
    /// Its attempts so far.
    pub(crate) attempts: Vec<(Ticket, Mode)>,
    /// Its `KeepAlive`: when it was sent, and whether it has been answered.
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

/// An event. The first number is that of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Event {
    SendKeepAlive(usize),
    /// The `KeepAlive` is committed, and after it whatever the master was about to propose for the session.
    CommitKeepAlive(usize),
    ReceiveRenewal(usize),
    /// The client learns that its session has ended.
    ReceiveEnd(usize),
    Acquire(usize, Mode),
    /// The client releases the lock, or cancels its wait.
    Release(usize),
    Resend(usize),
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
        let (now, mut locks, lease) = (Time::default(), Locks::new(config.planted), TICK * config.lease.into());
        let mut master = Master::new(now, &locks, config.planted);
        let open = |_| {
            let response = locks.execute(&Request::Open { nonce: 0, lease_ms: lease.as_millis() as u64 });
            let Response::Opened(id) = response else { panic!("no session: {response:?}") };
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
        let admitted = self.allows(event).then(|| self.take(event)).flatten();
        (0..).zip(was_alive).for_each(|(c, was_alive)| self.drop_useless_messages(c, was_alive));
        admitted.map(|write| Effects::none().reply(write)).unwrap_or_default()
    }
}

impl Event {
    /// Returns whether it is a tick, a fault, or the end of something that should last a while.
    pub(crate) fn is_rare(self) -> bool {
        let is_fault = matches!(
            self,
            Self::LoseRequest(_) | Self::LoseGrant(_) | Self::RepeatAcquire(..) | Self::RepeatRelease(..)
        );
        is_fault || matches!(self, Self::Tick | Self::Failover | Self::Release(_) | Self::DeliverWrite(_))
    }
}

impl Config {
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
    /// Returns whether the environment can bring an event about. The code under test decides what comes of it.
    pub(crate) fn allows(&self, event: Event) -> bool {
        let (config, of) = (self.config, |c: usize| &self.clients[c]);
        let is_alive = |c| self.is_alive(c);
        let phase = |c| is_alive(c).then(|| of(c).phase());
        match event {
            Event::SendKeepAlive(c) => of(c).keep_alive.is_none() && of(c).session.next_renewal() <= self.now,
            Event::CommitKeepAlive(c) => matches!(of(c).keep_alive, Some((_, false))),
            Event::ReceiveRenewal(c) => is_alive(c) && matches!(of(c).keep_alive, Some((_, true))),
            Event::ReceiveEnd(c) => is_alive(c) && !self.locks.is_open(of(c).session.id()),
            Event::Acquire(c, mode) => {
                let has_attempts = of(c).attempts.len() < config.attempts.into();
                phase(c) == Some(&Phase::Over) && has_attempts && (config.shared || mode == Mode::Exclusive)
            }
            Event::Release(c) => matches!(phase(c), Some(Phase::Waiting(_) | Phase::Holding(_))),
            Event::Resend(c) => {
                of(c).request.is_none() && matches!(phase(c), Some(Phase::Waiting(_) | Phase::Releasing))
            }
            Event::Commit(c) | Event::LoseRequest(c) => of(c).request.is_some(),
            Event::CommitAll => self.clients.iter().filter(|client| client.request.is_some()).count() > 1,
            Event::RepeatAcquire(c, attempt) => config.duplicates && usize::from(attempt) <= of(c).attempts.len(),
            Event::RepeatRelease(c, attempt) => {
                let is_ending = matches!(phase(c), Some(Phase::Releasing | Phase::Over));
                config.duplicates && usize::from(attempt) < of(c).attempts.len() + usize::from(is_ending)
            }
            Event::LoseGrant(c) | Event::ReceiveGrant(c) => of(c).grant.is_some(),
            Event::ReceiveRelease(c) => phase(c) == Some(&Phase::Releasing),
            Event::CountDown(c) => !self.due(&of(c).subject()).is_empty(),
            Event::EndDelay => !self.due(&Subject::Delay(NAME.into())).is_empty(),
            Event::SendWrite(c) => {
                config.fenced && of(c).write.is_none() && matches!(phase(c), Some(Phase::Holding(_)))
            }
            Event::DeliverWrite(c) => of(c).write.is_some(),
            Event::Tick => true,
            Event::Failover => config.failovers,
        }
    }

    /// Returns the number of messages on their way.
    pub(crate) fn messages(&self) -> usize {
        let of = |client: &Client| {
            [client.keep_alive.is_some(), client.request.is_some(), client.grant.is_some(), client.write.is_some()]
        };
        self.clients.iter().flat_map(of).filter(|is_there| *is_there).count()
    }

    fn is_alive(&self, c: usize) -> bool {
        self.clients[c].session.status(self.now) != Status::Lost
    }

    /// Takes an event, and returns the write that the fence has admitted, if any.
    fn take(&mut self, event: Event) -> Option<Write> {
        let now = self.now;
        match event {
            Event::SendKeepAlive(c) => {
                self.clients[c].keep_alive = self.clients[c].session.keep_alive(now).map(|_| (now, false));
            }
            Event::CommitKeepAlive(c) => self.commit_keep_alive(c),
            Event::ReceiveRenewal(c) => {
                let (client, request) = (&mut self.clients[c], Request::KeepAlive);
                let (sent, _) = client.keep_alive.take()?;
                client.session.receive(now, sent, &request(client.session.id()), &Response::Done);
            }
            Event::ReceiveEnd(c) => self.ask(c, &Request::KeepAlive(self.clients[c].session.id())),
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
            Event::RepeatAcquire(c, attempt) => self.commit(vec![(c, self.acquire_of(c, attempt.into()))], &[]),
            Event::RepeatRelease(c, attempt) => {
                self.commit(vec![(c, Request::Release(self.clients[c].attempts[usize::from(attempt) - 1].0))], &[]);
            }
            Event::LoseRequest(c) => self.clients[c].request = None,
            Event::LoseGrant(c) => self.clients[c].grant = None,
            Event::ReceiveGrant(c) => {
                let (attempt, sequencer) = self.clients[c].grant.take()?;
                let (request, data) = (self.acquire_of(c, attempt), Vec::new().into());
                self.clients[c].session.receive(now, now, &request, &Response::Granted { sequencer, data });
            }
            Event::ReceiveRelease(c) => self.ask(c, &Request::Release(self.clients[c].ticket()?)),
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
        let (client, due) = (&self.clients[c], self.due(&self.clients[c].subject()));
        if self.locks.execute(&Request::KeepAlive(client.session.id())) == Response::Done {
            self.clients[c].keep_alive = client.keep_alive.map(|(sent, _)| (sent, true));
        }
        self.commit(Vec::new(), &due);
    }

    fn commit_requests(&mut self, clients: std::ops::Range<usize>) {
        let requests = clients.filter_map(|c| Some((c, self.clients[c].request.take()?))).collect();
        self.commit(requests, &[]);
    }

    /// Applies a batch, and then lets the master react, as a node does. A call has the number of its client.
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
    fn ask(&mut self, c: usize, request: &Request) {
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
        self.has_crossed |= self.last_write.replace(write).is_some_and(|last| !write.may_follow(last));
        Some(write)
    }

    /// Drops what the model has no place for: a `KeepAlive` that is as old as a lease, and the answers on their way
    /// when a session is lost. Grants that their client no longer awaits stay only where requests are repeated too.
    fn drop_useless_messages(&mut self, c: usize, was_alive: bool) {
        let (is_lost, client, lease) = (!self.is_alive(c), &mut self.clients[c], TICK * self.config.lease.into());
        client
            .keep_alive
            .take_if(|(sent, is_answered)| self.now - *sent >= lease || was_alive && is_lost && *is_answered);
        if is_lost || !self.config.duplicates && client.awaited_grant().is_none() {
            client.grant = None;
        }
    }

    fn acquire_of(&self, c: usize, attempt: u64) -> Request {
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

    /// Returns the sequencer of the grant on its way, if it is for the attempt that waits.
    pub(crate) fn awaited_grant(&self) -> Option<u64> {
        let (attempt, sequencer) = self.grant?;
        (attempt == self.attempts.len() as u64 && matches!(self.phase(), Phase::Waiting(_))).then_some(sequencer)
    }

    /// Returns the mode and the sequencer, if its guard would report *held*.
    pub(crate) fn belief(&self, now: Time) -> Option<(Mode, u64)> {
        let (Phase::Holding(sequencer), Status::Held) = (self.phase(), self.session.status(now)) else { return None };
        self.attempts.last().map(|(_, mode)| (*mode, *sequencer))
    }

    fn next_write(&self, client: usize, now: Time) -> Option<Write> {
        let (mode, sequencer) = self.belief(now)?;
        Some(Write { client, attempt: self.attempts.len() as u64, mode, sequencer })
    }

    fn send(&mut self, now: Time) {
        self.request = self.ticket().and_then(|ticket| self.session.request(now, ticket));
    }
}

impl Write {
    /// Returns whether this write is by the same holder as an earlier one, by a later holder, or by a fellow reader.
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
/// A client is in jeopardy for one tick.
const GRACE: Duration = Duration::from_millis(500);
