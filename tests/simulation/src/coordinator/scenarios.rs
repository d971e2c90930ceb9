//! The coordinator's costs, and its guards against mistakes. The clock is paused, so it moves only for timeouts.

use super::database::{Database, Health, TIMEOUT, Vote, options, settle};
use proofmark_impl::coordinator::{
    Committed, Coordinator, Error, InDoubt, OpenError, Options, Participant, Resource, Resources,
};
use proofmark_impl::two_phase::Decision;
use proofmark_impl::wal::testing::{Fault, SimulatedDisk};
use proofmark_impl::wal::{self, Wal};
use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;
use tokio::runtime::{Builder, Runtime};
use tokio::task::{JoinSet, spawn_blocking, yield_now};
use tokio::time::{Instant, sleep};

#[tokio::test(start_paused = true)]
async fn a_hanging_resource_delays_only_its_own_transactions() {
    let [east, west, north]: [Database; 3] = Default::default();
    let bank = Bank::open(&SimulatedDisk::new(0), [("east", &east), ("west", &west), ("north", &north)]).await.unwrap();
    north.state().health = Health::Hanging;
    let stuck = [Vote::Yes, Vote::Hang].map(|vote| tokio::spawn(bank.commit([(0, Vote::Yes), (2, vote)])));
    settle().await;

    let start = Instant::now();
    for _ in 0..100 {
        assert_eq!(bank.commit(BOTH).await.unwrap(), Committed::default());
    }
    assert_eq!(Instant::now(), start, "a transaction has waited for a timer");

    let [commits, aborts] = stuck;
    assert_eq!(commits.await.unwrap().unwrap().unfinished, ["north"]);
    let message = aborts.await.unwrap().unwrap_err().to_string();
    assert_eq!(message, "the transaction is aborted, because `north` did not prepare it: timed out");
    assert_eq!(bank.in_doubt().await, [("north".into(), Some(Decision::Commit), false)]);

    north.state().health = Health::Working;
    bank.coordinator.resolve().await.unwrap();
    assert_eq!([east.counts(), north.counts()], [(0, 101), (0, 1)]);
    assert_eq!(bank.in_doubt().await, []);
}

#[tokio::test(start_paused = true)]
async fn an_absent_resource_gets_only_listings_however_many_commits_wait_for_it() {
    let (bank, _, [_, west]) = Bank::start(|_| {}).await;
    west.state().health = Health::Failing;
    for _ in 0..200 {
        assert_eq!(bank.commit(BOTH).await.unwrap().unfinished, ["west"]);
    }

    let calls = west.state().calls;
    sleep(5 * TIMEOUT).await;
    assert!(west.state().calls - calls <= 10);

    west.state().health = Health::Working;
    sleep(TIMEOUT).await;
    assert_eq!(west.counts(), (0, 200));
}

#[test]
fn decisions_share_a_sync_and_prepares_wait_for_none() {
    let disk = SimulatedDisk::new(0);
    let operations = one_blocking_thread().block_on(commit_during_slow_sync(&disk, 1 << 16, &Default::default()));
    assert_eq!(operations, 4, "the first decision and all the others need a write and a sync each");
}

/// The first decision fills the log, so a checkpoint is the only record of the others.
#[test]
fn a_checkpoint_makes_the_waiting_decisions_durable() {
    one_blocking_thread().block_on(async {
        let disk = SimulatedDisk::new(0);
        let databases: [Database; 2] = Default::default();
        databases[1].state().health = Health::Failing;
        commit_during_slow_sync(&disk, 52, &databases).await;
        assert!(disk.files().contains_key(Path::new("/log/snapshot.wal")));

        let [east, west] = databases.each_ref().map(Database::reconnect);
        west.state().health = Health::Working;
        let bank = Bank::open(&disk.after_power_loss(), [("east", &east), ("west", &west)]).await.unwrap();
        bank.coordinator.resolve().await.unwrap();
        assert_eq!([east.counts(), west.counts()], [(0, 50), (0, 50)]);
    });
}

