//! Makes the workload's requests, records their history, and decides whether the system has recovered.

use crate::event::EventKind;
use crate::run::Failure;
use crate::{Cluster, Error, Reply, Request, Rng, Simulation, Value, Workload, world};
use proofmark_history::{HistoryBuilder, Outcome, Place};
use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// The state that the clients of a run share.
pub(crate) struct Clients {
    /// The index of the first client among the hosts.
    first_host: usize,
    /// The time after which a client gives up an operation.
    patience: Duration,
    longest_pause_ms: u64,
    pub(crate) state: RefCell<State>,
}

pub(crate) struct State {
    pub(crate) workload: Box<dyn Workload>,
    pub(crate) history: HistoryBuilder,
    phase: Phase,
    clients: Vec<Client>,
    /// The progress of each function that has been invoked.
    functions: BTreeMap<&'static str, Progress>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    Faults,
    /// The workload continues until each client and each function has succeeded.
    Recovery,
    /// The open operations complete.
    Draining,
    /// The servers can converge.
    Quiet,
    /// Each client repeats each final request until it succeeds.
    Final,
}

#[derive(Default)]
struct Client {
    /// Jepsen's process number, which changes after an unknown outcome.
    process: usize,
    is_busy: bool,
    progress: Progress,
    final_requests: VecDeque<Request>,
}

/// The results since the faults have ended.
#[derive(Default)]
struct Progress {
    has_succeeded: bool,
    last_error: Option<String>,
}

/// An operation that has been invoked.
struct Open {
    operation: usize,
    request: Request,
    phase: Phase,
}

/// Runs a client for ever.
pub(crate) async fn drive<C>(
    index: usize,
    clients: &Clients,
    connect: &impl AsyncFn(usize) -> Result<C, Error>,
    invoke: &impl AsyncFn(&mut C, &Request) -> Result<Reply, Error>,
) {
    let mut kept = None;
    loop {
        sleep(clients.pause(index)).await;
        let connection = match &mut kept {
            Some(connection) => connection,
            None => match clients.patiently(connect(index)).await {
                Ok(connection) => kept.insert(connection),
                Err(error) => {
                    clients.note_refusal(index, &error);
                    continue;
                }
            },
        };
        let Some(open) = clients.invoke(index) else { continue };
        let reply = clients.patiently(invoke(connection, &open.request)).await;
        if reply.is_err() {
            kept = None;
        }
        clients.complete(index, open, reply);
    }
}

impl Clients {
    pub(crate) fn new(workload: Box<dyn Workload>, cluster: &Cluster, simulation: &Simulation) -> Self {
        let (seed, count, timeout_ms) = (cluster.seed(), cluster.client_names.len(), simulation.timeout_ms);
        let clients = (0..count).map(|process| Client { process, ..Client::default() }).collect();
        let (history, functions) = (HistoryBuilder::new(), BTreeMap::new());
        // Busy clients find races. With idle ones, timers expire and values stay until a fault meets them.
        let longest_pause_ms = [4, 20, timeout_ms / 4][Rng::of(seed, &[u64::MAX]).below(3) as usize];
        Self {
            first_host: cluster.server_names.len(),
            patience: Duration::from_millis(simulation.operation_timeout_ms.unwrap_or(2 * timeout_ms)),
            longest_pause_ms,
            state: RefCell::new(State { workload, history, phase: Phase::Faults, clients, functions }),
        }
    }

    fn rng(&self, index: usize) -> Rng {
        world::with(|world| world.rng(self.first_host + index))
    }

    fn pause(&self, index: usize) -> Duration {
        let longest_ms = if self.state.borrow().phase == Phase::Faults { self.longest_pause_ms } else { 4 };
        Duration::from_millis(1 + self.rng(index).below(longest_ms))
    }

    async fn patiently<T>(&self, call: impl Future<Output = Result<T, Error>>) -> Result<T, String> {
        match timeout(self.patience, call).await {
            Ok(result) => result.map_err(|error| error.to_string()),
            Err(_) => Err(format!("no answer within {} ms", self.patience.as_millis())),
        }
    }

    fn note_refusal(&self, index: usize, error: &str) {
        let error = format!("cannot connect: {error}");
        crate::note(&error);
        self.state.borrow_mut().clients[index].progress.last_error = Some(error);
    }

