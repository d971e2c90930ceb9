//! The description of the system under test.

use crate::campaign::clients::{self, Clients, NoRequests};
use crate::campaign::run::CheckedTrace;
use crate::kernel::event::Event;
use crate::kernel::failure::Failure;
use crate::kernel::process::LocalFuture;
use proofmark_history::Value;
use proofmark_scenario::run::{Observers, client_name};
use proofmark_scenario::{Request, Workload};
use std::fmt::Display;
use std::rc::Rc;

/// The servers, clients and checks of one run.
///
/// Each run has a new one, on a thread of its own. So its parts can share state through an `Rc`.
pub struct Cluster {
    seed: u64,
    pub(crate) server_names: Vec<String>,
    pub(crate) client_names: Vec<String>,
    pub(crate) servers: Vec<Main>,
    pub(crate) clients: Option<(Box<dyn Workload>, Client)>,
    pub(crate) observer: Option<Observer>,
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
pub(crate) type Main = Rc<dyn Fn() -> LocalFuture<String>>;

/// Starts the client with an index.
pub(crate) type Client = Box<dyn Fn(usize, Rc<Clients>) -> LocalFuture<()>>;

/// Starts the observer with an index among the clients, for the server of a name.
pub(crate) type Observer = Box<dyn Fn(usize, String, Rc<Clients>) -> LocalFuture<()>>;

/// Checks the records among the events of a run.
pub(crate) type TraceCheck = Box<dyn FnOnce(&[Event], &mut CheckedTrace) -> Result<(), Failure>>;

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
            observer: None,
            invariants: Vec::new(),
            final_checks: Vec::new(),
            trace: None,
        };
        setup(&mut cluster);
        assert!(!cluster.servers.is_empty(), "the cluster has no server; call `Cluster::server`");
        if cluster.clients.is_some() || cluster.observer.is_some() {
            assert!(
                !cluster.client_names.is_empty(),
                "a workload and observers need a client; add one with `Cluster::clients`"
            );
        }
        let count = cluster.client_names.len() + cluster.observer_counts().count();
        cluster.client_names = (0..count).map(client_name).collect();
        let names = cluster.host_names();
        for (index, name) in names.iter().enumerate() {
            assert!(!names[..index].contains(name), "two hosts have the name `{name}`; rename a server");
        }
        cluster
    }

    pub(crate) fn host_names(&self) -> Vec<String> {
        [&self.server_names[..], &self.client_names].concat()
    }

    pub(crate) fn observer_counts(&self) -> Observers {
        Observers { servers: self.server_names.len(), each: if self.observer.is_some() { OBSERVERS } else { 0 } }
    }

    /// Takes the workload, and the function that starts its clients if there are any.
    pub(crate) fn take_clients(&mut self) -> (Box<dyn Workload>, Option<Client>) {
        if let Some((workload, client)) = self.clients.take() {
            return (workload, Some(client));
        }
        let has_checks = !self.invariants.is_empty() || !self.final_checks.is_empty() || self.trace.is_some();
        (Box::new(NoRequests { has_checks }), None)
    }

    /// Returns the main task of a client or an observer.
    pub(crate) fn start_client(&self, client: &Client, index: usize, clients: Rc<Clients>) -> LocalFuture<()> {
        let position = index.checked_sub(self.client_names.len() - self.observer_counts().count());
        match self.observer.as_ref().zip(position) {
            Some((observer, position)) => {
                observer(index, self.server_names[position % self.server_names.len()].clone(), clients)
            }
            None => client(index, clients),
        }
    }

    /// Returns the seed of the run. Use it to vary the number of servers or their settings.
    pub fn seed(&self) -> u64 {
        self.seed
    }

    /// Adds a host, which others reach by its name. `main` is called at the start, and at each restart.
    ///
    /// `main` may return only after a [signal](crate::signal), or after its disk has reported an error. It then
    /// restarts when that fault has ended.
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
            Box::pin(
                async move { clients::drive(index, &clients, async || functions.0(index).await, &functions.1).await },
            )
        });
        self.client_names = (0..count).map(client_name).collect();
        self.clients = Some((Box::new(workload), client));
    }

    /// Adds three further clients for each server, which stay with it. One of them only reads.
    ///
    /// Other clients leave a server that has been replaced as the leader, or all wait for its answers. Observers see
    /// what it still says. A follower may refuse them for ever, so the recovery does not wait for them, and they make
    /// no final requests. `connect` takes the name of the server, and `invoke` is like that of
    /// [`clients`](Self::clients).
    ///
    /// # Panics
    /// If it is called twice.
    pub fn observers<C: 'static>(
        &mut self,
        connect: impl AsyncFn(&str) -> Result<C, Error> + 'static,
        invoke: impl AsyncFn(&mut C, &Request) -> Result<Reply, Error> + 'static,
    ) {
        assert!(self.observer.is_none(), "all servers have the same observers, so call `Cluster::observers` once");
        let functions = Rc::new((connect, invoke));
        self.observer = Some(Box::new(move |index, server, clients| {
            let functions = Rc::clone(&functions);
            Box::pin(
                async move { clients::drive(index, &clients, async || functions.0(&server).await, &functions.1).await },
            )
        }));
    }

    /// Adds a rule that must hold after each simulated millisecond. The error explains a violation.
    ///
    /// The [monitors](crate::monitors) have the rules of replicated logs, atomic commitment and locks.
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
    /// Returns the reply to an operation that took effect, with its result. That of a write is ignored, so
    /// pass [`Value::NIL`]. For the elements of a set, pass a [`Value::list`].
    pub fn ok(result: impl Into<Value>) -> Self {
        Self(Ok(result.into()))
    }

    /// Returns the reply to an operation that has certainly not taken effect, and never will.
    pub fn fail(reason: impl Display) -> Self {
        Self(Err(reason.to_string()))
    }
}

/// Number of observers of each server.
const OBSERVERS: usize = 3;
