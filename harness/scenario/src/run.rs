//! The parts of a run that all tools share. They have no I/O and no clock.
//!
//! A tool injects the faults and calls [`Session::end_faults`]. It then calls [`Session::next_phase`] and
//! [`Session::pass`] in turn, until the run is over. All the while, each client calls [`Session::invoke`] and
//! [`Session::complete`]. In the end, [`Evidence`] turns the checked history into findings, and [`ReportText`] lays
//! them out.

mod failure;
mod findings;
mod recording;
mod report;
#[cfg(test)]
mod tests;

pub use crate::aliases::Aliases;
pub use crate::fault::{ANY_STEP, describe};
pub use crate::kind::kind_name;
pub use crate::nemesis::Coverage;
pub use crate::workload::selection::{Returns, is_update, returns};
pub use failure::{Failure, Rule};
pub use findings::{Ending, Evidence, Finding};
pub use recording::{Answer, Counts, Errors, client_name, client_of, history_lines, to_json};
pub use report::ReportText;

use crate::{Request, Rng, Traffic, Workload};
use proofmark_history::durability::{Objects, Updates};
use proofmark_history::{HistoryBuilder, Operation, Outcome, Place, RecordedHistory, Value};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// The state that the clients of a run share.
pub struct Session<W: ?Sized> {
    workload: Box<W>,
    history: HistoryBuilder,
    errors: Errors,
    phase: Phase,
    /// The time since the start of the phase.
    elapsed: Duration,
    settings: Settings,
    clients: Vec<Client>,
    /// The progress of each function that has been invoked.
    functions: BTreeMap<Function, Progress>,
    /// The updates that the final reads must have, if the workload allows stale reads.
    updates: Option<Updates>,
    /// The final reads, if the faults may resume. They get their marks only when the history is handed out.
    tentative_reads: Option<Vec<usize>>,
    prefers_updates: bool,
}

/// The phases of a run, in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// The clients make requests while faults begin and end.
    Faults,
    /// The workload continues until each client and each function has succeeded.
    Recovery,
    /// The open operations complete. The tool must end each by a timeout.
    Draining,
    /// The servers can converge.
    Quiet,
    /// Each client repeats each final request until it succeeds, and has all acknowledged updates.
    Final,
    /// The history is complete.
    Over,
}

/// The treatment of a workload's final reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FinalReads {
    /// They are like any other operation.
    Unmarked,
    /// They are marked at once, since the checker allows no stale read.
    Fresh,
    /// One that lacks an update of these objects is repeated. The last attempt is marked.
    Lagging(Objects),
}

/// The settings of the phases without faults.
#[derive(Clone, Copy, Debug, Default)]
pub struct Settings {
    /// The time for which the last faults may still have effects. It extends the recovery.
    pub aftermath: Duration,
    /// The limit of the recovery and of each final request, and the time for which a final read may lack updates.
    pub recovery: Duration,
    /// The length of the quiet phase.
    pub quiet: Duration,
    /// Whether some clients may never succeed again, as with a lock that is not fair.
    pub allows_starvation: bool,
}

/// The last clients of a run, each of which stays with one server. They take the servers in turn.
///
/// A follower may refuse them for ever, so the recovery does not wait for them, and they make no final requests.
#[derive(Clone, Copy, Debug, Default)]
pub struct Observers {
    /// Number of servers.
    pub servers: usize,
    /// Number of observers of each server. If there are several, the first only reads.
    pub each: usize,
}

#[derive(Default)]
struct Client {
    is_observer: bool,
    /// Whether it only reads during the faults.
    is_reader: bool,
    /// Jepsen's process number, which changes after an unknown outcome.
    process: usize,
    open: Option<Open>,
    progress: Progress,
    final_requests: VecDeque<Request>,
    /// The time of its last successful final request.
    answered_at: Duration,
    /// The time between the last two attempts of a final read that lacked updates, and the time of the next.
    backoff: Duration,
    repeats_at: Duration,
}

/// The requests that must work again after the faults. A system that only reads has not recovered, so transactions that
/// write count apart from the others.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Function {
    name: &'static str,
    is_writing_transaction: bool,
}

/// An operation that has been invoked, with its phase and its time in that phase.
#[derive(Clone, Copy)]
struct Open {
    operation: usize,
    function: Function,
    phase: Phase,
    invoked_at: Duration,
}

#[derive(Default)]
struct Progress {
    has_ever_succeeded: bool,
    /// Whether an operation has succeeded that was invoked after the faults.
    has_recovered: bool,
    /// The last error since the faults.
    last_error: Option<String>,
}

