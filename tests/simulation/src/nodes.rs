//! The servers of a run. Each runs `kv::serve` on the log's simulated disk, which gets the plan's disk faults.

use crate::durability::{Acknowledgements, DURABLE};
use crate::relay::Relay;
use crate::{EVIDENCE, pick};
use proofmark_core::NodeId;
use proofmark_impl::Planted;
use proofmark_impl::drive;
use proofmark_impl::kv::{self, Limits, Protocol, ServeError, ServeOptions, initialize, serve};
use proofmark_impl::wal::testing::{Fault as DiskFault, SimulatedDisk};
use proofmark_sim::{Cluster, FaultKind, disk_fault, now, violation};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::pending;
use std::io::ErrorKind;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// The bugs of the driver and of the store.
pub(crate) type Bugs = (Planted<drive::Bug>, Planted<kv::Bug>);

/// The numbers of nodes from which a run draws.
pub(crate) const ANY_SIZE: &[u16] = &[1, 2, 3, 3, 3, 3, 4, 5];
/// A node that is always alone replays its whole log at each start. Its runs are fast, and no other node can hide its
/// mistakes.
pub(crate) const ALONE: &[u16] = &[1];

/// The ways to reach the nodes of a run.
pub(crate) struct Nodes {
    pub(crate) addresses: Vec<String>,
    pub(crate) relays: Vec<Rc<Relay>>,
}

/// Adds nodes with random settings. Their number is one of `sizes`.
pub(crate) fn add(cluster: &mut Cluster, protocol: Protocol, (planted, in_store): Bugs, sizes: &[u16]) -> Nodes {
    let name = |id: NodeId| format!("node-{id}");
    let is_alone = sizes == ALONE;
    let count = if is_alone { 1 } else { pick(sizes) };
    let ids = (1..=count).map(NodeId);
    let addresses: BTreeMap<_, _> = ids.map(|id| (id, format!("{}:{PORT}", name(id)))).collect();
    let mut options = ServeOptions::new(NodeId(1), addresses.clone(), "/data");
    options.listen = Some(format!("0.0.0.0:{PORT}"));
    options.protocol = Some(protocol);
    options.election_timeout = Duration::from_millis(fastrand::u64(100..=200));
    options.probe_period = Some(Duration::from_millis(pick(&[0, 30])));
    // Small sizes force new segments, checkpoints and transfers of snapshots. With large ones, a restart replays much.
    options.limits = Limits { quota_bytes: 4 << 10, history_bytes: pick(&[0, 2 << 10, 32 << 10]) };
    options.wal.segment_bytes = pick(&[1 << 10, 16 << 10]);
    options.driver.checkpoint_bytes = if is_alone { 1 << 20 } else { pick(&[1 << 10, 8 << 10, 1 << 20]) };
    // The smaller queue has room for only a few commands, so the node is often busy.
    options.driver.queue_bytes = pick(&[64 << 10, options.driver.queue_bytes]);
    (options.driver.planted, options.network.planted, options.planted) = (planted, planted, in_store);
    let mut relays = Vec::new();
    for &id in addresses.keys() {
        let disk = RefCell::new(SimulatedDisk::new(fastrand::u64(..)));
        let mut node = Node {
            name: name(id),
            options: options.clone(),
            disk,
            is_prepared: Cell::default(),
            started: Cell::default(),
            relay: Rc::default(),
        };
        node.options.id = id;
        if !is_alone && EVIDENCE.get() == Some(DURABLE) {
            // The last node gets snapshots from the others. A checkpoint of its own would hide that one is not written.
            node.options.driver.checkpoint_bytes = if id.0 == count { 1 << 20 } else { 1 << 10 };
        }
        node.options.raft_observer = Some(Arc::new(Acknowledgements::default()));
        relays.push(Rc::clone(&node.relay));
        cluster.server(name(id), async move || node.run().await);
    }
    Nodes { addresses: addresses.into_values().collect(), relays }
}

