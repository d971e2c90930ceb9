//! Resources that share a server, or whose addresses are swapped. In both cases, one lists the transactions of another.

use super::database::{Database, Health, TIMEOUT, Vote, settle};
use super::scenarios::{BOTH, Bank, leave_unfinished_commit};
use proofmark_impl::coordinator::{Committed, Resource, ResourceError};
use proofmark_impl::two_phase::Decision;
use proofmark_impl::wal::testing::SimulatedDisk;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::{sleep, timeout};

#[tokio::test(start_paused = true)]
async fn two_resources_on_one_server_leave_the_branches_of_each_other_alone() {
    let server = Database::default();
    let bank = Bank::open(&SimulatedDisk::new(0), [("east", &server), ("west", &server)]).await.unwrap();
    let running = tokio::spawn(bank.commit([(0, Vote::Yes), (1, Vote::Manual)]));
    settle().await;
    bank.coordinator.resolve().await.unwrap();
    assert_eq!(bank.in_doubt().await, [("east".into(), None, false), ("west".into(), None, true)]);

    let request = server.state().request.take().unwrap();
    assert!(server.state().prepared.insert(request.transaction), "the branches have the same name");
    request.answer.unwrap().send(Ok(())).unwrap();
    assert_eq!(running.await.unwrap().unwrap(), Committed::default());
    bank.commit([(0, Vote::Yes), (1, Vote::No)]).await.unwrap_err();
    assert_eq!(server.counts(), (0, 2));
}

#[tokio::test(start_paused = true)]
async fn two_resources_on_one_server_recover_without_waiting_for_a_timer() {
    let server = Database::default();
    let disk = crash_with_prepared_branches(&server, BOTH, [(0, Vote::Yes), (1, Vote::No)]).await;
    assert_eq!(server.counts(), (3, 0));

    let bank = Bank::open(&disk, [("east", &server), ("west", &server)]).await.unwrap();
    timeout(TIMEOUT / 4, bank.coordinator.resolve()).await.unwrap().unwrap();
    assert_eq!(server.counts(), (0, 2));
}

#[tokio::test(start_paused = true)]
async fn an_undecided_branch_of_a_retired_resource_does_not_block_another_on_its_server() {
    let server = Database::default();
    let disk = crash_with_prepared_branches(&server, [(0, Vote::Yes)], [(0, Vote::No), (1, Vote::Yes)]).await;

    let bank = Bank::open(&disk, [("east", &server)]).await.unwrap();
    timeout(5 * TIMEOUT, bank.coordinator.resolve()).await.unwrap().unwrap();
    assert_eq!(server.counts(), (1, 1));
    assert_eq!(bank.in_doubt().await, [("east".into(), None, true)]);
}

/// Each database would confirm the other's commit, since it does not have that transaction.
#[tokio::test(start_paused = true)]
async fn a_run_with_swapped_addresses_forgets_no_decision() {
    let [east, west]: [Database; 2] = Default::default();
    let disk = SimulatedDisk::new(0);
    leave_unfinished_commit(&disk, &east, &west).await;

    let bank = Bank::open(&disk, [("east", &west), ("west", &east)]).await.unwrap();
    assert!(timeout(5 * TIMEOUT, bank.coordinator.resolve()).await.is_err());
    assert_eq!(bank.in_doubt().await, [("west".into(), Some(Decision::Commit), false), ("east".into(), None, true)]);
    bank.coordinator.close().await.unwrap();

    Bank::open(&disk, [("east", &east), ("west", &west)]).await.unwrap().coordinator.resolve().await.unwrap();
    assert_eq!([east.counts(), west.counts()], [(0, 1), (0, 1)]);
}

/// Between the two repairs, both resources reach the same server, and neither lists the other server.
#[tokio::test(start_paused = true)]
async fn swapped_addresses_can_be_mended_in_any_order_while_the_coordinator_runs() {
    for order in [[0, 1], [1, 0]] {
        for pause in [Duration::ZERO, 5 * TIMEOUT] {
            let servers: [Database; 2] = Default::default();
            let disk = SimulatedDisk::new(0);
            leave_unfinished_commit(&disk, &servers[0], &servers[1]).await;

            let addresses = [Address::of(&servers[1]), Address::of(&servers[0])];
            let bank = Bank::open(&disk, [("east", &addresses[0]), ("west", &addresses[1])]).await.unwrap();
            settle().await;
            for index in order {
                sleep(pause).await;
                addresses[index].point_to(&servers[index]);
            }

            timeout(5 * TIMEOUT, bank.coordinator.resolve()).await.unwrap().unwrap();
            assert_eq!(servers.each_ref().map(Database::counts), [(0, 1), (0, 1)], "{order:?}, {pause:?}");
            assert_eq!(bank.in_doubt().await, []);
        }
    }
}

/// The server with the prepared branch is absent until the addresses are mended, so no listing ever shows the swap.
#[tokio::test(start_paused = true)]
async fn a_swap_that_is_mended_unnoticed_loses_no_decision() {
    let [east, west]: [Database; 2] = Default::default();
    let disk = SimulatedDisk::new(0);
    leave_unfinished_commit(&disk, &east, &west).await;
    west.state().health = Health::Failing;

    let addresses = [Address::of(&west), Address::of(&east)];
    let bank = Bank::open(&disk, [("east", &addresses[0]), ("west", &addresses[1])]).await.unwrap();
    sleep(5 * TIMEOUT).await;
    addresses[0].point_to(&east);
    addresses[1].point_to(&west);
    sleep(5 * TIMEOUT).await;

    west.state().health = Health::Working;
    timeout(5 * TIMEOUT, bank.coordinator.resolve()).await.unwrap().unwrap();
    assert_eq!([east.counts(), west.counts()], [(0, 1), (0, 1)]);
}

/// A resource whose server can change, as with a name in the DNS. Clones share the change.
#[derive(Clone)]
struct Address(Arc<Mutex<Database>>);

impl Address {
    fn of(server: &Database) -> Self {
        Self(Arc::new(Mutex::new(server.clone())))
    }

    fn point_to(&self, server: &Database) {
        *self.0.lock().unwrap() = server.clone();
    }

    fn server(&self) -> Database {
        self.0.lock().unwrap().clone()
    }
}

impl Resource for Address {
    type Work = Vote;

    async fn prepare(&self, transaction: &str, vote: Vote) -> Result<(), ResourceError> {
        self.server().prepare(transaction, vote).await
    }

    async fn commit(&self, transaction: &str) -> Result<(), ResourceError> {
        self.server().commit(transaction).await
    }

    async fn abort(&self, transaction: &str) -> Result<(), ResourceError> {
        self.server().abort(transaction).await
    }

    async fn prepared(&self) -> Result<Vec<String>, ResourceError> {
        self.server().prepared().await
    }
}

/// Commits one transaction and aborts another at two resources on a server that finishes neither. Returns the
/// coordinator's disk after a power loss.
async fn crash_with_prepared_branches<const N: usize>(
    server: &Database,
    committed: [(usize, Vote); N],
    aborted: [(usize, Vote); 2],
) -> SimulatedDisk {
    let disk = SimulatedDisk::new(0);
    let bank = Bank::open(&disk, [("east", server), ("west", server)]).await.unwrap();
    server.state().health = Health::Failing;
    bank.commit(committed).await.unwrap();
    bank.commit(aborted).await.unwrap_err();

    let crashed = disk.after_power_loss();
    bank.coordinator.close().await.unwrap();
    server.state().health = Health::Working;
    crashed
}
