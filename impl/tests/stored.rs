//! The libraries open the directories in `tests/data/store`, whose README says what they have. Never change those files
//! to make a test pass.

use crate::coordinator::{Bank, Server, copy_of};
use crate::protocol::Protocol;
use crate::support::{in_time, wait_for};
use proofmark_core::NodeId;
use proofmark_impl::coordinator::{self, Resource};
use proofmark_impl::drive::{self, ClusterId, Driver, Identity, InProcess, Storage};
use proofmark_impl::paxos::Paxos;
use proofmark_impl::raft::Raft;
use proofmark_impl::replicated::{Config, Entry, Limits, Node, StateMachine};
use proofmark_impl::wal;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[tokio::test]
async fn a_directory_of_a_replicated_node_on_raft_opens_whole() {
    Box::pin(open_and_continue::<Raft<_>>()).await;
}

#[tokio::test]
async fn a_directory_of_a_replicated_node_on_paxos_opens_whole() {
    Box::pin(open_and_continue::<Paxos<_>>()).await;
}

#[tokio::test]
async fn a_log_of_the_coordinator_finishes_its_transactions() {
    // The commit of the first is in the log's snapshot, that of the second in a frame. The third has no record,
    // which proves no abort: this version has dropped the commits that had ended, and the log may be an older copy.
    let name_of_log = "2pc_8eeca3f8f3427e4a";
    let [first, second, undecided] = [0, 61, 62].map(|number| format!("{name_of_log}_7c71360fd4640309_{number}_2"));
    let directory = copy_of("coordinator/f92a1dbb");
    let west = with_prepared([&first, &second, &undecided].map(String::clone));
    let bank = Bank::open(directory.path(), &Server::default(), &west).await;
    let coordinator = &bank.coordinator;
    let message = in_time(coordinator.resolve()).await.unwrap_err().to_string();
    assert!(message.contains(&format!("the outcome of `{undecided}` at `west`;")), "{message}");
    assert_eq!(transactions(&west), ([undecided.clone()].into(), [first, second].into()));

    west.abort(&undecided).await.unwrap();
    in_time(coordinator.resolve()).await.unwrap();
    assert_eq!(coordinator.in_doubt().await.unwrap(), []);

    // The log goes on under its own name, and with new numbers.
    assert!(bank.transfer(1).await.unwrap().unfinished.is_empty());
    bank.close().await;
    let (_, names) = transactions(&west);
    assert!(names.len() == 3 && names.iter().all(|name| name.starts_with(name_of_log)), "{names:?}");
    assert!(!names.contains(&undecided));
}

#[tokio::test]
async fn a_log_of_the_coordinator_has_the_history_of_its_commits() {
    let names = |numbers: &[u64]| -> BTreeSet<_> {
        numbers.iter().map(|number| format!("2pc_2d204371249e6cd6_72ecde31db1b65fb_{number}_2")).collect()
    };
    let directory = copy_of("coordinator/0a6755ef");
    let west = with_prepared(names(&[28, 30, 58, 59, 60]));
    let coordinator = Bank::open(directory.path(), &Server::default(), &west).await.coordinator;
    let resolved = in_time(coordinator.resolve()).await;
    assert!(matches!(resolved, Err(coordinator::Error::InDoubt { .. })), "{resolved:?}");

    // The history has dropped 28, and a copy of a running log cannot prove the abort of 59.
    assert_eq!(transactions(&west), (names(&[28, 59]), names(&[30, 58, 60])));
}

async fn open_and_continue<L: Protocol<Entry<u64>>>() {
    let log = L::configure(NodeId(1), vec![NodeId(1)], Limits::default());
    let directory = copy_of(&format!("replicated/f92a1dbb-{}", L::NAME));
    let config = Config { id: NodeId(1), log, snapshot_every: u64::MAX };
    let address = |id| (NodeId(id), format!("node{id}:1"));
    let founders = [address(1)].into();
    let identity = Identity { cluster: ClusterId(7), node: NodeId(1), founders, protocol: L::NAME.to_owned() };

    // The second start must also find the write of the first.
    for next in [41, 42] {
        let storage = Storage::open(directory.path(), wal::Options::default()).unwrap();
        assert_eq!(*storage.identity(), identity);
        let driver = Driver::<Node<L, List>>::recover(storage, &config, drive::Options::default()).unwrap();
        let handle = driver.handle();
        let client = async {
            let numbers = wait_for(async || handle.call(next).await.ok()).await;
            assert_eq!(numbers, (1..=next).collect::<Vec<_>>());
            let status = handle.status().await.unwrap();
            assert_eq!((status.log.voters, status.log.learners), ([NodeId(1)].into(), [NodeId(2)].into()));
            assert_eq!(status.addresses, [address(1), address(2)].into());
            let refusal = handle.add_learner(NodeId(3), "node3:1").await.unwrap_err();
            assert!(refusal.to_string().contains("the ID 3 is taken"), "{refusal}");
        };
        let network = InProcess { node: NodeId(1), peers: [].into() };
        in_time(driver.run(network, client)).await.unwrap();
    }
}

fn with_prepared(names: impl IntoIterator<Item = String>) -> Server {
    let server = Server::default();
    server.data().prepared.extend(names.into_iter().map(|name| (name, 0)));
    server
}

/// Returns the names of the prepared and of the committed transactions.
fn transactions(server: &Server) -> (BTreeSet<String>, BTreeSet<String>) {
    let data = server.data();
    (data.prepared.keys().cloned().collect(), data.committed.clone())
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
