//! A running node: the store on a consensus protocol, with a data directory and a listener.

mod initialize;
mod remembered;
pub(super) mod restore;
mod sharded;
mod successor;

pub(super) use initialize::create_on;
pub use initialize::initialize;
pub(super) use remembered::remembers_tls;
pub(super) use sharded::shards_in;

use super::advertise::advertise;
use super::backup::Safeguards;
use super::node::{Host, Hosted};
use super::validate::check_url;
use super::{
    Backup, Bug, Call, Client, ClientOptions, Config, Consensus, Entry, Limits, LogSettings, Node, Outcome, Protocol,
    Roles, check_address, members, shards,
};
use crate::drive::host::{self, Listener};
use crate::drive::{self, Answer, ClusterId, Driver, Identity, Observer, RoleUse, Storage, Tcp, TcpOptions};
use crate::locks::client as lock_client;
use crate::paxos::Paxos;
use crate::raft::Raft;
use crate::replicated::{self, Service};
use crate::{Planted, failure_detector, wal};
use proofmark_core::{NodeId, Wait};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use tracing::Instrument;

/// A node of the store on Raft.
pub type RaftNode = Node<Raft<Entry>>;

/// The settings of a node. Begin with [`ServeOptions::new`], and change its fields.
#[derive(Clone)]
#[non_exhaustive]
pub struct ServeOptions {
    /// The node.
    pub id: NodeId,
    /// The data directory.
    pub directory: PathBuf,
    /// The address to listen on, if it differs from the one that others use.
    pub listen: Option<String>,
    /// The way in which [`initialize`] prepares the directory. With a snapshot or a cluster to join, [`serve`] refuses
    /// a directory that was prepared in another way.
    pub start: Start,
    /// The ID of the cluster that [`initialize`] founds, which must be the same for all founders. Without one, they
    /// derive it from their addresses, their protocol and their snapshot.
    pub new_cluster: Option<ClusterId>,
    /// The time after a restore in which no lock is granted, so that the leases of the old cluster's holders end. The
    /// leader's setting counts. Without one, it is the latest that the data directory was prepared or started with, or
    /// else the default lease: 10 seconds, or [`HTTP_LOCK_LEASE`] for the locks of the HTTP API.
    pub restore_lock_delay: Option<Duration>,
    /// The consensus protocol. Without one, it is that of the data directory, or Raft for a new node.
    pub protocol: Option<Protocol>,
    /// The shortest election timeout. The longest is twice that, and heartbeats come ten times as often.
    pub election_timeout: Duration,
    /// The period of the failure detector, which replaces a dead leader after about seven periods. Zero turns it off.
    /// By default it is a tenth of the election timeout, but at least 100 ms.
    pub probe_period: Option<Duration>,
    /// The limits of the store.
    pub limits: Limits,
    /// The addresses and the certificates. A node that has had certificates needs them, unless `insecure` is set.
    pub network: TcpOptions,
    /// The rights of clients, which need TLS. Without roles, each client may do everything.
    pub roles: Option<Roles>,
    /// Whether the node may run without roles, although it or a peer has had them. By default it then stops with
    /// [`drive::Error::LacksRoles`].
    pub roles_insecure: bool,
    /// The settings of the driver.
    pub driver: drive::Options,
    /// An observer of the node, if it runs Raft.
    pub raft_observer: Option<Arc<dyn Observer<RaftNode>>>,
    /// An observer of the node, if it runs Multi-Paxos.
    pub paxos_observer: Option<Arc<dyn Observer<Node<Paxos<Entry>>>>>,
    /// The settings of the write-ahead log.
    pub wal: wal::Options,
    /// The planted bug.
    pub planted: Planted<Bug>,
    /// The URL at which the process serves HTTP, if it does. The node tells the cluster.
    pub client_url: Option<String>,
    /// The number of shards, from 1 to 1,024. Without one, it is that of the data directory, or that of the peers of a
    /// node that joins. A founder then has no shards.
    pub shards: Option<u16>,
    /// With shards: the node's failure domain, such as its rack. Without one, the node is a domain of its own.
    pub domain: Option<String>,
    /// With shards: the number of shards that move at once. The default is 2, and the leader's setting counts.
    pub moves: Option<u16>,
    /// With shards: the time after which a member that the failure detector holds dead is removed. The leader's setting
    /// counts.
    pub remove_dead_after: Option<Duration>,
    /// The bug that is planted in the shards.
    pub planted_in_shards: Planted<shards::Bug>,
    client: Option<Client>,
}

