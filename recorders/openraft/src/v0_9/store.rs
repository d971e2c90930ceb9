//! The simulation of a user's storage for openraft 0.9.

#[cfg(not(feature = "storage-v2"))]
mod hosted_v1;
#[cfg(feature = "storage-v2")]
mod hosted_v2;
mod readers;
mod router;

use super::openraft;
use crate::Recorder;
use crate::sim::{Driver, Hosts, Peers, Settings, Simulation, StoreRun, Times, random};
#[cfg(not(feature = "storage-v2"))]
use hosted_v1::open;
#[cfg(feature = "storage-v2")]
use hosted_v2::open;
use openraft::impls::OneshotResponder;
use openraft::{Config, Raft, RaftTypeConfig, SnapshotPolicy};
use proofmark_conform::sim::SimRng;
use proofmark_raft_runs::sim::Plan;
use router::Router;
use std::error::Error;
use std::path::Path;
use std::sync::Arc;

/// Your storage, for [`Simulation::assert_store`]. One value serves all nodes of a run.
pub trait Store: Send + Sync + 'static {
    /// Your types of openraft.
    type Types: RaftTypeConfig<NodeId = u64, Entry: Clone, Responder = OneshotResponder<Self::Types>>;
    /// Your log.
    #[cfg(feature = "storage-v2")]
    type Log: openraft::storage::RaftLogStorage<Self::Types>;
    /// Your state machine.
    #[cfg(feature = "storage-v2")]
    type Machine: openraft::storage::RaftStateMachine<Self::Types>;
    /// Your storage.
    #[cfg(not(feature = "storage-v2"))]
    type Storage: openraft::storage::RaftStorage<Self::Types>;

    /// Whether [`crash`](Self::crash) discards the writes that were not synced. A storage in files can instead report
    /// its syncs with [`synced`](crate::synced). With neither, a test has the gap `no-power-loss`.
    const LOSES_UNSYNCED_WRITES: bool = false;

    /// Opens the storage of a node, at its first start and after each crash. The directory belongs to this node. It is
    /// empty at first, and is deleted after the run.
    #[cfg(feature = "storage-v2")]
    fn open(
        &self,
        id: u64,
        directory: &Path,
    ) -> impl Future<Output = Result<(Self::Log, Self::Machine), Box<dyn Error>>> + Send;

    /// Opens the storage of a node, at its first start and after each crash. The directory belongs to this node. It is
    /// empty at first, and is deleted after the run.
    #[cfg(not(feature = "storage-v2"))]
    fn open(&self, id: u64, directory: &Path) -> impl Future<Output = Result<Self::Storage, Box<dyn Error>>> + Send;

    /// Completes the crash of a node. By now its calls and tasks are cancelled, and what `open` returned is dropped.
    ///
    /// Wait here for the threads of the storage. Afterwards, the simulation may discard the changes to files that
    /// [`synced`](crate::synced) has not reported. It is also called at the end of a run.
    fn crash(&self, _id: u64) -> impl Future<Output = ()> + Send {
        async {}
    }

    /// Returns a command of a client. The number is different for each, and the command should change the digest.
    fn command(&self, number: u64) -> <Self::Types as RaftTypeConfig>::D;

    /// Returns the state of the state machine as a short text, or a hash of it. Equal states must give equal texts.
    #[cfg(feature = "storage-v2")]
    fn digest(&self, machine: &Self::Machine) -> impl Future<Output = String> + Send;

    /// Returns the state of the state machine as a short text, or a hash of it. Equal states must give equal texts.
    #[cfg(not(feature = "storage-v2"))]
    fn digest(&self, storage: &Self::Storage) -> impl Future<Output = String> + Send;
}

