//! The clients of a run, each with a thread, and the history that they share.

use crate::client::{Connection, Received, TICK, brief, parse_answer};
use crate::config::{Client, Test};
use crate::error::Error;
use crate::process::Tree;
use crate::record::InjectedFault;
use crate::site::Site;
use proofmark_base::lock;
use proofmark_history::Outcome;
use proofmark_scenario::run::{ANY_STEP, Answer, Phase, Session, is_update};
use proofmark_scenario::{Fault, Request, Rng, Traffic, Workload};
use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard};
use std::thread::sleep;
use std::time::{Duration, Instant};

/// The state that the clients' threads share with the run. Events enter the history while it is locked, an invocation
/// before its request is sent and a completion after its answer has arrived. So their order is that of real time.
pub(crate) struct Clients {
    pub(crate) session: Session<dyn Workload + Send>,
    /// The first reason why the test cannot go on.
    pub(crate) failure: Option<Error>,
    /// The clients that have completed an operation, whatever its outcome.
    pub(crate) tried: BTreeSet<usize>,
    /// Whether any request has got no answer in time.
    pub(crate) has_timed_out: bool,
    /// Pauses of clients that have not begun, each with the time at which it was due.
    pub(crate) waiting_pauses: Vec<(Fault, Instant)>,
    pub(crate) pauses: Vec<Pause>,
    /// The time of the invocation of the latest update that has succeeded.
    pub(crate) served_at: Option<Duration>,
    /// The time until which the clients must not rest between two operations.
    pub(crate) burst_end: Option<Instant>,
    /// Number of updates that have succeeded.
    pub(crate) updates: u64,
    /// For each client, the time of the invocation of its latest success.
    pub(crate) succeeded_at: Vec<Option<Duration>>,
    /// The processes of each client that has any.
    pub(crate) trees: Vec<Option<Tree>>,
    /// The time that the run has lost so far by waits for a processor.
    pub(crate) delay: Duration,
    /// Whether the threads must end. The session's last phase does not end them, since the faults may resume.
    pub(crate) is_over: bool,
    /// The time at which a restarted node was last found to be up.
    woken_at: Option<Instant>,
    answered_bytes: usize,
}

/// A pause of a client that has begun.
pub(crate) struct Pause {
    pub(crate) fault: Fault,
    pub(crate) start: Duration,
    pub(crate) end: Option<Duration>,
}

/// The thread of one client.
struct Worker<'a> {
    site: &'a Site<'a>,
    shared: &'a Mutex<Clients>,
    index: usize,
    settings: &'a Client,
    connection: Option<Connection>,
    /// The time from which all operations of the connection have gone wrong.
    failing_since: Option<Instant>,
    /// The time that the client has for an answer.
    timeout: Duration,
}

/// The state of a client between two checks for a pause.
#[derive(Clone, Copy)]
enum Activity<'a> {
    Resting,
    Sending,
    Waiting(&'a Request),
}

impl Clients {
    pub(crate) fn new(test: &Test, traffic: &Traffic) -> Self {
        let mut session = Session::new(test.workload.build(), test.nemesis.clients.len());
        session.arrange(traffic, test.observers());
        Self {
            session,
            failure: None,
            tried: BTreeSet::new(),
            has_timed_out: false,
            waiting_pauses: Vec::new(),
            pauses: Vec::new(),
            served_at: None,
            burst_end: None,
            updates: 0,
            succeeded_at: vec![None; test.nemesis.clients.len()],
            trees: vec![None; test.nemesis.clients.len()],
            delay: Duration::ZERO,
            is_over: false,
            woken_at: None,
            answered_bytes: 0,
        }
    }

    pub(crate) fn has_locks(&self) -> bool {
        self.session.workload().holds_lock(0).is_some()
    }

    /// Ends the rests of the clients that back off.
    pub(crate) fn wake(&mut self) {
        self.woken_at = Some(Instant::now());
    }

