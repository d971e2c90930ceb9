//! Records the histories of concurrent clients against a system in memory.

use crate::{HistoryBuilder, Outcome, Place, RecordedHistory, Value};
use fastrand::Rng;

/// A system together with the generator of its requests.
pub(super) trait System {
    /// Returns the function and the argument of the next request.
    fn request(&mut self, rng: &mut Rng) -> (&'static str, Value);

    /// Executes a request of a client at one instant, and returns its result.
    fn execute(&mut self, client: usize, function: &str, argument: &Value, rng: &mut Rng) -> Value;

    /// Returns the function and the argument of each client's final request, if it has one.
    fn final_request(&self) -> Option<(&'static str, Value)>;
}

/// The shape of a run.
#[derive(Clone, Copy)]
pub(super) struct Load {
    pub(super) clients: usize,
    pub(super) operations: usize,
    /// The share of the requests that get no answer. As many again fail.
    pub(super) unanswered: f64,
    /// The share of the unanswered requests that take effect.
    pub(super) effective: f64,
}

enum Client {
    Idle,
    Waiting(usize),
    Executed(usize, Outcome, Value),
}

impl Load {
    pub(super) const SMALL: Self = Self { clients: 4, operations: 300, unanswered: 0.03, effective: 0.5 };

    pub(super) fn run(self, system: &mut dyn System, seed: u64) -> RecordedHistory {
        let rng = &mut Rng::with_seed(seed);
        let mut builder = HistoryBuilder::new();
        let mut clients: Vec<_> = (0..self.clients).map(|_| Client::Idle).collect();
        let process = |client: usize| i64::try_from(client).unwrap();
        while builder.operations().len() < self.operations || clients.iter().any(|it| !matches!(it, Client::Idle)) {
            let client = rng.usize(..self.clients);
            clients[client] = match std::mem::replace(&mut clients[client], Client::Idle) {
                Client::Idle if builder.operations().len() >= self.operations => Client::Idle,
                Client::Idle => {
                    let (function, argument) = system.request(rng);
                    Client::Waiting(builder.invoke(process(client), function, argument, Place::UNKNOWN))
                }
                Client::Waiting(index) => {
                    let request = &builder.operations()[index];
                    let (outcome, takes_effect) = match rng.f64() {
                        luck if luck < self.unanswered => (Outcome::Info, rng.f64() < self.effective),
                        luck if luck < 2.0 * self.unanswered => (Outcome::Fail, false),
                        _ => (Outcome::Ok, true),
                    };
                    let result = takes_effect.then(|| system.execute(client, request.function(), request.input(), rng));
                    Client::Executed(index, outcome, if outcome == Outcome::Ok { result.into() } else { Value::NIL })
                }
                Client::Executed(index, outcome, result) => {
                    builder.complete(index, outcome, result, Place::UNKNOWN);
                    Client::Idle
                }
            };
        }
        for client in 0..self.clients {
            let Some((function, argument)) = system.final_request() else { break };
            let result = system.execute(client, function, &argument, rng);
            let index = builder.invoke(process(client), function, argument, Place::UNKNOWN);
            builder.complete(index, Outcome::Ok, result, Place::UNKNOWN);
            builder.mark_final(index);
        }
        builder.finish()
    }
}
