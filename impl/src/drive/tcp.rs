//! Connections to peers. Each node sends on those that it has made, and receives on those that it has accepted.

use super::admission::Admission;
use super::host::Listener;
use super::progress::{Receipt, Transfers};
use super::rollback::{SIGHTINGS_VERSION, Sightings};
use super::versions::{PeerVersion, Versions};
use super::wire::{Reader, Wire};
use super::{Backoff, Bug, ClusterId, Error, Handle, Hello, Identity, Network, Peer, Ping, Tls, accept};
use crate::replicated::Service;
use crate::wal::Progress;
use crate::{Planted, failure_detector};
use parking_lot::Mutex;
use proofmark_core::{NodeId, Part};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::Instant;
use tracing::Instrument;

/// The network of a node. Dropping it closes the listener and all connections.
pub struct Tcp<S: Service> {
    shared: Arc<Shared>,
    links: BTreeMap<NodeId, Link<S::Message>>,
    tasks: JoinSet<()>,
    dropped: metrics::Counter,
    /// The time at which the node has last passed its sightings on.
    shared_sightings_at: Instant,
    /// The reason why the listener was closed at the start, until the driver takes it.
    refusal: Option<Error>,
}

/// The settings of a node's network.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TcpOptions {
    /// The addresses (`host:port`) of this node and its peers. Those that the service stores replace them.
    pub addresses: BTreeMap<NodeId, String>,
    /// The certificates. Without them, anyone who can connect can act as a client or as a peer.
    pub tls: Option<Tls>,
    /// Whether the node may listen beyond loopback without certificates. By default it refuses to start.
    pub insecure: bool,
    /// The number of client connections at which a new one replaces an idle one, or is rejected.
    pub max_clients: usize,
    /// The same for further connections that are [reserved](super::Connection::open_as_operator) for operators and for
    /// members that act as clients.
    pub max_operators: usize,
    /// The same for connections from peers. The node also opens one connection to each peer.
    pub max_peers: usize,
    /// The number of unfinished handshakes at which a new one replaces the oldest. It must not be zero.
    pub max_handshakes: usize,
    /// The planted bug.
    pub planted: Planted<Bug>,
}

/// The state that the driver shares with the connections.
pub(super) struct Shared {
    pub(super) cluster: ClusterId,
    pub(super) node: NodeId,
    pub(super) protocol: String,
    pub(super) options: TcpOptions,
    /// The addresses of the other members.
    pub(super) peers: Mutex<Vec<String>>,
    pub(super) heard: Mutex<BTreeMap<NodeId, Heard>>,
    pub(super) admission: Arc<Admission>,
    pub(super) versions: Arc<Versions>,
    pub(super) transfers: Mutex<Transfers>,
    pub(super) incarnation: OnceLock<u64>,
}

/// The last ping of a peer.
pub(super) struct Heard {
    /// The time of the ping, or of later bytes that hold up the next one.
    pub(super) at: Instant,
    pub(super) address: String,
    pub(super) ping: Ping,
    /// A value that lives as long as the connection on which the ping has arrived.
    pub(super) connection: Weak<()>,
}

/// A frame between peers.
#[derive(Serialize, Deserialize)]
pub(super) enum Frame<M> {
    Message(M),
    Ping(Ping),
    Probe(failure_detector::Message),
    /// Asks for [`Receipt::Delivered`].
    Marker,
    /// The sender's sightings. It waits for the receiver's, and sends no message if either node is outdated.
    Compare(Sightings),
    /// The sender's sightings, with its own state.
    Sightings(Sightings),
    /// A message, with the end of the sender's synced frames.
    Stamped(Progress, M),
}

/// The queue of a connection to a peer.
struct Link<M> {
    address: String,
    queue: mpsc::Sender<Frame<M>>,
    marker: Arc<Mutex<Marker>>,
    /// Whether there is a connection on which sightings have been compared.
    has_compared: Arc<AtomicBool>,
}

/// The state of the frame that follows a retransmission.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Marker {
    /// There is no connection, or its first receipt has not arrived.
    Disconnected,
    InFlight,
    Delivered,
}