/// The state of a server that outlasts its process.
struct Node {
    name: String,
    options: ServeOptions,
    disk: RefCell<SimulatedDisk>,
    /// Whether a preparation of the directory has succeeded. From then on, each start must find the data.
    is_prepared: Cell<bool>,
    /// The time of the last start.
    started: Cell<Duration>,
    relay: Rc<Relay>,
}

impl Node {
    /// Runs the node, and restarts it when a fault of its disk has stopped it. Any other error is a violation.
    async fn run(&self) -> Result<(), ServeError> {
        loop {
            let disk = self.reopen_disk();
            let mut options = self.options.clone();
            options.wal.file_system = Arc::new(disk.clone());
            let client = options.client();
            let error = tokio::select! {
                biased;
                () = self.relay.serve(client) => unreachable!("it never ends"),
                () = self.inject_faults(&disk) => unreachable!("it never ends"),
                result = self.prepare_and_serve(options) => result.expect_err("nothing stops the node"),
            };
            // Only a new directory needs space to start.
            let lacks_space = matches!(&error, ServeError::Storage(drive::Error::Wal(error)) if error.is_full());
            if disk.failed_operation().is_none() && !lacks_space {
                violation(NO_EXIT, format_args!("{} has stopped: {error}", self.name));
                return Err(error);
            }
            proofmark_sim::note(format_args!("stops: {error}"));
            sleep(RESTART_DELAY).await;
        }
    }

    async fn prepare_and_serve(&self, options: ServeOptions) -> Result<(), ServeError> {
        if !self.is_prepared.get() {
            match initialize(options.clone()).await {
                Ok(_) => self.is_prepared.set(true),
                // A fault has interrupted an earlier attempt after its last write.
                Err(ServeError::Storage(drive::Error::HasData { .. })) => {}
                Err(error) => return Err(error),
            }
        }
        serve(options, pending()).await
    }

    /// Returns the disk as a new process finds it.
    fn reopen_disk(&self) -> SimulatedDisk {
        let started = self.started.replace(now());
        let has_lost_power = self.crashes().any(|crash| (started..=now()).contains(&crash));
        self.disk.replace_with(|disk| if has_lost_power { disk.after_power_loss() } else { disk.after_kill() });
        self.disk.borrow().clone()
    }

    async fn inject_faults(&self, disk: &SimulatedDisk) {
        let crashes: Vec<_> = self.crashes().collect();
        let soon = || disk.operations() + fastrand::u64(..4);
        loop {
            disk.set_capacity(if disk_fault(FaultKind::FullDisk).is_some() { 0 } else { u64::MAX });
            // A process gets one failure. It survives that of deleting a temporary file, and then still needs space.
            if disk.failed_operation().is_none() {
                // No simulated time passes within a call of the log. To interrupt one, the disk stops before its host.
                if crashes.iter().any(|crash| (now()..=now() + POLL).contains(crash)) && fastrand::bool() {
                    disk.inject(soon(), DiskFault::Crash);
                } else {
                    let operation = disk_fault(FaultKind::FailingDisk).map_or(u64::MAX, |_| soon());
                    disk.inject(operation, DiskFault::Error(ErrorKind::Other));
                }
            }
            sleep(POLL).await;
        }
    }

    /// Returns the times at which the host loses power.
    fn crashes(&self) -> impl Iterator<Item = Duration> {
        let faults = proofmark_sim::plan().faults.into_iter();
        let crashes = faults.filter(|fault| fault.kind == FaultKind::Crash && fault.hosts.contains(&self.name));
        crashes.map(|fault| Duration::from_millis(fault.start_ms))
    }
}

const NO_EXIT: &str = "nodes do not fail by themselves";

const PORT: u16 = 7_000;
/// The time between two looks at the faults of the disk.
const POLL: Duration = Duration::from_millis(10);
const RESTART_DELAY: Duration = Duration::from_millis(100);