    fn invoke(&self, index: usize) -> Option<Open> {
        let state = &mut *self.state.borrow_mut();
        let client = &mut state.clients[index];
        let request = match state.phase {
            Phase::Faults | Phase::Recovery => state.workload.generate(index, &mut self.rng(index)),
            Phase::Draining | Phase::Quiet => return None,
            Phase::Final => client.final_requests.front()?.clone(),
        };
        client.is_busy = true;
        state.functions.entry(request.function).or_default();
        let process = (client.process as u64).cast_signed();
        let operation = state.history.invoke(process, request.function, request.value.clone(), now());
        state.history.set_key(operation, request.key.clone());
        let event = EventKind::Invoke { operation, request: request.clone() };
        world::with(|world| world.record(self.first_host + index, event));
        Some(Open { operation, request, phase: state.phase })
    }

    fn complete(&self, index: usize, Open { operation, request, phase }: Open, reply: Result<Reply, String>) {
        let state = &mut *self.state.borrow_mut();
        let (outcome, result) = match reply {
            Ok(Reply(Ok(value))) => (Outcome::Ok, Ok(value)),
            Ok(Reply(Err(reason))) => (Outcome::Fail, Err(reason)),
            Err(error) => (Outcome::Info, Err(error)),
        };
        let value = result.clone().unwrap_or(Value::NIL);
        state.workload.observe(index, outcome, &value);
        state.history.complete(operation, outcome, value, now());
        let count = state.clients.len();
        let client = &mut state.clients[index];
        client.is_busy = false;
        if outcome == Outcome::Info {
            client.process += count;
        }
        if phase == Phase::Final && outcome == Outcome::Ok {
            client.final_requests.pop_front();
        }
        if phase != Phase::Faults {
            for progress in [&mut client.progress, state.functions.entry(request.function).or_default()] {
                match &result {
                    Ok(_) => progress.has_succeeded = true,
                    Err(error) => progress.last_error = Some(error.clone()),
                }
            }
        }
        world::with(|world| world.record(self.first_host + index, EventKind::Complete { operation, outcome, result }));
    }
}

impl State {
    pub(crate) fn enter(&mut self, phase: Phase) {
        self.phase = phase;
        if phase == Phase::Final {
            let requests = VecDeque::from(self.workload.final_requests());
            self.clients.iter_mut().for_each(|client| client.final_requests.clone_from(&requests));
        }
    }

    /// Returns whether the goal of a phase without faults has been reached.
    pub(crate) fn is_done(&self) -> bool {
        match self.phase {
            Phase::Faults | Phase::Quiet => false,
            Phase::Recovery => {
                self.clients.iter().map(|it| &it.progress).chain(self.functions.values()).all(|it| it.has_succeeded)
            }
            Phase::Draining => self.clients.iter().all(|client| !client.is_busy),
            Phase::Final => self.clients.iter().all(|client| client.final_requests.is_empty()),
        }
    }

    /// Returns what has not recovered when the time of a phase is over. A function that was not tried is excused.
    pub(crate) fn overdue(&self, limit_ms: u64) -> Result<(), Failure> {
        let clients =
            self.clients.iter().enumerate().filter_map(|(index, client)| match client.final_requests.front() {
                Some(request) => {
                    Some((format!("The final `{}` of client-{index}", request.function), &client.progress))
                }
                None => (!client.progress.has_succeeded)
                    .then(|| (format!("Each request of client-{index}"), &client.progress)),
            });
        let is_stuck = |it: &Progress| self.phase == Phase::Recovery && !it.has_succeeded && it.last_error.is_some();
        let functions = self.functions.iter().filter(|(_, progress)| is_stuck(progress));
        let mut stuck = clients.chain(functions.map(|(function, progress)| (format!("Each `{function}`"), progress)));
        let Some((what, progress)) = stuck.next() else { return Ok(()) };
        let error = progress.last_error.as_deref().unwrap_or("none");
        Err(Failure::new(
            "recovery",
            format!("{what} failed for {limit_ms} ms without faults. The last error: {error}"),
        ))
    }
}

fn now() -> Place {
    Place::new(None, Some(world::with(|world| world.now_ms * 1_000_000).cast_signed()))
}
