//! Tests that follow a script, and rely on a short lease or timeout. In real time, a busy machine would fail them.

mod in_doubt;
mod leases;
mod links;
mod lost_directories;
#[path = "../../../impl/kv/tests/store/mock.rs"]
mod mock;
mod slow_links;
mod timeouts;

use crate::host::{self, FAST_DISK};
use proofmark_core::NodeId;
use proofmark_impl::kv::{Client, ClientOptions, Protocol, ServeOptions, initialize, serve};
use proofmark_impl::wal::testing::SimulatedDisk;
use proofmark_sim::{Cluster, Error, Fault, FaultKind, Plan, Reply, Simulation, Verdict, now, workload};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::future::pending;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::sleep;

/// The hosts of a test.
struct Hosts<'a> {
    cluster: &'a mut Cluster,
    /// Number of scripts that have not finished.
    unfinished: Rc<Cell<usize>>,
}

/// The nodes of a store, on the hosts `node-1`, `node-2` and so on.
#[derive(Clone, Default)]
struct Store {
    addresses: Vec<String>,
    nodes: BTreeMap<NodeId, Rc<Node>>,
}

/// The signals between a script and a node.
#[derive(Default)]
struct Node {
    stop: Arc<Notify>,
    stopped: Notify,
    resume: Notify,
    /// Whether the first start waits for `resume`.
    starts_late: Cell<bool>,
    /// Whether the next start finds an empty disk.
    loses_disk: Cell<bool>,
}

/// Runs the hosts that `setup` adds, without faults, until all scripts have finished.
#[track_caller]
fn run(setup: impl Fn(&mut Hosts) + Send + Sync + 'static) {
    run_plan(&Plan::new(0, 1, Vec::new()), setup);
}

/// Runs one script, which needs no other host.
#[track_caller]
fn run_script(script: impl AsyncFn() + Copy + Send + Sync + 'static) {
    run(move |hosts| hosts.script("script", async move { script().await }));
}

/// Runs the hosts that `setup` adds, until the plan has ended and all scripts have finished.
#[track_caller]
fn run_plan(plan: &Plan, setup: impl Fn(&mut Hosts) + Send + Sync + 'static) {
    let simulation = Simulation::new(move |cluster| {
        host::install(cluster.seed(), &[FAST_DISK]);
        let unfinished = Rc::default();
        setup(&mut Hosts { cluster, unfinished: Rc::clone(&unfinished) });

        let at_end = Rc::clone(&unfinished);
        cluster.final_check("the scripts finish", move || match at_end.get() {
            0 => Ok(()),
            count => Err(format!("{count} of them still wait.")),
        });
        // A run lasts until its client has succeeded.
        let connect = async |_| Ok(0_i64);
        cluster.clients(1, workload::unique_ids(), connect, async move |last_id, _| {
            wait_until(async || unfinished.get() == 0).await;
            *last_id += 1;
            Ok(Reply::ok(*last_id))
        });
    });
    let simulation = simulation.all_faults().operation_timeout(PATIENCE).recovery(PATIENCE).quiet_time(Duration::ZERO);
    let report = simulation.accept(proofmark_sim::internal::GAP_OF_PLATFORM).replay(plan).unwrap();
    // The scripts make the assertions, so it does not matter that the client's history shows nothing.
    assert!(matches!(report.verdict(), Verdict::Ok | Verdict::Vacuous), "{report}");
}

/// Returns a plan with one fault of a host.
fn plan_with(kind: FaultKind, host: &str, time: Range<Duration>) -> Plan {
    let [start_ms, end_ms] = [time.start, time.end].map(|time| u64::try_from(time.as_millis()).unwrap());
    let mut fault = Fault::new(kind, start_ms, end_ms);
    fault.hosts.push(host.to_owned());
    Plan::new(0, end_ms, vec![fault])
}