impl TcpOptions {
    /// Returns settings for loopback, without TLS, for up to 1,024 clients, 48 operators, 256 peers and 256 handshakes.
    pub fn new(addresses: BTreeMap<NodeId, String>) -> Self {
        Self {
            addresses,
            tls: None,
            insecure: false,
            max_clients: 1_024,
            max_operators: 48,
            max_peers: 256,
            max_handshakes: 256,
            planted: Planted::none(),
        }
    }

    /// Checks that a node may listen on an address. [`Tcp::start`] does that too.
    ///
    /// # Errors
    /// If other machines could connect to it without a certificate, unless `insecure` is set.
    pub fn check_listener(&self, address: SocketAddr) -> Result<(), Error> {
        let is_loopback = address.ip().to_canonical().is_loopback();
        if is_loopback || self.tls.is_some() || self.insecure { Ok(()) } else { Err(Error::Insecure(address)) }
    }
}

impl<S: Service> Tcp<S> {
    /// Accepts peers and clients for a node. It must be called within a tokio runtime.
    ///
    /// A listener that [`TcpOptions::check_listener`] refuses is closed before it accepts a connection, and
    /// [`Driver::run`](super::Driver::run) returns the error.
    pub fn start(listener: TcpListener, handle: Handle<S>, identity: &Identity, options: TcpOptions) -> Self {
        Self::start_on(Box::new(listener), handle, identity, options)
    }

    pub(crate) fn start_on(
        listener: Box<dyn Listener>,
        handle: Handle<S>,
        identity: &Identity,
        options: TcpOptions,
    ) -> Self {
        let Identity { cluster, node, protocol, .. } = identity.clone();
        let shared = Arc::new(Shared {
            cluster,
            node,
            protocol,
            options,
            peers: Mutex::default(),
            heard: Mutex::default(),
            admission: handle.admission.clone(),
            versions: handle.versions.clone(),
            transfers: Mutex::default(),
            incarnation: OnceLock::new(),
        });
        let mut tasks = JoinSet::new();
        let refusal = match listener.real_address() {
            Ok(address) => address.and_then(|address| shared.options.check_listener(address).err()),
            Err(error) => Some(Error::Listener(error)),
        };
        match &refusal {
            // A program that has spawned its driver may not look at the result for a long time.
            Some(refusal) => tracing::error!("{refusal}"),
            None => drop(tasks.spawn(accept::run(listener, shared.clone(), handle).in_current_span())),
        }
        if let Some(guard) = shared.admission.rollback.clone() {
            tasks.spawn(guard.keep_storing());
        }
        let dropped = metrics::counter!("proofmark_dropped_messages_total");
        Self { shared, links: BTreeMap::new(), tasks, dropped, shared_sightings_at: Instant::now(), refusal }
    }

    /// Passes the node's sightings on to its peers, if that is due.
    fn share_sightings(&mut self) {
        let Some(guard) = &self.shared.admission.rollback else { return };
        if self.shared_sightings_at.elapsed() < SIGHTINGS_INTERVAL {
            return;
        }
        self.shared_sightings_at = Instant::now();
        for (peer, link) in self.links.iter().filter(|(_, link)| link.has_compared.load(Ordering::SeqCst)) {
            let _ = link.queue.try_send(Frame::Sightings(guard.sightings_and_own(*peer)));
        }
    }
}

impl<S: Service> Network<S> for Tcp<S> {
    fn check_started(&mut self) -> Result<(), Error> {
        self.refusal.take().map_or(Ok(()), Err)
    }

    fn send(&mut self, to: NodeId, message: S::Message) {
        let frame = |link: &Link<_>| match &self.shared.admission.rollback {
            Some(guard) if link.has_compared.load(Ordering::SeqCst) => Frame::Stamped(guard.synced(), message),
            _ => Frame::Message(message),
        };
        if self.links.get(&to).is_none_or(|link| link.queue.try_send(frame(link)).is_err()) {
            self.dropped.increment(1);
        }
    }

    fn send_probe(&mut self, to: NodeId, message: failure_detector::Message) {
        if let Some(link) = self.links.get(&to) {
            let _ = link.queue.try_send(Frame::Probe(message));
        }
    }