#[tokio::test(start_paused = true)]
async fn a_full_disk_stops_the_coordinator_and_loses_no_commit() {
    let (bank, disk, [east, west]) = Bank::start(|_| {}).await;
    disk.set_capacity(disk.files().values().map(|file| file.len() as u64).sum());
    let mut commits = 0;
    while bank.commit(BOTH).await.is_ok() {
        commits += 1;
        assert!(commits < 100, "the log cannot hold so many decisions");
    }
    assert!(bank.coordinator.close().await.unwrap_err().to_string().contains("no space"));

    disk.set_capacity(u64::MAX);
    Bank::open(&disk, [("east", &east), ("west", &west)]).await.unwrap().coordinator.resolve().await.unwrap();
    assert_eq!([east.counts(), west.counts()], [(0, commits), (0, commits)]);
}

#[tokio::test(start_paused = true)]
async fn the_log_stays_bounded_and_keeps_an_unfinished_commit() {
    let [east, west, north]: [Database; 3] = Default::default();
    let disk = SimulatedDisk::new(0);
    let bank = Bank::open(&disk, [("east", &east), ("west", &west), ("north", &north)]).await.unwrap();
    north.state().health = Health::Failing;
    bank.commit([(0, Vote::Yes), (2, Vote::Yes)]).await.unwrap();

    // Without compaction, these would take 40 KiB.
    for _ in 0..1_000 {
        bank.commit(BOTH).await.unwrap();
    }
    let bytes: usize = disk.files().values().map(Vec::len).sum();
    assert!(bytes < 8 << 10, "the log has {bytes} bytes");

    let north = north.reconnect();
    north.state().health = Health::Working;
    let bank = Bank::open(&disk.after_power_loss(), [("east", &east), ("west", &west), ("north", &north)]).await;
    bank.unwrap().coordinator.resolve().await.unwrap();
    assert_eq!(north.counts(), (0, 1));
}

#[tokio::test(start_paused = true)]
async fn a_failed_sync_leaves_the_outcome_unknown_until_the_log_is_opened_again() {
    let mut outcomes = BTreeSet::new();
    for seed in 0..16 {
        let [east, west]: [Database; 2] = Default::default();
        let disk = SimulatedDisk::new(seed);
        let bank = Bank::open(&disk, [("east", &east), ("west", &west)]).await.unwrap();
        let undecided = tokio::spawn(bank.commit([(0, Vote::Yes), (1, Vote::Hang)]));
        settle().await;

        disk.inject(disk.operations() + 1, Fault::Error(ErrorKind::Other));
        assert!(matches!(bank.commit(BOTH).await, Err(Error::Unknown { .. })));
        assert!(matches!(undecided.await.unwrap(), Err(Error::Stopped { .. })));
        let refusal = bank.commit(BOTH).await.unwrap_err().to_string();
        assert!(refusal.starts_with("the coordinator has stopped: cannot sync"), "{refusal}");
        assert_eq!([east.counts(), west.counts()], [(2, 0), (1, 0)]);

        // The old handle does not keep the directory locked.
        let disk = if seed % 2 == 0 { disk } else { disk.after_power_loss() };
        let reopened = Bank::open(&disk, [("east", &east), ("west", &west)]).await.unwrap();
        reopened.coordinator.resolve().await.unwrap();
        assert_eq!(east.counts(), west.counts());
        outcomes.insert(east.counts());
        assert!(bank.coordinator.close().await.is_err());
    }
    assert_eq!(outcomes, [(0, 0), (0, 1)].into());
}