    /// Returns whether the history is far from its bound.
    pub(crate) fn has_room_for_bursts(&self) -> bool {
        self.session.operations().len() < MOST_OPERATIONS / 4 && self.answered_bytes < MOST_BYTES / 4
    }

    /// Returns a sentence if the history has reached its bound.
    pub(crate) fn overflow(&self) -> Option<String> {
        (self.session.operations().len() >= MOST_OPERATIONS || self.answered_bytes >= MOST_BYTES).then(|| {
            let bound = format!("{MOST_OPERATIONS} operations or {} MiB of answers", MOST_BYTES >> 20);
            format!("The history reached its bound of {bound}. Shorten the run, or raise the clients' `interval`.")
        })
    }

    /// Returns a clause with the latest error of an operation.
    pub(crate) fn latest_error(&self) -> String {
        let latest = self.session.errors().last_key_value();
        latest.map_or_default(|(_, error)| format!("; the latest error is: {error}"))
    }
}

impl Pause {
    pub(crate) fn as_fault(&self, now: Duration) -> InjectedFault {
        InjectedFault::new(self.fault.clone(), self.start, self.end.unwrap_or(now), true)
    }
}

/// Runs a client until the run is over.
pub(crate) fn work(site: &Site<'_>, shared: &Mutex<Clients>, index: usize, seed: u64) {
    let (settings, _) = site.test.client(index);
    let timeout = settings.timeout;
    let mut worker = Worker { site, shared, index, settings, connection: None, failing_since: None, timeout };
    if let Err(error) = worker.work(seed) {
        worker.shared().failure.get_or_insert(error);
    }
}

impl<'a> Worker<'a> {
    fn work(&mut self, seed: u64) -> Result<(), Error> {
        let [mut requests, mut pace] = [0, 1].map(|stream| Rng::of(seed, &[stream, self.index as u64]));
        let mut unknown = 0;
        while !self.is_over() {
            if self.connection.is_none() && !self.site.test.nodes.reads_stdin {
                self.connection = Some(Connection::open(&self.site.of_client(self.index))?);
            }
            let mut shared = self.shared();
            shared.trees[self.index] = self.connection.as_ref().map(|connection| connection.process.tree());
            let earlier_delay = shared.delay;
            let phase = shared.session.phase();
            let is_final = phase == Phase::Final;
            if phase == Phase::Faults {
                self.timeout = self.settings.timeout;
            }
            let has_room = shared.overflow().is_none();
            let now = self.now();
            let invoked = has_room.then(|| shared.session.invoke(self.index, &mut requests, now)).flatten();
            drop(shared);
            let Some((_, request)) = invoked else {
                sleep(TICK);
                continue;
            };
            let Some((answer, has_answered)) = self.exchange(&request)? else { break };
            let outcome = answer.outcome;
            // A burst can make a set so large that a client which otherwise works cannot read it in time.
            let is_slow_read = phase == Phase::Recovery
                && request.function == "read"
                && request.key.is_nil()
                && self.failing_since.is_none()
                && now + self.timeout <= self.now();
            self.complete(answer, has_answered);
            if outcome == Outcome::Ok {
                self.note_success(&request, now);
            }
            let was_delayed = self.shared().delay > earlier_delay + self.timeout / 4;
            if (is_final || is_slow_read || was_delayed) && !has_answered {
                // To read everything can take much longer than any request before, and so can a busy machine.
                self.timeout = self.timeout.saturating_mul(2).min(self.site.test.recovery.max(self.timeout));
            }
            // Each unknown outcome makes the check harder, and each new process costs time.
            unknown = if outcome == Outcome::Info || !has_answered { (unknown + 1).min(4) } else { 0 };
            let waits_for_node = !has_answered && self.site.test.nodes.reads_stdin;
            let backoff = if unknown == 0 || waits_for_node { Duration::ZERO } else { BACKOFF * (1 << (unknown - 1)) };
            if !(is_final && outcome == Outcome::Ok) {
                let usual = self.settings.interval * pace.below(2_001) as u32 / 1_000;
                // A refusal takes no time, so a burst of them would only fill the history.
                self.rest(backoff + usual, backoff + if outcome == Outcome::Ok { Duration::ZERO } else { usual / 4 });
            }
            if self.shared().woken_at > Some(self.site.started + now) {
                unknown = 0;
            }
        }
        Ok(())
    }