/// The way in which a new node begins.
#[derive(Clone, Debug)]
pub enum Start {
    /// It forms a new cluster with its peers. All need the same addresses.
    New,
    /// It forms a new cluster with its peers, from a snapshot. All need the same addresses and the same snapshot.
    Restore(Backup),
    /// It joins a cluster to which it was added.
    Join(ClusterId),
}

/// The reason why a node cannot start or continue.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ServeError {
    /// The settings are wrong, or do not fit the data directory or the cluster.
    #[error("{0}")]
    Settings(String),
    /// The address cannot be used.
    #[error("cannot listen on {0}: {1}")]
    Listen(String, io::Error),
    /// The storage has failed.
    #[error(transparent)]
    Storage(#[from] drive::Error),
}

/// A node whose settings fit its directory and its peers.
pub(super) struct Prepared {
    options: ServeOptions,
    storage: Storage,
    listener: Box<dyn Listener>,
    stop: Boxed<()>,
}

pub(super) type Boxed<T> = Pin<Box<dyn Future<Output = T> + Send>>;

/// Runs a node until `stop` completes. It is fastest on a runtime of its own with one thread.
///
/// # Errors
/// If the node cannot start, or its disk fails. A directory that [`initialize`] has not prepared is refused with
/// [`drive::Error::NoData`].
pub async fn serve(options: ServeOptions, stop: impl Future<Output = ()> + Send + 'static) -> Result<(), ServeError> {
    boxed(options, Box::pin(stop)).await
}

/// Hides the type of the future, so that the node is compiled once, and not in each crate that runs one.
fn boxed(options: ServeOptions, stop: Boxed<()>) -> Boxed<Result<(), ServeError>> {
    let span = tracing::info_span!("node", id = options.id.0);
    Box::pin(run(options, stop).instrument(span))
}

async fn run(mut options: ServeOptions, stop: Boxed<()>) -> Result<(), ServeError> {
    options.validate().map_err(ServeError::Settings)?;
    let (directory, settings) = (options.directory.clone(), options.wal.clone());
    // Recovery can take half a minute.
    tracing::info!("opening {}", directory.display());
    let mut storage = host::blocking(move || Storage::open(&directory, settings)).await?;
    options.adopt(storage.identity()).and_then(|()| options.check_shards()).map_err(ServeError::Settings)?;
    options.recall(&mut storage)?;
    // Peers that start at the same time do not listen yet either, so they fail this check's connections at once.
    options.check_no_successor(storage.identity().cluster).await.map_err(ServeError::Settings)?;
    let address = options.listen_address();
    let listener = host::bind(&address).await.map_err(|error| ServeError::Listen(address, error))?;
    let prepared = Prepared { options, storage, listener, stop };
    match prepared.options.shards {
        Some(_) => Box::pin(sharded::run(prepared)).await,
        None => (prepared.options.protocol().engine().run)(prepared).await,
    }
}

pub(super) async fn run_on<L: Consensus>(prepared: Prepared) -> Result<(), ServeError> {
    let observer = L::observer(&prepared.options);
    let election_timer = super::node::Timer::Log(L::ELECTION);
    run_service::<Node<L>>(prepared, ServeOptions::config::<L>, observer, Some(election_timer)).await
}

async fn run_service<S: Service<Command = Call, Output = Outcome> + Hosted>(
    prepared: Prepared,
    configure: fn(&ServeOptions, &Identity) -> S::Config,
    observer: Option<Arc<dyn Observer<S>>>,
    election_timer: Option<S::Timer>,
) -> Result<(), ServeError> {
    let Prepared { mut options, storage, listener, stop } = prepared;
    // The node must not keep the snapshot in memory.
    if let Start::Restore(_) = std::mem::replace(&mut options.start, Start::New) {
        tracing::warn!("the directory was restored before, so the node continues with its later data");
    }
    let identity = storage.identity().clone();
    let (config, address) = (configure(&options, &identity), options.listen_address());
    options.driver.failure_detector = options.driver.failure_detector.or(options.failure_detector());
    options.driver.roles = options.role_use();
    let mut driver = Driver::recover_observed(storage, &config, options.driver, observer)?;
    driver.election_timer = election_timer;
    driver.node.set_host(options.host());
    tracing::info!("recovered the data in {}", options.directory.display());
    let (client, handle) = (options.client(), driver.handle());
    let call_node = move |call: Call| -> Boxed<Answer<Outcome>> {
        let handle = handle.clone();
        Box::pin(async move { handle.call(call).await })
    };
    client.attach(&identity, call_node);
    // The task ends when the set is dropped.
    let mut tasks = JoinSet::new();
    if options.shards.is_none() {
        tasks.spawn(advertise(client, options.id, options.client_url).in_current_span());
    }
    let handle = driver.handle().with_gates(options.roles.map(Roles::gates));
    let network = Tcp::start_on(listener, handle, &identity, options.network);
    tracing::info!(cluster = %identity.cluster, protocol = %identity.protocol, "listening on {address}");
    Ok(driver.run(network, stop).await?)
}