#[tokio::test(start_paused = true)]
async fn another_log_and_a_copy_of_the_log_leave_a_prepared_transaction_alone() {
    let [east, west]: [Database; 2] = Default::default();
    let disk = SimulatedDisk::new(0);
    Bank::open(&disk, [("east", &east), ("west", &west)]).await.unwrap().coordinator.close().await.unwrap();
    let copy = SimulatedDisk::from_files(1, disk.files());
    leave_unfinished_commit(&disk, &east, &west).await;
    west.state().prepared.insert("a transaction of another program".to_owned());

    for (other, is_copy) in [(SimulatedDisk::new(2), false), (copy, true)] {
        let bank = Bank::open(&other, [("east", &east), ("west", &west)]).await.unwrap();
        match bank.coordinator.resolve().await {
            Err(Error::InDoubt { branches, .. }) if is_copy => assert_eq!(branches.len(), 1),
            resolved => assert!(resolved.is_ok() && !is_copy, "{resolved:?}"),
        }
        assert_eq!(bank.in_doubt().await, [("west".into(), None, true)]);
        assert_eq!(west.counts(), (2, 0));
        bank.coordinator.close().await.unwrap();
    }

    Bank::open(&disk, [("east", &east), ("west", &west)]).await.unwrap().coordinator.resolve().await.unwrap();
    assert_eq!(west.counts(), (1, 1));
}