impl<W: Workload + ?Sized> Session<W> {
    /// Returns a run in its first phase.
    pub fn new(workload: Box<W>, clients: usize) -> Self {
        Self {
            workload,
            history: HistoryBuilder::new(),
            errors: Errors::new(),
            phase: Phase::Faults,
            elapsed: Duration::ZERO,
            settings: Settings::default(),
            clients: (0..clients).map(|process| Client { process, ..Client::default() }).collect(),
            functions: BTreeMap::new(),
            updates: None,
            tentative_reads: None,
            prefers_updates: false,
        }
    }

    /// Gives the clients their parts. It must come before the first request.
    pub fn arrange(&mut self, traffic: &Traffic, observers: Observers) {
        if traffic.one_key {
            self.workload.use_one_key();
        }
        let first_observer = self.clients.len() - observers.count();
        for (index, client) in self.clients.iter_mut().enumerate() {
            client.is_observer = index >= first_observer;
            let is_first_observer = client.is_observer && index < first_observer + observers.servers;
            client.is_reader = is_first_observer && observers.each > 1 || traffic.readers.contains(&client_name(index));
        }
    }

    /// Returns the current phase.
    pub fn phase(&self) -> Phase {
        self.phase
    }

    /// Returns the workload.
    pub fn workload(&self) -> &W {
        &self.workload
    }

    /// Returns the operations so far.
    pub fn operations(&self) -> &[Operation] {
        self.history.operations()
    }

    /// Returns the errors so far.
    pub fn errors(&self) -> &Errors {
        &self.errors
    }

    /// Returns whether any operation has succeeded, except those of observers.
    pub fn has_worked(&self) -> bool {
        self.clients.iter().any(|client| client.progress.has_ever_succeeded)
    }

    /// Returns whether a client waits for the system to catch up with the acknowledged updates.
    pub fn is_lagging(&self) -> bool {
        self.clients.iter().any(|client| !client.backoff.is_zero())
    }

    /// Records the next operation of an idle client, and returns it with its request. Returns `None` if the client has
    /// nothing to do now. `at` is the time since the start of the run.
    pub fn invoke(&mut self, index: usize, rng: &mut Rng, at: Duration) -> Option<(usize, Request)> {
        let awaited = self.awaited_read(index);
        let client = &mut self.clients[index];
        let request = match self.phase {
            Phase::Faults if self.prefers_updates && !client.is_observer => {
                generate_update(&mut *self.workload, index, rng)
            }
            Phase::Faults if client.is_reader => {
                self.workload.generate_read(index, rng).unwrap_or_else(|| self.workload.generate(index, rng))
            }
            Phase::Faults | Phase::Recovery => awaited.unwrap_or_else(|| self.workload.generate(index, rng)),
            Phase::Final if client.repeats_at <= self.elapsed => client.final_requests.front()?.clone(),
            Phase::Draining | Phase::Quiet | Phase::Final | Phase::Over => return None,
        };
        let process = (client.process as u64).cast_signed();
        let operation = self.history.invoke(process, request.function, request.value.clone(), place(at));
        self.history.set_key(operation, request.key.clone());
        let function = Function::of(&request);
        if !client.is_observer {
            self.functions.entry(function).or_default();
        }
        client.open = Some(Open { operation, function, phase: self.phase, invoked_at: self.elapsed });
        Some((operation, request))
    }

    /// Records the completion of a client's operation.
    ///
    /// # Panics
    /// If the client has none.
    pub fn complete(&mut self, index: usize, Answer { outcome, value, error }: Answer, at: Duration) {
        let count = self.clients.len();
        let client = &mut self.clients[index];
        let open = client.open.take().expect("a client completes the operation that it has invoked");
        self.workload.observe(index, outcome, &value);
        self.history.complete(open.operation, outcome, value, place(at));
        if outcome == Outcome::Info {
            client.process += count;
        }
        if !client.is_observer {
            client.progress.note(open.phase, outcome, error.as_deref());
            self.functions.entry(open.function).or_default().note(open.phase, outcome, error.as_deref());
        }
        if let Some(error) = error {
            self.errors.insert(open.operation, error);
        }
        if open.phase == Phase::Final && outcome == Outcome::Ok {
            self.accept_or_repeat(index, open);
        }
    }

    /// Records that an idle client was replaced after a known outcome. Its successor knows nothing of its locks.
    pub fn replace(&mut self, index: usize) {
        self.workload.observe(index, Outcome::Info, &Value::NIL);
        self.clients[index].process += self.clients.len();
    }

    /// Lets the run end without a client, since the only server that it knows is gone for good.
    pub fn excuse(&mut self, index: usize) {
        self.clients[index].is_observer = true;
        self.clients[index].final_requests.clear();
    }

    /// Records an error of a client outside of any operation, such as a refused connection.
    pub fn note_error(&mut self, index: usize, error: String) {
        self.clients[index].progress.last_error = Some(error);
    }

    /// Begins the recovery.
    pub fn end_faults(&mut self, settings: Settings) {
        self.settings = settings;
        self.enter(Phase::Recovery);
    }

