//! The libraries open the directories in `tests/data/store`, whose README says what they have. Never change those files
//! to make a test pass.

use proofmark_core::NodeId;
use proofmark_impl::coordinator::{self, Coordinator, Resource, ResourceError, Resources};
use proofmark_impl::drive::{self, ClusterId, Driver, Identity, InProcess, Storage};
use proofmark_impl::paxos::{self, Paxos};
use proofmark_impl::raft::{self, Raft};
use proofmark_impl::replicated::{Config, Entry, Node, ReplicatedLog, StateMachine};
use proofmark_impl::wal;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::sync::Mutex;
use std::time::Duration;
use tempfile::TempDir;
use tokio::time::{sleep, timeout};

#[tokio::test]
async fn a_directory_of_a_replicated_node_on_raft_opens_whole() {
    let log = raft::Config::new(NodeId(1), raft::Membership::new([NodeId(1)], []));
    open_and_continue::<Raft<_>>("raft", log).await;
}

#[tokio::test]
async fn a_directory_of_a_replicated_node_on_paxos_opens_whole() {
    let log = paxos::Config::new(NodeId(1), paxos::Members::new([NodeId(1)], []));
    open_and_continue::<Paxos<_>>("paxos", log).await;
}

#[tokio::test]
async fn a_log_of_the_coordinator_finishes_its_transactions() {
    // The commit of the first is in the log's snapshot, that of the second in a frame. The third has no record,
    // which proves no abort: this version has dropped the commits that had ended, and the log may be an older copy.
    let name_of_log = "2pc_8eeca3f8f3427e4a";
    let [first, second, undecided] = [0, 61, 62].map(|number| format!("{name_of_log}_7c71360fd4640309_{number}_2"));
    let directory = copy_of("coordinator/f92a1dbb");
    let mut resources = Resources::new();
    let east = resources.add("east", Database::with_prepared([]));
    let west = resources.add("west", Database::with_prepared([&first, &second, &undecided]));
    let coordinator = Coordinator::open(directory.path(), &resources, coordinator::Options::default()).await.unwrap();
    let message = timeout(PATIENCE, coordinator.resolve()).await.unwrap().unwrap_err().to_string();
    assert!(message.contains(&format!("the outcome of `{undecided}` at `west`;")), "{message}");
    assert_eq!(west.resource().names(), ([undecided.clone()].into(), [first, second].into()));

    west.resource().abort(&undecided).await.unwrap();
    timeout(PATIENCE, coordinator.resolve()).await.unwrap().unwrap();
    assert_eq!(coordinator.in_doubt().await.unwrap(), []);

    // The log goes on under its own name, and with new numbers.
    assert!(coordinator.commit([east.branch(()), west.branch(())]).await.unwrap().unfinished.is_empty());
    coordinator.close().await.unwrap();
    let (_, names) = west.resource().names();
    assert!(names.len() == 3 && names.iter().all(|name| name.starts_with(name_of_log)), "{names:?}");
    assert!(!names.contains(&undecided));
}

#[tokio::test]
async fn a_log_of_the_coordinator_has_the_history_of_its_commits() {
    let names = |numbers: &[u64]| -> BTreeSet<_> {
        numbers.iter().map(|number| format!("2pc_2d204371249e6cd6_72ecde31db1b65fb_{number}_2")).collect()
    };
    let directory = copy_of("coordinator/0a6755ef");
    let mut resources = Resources::new();
    resources.add("east", Database::with_prepared([]));
    let west = resources.add("west", Database::with_prepared([]));
    *west.resource().prepared.lock().unwrap() = names(&[28, 30, 58, 59, 60]);
    let coordinator = Coordinator::open(directory.path(), &resources, coordinator::Options::default()).await.unwrap();
    let resolved = timeout(PATIENCE, coordinator.resolve()).await.unwrap();
    assert!(matches!(resolved, Err(coordinator::Error::InDoubt { .. })), "{resolved:?}");

    // The history has dropped 28, and a copy of a running log cannot prove the abort of 59.
    assert_eq!(west.resource().names(), (names(&[28, 59]), names(&[30, 58, 60])));
}