#[tokio::test(start_paused = true)]
async fn resources_may_be_reordered_and_added_but_not_missing_while_they_have_a_commit() {
    let [east, west, north]: [Database; 3] = Default::default();
    let disk = SimulatedDisk::new(0);
    leave_unfinished_commit(&disk, &east, &west).await;

    let refused = Bank::open(&disk, [("east", &east), ("north", &west)]).await;
    assert!(matches!(refused, Err(OpenError::MissingResource { resource, .. }) if resource == "west"));

    let bank = Bank::open(&disk, [("north", &north), ("west", &west), ("east", &east)]).await.unwrap();
    bank.coordinator.resolve().await.unwrap();
    assert_eq!(west.counts(), (0, 1));
    bank.coordinator.close().await.unwrap();
    Bank::open(&disk, [("east", &east)]).await.unwrap().commit([(0, Vote::Yes)]).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_directory_has_one_coordinator_until_that_is_closed_or_dropped() {
    let east = Database::default();
    let disk = SimulatedDisk::new(0);
    let bank = Bank::open(&disk, [("east", &east)]).await.unwrap();
    assert!(matches!(Bank::open(&disk, [("east", &east)]).await, Err(OpenError::Log(wal::Error::Locked { .. }))));

    // Closing waits for this transaction, and refuses the next.
    let running = tokio::spawn(bank.commit([(0, Vote::Manual)]));
    settle().await;
    let closing = tokio::spawn(bank.coordinator.clone().close());
    settle().await;
    assert!(matches!(bank.commit([(0, Vote::Yes)]).await, Err(Error::Stopped { .. })));
    east.state().request.take().unwrap().answer.unwrap().send(Ok(())).unwrap();
    running.await.unwrap().unwrap();
    closing.await.unwrap().unwrap();

    drop(Bank::open(&disk, [("east", &east)]).await.unwrap());
    settle().await;
    Bank::open(&disk, [("east", &east)]).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn in_order_a_resource_is_called_only_after_the_one_before_it_has_prepared() {
    let (bank, _, [east, west]) = Bank::start(|_| {}).await;
    bank.coordinator.resolve().await.unwrap();
    let in_order = |vote| {
        let branches = [bank.participants[1].branch(vote), bank.participants[0].branch(Vote::Yes)];
        bank.coordinator.commit_in_order(branches)
    };

    let calls = east.state().calls;
    assert!(matches!(in_order(Vote::No).await, Err(Error::Aborted { resource, .. }) if resource == "west"));
    assert_eq!(east.state().calls, calls);

    in_order(Vote::Yes).await.unwrap();
    assert_eq!([east.counts(), west.counts()], [(0, 1), (0, 1)]);
}

#[tokio::test(start_paused = true)]
async fn a_panic_of_a_resource_aborts_only_its_transaction() {
    let (bank, _, [east, west]) = Bank::start(|_| {}).await;
    let error = bank.commit([(0, Vote::Yes), (1, Vote::Panic)]).await.unwrap_err();
    assert!(error.to_string().ends_with("`west` did not prepare it: the resource has panicked"), "{error}");
    bank.commit(BOTH).await.unwrap();
    assert_eq!([east.counts(), west.counts()], [(0, 1), (0, 1)]);
}

#[tokio::test(start_paused = true)]
async fn invalid_transactions_and_settings_are_refused() {
    let east = Database::default();
    let disk = SimulatedDisk::new(0);
    assert!(matches!(Bank::open(&disk, [("east", &east), ("east", &east)]).await, Err(OpenError::Invalid { .. })));
    for duration in [Duration::ZERO, Duration::MAX] {
        let mut options = options(&disk);
        options.timeout = duration;
        assert!(matches!(Coordinator::open("/log", &Resources::new(), options).await, Err(OpenError::Invalid { .. })));
    }

    let bank = Bank::open(&disk, [("east", &east)]).await.unwrap();
    assert!(matches!(bank.commit([(0, Vote::Yes), (0, Vote::Yes)]).await, Err(Error::Invalid { .. })));
    let namesake = Resources::new().add("east", Database::default());
    assert!(matches!(bank.coordinator.commit([namesake.branch(Vote::Yes)]).await, Err(Error::Invalid { .. })));
    assert_eq!(bank.commit([]).await.unwrap(), Committed::default());
    assert_eq!(east.counts(), (0, 0));
}

#[tokio::test(start_paused = true)]
async fn logs_of_versions_1_and_2_open_and_other_contents_are_refused() {
    // The log is 10, its first start is 11, and it has two resources.
    let catalog = [[1, 10, 1, 1, 11, 2].as_slice(), b"\x04east\x04west"].concat();
    // The first start, and the commit of its transaction 7 at the nodes 1 and 2.
    let records = [0, 1, 1, 0, 1, 7, 2, 1, 2];
    // The transactions 5 and 6 have committed, and the log may lack commits before 5.
    let history = [3, 0, 1, 5, 2, 4, 0, 1, 5];
    let version_1 = [b"2PC\x01".as_slice(), &catalog, &[2], &records].concat();
    let version_2 = [b"2PC\x02".as_slice(), &catalog, &[4], &records, &history, &[0]].concat();
    let disk_with = |frame: &[u8]| {
        let disk = SimulatedDisk::new(0);
        let (mut wal, _) = Wal::open(Path::new("/log"), options(&disk).wal).unwrap();
        wal.append(frame).and_then(|()| wal.sync()).unwrap();
        disk
    };
    let names = |numbers: &[u64]| -> BTreeSet<_> {
        numbers.iter().map(|number| format!("2pc_000000000000000a_000000000000000b_{number}_2")).collect()
    };

    let [east, west]: [Database; 2] = Default::default();
    for (frame, committed, unknown) in
        [(version_1, names(&[7]), names(&[4, 6, 8])), (version_2, names(&[6, 7]), names(&[4]))]
    {
        let disk = disk_with(&frame);
        // The second start reads what the first has written.
        for _ in 0..2 {
            west.state().committed.clear();
            west.state().prepared = names(&[4, 6, 7, 8]);
            let bank = Bank::open(&disk, [("east", &east), ("west", &west)]).await.unwrap();
            assert!(matches!(bank.coordinator.resolve().await, Err(Error::InDoubt { .. })));
            bank.coordinator.close().await.unwrap();
            assert_eq!(west.state().committed, committed);
            assert_eq!(west.state().prepared, unknown);
        }
    }

    for frame in [b"x = 1".as_slice(), b"2PC\x04\0\0\0\0", b"2PC\x03\0\0\0", b"2PC\x01\x01", b"2PC\x02\0\0"] {
        assert!(matches!(Bank::open(&disk_with(frame), [("east", &east)]).await, Err(OpenError::Format { .. })));
    }
}

/// A coordinator with its resources.
pub(super) struct Bank<R> {
    pub coordinator: Coordinator,
    participants: Vec<Participant<R>>,
}

impl Bank<Database> {
    /// Opens a new log for the new resources `east` and `west`.
    pub(super) async fn start(change: impl FnOnce(&mut Options)) -> (Self, SimulatedDisk, [Database; 2]) {
        let disk = SimulatedDisk::new(0);
        let [east, west]: [Database; 2] = Default::default();
        let mut options = options(&disk);
        change(&mut options);
        (Self::with_options(options, [("east", &east), ("west", &west)]).await.unwrap(), disk, [east, west])
    }
}

impl<R: Resource<Work = Vote> + Clone> Bank<R> {
    pub(super) async fn open<const N: usize>(
        disk: &SimulatedDisk,
        databases: [(&str, &R); N],
    ) -> Result<Self, OpenError> {
        Self::with_options(options(disk), databases).await
    }

    pub(super) async fn with_options<const N: usize>(
        options: Options,
        databases: [(&str, &R); N],
    ) -> Result<Self, OpenError> {
        let mut resources = Resources::new();
        let participants = databases.map(|(name, database)| resources.add(name, database.clone())).into();
        Ok(Self { coordinator: Coordinator::open("/log", &resources, options).await?, participants })
    }

    /// Commits a transaction of the resources with these indices.
    pub(super) fn commit<const N: usize>(
        &self,
        votes: [(usize, Vote); N],
    ) -> impl Future<Output = Result<Committed, Error>> + use<R, N> {
        let coordinator = self.coordinator.clone();
        let branches = votes.map(|(index, vote)| self.participants[index].branch(vote));
        async move { coordinator.commit(branches).await }
    }

    /// Returns the resource and the decision of each transaction in doubt, and whether it is foreign.
    pub(super) async fn in_doubt(&self) -> Vec<(String, Option<Decision>, bool)> {
        let all = self.coordinator.in_doubt().await.unwrap().into_iter();
        all.map(|InDoubt { resource, decision, is_foreign, .. }| (resource, decision, is_foreign)).collect()
    }
}

fn one_blocking_thread() -> Runtime {
    Builder::new_current_thread().enable_time().max_blocking_threads(1).build().unwrap()
}

/// Makes 50 transactions while it occupies the only blocking thread, which is like a slow sync. Returns the number of
/// their operations on the disk.
async fn commit_during_slow_sync(disk: &SimulatedDisk, segment_bytes: u64, [east, west]: &[Database; 2]) -> u64 {
    let mut options = options(disk);
    options.wal.segment_bytes = segment_bytes;
    let bank = Bank::with_options(options, [("east", east), ("west", west)]).await.unwrap();
    assert!(!disk.files().contains_key(Path::new("/log/snapshot.wal")));

    let (release, gate) = std::sync::mpsc::channel::<()>();
    spawn_blocking(move || gate.recv());
    let operations = disk.operations();
    let mut calls = JoinSet::new();
    for _ in 0..50 {
        calls.spawn(bank.commit(BOTH));
        for _ in 0..10 {
            yield_now().await;
        }
    }
    assert_eq!(east.counts(), (50, 0));
    assert!(bank.in_doubt().await.iter().all(|(_, decision, _)| decision.is_none()));

    drop(release);
    assert!(calls.join_all().await.iter().all(Result::is_ok));
    disk.operations() - operations
}

/// Commits a transaction that stays prepared at `west`, and closes the coordinator.
pub(super) async fn leave_unfinished_commit(disk: &SimulatedDisk, east: &Database, west: &Database) {
    let bank = Bank::open(disk, [("east", east), ("west", west)]).await.unwrap();
    west.state().health = Health::Failing;
    bank.commit(BOTH).await.unwrap();
    bank.coordinator.close().await.unwrap();
    west.state().health = Health::Working;
    assert_eq!([east.counts(), west.counts()], [(0, 1), (1, 0)]);
}

pub(super) const BOTH: [(usize, Vote); 2] = [(0, Vote::Yes), (1, Vote::Yes)];