impl ServeOptions {
    /// Returns the default settings. `addresses` has this node and its peers.
    pub fn new(id: NodeId, addresses: BTreeMap<NodeId, String>, directory: impl Into<PathBuf>) -> Self {
        Self {
            id,
            directory: directory.into(),
            listen: None,
            start: Start::New,
            new_cluster: None,
            restore_lock_delay: None,
            protocol: None,
            election_timeout: Duration::from_secs(1),
            probe_period: None,
            limits: Limits::default(),
            network: TcpOptions::new(addresses),
            roles: None,
            roles_insecure: false,
            driver: drive::Options::default(),
            raft_observer: None,
            paxos_observer: None,
            wal: wal::Options::default(),
            planted: Planted::none(),
            client_url: None,
            shards: None,
            domain: None,
            moves: None,
            remove_dead_after: None,
            planted_in_shards: Planted::none(),
            client: None,
        }
    }

    /// Returns a client in the process of the node that runs with these settings. It works on any thread and runtime.
    ///
    /// The node answers its calls without a socket. Those that only the leader can take are forwarded, and each write
    /// takes effect once. For that the client uses the node's certificates, so set them before this call.
    pub fn client(&mut self) -> Client {
        let options = ClientOptions { tls: self.network.tls.clone(), ..ClientOptions::default() };
        self.client.get_or_insert_with(|| Client::local(options, self.planted)).clone()
    }

    /// Checks the settings, without touching the disk or the network.
    ///
    /// # Errors
    /// The first setting that is wrong.
    pub fn validate(&self) -> Result<(), String> {
        let addresses = &self.network.addresses;
        addresses.values().try_for_each(|address| check_address(address))?;
        self.client_url.as_deref().map_or(Ok(()), check_url)?;
        let distinct: BTreeSet<_> = addresses.values().map(|address| address.to_lowercase()).collect();
        let rules = [
            (addresses.contains_key(&self.id), "the peers must include this node"),
            (distinct.len() == addresses.len(), "two peers have the same address"),
            (addresses.len() <= members::MOST, "a cluster can have 32 members"),
            (
                (50..=60_000).contains(&self.election_timeout.as_millis()),
                "the election timeout must be between 50 ms and 60 s",
            ),
            (
                self.probe_period.is_none_or(|period| period.is_zero() || (10..=60_000).contains(&period.as_millis())),
                "the probe period must be between 10 ms and 60 s, or 0 to turn the failure detector off",
            ),
            (self.roles.is_none() || self.network.tls.is_some(), "roles need TLS, since certificates name the clients"),
            (self.network.max_handshakes > 0, "the node must allow at least one handshake"),
            (self.limits.quota_bytes <= 2 << 30, "the quota can be at most 2 GiB"),
            (self.limits.history_bytes <= 128 << 20, "the history can be at most 128 MiB"),
        ];
        rules.into_iter().find(|(holds, _)| !holds).map_or(Ok(()), |(_, rule)| Err(rule))?;
        self.validate_shards()?;
        self.network.tls.as_ref().map_or(Ok(()), |tls| tls.check_node(self.id))
    }

    fn protocol(&self) -> Protocol {
        self.protocol.unwrap_or_default()
    }

    fn host(&self) -> Host {
        Host {
            epoch: restore::wall_clock(),
            restore_lock_delay: self.restore_lock_delay.unwrap_or(lock_client::Options::default().lease),
            restore_http_lock_delay: self.restore_lock_delay.unwrap_or(HTTP_LOCK_LEASE),
            safeguards: Safeguards { has_roles: self.roles.is_some(), has_tls: self.network.tls.is_some() },
        }
    }

    fn role_use(&self) -> RoleUse {
        match self.roles {
            Some(_) => RoleUse::Given,
            None if self.roles_insecure => RoleUse::Waived,
            None => RoleUse::Absent,
        }
    }