    fn update(&mut self, addresses: &BTreeMap<NodeId, String>, ping: Ping) {
        let Shared { node, options, incarnation, .. } = &*self.shared;
        if ping.incarnation.is_some_and(|known| incarnation.set(known).is_ok())
            && let Some(stored) = addresses.get(node).filter(|&stored| options.addresses.get(node) != Some(stored))
        {
            tracing::warn!("the cluster knows this node as {stored}; to change the address, replace the member");
        }
        let mut peers = if addresses.is_empty() { &options.addresses } else { addresses }.clone();
        peers.remove(node);
        *self.shared.peers.lock() = peers.values().cloned().collect();
        self.shared.heard.lock().retain(|_, heard| heard.at.elapsed() < FORGOTTEN);
        for (peer, heard) in &*self.shared.heard.lock() {
            if peers.contains_key(peer) || peers.len() < options.max_peers {
                peers.insert(*peer, heard.address.clone());
            }
        }
        self.links.retain(|peer, link| peers.get(peer) == Some(&link.address));
        while self.tasks.try_join_next().is_some() {}
        for (peer, address) in peers {
            let link = self.links.entry(peer).or_insert_with(|| {
                let (queue, frames) = mpsc::channel(QUEUE);
                let span = tracing::info_span!("peer", id = peer.0, address);
                let marker = Arc::new(Mutex::new(Marker::Disconnected));
                let has_compared = Arc::new(AtomicBool::new(false));
                let task = keep_connected(
                    self.shared.clone(),
                    peer,
                    address.clone(),
                    frames,
                    marker.clone(),
                    has_compared.clone(),
                );
                self.tasks.spawn(task.instrument(span));
                Link { address, queue, marker, has_compared }
            });
            let _ = link.queue.try_send(Frame::Ping(ping));
        }
        self.share_sightings();
    }

    fn address(&self, node: NodeId) -> Option<String> {
        self.links.get(&node).map(|link| link.address.clone())
    }

    fn ping(&self, node: NodeId) -> Option<Ping> {
        self.shared.heard.lock().get(&node).filter(|heard| heard.at.elapsed() < DOWN).map(|heard| heard.ping)
    }

    fn has_version(&self, node: NodeId, version: u32) -> bool {
        self.shared.versions.has_version(node, version)
    }

    fn take_delay(&mut self) -> Option<(BTreeSet<NodeId>, Duration)> {
        self.shared.transfers.lock().take_delay()
    }

    fn since_progress(&self, node: NodeId) -> Option<Duration> {
        self.shared.transfers.lock().since_progress(node)
    }

    fn mark_retransmission(&mut self, to: NodeId) {
        let Some(link) = self.links.get(&to) else { return };
        let mut marker = link.marker.lock();
        if *marker == Marker::Delivered && link.queue.try_send(Frame::Marker).is_ok() {
            *marker = Marker::InFlight;
        }
    }

    fn is_retransmitting(&self, to: NodeId) -> bool {
        self.links.get(&to).is_some_and(|link| *link.marker.lock() == Marker::InFlight)
    }
}

impl Shared {
    /// Returns whether the node needs no peer for a quorum. If it has lost its directory, refusing its peers is not
    /// enough: it would serve a second cluster beside theirs. Other nodes keep running, since a survivor of an earlier
    /// cluster could otherwise stop them all.
    pub(super) fn is_only_member(&self) -> bool {
        self.options.addresses.keys().eq([&self.node]) && self.peers.lock().is_empty()
    }

    /// Fails if a peer still sends pings on another connection. A clone of a running node would otherwise begin a later
    /// run, which stops the original, and would lack what that has acknowledged meanwhile.
    pub(super) fn check_not_running(&self, peer: NodeId) -> Result<(), String> {
        let is_running = |heard: &Heard| heard.connection.strong_count() > 0 && heard.at.elapsed() < DOWN;
        if self.heard.lock().get(&peer).is_some_and(is_running) {
            return Err(format!("node {peer} is connected already; if two processes have this ID, stop the later one"));
        }
        Ok(())
    }

