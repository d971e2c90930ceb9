//! `serve`: runs a node.

pub(crate) mod allocator;
pub(crate) mod config;
pub(crate) mod descriptors;
pub(crate) mod exposure;
mod metrics;
pub(crate) mod reload;
mod roles;
pub(crate) mod variables;

use crate::args::{address, node};
use crate::files::Certificates;
use crate::output::keys;
use crate::{Result, http, local, note, restore, usage};
use bytesize::ByteSize;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::value_parser;
use proofmark_core::NodeId;
use proofmark_impl::drive::{ClusterId, Identity, Storage};
use proofmark_impl::kv::{self, Backup, Limits, Protocol, ServeOptions, Start};
use proofmark_impl::wal::{self, Acceptance};
use proofmark_input::names::InputError;
use proofmark_input::units::{parse_duration, parse_positive_duration, parse_size};
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tracing_subscriber::filter::LevelFilter;

/// Run a node of the key-value store and lock service, or a local cluster
#[derive(clap::Args)]
#[command(after_help = SOURCES, arg_required_else_help = true, group = clap::ArgGroup::new("nodes").required(true))]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of the command line")]
pub(crate) struct Serve {
    /// Prepare the data directory of a new node, and exit; give the node's other settings too
    #[arg(long)]
    pub(crate) init: bool,
    /// State that the node has not run elsewhere since its data directory was copied or moved here, and exit
    #[arg(long, conflicts_with = "init")]
    copy_is_current: bool,
    /// Read settings from this TOML file
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// The settings from all sources, which a local cluster passes on to its nodes.
    #[arg(skip)]
    pub(crate) given: config::Settings,
    /// Run a trial with this many nodes on loopback, each in its own process; it needs no --init
    #[arg(long, value_name = "N", value_parser = value_parser!(u16).range(1..=9), group = "nodes")]
    #[arg(conflicts_with_all = ["peers", "listen", "join", "metrics", "cacert", "cert", "private_key", "roles"])]
    cluster: Option<u16>,
    /// With --cluster: port of the first node; the others follow it
    #[arg(long, default_value_t = 7001, value_parser = value_parser!(u16).range(1..65_527), conflicts_with = "id")]
    pub(crate) port: u16,
    /// Run the node with this ID
    #[arg(long, value_parser = node, group = "nodes", requires = "peers")]
    id: Option<NodeId>,
    /// Addresses of all nodes, including this one, such as 1=a:7001,2=b:7001,3=c:7001
    #[arg(long, value_name = "ID=HOST:PORT,...", value_parser = peers)]
    peers: Option<Peers>,
    /// Directory for the data; each node uses its subdirectory node-ID
    #[arg(long, value_name = "DIR", default_value = "proofmark-data")]
    data_dir: PathBuf,
    /// Consensus protocol (default: that of the data, or raft for a new node)
    #[arg(long, value_name = "NAME", value_parser = protocol())]
    protocol: Option<Protocol>,
    /// Divide the keys among this many shards, each with three replicas (default: as in the data, or none)
    #[arg(long, value_name = "N", value_parser = value_parser!(u16).range(1..=1_024))]
    shards: Option<u16>,
    /// With shards: failure domain of this node, such as its rack; a shard's replicas are in different ones
    #[arg(long, value_name = "NAME", conflicts_with = "cluster")]
    domain: Option<String>,
    /// With shards: number of shards that move at once; the leader's setting counts (default: 2)
    #[arg(long, value_name = "N", value_parser = value_parser!(u16).range(1..=1_024))]
    moves: Option<u16>,
    /// With shards: remove a member that has been dead for this long; the leader's setting counts (default: never)
    #[arg(long, value_name = "DUR", value_parser = parse_positive_duration)]
    remove_dead_after: Option<Duration>,
    /// Address to listen on (default: this node's in --peers)
    #[arg(long, value_name = "IP:PORT", value_parser = ip_and_port)]
    listen: Option<SocketAddr>,
    /// Allow running without TLS beyond loopback, or after having had it; anyone who can connect controls the cluster
    #[arg(long)]
    insecure: bool,
    /// With --init: join this cluster, after `kv member add`
    #[arg(long, value_name = "CLUSTER")]
    join: Option<ClusterId>,
    /// With --init or --cluster: form a new cluster from a snapshot
    #[arg(long, value_name = "FILE", conflicts_with = "join")]
    pub(crate) restore: Option<PathBuf>,
    /// With --restore: restore a salvaged snapshot although it lacks shards, whose keys are then lost
    #[arg(long, requires = "restore")]
    accept_missing_shards: bool,
    /// With --restore: skip at least this many revisions; a restore always skips to the microseconds since 1970
    #[arg(long, value_name = "N", requires = "restore", value_parser = value_parser!(u64).range(1..))]
    bump_revision: Option<u64>,
    /// Accepted as in etcd; a restore always marks the skipped revisions as compacted
    #[arg(long, requires = "bump_revision")]
    mark_compacted: bool,
    /// Grant no lock for this long after a restore (default: as at the last start, or 10s, and 60s over HTTP)
    #[arg(long, value_name = "DUR", value_parser = parse_duration)]
    restore_lock_delay: Option<Duration>,
    /// Shortest time without a leader before an election
    #[arg(long, value_name = "DUR", default_value = "1s", value_parser = parse_duration)]
    election_timeout: Duration,
    /// Period of the failure detector; 0s turns it off (default: a tenth of --election-timeout, at least 100ms)
    #[arg(long, value_name = "DUR", value_parser = parse_duration)]
    probe_period: Option<Duration>,
    /// Greatest size of all keys, such as 64MiB, or of those in one shard; the leader's setting counts
    #[arg(long, value_name = "SIZE", default_value_t = ByteSize(Limits::default().quota_bytes), value_parser = size)]
    quota: ByteSize,
    /// Size of the latest changes that are kept for watches; the leader's setting counts
    #[arg(long, value_name = "SIZE", default_value_t = ByteSize(Limits::default().history_bytes))]
    #[arg(value_parser = history)]
    history: ByteSize,
    /// Greatest number of connections of clients, and of HTTP clients; operators and members have more
    #[arg(long, value_name = "N", default_value_t = 1_024, value_parser = value_parser!(u32).range(1..=100_000))]
    max_clients: u32,
    /// Rights of clients, in lines such as `patroni read,write /service/`; SIGHUP reloads them and the certificates
    #[arg(long, value_name = "FILE")]
    roles: Option<PathBuf>,
    /// Allow running without --roles although this node or its cluster has had them; each certificate gets all rights
    #[arg(long, conflicts_with = "roles")]
    roles_insecure: bool,
    /// Serve metrics for Prometheus at this address, under /metrics
    #[arg(long, value_name = "IP:PORT", value_parser = ip_and_port)]
    metrics: Option<SocketAddr>,
    /// Allow --metrics, which never has TLS, at an address that other machines can reach
    #[arg(long, requires = "metrics")]
    metrics_insecure: bool,
    #[command(flatten)]
    pub(crate) http: http::Flags,
    /// Level of the log on standard error: off, error, warn, info or debug
    #[arg(long, value_name = "LEVEL", default_value_t = LevelFilter::INFO)]
    log_level: LevelFilter,
    /// Stop when standard input closes, so that no node outlives its local cluster
    #[arg(long, hide = true)]
    supervised: bool,
    #[command(flatten)]
    certificates: Certificates,
}