impl Simulation {
    /// Fails a test unless a storage for openraft 0.9 withstands the runs of all [seeds](Self::seeds). `store` is
    /// called once for each run.
    ///
    /// The plan of the lowest seed that fails is shrunk, and saved in `.proofmark/sim`. The report, `file` and the page
    /// next to it are those of [`Trace::assert_valid`](crate::Trace::assert_valid), followed by the faults and the
    /// commands that repeat the run. These environment variables change what is run:
    ///
    /// - `PROOFMARK_PLAN`: the plan in this file, without shrinking.
    /// - `PROOFMARK_SEED`: this seed.
    /// - `PROOFMARK_SEEDS`: this number of seeds.
    ///
    /// They replace the usual runs only in a test that `--exact` names. In any other, they can only add runs.
    ///
    /// # Panics
    /// If a run has a finding, or the test has a gap that it has not [accepted](Self::accept). It also panics as
    /// [`run_store`](Self::run_store) does.
    #[track_caller]
    pub fn assert_store<S: Store>(&self, store: impl Fn() -> S + Sync, config: &Config, file: impl AsRef<Path>) {
        self.assert_runs(times(config), S::LOSES_UNSYNCED_WRITES, file.as_ref(), |plan| {
            run(self, store(), config, plan)
        });
    }

    /// Runs a storage for openraft 0.9 with one seed.
    ///
    /// # Panics
    /// If the configuration is not valid, or its heartbeat interval is below 10 ms.
    pub fn run_store<S: Store>(&self, store: S, config: &Config, seed: u64) -> StoreRun {
        run(self, store, config, &self.plan(times(config), seed))
    }
}

fn run<S: Store>(simulation: &Simulation, store: S, config: &Config, plan: &Plan) -> StoreRun {
    let config = config.clone();
    simulation.drive_store(times(&config), plan, |hosts| Driven { store: Arc::new(store), config, hosts })
}

/// Returns the times of a configuration, and panics unless it is valid.
fn times(config: &Config) -> Times {
    let config = config.clone().validate().unwrap_or_else(|error| panic!("the `Config` is not valid: {error}"));
    Times {
        heartbeat: config.heartbeat_interval,
        election_min: config.election_timeout_min,
        election_max: config.election_timeout_max,
    }
}

/// A store, driven by openraft 0.9.
struct Driven<S> {
    store: Arc<S>,
    config: Config,
    hosts: Hosts,
}

impl<S> Driven<S> {
    /// Returns the user's configuration, changed so that a short run has elections and snapshots.
    fn config(&self, id: u64, settings: Settings) -> Config {
        let Times { heartbeat, election_min: least, election_max: most } = settings.times;
        // openraft draws the timeout once, and not from the seed. With one leader in a term, two candidates whose
        // timeouts end in the same tick may be tied for ever, so each node gets another tick.
        let is_single = cfg!(feature = "single-term-leader");
        let timeout = least + if is_single { (id - 1) * heartbeat * 3 / 2 } else { random() % (most - least) };
        let [entries, kept] = settings.snapshots;
        let mut config =
            Config { enable_tick: true, enable_heartbeat: true, enable_elect: true, ..self.config.clone() };
        (config.election_timeout_min, config.election_timeout_max) = (timeout, timeout + 1);
        if let SnapshotPolicy::LogsSinceLast(own) = &mut config.snapshot_policy {
            *own = entries.min(*own);
            config.max_in_snapshot_log_to_keep = kept.min(config.max_in_snapshot_log_to_keep);
            config.purge_batch_size = 1;
        }
        config
    }
}

impl<S: Store> Driver for Driven<S> {
    type Node = Raft<S::Types>;

    async fn start(
        &self,
        id: u64,
        recorder: &Recorder,
        peers: &Peers<Self::Node>,
        settings: Settings,
    ) -> Result<Self::Node, String> {
        let store = Arc::clone(&self.store);
        let host = self.hosts.start(id, recorder, async move { store.crash(id).await }).await;
        let (log, machine) = open(&self.store, id, &host).await;
        let network = recorder.network(Router { peers: peers.clone(), hosts: self.hosts.clone(), from: host.clone() });
        let node = Raft::new(id, Arc::new(self.config(id, settings)), network, log, machine).await;
        if node.is_ok() {
            host.mark_up();
        } else {
            self.hosts.crash(id).await;
        }
        node.map_err(|error| error.to_string())
    }

    async fn crash(&self, id: u64) {
        self.hosts.crash(id).await;
    }

    fn command(&self, number: u64, _: &mut SimRng) -> Vec<u8> {
        number.to_le_bytes().to_vec()
    }

    async fn write(&self, node: &Self::Node, number: Vec<u8>) -> Option<Vec<u8>> {
        let command = self.store.command(u64::from_le_bytes(number.try_into().ok()?));
        node.client_write(command).await.ok().map(|_| Vec::new())
    }
}
