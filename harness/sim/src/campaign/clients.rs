//! Runs the clients, which take their requests from the shared [`Session`].

use crate::api::context::now;
use crate::campaign::cluster::{Cluster, Error, Reply};
use crate::campaign::simulation::Simulation;
use crate::kernel::event::EventKind;
use crate::kernel::world;
use proofmark_history::{CheckResult, HistoryError, Limits, Outcome, RecordedHistory, Value};
use proofmark_scenario::run::{Answer, Phase, Session};
use proofmark_scenario::{Request, Rng, Traffic, Workload};
use std::cell::RefCell;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// The state that the clients of a run share.
pub(crate) struct Clients {
    /// The index of the first client among the hosts.
    first_host: usize,
    /// The time after which a client gives up an operation.
    patience: Duration,
    longest_pause_ms: u64,
    /// The index of the first observer among the clients.
    first_observer: usize,
    timeout_ms: u64,
    pub(crate) session: RefCell<Session<dyn Workload>>,
}

/// The workload of a cluster without clients.
pub(crate) struct NoRequests {
    /// Whether the cluster has an invariant, a final check or a trace.
    pub(crate) has_checks: bool,
}

impl Workload for NoRequests {
    fn generate(&mut self, _: usize, _: &mut Rng) -> Request {
        unreachable!("the cluster has no client")
    }

    fn check(&self, _: &RecordedHistory, _: &Limits) -> Result<CheckResult, HistoryError> {
        if self.has_checks {
            return Ok(CheckResult::valid());
        }
        Ok(CheckResult::vacuous("The cluster checks nothing. Call `Cluster::clients` or `Cluster::invariant`."))
    }
}

/// Runs a client for ever.
pub(crate) async fn drive<C>(
    index: usize,
    clients: &Clients,
    connect: impl AsyncFn() -> Result<C, Error>,
    invoke: &impl AsyncFn(&mut C, &Request) -> Result<Reply, Error>,
) {
    let mut kept = None;
    let mut failures = 0;
    loop {
        if failures >= FAILURES_BEFORE_BACKOFF && index >= clients.first_observer {
            clients.back_off(index).await;
        }
        sleep(clients.pause(index)).await;
        let connection = match &mut kept {
            Some(connection) => connection,
            None => match clients.within_timeout(connect()).await {
                Ok(connection) => kept.insert(connection),
                Err(error) => {
                    clients.note_refusal(index, &error);
                    failures += 1;
                    continue;
                }
            },
        };
        let Some((operation, request)) = clients.invoke(index) else { continue };
        let reply = clients.within_timeout(invoke(connection, &request)).await;
        failures = if matches!(reply, Ok(Reply(Ok(_)))) { 0 } else { failures + 1 };
        if reply.is_err() {
            kept = None;
        }
        clients.complete(index, operation, reply);
    }
}

impl Clients {
    pub(crate) fn new(
        workload: Box<dyn Workload>,
        cluster: &Cluster,
        simulation: &Simulation,
        traffic: &Traffic,
    ) -> Self {
        let timeout_ms = simulation.timeout_ms;
        // Busy clients find races. With idle ones, timers expire and values stay until a fault meets them.
        let longest_pause_ms = [4, 20, timeout_ms / 4][Rng::of(cluster.seed(), &[u64::MAX]).below(3) as usize];
        let mut session = Session::new(workload, cluster.client_names.len());
        session.arrange(traffic, cluster.observer_counts());
        Self {
            first_host: cluster.server_names.len(),
            patience: Duration::from_millis(simulation.operation_timeout_ms.unwrap_or(2 * timeout_ms)),
            longest_pause_ms,
            first_observer: cluster.client_names.len() - cluster.observer_counts().count(),
            timeout_ms,
            session: RefCell::new(session),
        }
    }

    fn rng(&self, index: usize) -> Rng {
        world::with(|world| world.rng(self.first_host + index))
    }

    fn pause(&self, index: usize) -> Duration {
        let longest_ms = if self.session.borrow().phase() == Phase::Faults { self.longest_pause_ms } else { 4 };
        let usual_ms = self.rng(index).below(longest_ms);
        let until_burst_ms = world::with(|world| world.faults.plan.traffic.until_burst(world.now_ms));
        Duration::from_millis(1 + until_burst_ms.map_or(usual_ms, |until_ms| until_ms.min(usual_ms)))
    }

    /// Rests for about half a timeout, while the plan asks for that. Otherwise most requests of a run would be refused.
    async fn back_off(&self, index: usize) {
        let is_wanted = || world::with(|world| world.now_ms < world.faults.plan.traffic.backoff_until_ms);
        if !is_wanted() {
            return;
        }
        // The rest has several parts, so that the end of the backoff has no effect before its time.
        for _ in 0..2 + self.rng(index).below(5) {
            if is_wanted() {
                sleep(Duration::from_millis(self.timeout_ms / 8)).await;
            }
        }
    }

    async fn within_timeout<T>(&self, call: impl Future<Output = Result<T, Error>>) -> Result<T, String> {
        match timeout(self.patience, call).await {
            Ok(result) => result.map_err(|error| error.to_string()),
            Err(_) => Err(format!("no answer within {} ms", self.patience.as_millis())),
        }
    }

    fn note_refusal(&self, index: usize, error: &str) {
        let error = format!("cannot connect: {error}");
        crate::api::context::note(&error);
        self.session.borrow_mut().note_error(index, error);
    }

    fn invoke(&self, index: usize) -> Option<(usize, Request)> {
        let mut session = self.session.borrow_mut();
        // Saved plans depend on the number of random streams that a host has drawn.
        let is_random = matches!(session.phase(), Phase::Faults | Phase::Recovery);
        let mut rng = if is_random { self.rng(index) } else { Rng::of(0, &[]) };
        let (operation, request) = session.invoke(index, &mut rng, now())?;
        let event = EventKind::Invoke { operation, request: request.clone() };
        world::with(|world| {
            world.aiming.leader.note_request(self.first_host + index);
            world.record(self.first_host + index, event);
        });
        Some((operation, request))
    }

    fn complete(&self, index: usize, operation: usize, reply: Result<Reply, String>) {
        let (outcome, result) = match reply {
            Ok(Reply(Ok(value))) => (Outcome::Ok, Ok(value)),
            Ok(Reply(Err(reason))) => (Outcome::Fail, Err(reason)),
            Err(error) => (Outcome::Info, Err(error)),
        };
        let answer = Answer { outcome, value: result.clone().unwrap_or(Value::NIL), error: result.clone().err() };
        self.session.borrow_mut().complete(index, answer, now());
        world::with(|world| {
            if outcome == Outcome::Ok {
                world.aiming.leader.note_success(self.first_host + index, world.now_ms);
            }
            world.record(self.first_host + index, EventKind::Complete { operation, outcome, result });
        });
    }
}

/// Number of failures in a row after which an observer backs off.
const FAILURES_BEFORE_BACKOFF: u64 = 3;