    /// Checks the incarnation of a peer. A node that has applied no entry yet fits any.
    pub(super) fn check_incarnation(&self, peer: NodeId, incarnation: Option<u64>) -> Result<(), String> {
        if self.incarnation.get().zip(incarnation).is_none_or(|(own, other)| *own == other) {
            return Ok(());
        }
        Err(format!(
            "nodes {} and {peer} belong to two clusters with the same settings; find out which one has your data, and \
             stop the other; a node that was prepared again by mistake needs its earlier directory",
            self.node
        ))
    }
}

/// Sends frames to a peer until the queue is closed.
async fn keep_connected<M: Part>(
    shared: Arc<Shared>,
    to: NodeId,
    address: String,
    mut frames: mpsc::Receiver<Frame<M>>,
    marker: Arc<Mutex<Marker>>,
    has_compared: Arc<AtomicBool>,
) {
    let (mut backoff, mut logged) = (Backoff::default(), String::new());
    while !frames.is_closed() {
        let error = match connect(&shared, to, &address, &has_compared).await {
            Err(error) => error,
            Ok((Wire { reader, mut writer, .. }, version)) => {
                tracing::info!("connected");
                (backoff, logged) = Default::default();
                if has_compared.load(Ordering::SeqCst) {
                    // The comparison has consumed the first receipt.
                    *marker.lock() = Marker::Delivered;
                }
                let has_progress = writer.has_progress.clone();
                let result = tokio::select! {
                    biased;
                    result = writer.forward(&mut frames) => result,
                    result = read_receipts(reader, &shared, to, &marker, &has_progress) => result,
                };
                *marker.lock() = Marker::Disconnected;
                drop(version);
                let Err(error) = result else { return };
                mutate!(shared.options, NoReconnect => return);
                error
            }
        };
        // The peer may come back with an earlier release.
        has_compared.store(false, Ordering::SeqCst);
        if logged != error.to_string() {
            logged = error.to_string();
            tracing::warn!("no connection, trying again: {error}");
        }
        backoff.wait().await;
        // The protocol repeats what still matters.
        while frames.try_recv().is_ok() {}
    }
}

async fn connect(
    shared: &Shared,
    to: NodeId,
    address: &str,
    has_compared: &AtomicBool,
) -> io::Result<(Wire, Arc<PeerVersion>)> {
    let own = shared.options.addresses.get(&shared.node).cloned().unwrap_or_default();
    let peer = Peer { from: shared.node, to, address: own, incarnation: shared.incarnation.get().copied() };
    let mut hello = Hello::new(Some(shared.cluster), Some(peer)).with_protocol(&shared.protocol);
    hello.credentials = Some(Box::new(shared.admission.credentials(to).await?));
    let (mut wire, welcome) = hello.connect(address, shared.options.tls.as_ref()).await?;
    let version = shared.versions.connect(to, wire.schema.take().as_deref())?;
    if let Some(guard) = &shared.admission.rollback
        && welcome.version >= SIGHTINGS_VERSION
    {
        guard.compare(to, &mut wire).await?;
        // Messages from before this step have no stamp, so the introduction must come after it.
        has_compared.store(true, Ordering::SeqCst);
        guard.introduce(to, &mut wire).await?;
    }
    Ok((wire, version))
}

/// Reads a peer's receipts until the connection fails.
async fn read_receipts(
    mut reader: Reader,
    shared: &Shared,
    peer: NodeId,
    marker: &Mutex<Marker>,
    has_progress: &AtomicBool,
) -> io::Result<()> {
    while let Some(receipt) = reader.read(RECEIPT_BYTES).await? {
        match receipt {
            Receipt::Delivered => *marker.lock() = Marker::Delivered,
            Receipt::Progress { delay_micros } => {
                has_progress.store(true, Ordering::Relaxed);
                shared.transfers.lock().record(peer, Duration::from_micros(delay_micros.into()));
            }
        }
    }
    Err(io::Error::other("closed by the peer"))
}

const RECEIPT_BYTES: usize = 64;
/// The time between two frames that pass sightings on.
const SIGHTINGS_INTERVAL: Duration = Duration::from_secs(1);
/// The number of frames that can wait for a peer.
const QUEUE: usize = 1_024;
/// The time without a ping after which a peer seems to be down.
const DOWN: Duration = Duration::from_millis(500);
/// The time without a ping after which the address that a peer gave is forgotten.
const FORGOTTEN: Duration = Duration::from_secs(5);
