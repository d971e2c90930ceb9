//! Runs the clients, which take their requests from the shared [`Session`].

use crate::event::EventKind;
use crate::{Cluster, Error, Reply, Request, Rng, Simulation, Traffic, Value, Workload, now, world};
use proofmark_history::Outcome;
use proofmark_scenario::run::{Answer, Phase, Session};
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
    pub(crate) session: RefCell<Session<dyn Workload>>,
}

/// Runs a client for ever.
pub(crate) async fn drive<C>(
    index: usize,
    clients: &Clients,
    connect: impl AsyncFn() -> Result<C, Error>,
    invoke: &impl AsyncFn(&mut C, &Request) -> Result<Reply, Error>,
) {
    let mut kept = None;
    loop {
        sleep(clients.pause(index)).await;
        let connection = match &mut kept {
            Some(connection) => connection,
            None => match clients.within_timeout(connect()).await {
                Ok(connection) => kept.insert(connection),
                Err(error) => {
                    clients.note_refusal(index, &error);
                    continue;
                }
            },
        };
        let Some((operation, request)) = clients.invoke(index) else { continue };
        let reply = clients.within_timeout(invoke(connection, &request)).await;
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
            session: RefCell::new(session),
        }
    }

    fn rng(&self, index: usize) -> Rng {
        world::with(|world| world.rng(self.first_host + index))
    }

    fn pause(&self, index: usize) -> Duration {
        let longest_ms = if self.session.borrow().phase() == Phase::Faults { self.longest_pause_ms } else { 4 };
        let usual_ms = self.rng(index).below(longest_ms);
        let until_burst_ms = world::with(|world| world.plan.traffic.until_burst(world.now_ms));
        Duration::from_millis(1 + until_burst_ms.map_or(usual_ms, |until_ms| until_ms.min(usual_ms)))
    }

    async fn within_timeout<T>(&self, call: impl Future<Output = Result<T, Error>>) -> Result<T, String> {
        match timeout(self.patience, call).await {
            Ok(result) => result.map_err(|error| error.to_string()),
            Err(_) => Err(format!("no answer within {} ms", self.patience.as_millis())),
        }
    }

    fn note_refusal(&self, index: usize, error: &str) {
        let error = format!("cannot connect: {error}");
        crate::note(&error);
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
            world.leader.note_request(self.first_host + index);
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
                world.leader.note_success(self.first_host + index, world.now_ms);
            }
            world.record(self.first_host + index, EventKind::Complete { operation, outcome, result });
        });
    }
}