    /// Sets whether the clients make far fewer reads during the faults.
    pub fn prefer_updates(&mut self, prefers_updates: bool) {
        self.prefers_updates = prefers_updates && self.workload.holds_lock(0).is_none();
    }

    /// Like [`end_faults`](Self::end_faults), but [`resume_faults`](Self::resume_faults) may follow the last phase.
    pub fn suspend_faults(&mut self, settings: Settings) {
        self.tentative_reads = Some(Vec::new());
        self.end_faults(settings);
    }

    /// Returns to the first phase. The final reads become ordinary ones, and the system must later recover again.
    pub fn resume_faults(&mut self) {
        self.tentative_reads = None;
        self.updates = None;
        for open in self.clients.iter_mut().filter_map(|client| client.open.as_mut()) {
            open.phase = Phase::Faults;
        }
        for progress in self.clients.iter_mut().map(|client| &mut client.progress).chain(self.functions.values_mut()) {
            progress.has_recovered = false;
            progress.last_error = None;
        }
        self.start_over();
        self.enter(Phase::Faults);
    }

    /// Gives the current phase its whole time again, since the system has been repaired.
    pub fn start_over(&mut self) {
        self.elapsed = Duration::ZERO;
        for client in &mut self.clients {
            client.answered_at = Duration::ZERO;
            client.repeats_at = Duration::ZERO;
        }
    }

    /// Lets time pass.
    pub fn pass(&mut self, time: Duration) {
        self.elapsed += time;
    }

    /// Begins and returns the next phase, if the current one has ended.
    ///
    /// # Errors
    /// If a client or a function has not recovered in time.
    pub fn next_phase(&mut self) -> Result<Option<Phase>, Failure> {
        let next = match self.phase {
            Phase::Faults | Phase::Over => None,
            Phase::Recovery => self.has_recovered()?.then_some(Phase::Draining),
            Phase::Draining => self.clients.iter().all(|client| client.open.is_none()).then_some(Phase::Quiet),
            Phase::Quiet => (self.elapsed >= self.settings.quiet).then_some(Phase::Final),
            Phase::Final => self.has_read_everything()?.then_some(Phase::Over),
        };
        Ok(next.inspect(|&phase| self.enter(phase)))
    }

    /// Ends the run in any phase.
    pub fn stop(&mut self) {
        self.enter(Phase::Over);
    }

    /// Ends the run, and returns its history.
    pub fn take_history(&mut self) -> RecordedHistory {
        self.stop();
        let history = std::mem::take(&mut self.history);
        with_final_reads(history, &self.tentative_reads.take().unwrap_or_default())
    }

    /// Returns a copy of the history so far, in which the open operations have unknown outcomes.
    pub fn snapshot(&self) -> RecordedHistory {
        with_final_reads(self.history.clone(), self.tentative_reads.as_deref().unwrap_or_default())
    }

    /// Returns the errors of a run that has ended.
    pub fn take_errors(&mut self) -> Errors {
        std::mem::take(&mut self.errors)
    }

    /// Returns the read of everything if the recovery waits for no other function. The reads of a large set are so rare
    /// that one failure could otherwise be the last attempt.
    fn awaited_read(&self, index: usize) -> Option<Request> {
        if self.phase != Phase::Recovery || !self.clients[index].progress.has_recovered {
            return None;
        }
        let mut awaited = self.functions.iter().filter(|(_, progress)| !progress.has_recovered);
        let (Some((Function { name: "read", .. }, _)), None) = (awaited.next(), awaited.next()) else { return None };
        let [read] = self.workload.final_requests().try_into().ok()?;
        Some(read).filter(|read| read.function == "read" && read.key.is_nil())
    }

    fn enter(&mut self, phase: Phase) {
        self.phase = phase;
        self.elapsed = Duration::ZERO;
        if phase == Phase::Final {
            let requests = VecDeque::from(self.workload.final_requests());
            for client in self.clients.iter_mut().filter(|client| !client.is_observer) {
                client.final_requests.clone_from(&requests);
            }
            if let FinalReads::Lagging(objects) = self.workload.final_reads() {
                self.updates = Some(Updates::of(objects, self.operations()));
            }
        }
    }

    /// Marks a successful final request, unless it lacks an update that a lagging replica may still receive.
    fn accept_or_repeat(&mut self, index: usize, open: Open) {
        let limit = self.settings.recovery;
        let read = &self.history.operations()[open.operation];
        let client = &mut self.clients[index];
        client.answered_at = self.elapsed;
        if let Some(updates) = &mut self.updates {
            updates.observe(read);
        }
        if open.invoked_at < limit && self.updates.as_ref().is_some_and(|updates| updates.are_lacking_from(read)) {
            client.backoff = (2 * client.backoff).clamp(limit / SHORTEST_BACKOFF, limit / LONGEST_BACKOFF);
            client.repeats_at = limit.min(self.elapsed + client.backoff);
        } else {
            client.backoff = Duration::ZERO;
            client.final_requests.pop_front();
            if self.workload.final_reads() != FinalReads::Unmarked {
                match &mut self.tentative_reads {
                    Some(reads) => reads.push(open.operation),
                    None => self.history.mark_final(open.operation),
                }
            }
        }
    }