pub(crate) type Peers = BTreeMap<NodeId, String>;

impl Serve {
    pub(crate) async fn run(self) -> Result {
        if self.copy_is_current {
            let trial = (1..=self.cluster.unwrap_or(0)).map(NodeId);
            return self.id.into_iter().chain(trial).try_for_each(|id| self.accept_copy(id));
        }
        if self.data_dir().join(CHECKPOINT).exists() {
            let directory = self.data_dir();
            return Err(usage(format!(
                "{} is the directory of one node; give its parent as --data-dir",
                directory.display()
            )));
        }
        let hangups = reload::Hangups::catch()?;
        match (self.id, &self.peers) {
            (Some(id), Some(peers)) => self.run_node(self.options(id, peers, self.init)?, hangups).await,
            _ => local::run(&self, self.cluster.unwrap_or(1), hangups).await,
        }
    }

    /// Returns the checked settings of a node. The keys of `--restore` are read only for a new one.
    pub(crate) fn options(&self, id: NodeId, peers: &Peers, is_new: bool) -> Result<ServeOptions> {
        let mut options = ServeOptions::new(id, peers.clone(), self.node_dir(id));
        options.listen = self.listen.map(|address| address.to_string());
        options.protocol = self.protocol;
        (options.shards, options.moves, options.remove_dead_after) = (self.shards, self.moves, self.remove_dead_after);
        options.domain.clone_from(&self.domain);
        options.election_timeout = self.election_timeout;
        options.probe_period = self.probe_period;
        options.restore_lock_delay = self.restore_lock_delay;
        options.limits = Limits { quota_bytes: self.quota.0, history_bytes: self.history.0 };
        options.network.tls = self.certificates.read()?;
        options.network.insecure = self.insecure;
        options.network.max_clients = self.max_clients as usize;
        options.roles = self.roles.as_deref().map(roles::read).transpose().map_err(usage)?;
        options.roles_insecure = self.roles_insecure;
        options.validate().map_err(usage)?;
        exposure::check(self, &options)?;
        // The options get their URL only when the node listens, and a local cluster must fail before that.
        if self.shards.is_some() && self.http.http.is_some() {
            return Err(usage("a store with shards has no HTTP API; remove --http"));
        }
        options.start = match &self.restore {
            Some(file) => Start::Restore(self.read_snapshot(file, is_new.then_some(&options))?),
            None => self.join.map_or(Start::New, Start::Join),
        };
        Ok(options)
    }