    fn note_success(&self, request: &Request, invoked_at: Duration) {
        let mut shared = self.shared();
        shared.succeeded_at[self.index] = Some(invoked_at);
        if is_update(request.function, &request.value) {
            shared.served_at = shared.served_at.max(Some(invoked_at));
            shared.updates += 1;
        }
    }

    /// Records an answer, and replaces the client's process if it cannot be trusted any more.
    fn complete(&mut self, answer: Answer, has_answered: bool) {
        let outcome = answer.outcome;
        let mut shared = self.shared();
        shared.session.complete(self.index, answer, self.now());
        shared.tried.insert(self.index);
        // A client may cling to a dead connection. But to be refused a lock is normal, as long as others get it.
        let is_wrong = outcome != Outcome::Ok && (!shared.has_locks() || shared.session.phase() == Phase::Recovery);
        self.failing_since = is_wrong.then(|| self.failing_since.unwrap_or_else(Instant::now));
        let is_stuck = self.failing_since.is_some_and(|since| since.elapsed() >= LONGEST_FAILURE);
        // A new process knows nothing of the old one's locks, as after an unknown outcome.
        let is_replaced = !has_answered || is_stuck || outcome == Outcome::Info && shared.has_locks();
        if is_replaced && outcome != Outcome::Info {
            shared.session.replace(self.index);
        }
        if is_replaced {
            shared.trees[self.index] = None;
            drop(shared);
            (self.connection, self.failing_since) = (None, None);
        }
    }

    /// Sends a request. Returns its answer and whether that is the client's own, or `None` if the run ends first.
    fn exchange(&mut self, request: &Request) -> Result<Option<(Answer, bool)>, Error> {
        let (site, index) = (self.site, self.index);
        if let Some(streams) = site.streams.get(index) {
            let name = site.name(index);
            let reply = streams.exchange(request, self.timeout, &|| self.is_over());
            let reply = reply.map_err(|problem| site.error(format!("{name} {problem}"), &[name]))?;
            let Some(reply) = reply else { return Ok(None) };
            self.shared().answered_bytes += reply.bytes.unwrap_or(0);
            self.shared().has_timed_out |= reply.has_timed_out;
            return Ok(Some((reply.answer, reply.bytes.is_some())));
        }

        let refuse = |problem: String| {
            let name = site.test.nemesis.clients[index].as_str();
            site.error(format!("{name} {problem}"), &[name])
        };
        let Some(connection) = &mut self.connection else { return Ok(None) };
        if let Received::Line(line) = connection.pipes.receive(Duration::ZERO).map_err(refuse)? {
            let rule = "write one line for each request, and other output to standard error";
            return Err(refuse(format!("has written `{}` without a request; {rule}", brief(&line))));
        }
        connection.pipes.send(request);
        let mut deadline = Instant::now() + site.test.nodes.startup;
        let mut waiting_since = None;
        while !self.is_over() {
            // A request that has been open for some time has reached its server.
            let is_waiting = waiting_since.is_some_and(|since: Instant| since.elapsed() >= 2 * TICK);
            deadline += self.pause_if_due(if is_waiting { Activity::Waiting(request) } else { Activity::Sending });
            let Some(connection) = &mut self.connection else { break };
            if waiting_since.is_none() && !connection.pipes.has_unread() {
                deadline = Instant::now() + self.timeout;
                waiting_since = Some(Instant::now());
            }
            let reason = match connection.pipes.receive(TICK).map_err(refuse)? {
                Received::Line(line) => {
                    let answer = parse_answer(&line, request);
                    let answer = answer.map_err(|why| refuse(format!("has written `{}`, but {why}", brief(&line))))?;
                    self.shared().answered_bytes += line.len();
                    return Ok(Some((answer, true)));
                }
                Received::Nothing if Instant::now() < deadline => continue,
                Received::Nothing => {
                    lock(self.shared).has_timed_out = true;
                    "the client did not answer in time"
                }
                Received::End => "the client ended",
            };
            // Once it is stopped, it can no longer read a request that is still in the pipe.
            connection.process.pause();
            let (outcome, more) = if connection.pipes.has_unread() {
                (Outcome::Fail, ", and had not read the request")
            } else {
                (Outcome::Info, "")
            };
            let answer = Answer { outcome, value: request.value.clone(), error: Some(format!("{reason}{more}")) };
            return Ok(Some((answer, false)));
        }
        Ok(None)
    }

