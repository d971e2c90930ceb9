//! The description of the system under test.

use crate::clients::{self, Clients};
use crate::event::Event;
use crate::run::{CheckedTrace, Failure};
use crate::{Request, Value, Workload};
use proofmark_scenario::run::client_name;
use std::fmt::Display;
use std::pin::Pin;
use std::rc::Rc;

/// The servers, clients and checks of one run.
///
/// Each run has a new one, on a thread of its own. So its parts can share state through an `Rc`.
pub struct Cluster {
    seed: u64,
    pub(crate) server_names: Vec<String>,
    pub(crate) client_names: Vec<String>,
    pub(crate) servers: Vec<Server>,
    pub(crate) clients: Option<(Box<dyn Workload>, Client)>,
    pub(crate) invariants: Vec<Check>,
    pub(crate) final_checks: Vec<Check>,
    pub(crate) trace: Option<TraceCheck>,
}

/// The answer that a client got. If it cannot know the outcome, it returns an [`Error`] instead.
#[derive(Clone, Debug)]
pub struct Reply(pub(crate) Result<Value, String>);

/// Any error of a client.
pub type Error = Box<dyn std::error::Error + Send + Sync>;

/// Starts a server. The future returns the reason why the server has exited.
pub(crate) type Server = Rc<dyn Fn() -> LocalFuture<String>>;

/// Starts the client with an index.
pub(crate) type Client = Box<dyn Fn(usize, Rc<Clients>) -> LocalFuture<()>>;

/// Checks the records among the events of a run.
pub(crate) type TraceCheck = Box<dyn FnOnce(&[Event], &mut CheckedTrace) -> Result<(), Failure>>;

type LocalFuture<T> = Pin<Box<dyn Future<Output = T>>>;

/// A user's rule.
pub(crate) struct Check {
    pub(crate) name: String,
    pub(crate) holds: Box<dyn FnMut() -> Result<(), String>>,
}

impl Cluster {
    pub(crate) fn new(seed: u64, setup: &dyn Fn(&mut Self)) -> Self {
        let mut cluster = Self {
            seed,
            server_names: Vec::new(),
            client_names: Vec::new(),
            servers: Vec::new(),
            clients: None,
            invariants: Vec::new(),
            final_checks: Vec::new(),
            trace: None,
        };
        setup(&mut cluster);
        assert!(!cluster.servers.is_empty(), "the cluster has no server; call `Cluster::server`");
        assert!(!cluster.client_names.is_empty(), "the cluster has no client; call `Cluster::clients`");
        let names = cluster.host_names();
        for (index, name) in names.iter().enumerate() {
            assert!(!names[..index].contains(name), "two hosts have the name `{name}`; rename a server");
        }
        cluster
    }

    pub(crate) fn host_names(&self) -> Vec<String> {
        [&self.server_names[..], &self.client_names].concat()
    }

    /// Returns the seed of the run. Use it to vary the number of servers or their settings.
    pub fn seed(&self) -> u64 {
        self.seed
    }

    /// Adds a host, which others reach by its name. `main` is called at the start, and at each restart.
    ///
    /// `main` may return only after its disk has reported an error. It then restarts when the disk works again.
    pub fn server<E: Display>(&mut self, name: impl Into<String>, main: impl AsyncFn() -> Result<(), E> + 'static) {
        let main = Rc::new(main);
        self.server_names.push(name.into());
        self.servers.push(Rc::new(move || {
            let main = Rc::clone(&main);
            Box::pin(async move { main().await.map_or_else(|error| error.to_string(), |()| "it returned `Ok`".into()) })
        }));
    }

    /// Adds the hosts `client-0`, `client-1` and so on, each of which makes one request of the workload at a time.
    ///
    /// `connect` takes the index of a client and returns its connection. `invoke` makes a request on it. After an error
    /// or a timeout of `invoke`, the operation may take effect at any later time, and the client connects again.
    ///
    /// # Panics
    /// If it is called twice.
    pub fn clients<C: 'static>(
        &mut self,
        count: usize,
        workload: impl Workload + 'static,
        connect: impl AsyncFn(usize) -> Result<C, Error> + 'static,
        invoke: impl AsyncFn(&mut C, &Request) -> Result<Reply, Error> + 'static,
    ) {
        assert!(self.clients.is_none(), "a cluster has one workload, so call `Cluster::clients` once");
        let functions = Rc::new((connect, invoke));
        let client: Client = Box::new(move |index, clients| {
            let functions = Rc::clone(&functions);
            Box::pin(async move { clients::drive(index, &clients, &functions.0, &functions.1).await })
        });
        self.client_names = (0..count).map(client_name).collect();
        self.clients = Some((Box::new(workload), client));
    }

    /// Adds a rule that must hold after each simulated millisecond. The error explains a violation.
    pub fn invariant(&mut self, name: impl Into<String>, holds: impl FnMut() -> Result<(), String> + 'static) {
        self.invariants.push(Check { name: name.into(), holds: Box::new(holds) });
    }

    /// Adds a rule that is checked once, after the run, unless a violation has ended that early. It may also fail by a
    /// panic. Its violation is reported before those of the history and of the recovery.
    pub fn final_check(&mut self, name: impl Into<String>, holds: impl FnMut() -> Result<(), String> + 'static) {
        self.final_checks.push(Check { name: name.into(), holds: Box::new(holds) });
    }
}

impl Reply {
    /// Returns the reply to an operation that took effect, with its result. That of a write is ignored.
    pub fn ok(result: impl Into<Value>) -> Self {
        Self(Ok(result.into()))
    }

    /// Returns the reply to an operation that has certainly not taken effect, and never will.
    pub fn fail(reason: impl Display) -> Self {
        Self(Err(reason.to_string()))
    }
}