    /// Reads the file of `--restore`. A node with data needs no keys, but the file must still be the one that its
    /// cluster has begun with.
    fn read_snapshot(&self, file: &Path, founder: Option<&ServeOptions>) -> Result<Backup> {
        let mut backup = restore::read(file, founder, self.cluster.unwrap_or(1))?;
        if let Some(revisions) = self.bump_revision {
            backup.bump_revision(revisions).map_err(usage)?;
        }
        if self.accept_missing_shards {
            backup.accept_missing_shards();
        }
        if founder.is_none() {
            note(&format!("warning: {} is not restored, since that needs --init and a new --data-dir", file.display()));
        } else if let Some(warning) = restore::missing_shards_warning(file, &backup) {
            note(&warning);
        }
        Ok(backup)
    }

    /// Returns `--data-dir` as an absolute path, so that messages show which directory is used.
    pub(crate) fn data_dir(&self) -> PathBuf {
        std::path::absolute(&self.data_dir).unwrap_or_else(|_| self.data_dir.clone())
    }

    pub(crate) fn node_dir(&self, id: NodeId) -> PathBuf {
        self.data_dir().join(format!("node-{id}"))
    }

    /// Makes a copy the directory of a node, and says what to do next.
    fn accept_copy(&self, id: NodeId) -> Result {
        let directory = self.node_dir(id);
        let result = match Storage::accept_copy(&directory, wal::Options::default()).map_err(kv::ServeError::from)? {
            Acceptance::NoCopy => "is no copy;".to_owned(),
            Acceptance::ReplacesOriginal(original) => {
                format!("is now the directory of node {id}, and {} no longer starts;", original.display())
            }
            _ => format!(
                "is now the directory of node {id}, but its original could still start and undo writes; delete that if \
                 it exists on another machine, under another name or beneath a mount point, and"
            ),
        };
        note(&format!("{} {result} start the node without --copy-is-current", directory.display()));
        Ok(())
    }