    /// At the limit, a function that was not tried is excused. If clients may starve, one that has recovered is enough,
    /// but the recovery gives a second client time for its first success.
    fn has_recovered(&self) -> Result<bool, Failure> {
        let is_late = self.elapsed >= self.settings.aftermath + self.settings.recovery;
        let clients = || self.clients.iter().filter(|client| !client.is_observer).map(|client| &client.progress);
        let is_excused = self.settings.allows_starvation
            && clients().any(|progress| progress.has_recovered)
            && (is_late || clients().filter(|progress| progress.has_ever_succeeded).count() > 1);
        let client = clients().enumerate().find(|(_, progress)| !progress.has_recovered && !is_excused);
        let mut functions = self.functions.iter().filter(|(_, progress)| !progress.has_recovered);
        if !is_late {
            return Ok(client.is_none() && functions.next().is_none());
        }
        if let Some((index, progress)) = client {
            return Err(self.overdue(&format!("Each request of {}", client_name(index)), progress, self.has_worked()));
        }
        match functions.find(|(_, progress)| progress.last_error.is_some()) {
            Some((Function { name, is_writing_transaction }, progress)) => {
                let which = if *is_writing_transaction { " that writes" } else { "" };
                Err(self.overdue(&format!("Each `{name}`{which}"), progress, progress.has_ever_succeeded))
            }
            None => Ok(true),
        }
    }

    fn has_read_everything(&self) -> Result<bool, Failure> {
        for (index, client) in self.clients.iter().enumerate() {
            let is_late = self.elapsed >= client.answered_at.max(client.repeats_at) + self.settings.recovery;
            if let Some(request) = client.final_requests.front().filter(|_| is_late) {
                let what = format!("The final `{}` of {}", request.function, client_name(index));
                return Err(self.overdue(&what, &client.progress, true));
            }
        }
        Ok(self.clients.iter().all(|client| client.final_requests.is_empty()))
    }

    fn overdue(&self, what: &str, progress: &Progress, has_worked: bool) -> Failure {
        let limit = match self.settings.recovery.as_millis() {
            ms if ms.is_multiple_of(1_000) => format!("{} s", ms / 1_000),
            ms => format!("{ms} ms"),
        };
        let cause = progress.last_error.as_ref().map_or("No answer came.".into(), |it| format!("The last error: {it}"));
        let text = format!("{what} failed for {limit} without faults. {cause}");
        Failure::new(Rule::Recovery { has_worked }, text)
    }
}

impl Observers {
    /// Returns the number of all observers.
    pub fn count(self) -> usize {
        self.servers * self.each
    }
}

impl Progress {
    /// Takes the end of an operation that was invoked in this phase.
    fn note(&mut self, phase: Phase, outcome: Outcome, error: Option<&str>) {
        self.has_ever_succeeded |= outcome == Outcome::Ok;
        match (phase, outcome) {
            (Phase::Faults, _) => {}
            (_, Outcome::Ok) => self.has_recovered = true,
            _ => self.last_error = Some(error.unwrap_or(outcome.name()).to_owned()),
        }
    }
}

impl Function {
    fn of(Request { function, value, .. }: &Request) -> Self {
        Self { name: function, is_writing_transaction: *function == "txn" && is_update(function, value) }
    }
}

/// Draws a request, and draws again a few times while it only reads. A discarded read leaves the workload unchanged.
fn generate_update<W: Workload + ?Sized>(workload: &mut W, client: usize, rng: &mut Rng) -> Request {
    for _ in 0..MAX_DISCARDED_READS {
        let request = workload.generate(client, rng);
        if !matches!(request.function, "read" | "get" | "txn") || is_update(request.function, &request.value) {
            return request;
        }
    }
    workload.generate(client, rng)
}

fn with_final_reads(mut history: HistoryBuilder, reads: &[usize]) -> RecordedHistory {
    for &read in reads {
        history.mark_final(read);
    }
    history.finish()
}

fn place(time: Duration) -> Place {
    Place::new(None, time.as_nanos().try_into().ok())
}

const MAX_DISCARDED_READS: usize = 4;
/// The time between two attempts of a final read lies between the limit of the recovery divided by these numbers.
const SHORTEST_BACKOFF: u32 = 256;
const LONGEST_BACKOFF: u32 = 8;