impl Hosts<'_> {
    /// Adds a host that runs a script. The tasks that it has spawned run on after its end.
    fn script(&mut self, name: &str, script: impl Future<Output = ()> + 'static) {
        let script = Cell::new(Some(Box::pin(script)));
        let unfinished = Rc::clone(&self.unfinished);
        unfinished.set(unfinished.get() + 1);
        self.cluster.server(name, async move || {
            script.take().expect("no fault restarts a script").await;
            unfinished.set(unfinished.get() - 1);
            pending::<Result<(), Error>>().await
        });
    }

    /// Adds the nodes of a store.
    fn store(&mut self, protocol: Protocol, size: u16, change: impl Fn(&mut ServeOptions)) -> Store {
        let mut store = Store::default();
        for mut options in node_options(protocol, size) {
            change(&mut options);
            let node = store.add(&options);
            let disk = Cell::new(Some(SimulatedDisk::new(0)));
            self.cluster.server(format!("node-{}", options.id), async move || match disk.take() {
                Some(disk) => node.run(options.clone(), disk).await,
                // A node that the plan has killed stays down.
                None => pending().await,
            });
        }
        store
    }
}

/// Returns the settings of each node of a store.
fn node_options(protocol: Protocol, size: u16) -> Vec<ServeOptions> {
    let peers: BTreeMap<_, _> = (1..=size).map(|id| (NodeId(id), format!("node-{id}:{PORT}"))).collect();
    let of_node = |&id| {
        let mut options = ServeOptions::new(id, peers.clone(), "/data");
        options.listen = Some(format!("0.0.0.0:{PORT}"));
        options.protocol = Some(protocol);
        options.election_timeout = Duration::from_millis(if size == 1 { 100 } else { 400 });
        options.wal.segment_bytes = 64 << 10;
        options
    };
    peers.keys().map(of_node).collect()
}

impl Store {
    fn add(&mut self, options: &ServeOptions) -> Rc<Node> {
        self.addresses.push(options.network.addresses[&options.id].clone());
        Rc::clone(self.nodes.entry(options.id).or_default())
    }

    fn client(&self) -> Client {
        Client::new(&self.addresses, patient())
    }

    /// Returns the leader, once it has heard from all members.
    async fn leader(&self) -> NodeId {
        let client = self.client();
        wait_for(async || {
            let view = client.member_list().await.unwrap();
            let started = view.members.values().filter(|member| member.has_started).count();
            if started == self.nodes.len() { view.log.leader } else { None }
        })
        .await
    }

    async fn stop(&self, id: NodeId) {
        self.nodes[&id].stop.notify_one();
        self.nodes[&id].stopped.notified().await;
    }

    /// Starts a node that has stopped, with what its disk had synced.
    fn resume(&self, id: NodeId) {
        self.nodes[&id].resume.notify_one();
    }

    fn resume_without_directory(&self, id: NodeId) {
        self.nodes[&id].loses_disk.set(true);
        self.resume(id);
    }

    /// Keeps a node from starting until it is resumed.
    fn delay_start(&self, id: NodeId) {
        self.nodes[&id].starts_late.set(true);
    }
}

impl Node {
    async fn run(&self, mut options: ServeOptions, mut disk: SimulatedDisk) -> Result<(), Error> {
        if self.starts_late.get() {
            self.resume.notified().await;
        }
        let mut is_empty = true;
        loop {
            options.wal.file_system = Arc::new(disk.clone());
            // The operator also prepares a disk that has replaced a lost one, so only the peers can refuse it.
            if is_empty {
                initialize(options.clone()).await?;
            }
            let stop = Arc::clone(&self.stop);
            serve(options.clone(), async move { stop.notified().await }).await?;
            self.stopped.notify_one();
            self.resume.notified().await;
            is_empty = self.loses_disk.take();
            disk = if is_empty { SimulatedDisk::new(1) } else { disk.after_power_loss() };
        }
    }
}

fn patient() -> ClientOptions {
    let mut options = ClientOptions::default();
    options.timeout = PATIENCE;
    options
}

/// Sleeps until a time of the plan, which must not have passed.
async fn sleep_until(time: Duration) {
    sleep(time.checked_sub(now()).expect("the script is behind its plan")).await;
}

async fn wait_for<T>(mut attempt: impl AsyncFnMut() -> Option<T>) -> T {
    loop {
        if let Some(found) = attempt().await {
            return found;
        }
        sleep(Duration::from_millis(20)).await;
    }
}

async fn wait_until(mut holds: impl AsyncFnMut() -> bool) {
    wait_for(async || holds().await.then_some(())).await;
}

const PORT: u16 = 7_000;
const PROTOCOLS: [Protocol; 2] = [Protocol::Raft, Protocol::Paxos];
const SECOND: Duration = Duration::from_secs(1);
/// Simulated time after which a wait counts as a hang.
const PATIENCE: Duration = Duration::from_secs(40);