    /// Waits between two operations, for the usual time or that of a burst.
    fn rest(&self, usual: Duration, in_burst: Duration) {
        let start = Instant::now();
        loop {
            self.pause_if_due(Activity::Resting);
            let is_in_burst = self.shared().burst_end.is_some_and(|end| Instant::now() < end);
            let time = if is_in_burst { in_burst } else { usual };
            let left = time.saturating_sub(start.elapsed());
            if left.is_zero() || self.is_over() || self.shared().woken_at > Some(start) {
                return;
            }
            sleep(left.min(TICK));
        }
    }

    /// Pauses the client's processes if a fault is waiting for that, and returns for how long.
    ///
    /// The holder of a lock is paused between two operations, so that its next one begins after the pause.
    fn pause_if_due(&self, activity: Activity<'_>) -> Duration {
        let name = &self.site.test.nemesis.clients[self.index];
        let mut shared = self.shared();
        let holds_lock = shared.session.workload().holds_lock(self.index);
        // If a lock is granted or refused at once, no client ever waits for it. The pause then hits a holder.
        for (fault, due) in shared.waiting_pauses.iter_mut().filter(|_| holds_lock.is_some()) {
            if due.elapsed() > Duration::from_millis(self.site.test.nemesis.timeout_ms / 2) {
                fault.step.clear();
            }
        }
        let is_due = |(fault, _): &(Fault, Instant)| match (activity, holds_lock) {
            (Activity::Waiting(request), _) if !fault.step.is_empty() => {
                fault.step == request.function || fault.step == ANY_STEP
            }
            _ if !fault.step.is_empty() => false,
            (_, None) => fault.hosts.contains(name),
            (_, Some(holds_lock)) => holds_lock && matches!(activity, Activity::Resting),
        };
        let (Some(connection), Some(at)) = (&self.connection, shared.waiting_pauses.iter().position(is_due)) else {
            return Duration::ZERO;
        };
        let (mut fault, _) = shared.waiting_pauses.remove(at);
        fault.hosts = vec![name.clone()];
        let length = Duration::from_millis(fault.end_ms - fault.start_ms);
        let number = shared.pauses.len();
        shared.pauses.push(Pause { fault, start: self.now(), end: None });
        drop(shared);
        let start = Instant::now();
        connection.process.pause();
        let end = Instant::now() + length;
        while Instant::now() < end && !self.is_over() {
            sleep(TICK);
        }
        connection.process.resume();
        self.shared().pauses[number].end = Some(self.now());
        start.elapsed()
    }

    fn is_over(&self) -> bool {
        self.shared().is_over
    }

    fn shared(&self) -> MutexGuard<'a, Clients> {
        lock(self.shared)
    }

    fn now(&self) -> Duration {
        self.site.started.elapsed()
    }
}

/// The rest after an unknown outcome. It doubles up to three times.
const BACKOFF: Duration = Duration::from_millis(50);
/// The time without a success after which a client is replaced.
const LONGEST_FAILURE: Duration = Duration::from_secs(3);
const MOST_OPERATIONS: usize = 1_000_000;
const MOST_BYTES: usize = 256 << 20;