    async fn run_node(&self, mut options: ServeOptions, hangups: reload::Hangups) -> Result {
        // A log file on a full disk must not stop the node.
        let log = tracing_subscriber::fmt().with_writer(io::stderr).log_internal_errors(false);
        log.with_max_level(self.log_level).with_ansi(false).with_target(false).init();
        if self.init {
            reload::check_certificate(&options)?;
            return init(options).await;
        }
        let budget = descriptors::divide(&mut options.network, self.http.http.is_some())?;
        if self.insecure && options.network.tls.is_none() {
            tracing::warn!("--insecure: anyone who can connect has full control of the cluster");
        }
        if let Some(address) = self.metrics {
            metrics::start(address, budget.metrics).await?;
        }
        allocator::start()?;
        reload::start(hangups, &self.certificates, self.roles.clone(), &options)?;
        http::start(&self.http, &mut options, &budget)?;
        let (signal, supervised) = (signal()?, self.supervised);
        let stop = async move {
            let closed = async { tokio::task::spawn_blocking(|| io::copy(&mut io::stdin(), &mut io::sink())).await };
            tokio::select! {
                () = signal => {}
                _ = closed, if supervised => {}
            }
        };
        // The runtime switches between its tasks faster than to its main future.
        Ok(tokio::spawn(kv::serve(options, stop)).await.map_err(io::Error::other)??)
    }
}

/// Prepares a node's directory, and says what to do next.
async fn init(options: ServeOptions) -> Result {
    let directory = options.directory.clone();
    let role = match &options.start {
        Start::New => "a founder of the new, empty".to_owned(),
        Start::Restore(backup) => format!("a founder, with a snapshot of {}, of the new", keys(backup.keys() as u64)),
        Start::Join(_) => "a new member of the".to_owned(),
    };
    let Identity { node, cluster, .. } = kv::initialize(options).await?;
    note(&format!(
        "prepared {} for node {node}, {role} cluster {cluster}; start it with the same command without --init",
        directory.display()
    ));
    Ok(())
}

/// Listens for Ctrl-C and SIGTERM from now on.
#[cfg(unix)]
pub(crate) fn signal() -> io::Result<impl Future<Output = ()>> {
    use tokio::signal::unix::{SignalKind, signal};
    let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    Ok(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    })
}

/// Listens for Ctrl-C from now on.
#[cfg(windows)]
pub(crate) fn signal() -> io::Result<impl Future<Output = ()>> {
    let mut interrupt = tokio::signal::windows::ctrl_c()?;
    Ok(async move { interrupt.recv().await.unwrap_or_default() })
}

/// A number of up to 4,096 without a unit was probably meant as MiB.
fn size(text: &str) -> std::result::Result<ByteSize, InputError> {
    parse_size(text, 4_096).map(ByteSize)
}

/// A history of 0 keeps only the latest revision.
fn history(text: &str) -> std::result::Result<ByteSize, InputError> {
    if text.trim().parse() == Ok(ByteSize(0)) { Ok(ByteSize(0)) } else { size(text) }
}

pub(crate) fn ip_and_port(text: &str) -> std::result::Result<SocketAddr, &'static str> {
    text.parse().map_err(|_| "write IP:PORT with a numeric address, such as 127.0.0.1:2379 or [::1]:2379")
}

fn protocol() -> impl TypedValueParser<Value = Protocol> {
    PossibleValuesParser::new(Protocol::ALL.iter().map(|protocol| protocol.name())).try_map(|name| name.parse())
}

fn peers(text: &str) -> std::result::Result<Peers, String> {
    let mut peers = Peers::new();
    for peer in text.split([',', ';', '\n']).filter(|peer| !peer.trim().is_empty()) {
        let (id, at) = peer.split_once('=').ok_or("each peer has the form ID=HOST:PORT, such as 1=127.0.0.1:7001")?;
        let id = node(id)?;
        if peers.insert(id, address(at)?).is_some() {
            return Err(format!("node {id} is named twice"));
        }
    }
    Ok(peers)
}

/// Returns peers in the form of `--peers`.
pub(crate) fn peer_list(peers: &Peers) -> String {
    peers.iter().map(|(id, address)| format!("{id}={address}")).collect::<Vec<_>>().join(",")
}

/// The file of the log that each prepared node has.
pub(crate) const CHECKPOINT: &str = "snapshot.wal";

const SOURCES: &str = "\
Flags can also be set in the environment or in the file: PROOFMARK_DATA_DIR=/data, or data-dir = \"/data\". A flag \
overrides the environment, which overrides the file. Relative paths in the file start at its directory. Flags that act \
once, such as --init, work only on the command line.";