async fn open_and_continue<L: ReplicatedLog<Entry<u64>>>(protocol: &str, log: L::Config) {
    let directory = copy_of(&format!("replicated/f92a1dbb-{protocol}"));
    let config = Config { id: NodeId(1), log, snapshot_every: u64::MAX };
    let address = |id| (NodeId(id), format!("node{id}:1"));
    let founders = [address(1)].into();
    let identity = Identity { cluster: ClusterId(7), node: NodeId(1), founders, protocol: protocol.to_owned() };

    // The second start must also find the write of the first.
    for next in [41, 42] {
        let storage = Storage::open(directory.path(), wal::Options::default()).unwrap();
        assert_eq!(*storage.identity(), identity);
        let driver = Driver::<Node<L, List>>::recover(storage, &config, drive::Options::default()).unwrap();
        let handle = driver.handle();
        let client = async {
            let numbers = loop {
                match handle.call(next).await {
                    Ok(numbers) => break numbers,
                    Err(_) => sleep(Duration::from_millis(20)).await,
                }
            };
            assert_eq!(numbers, (1..=next).collect::<Vec<_>>());
            let status = handle.status().await.unwrap();
            assert_eq!((status.log.voters, status.log.learners), ([NodeId(1)].into(), [NodeId(2)].into()));
            assert_eq!(status.addresses, [address(1), address(2)].into());
            let refusal = handle.add_learner(NodeId(3), "node3:1").await.unwrap_err();
            assert!(refusal.to_string().contains("the ID 3 is taken"), "{refusal}");
        };
        let network = InProcess { node: NodeId(1), peers: [].into() };
        timeout(PATIENCE, driver.run(network, client)).await.unwrap().unwrap();
    }
}

fn copy_of(folder: &str) -> TempDir {
    let copy = TempDir::new().unwrap();
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/store").join(folder);
    for entry in fs::read_dir(source).unwrap().map(Result::unwrap) {
        fs::copy(entry.path(), copy.path().join(entry.file_name())).unwrap();
    }
    copy
}

/// The numbers of all commands, in order.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct List(Vec<u64>);

impl StateMachine for List {
    type Command = u64;
    type Output = Vec<u64>;

    fn apply(&mut self, number: &u64) -> Vec<u64> {
        self.0.push(*number);
        self.0.clone()
    }
}

/// The names of the prepared and of the committed transactions.
struct Database {
    prepared: Mutex<BTreeSet<String>>,
    committed: Mutex<BTreeSet<String>>,
}

impl Database {
    fn with_prepared<const N: usize>(names: [&str; N]) -> Self {
        Self { prepared: Mutex::new(names.map(str::to_owned).into()), committed: Mutex::default() }
    }

    fn names(&self) -> (BTreeSet<String>, BTreeSet<String>) {
        (self.prepared.lock().unwrap().clone(), self.committed.lock().unwrap().clone())
    }
}

impl Resource for Database {
    type Work = ();

    async fn prepare(&self, transaction: &str, (): ()) -> Result<(), ResourceError> {
        self.prepared.lock().unwrap().insert(transaction.to_owned());
        Ok(())
    }

    async fn commit(&self, transaction: &str) -> Result<(), ResourceError> {
        let prepared = self.prepared.lock().unwrap().take(transaction);
        self.committed.lock().unwrap().extend(prepared);
        Ok(())
    }

    async fn abort(&self, transaction: &str) -> Result<(), ResourceError> {
        self.prepared.lock().unwrap().remove(transaction);
        Ok(())
    }

    async fn prepared(&self) -> Result<Vec<String>, ResourceError> {
        Ok(self.names().0.into_iter().collect())
    }
}

const PATIENCE: Duration = Duration::from_mins(1);