    fn failure_detector(&self) -> Option<failure_detector::Settings> {
        let period = self.probe_period.unwrap_or((self.election_timeout / 10).max(Duration::from_millis(100)));
        (!period.is_zero()).then(|| failure_detector::Settings::with_period(period))
    }

    fn listen_address(&self) -> String {
        self.listen.as_ref().unwrap_or(&self.network.addresses[&self.id]).clone()
    }

    /// Takes the protocol and the number of shards from a data directory, unless the settings contradict it.
    fn adopt(&mut self, identity: &Identity) -> Result<(), String> {
        (self.protocol, self.shards) = (Some(self.stored_protocol(identity)?), self.stored_shards(identity)?);
        self.check_owner(identity)
    }

    /// Returns the protocol of a data directory, unless the settings contradict it.
    pub(super) fn stored_protocol(&self, identity: &Identity) -> Result<Protocol, String> {
        let directory = self.directory.display();
        let stored =
            if shards_in(&identity.protocol).is_some() { Ok(Protocol::Raft) } else { identity.protocol.parse() };
        let stored = stored.map_err(|problem| format!("{directory}: {problem}"))?;
        match self.protocol {
            Some(asked) if asked != stored => Err(format!(
                "{directory} has the data of a {stored} node, so it cannot run {asked}; name no protocol, or restore a \
                 snapshot into another directory"
            )),
            _ => Ok(stored),
        }
    }

    /// Returns the cluster of a new node. Founders with different addresses, snapshots or protocols get different
    /// ones, so they reject each other.
    fn cluster(&self) -> ClusterId {
        match (&self.start, self.new_cluster) {
            (&Start::Join(cluster), _) | (_, Some(cluster)) => cluster,
            (Start::Restore(backup), None) => self.cluster_of_founders(restore::fingerprint(backup)),
            (Start::New, None) => self.cluster_of_founders(0),
        }
    }

    /// Returns the cluster that these founders form from a first state with this fingerprint.
    fn cluster_of_founders(&self, fingerprint: u32) -> ClusterId {
        let mut hasher = crc32fast::Hasher::new_with_initial(fingerprint);
        for (id, address) in &self.network.addresses {
            hasher.update(format!("{id}={},", address.to_lowercase()).as_bytes());
        }
        // The ID is stored and compared at each start, and that of a Raft cluster does not include the protocol.
        if self.protocol_name() != Protocol::Raft.name() {
            hasher.update(self.protocol_name().as_bytes());
        }
        ClusterId(hasher.finalize())
    }

    fn check_owner(&self, Identity { cluster, node, .. }: &Identity) -> Result<(), String> {
        let fits = match &self.start {
            Start::New => true,
            Start::Restore(backup) => {
                let earlier = restore::stored_fingerprints(backup).map(|stored| self.cluster_of_founders(stored));
                *cluster == self.cluster() || earlier.contains(cluster)
            }
            Start::Join(joined) => cluster == joined,
        };
        if *node == self.id && fits {
            return Ok(());
        }
        Err(format!(
            "{} has the data of node {node} of cluster {cluster}; use another directory",
            self.directory.display()
        ))
    }

    pub(super) fn config<L: Consensus>(&self, identity: &Identity) -> Config<L::Config> {
        let Limits { quota_bytes, history_bytes } = self.limits;
        let mut limits = replicated::Limits::default();
        // A follower holds up to twice as much. A leader keeps more while it sends a snapshot.
        limits.keep_bytes = self.driver.checkpoint_bytes.max(quota_bytes).saturating_mul(2).min(128 << 20);
        limits.keep_entries = 250_000;
        // Sessions and locks do not count against the quota.
        limits.snapshot_bytes = quota_bytes.saturating_add(history_bytes).saturating_add(256 << 20);

        let log = L::configure(LogSettings {
            id: self.id,
            founders: identity.founders.keys().copied().collect(),
            election: Wait { least: self.election_timeout, most: 2 * self.election_timeout },
            heartbeat: Wait::of(self.election_timeout / 10),
            limits,
        });
        let server = replicated::Config { id: self.id, log, snapshot_every: u64::MAX };
        let founders = identity.founders.clone();
        Config { server, founders, limits: self.limits, planted: self.planted, planted_in_locks: Planted::none() }
    }
}

/// The lease of a lock of the HTTP API whose request names none, as in etcd.
pub const HTTP_LOCK_LEASE: Duration = Duration::from_mins(1);
