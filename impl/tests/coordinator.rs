//! The coordinator of two-phase commit on a real disk. `tests/simulation` has the tests of its protocol.

use crate::support::in_time;
use proofmark_impl::coordinator::{
    Committed, Coordinator, Error, OpenError, Options, Participant, Resource, ResourceError, Resources, WrongIdentity,
};
use proofmark_impl::wal::testing::{Fault, SimulatedDisk};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

#[tokio::test]
async fn a_commit_is_finished_after_a_start_with_a_wrong_address() {
    for has_wrong_address in [false, true] {
        let directory = tempfile::tempdir().unwrap();
        let [east, west, staging]: [Server; 3] = Default::default();
        let bank = Bank::open(directory.path(), &east, &west).await;
        bank.transfer_without_west(70).await;
        bank.close().await;

        for reached in [if has_wrong_address { &staging } else { &west }, &west] {
            let bank = Bank::open(directory.path(), &east, reached).await;
            bank.coordinator.resolve().await.unwrap();
            bank.close().await;
        }
        assert_eq!([east.balance(), west.balance()], [-70, 70]);
    }
}

#[tokio::test]
async fn a_restored_backup_leaves_a_later_commit_in_doubt_which_the_original_finishes() {
    let [original, backup] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [east, west]: [Server; 2] = Default::default();
    let bank = Bank::open(original.path(), &east, &west).await;
    copy_log(original.path(), backup.path());
    bank.transfer_without_west(70).await;
    bank.close().await;

    for _ in 0..2 {
        let bank = Bank::open(backup.path(), &east, &west).await;
        let resolved = bank.coordinator.resolve().await;
        assert!(matches!(&resolved, Err(Error::InDoubt { branches, .. }) if branches.len() == 1), "{resolved:?}");
        bank.close().await;
    }
    assert_eq!([east.balance(), west.balance()], [-70, 0]);

    Bank::open(original.path(), &east, &west).await.coordinator.resolve().await.unwrap();
    assert_eq!([east.balance(), west.balance()], [-70, 70]);
}

#[tokio::test]
async fn a_backup_without_the_file_that_shows_copies_is_doubted_too() {
    let [original, backup] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [east, west]: [Server; 2] = Default::default();
    let bank = Bank::open(original.path(), &east, &west).await;
    copy_log(original.path(), backup.path());
    fs::remove_file(backup.path().join("origin.wal")).unwrap();
    bank.transfer_without_west(70).await;
    bank.close().await;

    let resolved = Bank::open(backup.path(), &east, &west).await.coordinator.resolve().await;
    assert!(matches!(resolved, Err(Error::InDoubt { .. })), "{resolved:?}");
    assert_eq!(west.prepared().await.unwrap().len(), 1);
}

#[tokio::test]
async fn a_damaged_log_is_refused_with_advice_for_a_coordinator() {
    let directory = tempfile::tempdir().unwrap();
    let open = async || Coordinator::open(directory.path(), &Resources::new(), Options::default()).await;
    open().await.unwrap().close().await.unwrap();

    let segment = directory.path().join("00000000000000000001.wal");
    fs::write(&segment, "damage").unwrap();
    let corrupt = open().await.unwrap_err().to_string();
    fs::remove_file(&segment).unwrap();
    let missing = open().await.unwrap_err().to_string();

    for (message, problem) in [(corrupt, "1.wal is corrupt at offset 0"), (missing, "1.wal is missing")] {
        assert!(message.contains(problem), "{message}");
        assert!(message.ends_with("finish the prepared transactions by hand, and use a new directory"), "{message}");
    }
}

#[tokio::test]
async fn a_server_with_another_identity_gets_no_call_and_confirms_no_commit() {
    let directory = tempfile::tempdir().unwrap();
    let [east, west, staging] = ["server 1", "server 2", "server 3"].map(Server::named);
    let bank = Bank::open(directory.path(), &east, &west).await;
    bank.transfer_without_west(70).await;
    bank.close().await;

    for (wrong, problem) in [
        (staging, "reaches server 3; correct its address, and start again"),
        (Server::default(), "reports no identity; implement `Resource::identity` for it"),
    ] {
        let bank = Bank::open(directory.path(), &east, &wrong).await;
        let next_step = "if its data has moved on purpose, add the resource under a new name";
        let message = bank.assert_refused().await.to_string();
        assert_eq!(message, format!("`west` must reach server 2, but {problem}; {next_step}"));
        bank.coordinator.commit([bank.east.branch(1)]).await.unwrap();
        assert_eq!(bank.coordinator.in_doubt().await.unwrap().len(), 1);
        bank.close().await;
        assert_eq!(wrong.data().calls, 0);
    }

    Bank::open(directory.path(), &east, &west).await.coordinator.resolve().await.unwrap();
    assert_eq!([east.balance(), west.balance()], [-68, 70]);
}

#[tokio::test]
async fn swapped_addresses_are_refused_also_by_a_copy_of_the_log() {
    let [original, running, closed] = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let [east, west] = ["server 1", "server 2"].map(Server::named);
    let bank = Bank::open(original.path(), &east, &west).await;
    bank.transfer(70).await.unwrap();
    copy_log(original.path(), running.path());
    bank.close().await;
    copy_log(original.path(), closed.path());

    let calls = [east.data().calls, west.data().calls];
    for directory in [original, running, closed] {
        Bank::open(directory.path(), &west, &east).await.assert_refused().await;
    }
    assert_eq!([east.data().calls, west.data().calls], calls);
}

#[tokio::test]
async fn a_start_that_prepares_nothing_stores_no_identity() {
    let directory = tempfile::tempdir().unwrap();
    let [east, west] = ["server 1", "server 2"].map(Server::named);
    let bank = Bank::open(directory.path(), &west, &east).await;
    bank.coordinator.resolve().await.unwrap();
    bank.close().await;

    Bank::open(directory.path(), &east, &west).await.transfer(70).await.unwrap();
    assert_eq!([east.balance(), west.balance()], [-70, 70]);
}

/// The first transaction writes and syncs an identity, and then its decision.
#[tokio::test]
async fn no_prepare_is_sent_before_the_identity_is_durable() {
    let mut prepares = 0;
    for operation in 0..4 {
        let disk = SimulatedDisk::new(operation);
        let [east, west] = ["server 1", "server 2"].map(Server::named);
        let bank = Bank::on_disk(&disk, &east, &west).await;
        disk.inject(disk.operations() + operation, Fault::Error(std::io::ErrorKind::Other));
        bank.coordinator.commit([bank.west.branch(70)]).await.unwrap_err();
        bank.coordinator.close().await.unwrap_err();

        if !west.data().prepared.is_empty() {
            assert!(operation >= 2, "a prepare was sent although operation {operation} has failed");
            prepares += 1;
            Bank::on_disk(&disk.after_power_loss(), &east, &east).await.assert_refused().await;
        }
    }
    assert!(prepares > 0);
}

#[tokio::test]
async fn a_resource_that_hangs_at_the_start_delays_no_other_and_is_checked_when_it_returns() {
    let directory = tempfile::tempdir().unwrap();
    let [east, west, staging] = ["server 1", "server 2", "server 3"].map(Server::named);
    let bank = Bank::open(directory.path(), &east, &west).await;
    bank.transfer(70).await.unwrap();
    bank.close().await;

    let outage = staging.outage.write().await;
    let bank = Bank::open(directory.path(), &east, &staging).await;
    let other = async {
        bank.coordinator.commit([bank.east.branch(1)]).await.unwrap();
        drop(outage);
    };
    tokio::join!(bank.assert_refused(), other);
    assert_eq!((east.balance(), staging.data().calls), (-69, 0));
}

#[tokio::test]
async fn a_listing_notices_a_change_of_the_identity_but_a_transaction_does_not_ask() {
    let directory = tempfile::tempdir().unwrap();
    let [east, west] = ["server 1", "server 2"].map(Server::named);
    let mut options = Options::default();
    options.retry_interval = Duration::from_hours(1);
    let bank = Bank::with_options(directory.path(), options, &east, ("west", &west)).await.unwrap();
    bank.transfer(1).await.unwrap();
    bank.coordinator.resolve().await.unwrap();
    let checks = west.data().checks;
    bank.transfer(1).await.unwrap();
    assert_eq!(west.data().checks, checks);

    west.data().identity = Some("server 3");
    bank.coordinator.resolve().await.unwrap_err();
    bank.assert_refused().await;

    west.data().identity = Some("server 2");
    bank.coordinator.resolve().await.unwrap();
    bank.transfer(1).await.unwrap();
    assert_eq!(west.balance(), 3);
}

#[tokio::test]
async fn a_resource_moves_under_a_new_name_once_its_commits_are_finished() {
    let directory = tempfile::tempdir().unwrap();
    let [east, west, moved] = ["server 1", "server 2", "server 3"].map(Server::named);
    let open = async |west| Bank::with_options(directory.path(), Options::default(), &east, west).await;
    let bank = open(("west", &west)).await.unwrap();
    bank.transfer_without_west(70).await;
    bank.close().await;
    assert!(matches!(open(("west-2", &moved)).await, Err(OpenError::MissingResource { .. })));

    let bank = open(("west", &west)).await.unwrap();
    bank.coordinator.resolve().await.unwrap();
    bank.close().await;
    let bank = open(("west-2", &moved)).await.unwrap();
    bank.transfer(5).await.unwrap();
    bank.close().await;

    for mistake in [("west-2", &west), ("west", &moved)] {
        let bank = open(mistake).await.unwrap();
        assert_eq!(bank.assert_refused().await.resource, mistake.0);
        bank.close().await;
    }
    assert_eq!([east.balance(), west.balance(), moved.balance()], [-75, 70, 5]);
}

#[tokio::test]
async fn a_stored_log_without_identities_gets_them_at_its_next_transaction() {
    for commit in ["f92a1dbb", "0a6755ef"] {
        let directory = copy_of(&format!("coordinator/{commit}"));
        let [east, west] = ["server 1", "server 2"].map(Server::named);
        let bank = Bank::open(directory.path(), &east, &west).await;
        bank.coordinator.resolve().await.unwrap();
        bank.transfer(70).await.unwrap();
        bank.close().await;
        Bank::open(directory.path(), &west, &east).await.assert_refused().await;
    }
}

/// The identity of `east` is in the log's snapshot, and that of `west` in a frame.
#[tokio::test]
async fn a_stored_log_has_the_identities_of_its_resources() {
    let [east, west, staging] = ["server 1", "server 2", "server 3"].map(Server::named);
    for (first, second, expected) in [(&staging, &west, "server 1"), (&east, &staging, "server 2")] {
        let directory = copy_of("coordinator/461b7f3b");
        assert_eq!(Bank::open(directory.path(), first, second).await.assert_refused().await.expected, expected);
    }

    let west = Server::named("server 2");
    west.data().prepared.insert("2pc_62a0ef0c514d8bc4_91f029d8825440ba_0_2".to_owned(), 70);
    let directory = copy_of("coordinator/461b7f3b");
    Bank::open(directory.path(), &east, &west).await.coordinator.resolve().await.unwrap();
    assert_eq!((west.balance(), staging.data().calls), (70, 0));
}

/// Returns a copy of a folder of `tests/data/store`.
pub(crate) fn copy_of(folder: &str) -> tempfile::TempDir {
    let copy = tempfile::tempdir().unwrap();
    copy_log(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/store").join(folder), copy.path());
    copy
}

/// Copies the files of an open log. The next segment may be renamed meanwhile, and then the copy begins again.
fn copy_log(from: &Path, to: &Path) {
    let copy = |entry: fs::DirEntry| fs::copy(entry.path(), to.join(entry.file_name()));
    while let Err(error) = fs::read_dir(from).unwrap().try_for_each(|entry| copy(entry?).map(drop)) {
        assert_eq!(error.kind(), std::io::ErrorKind::NotFound);
    }
}

pub(crate) struct Bank {
    pub(crate) coordinator: Coordinator,
    east: Participant<Server>,
    west: Participant<Server>,
}

impl Bank {
    pub(crate) async fn open(directory: &Path, east: &Server, west: &Server) -> Self {
        Self::with_options(directory, Options::default(), east, ("west", west)).await.unwrap()
    }

    async fn on_disk(disk: &SimulatedDisk, east: &Server, west: &Server) -> Self {
        let mut options = Options::default();
        options.wal.file_system = Arc::new(disk.clone());
        Self::with_options(Path::new("/log"), options, east, ("west", west)).await.unwrap()
    }

    async fn with_options(
        directory: &Path,
        options: Options,
        east: &Server,
        (name, west): (&str, &Server),
    ) -> Result<Self, OpenError> {
        let mut resources = Resources::new();
        let east = resources.add("east", east.clone());
        let west = resources.add(name, west.clone());
        Ok(Self { coordinator: Coordinator::open(directory, &resources, options).await?, east, west })
    }

    pub(crate) async fn transfer(&self, amount: i64) -> Result<Committed, Error> {
        self.coordinator.commit([self.east.branch(-amount), self.west.branch(amount)]).await
    }

    /// Checks that a transfer and `resolve` both fail because of an identity, and returns the error of `resolve`.
    async fn assert_refused(&self) -> WrongIdentity {
        let result = self.transfer(1000).await;
        assert!(matches!(&result, Err(Error::Aborted { cause, .. }) if cause.is::<WrongIdentity>()), "{result:?}");
        match in_time(self.coordinator.resolve()).await {
            Err(Error::WrongIdentity(refusal)) => refusal,
            resolved => panic!("`resolve` has returned {resolved:?}"),
        }
    }

    /// Commits a transfer that stays prepared at `west` until this run is closed.
    async fn transfer_without_west(&self, amount: i64) {
        self.west.resource().data().refuses_commits = true;
        assert_eq!(self.transfer(amount).await.unwrap().unfinished, ["west"]);
    }

    pub(crate) async fn close(self) {
        self.coordinator.close().await.unwrap();
        self.west.resource().data().refuses_commits = false;
    }
}

/// A connection to a database server, which outlives the coordinator.
#[derive(Clone, Default)]
pub(crate) struct Server {
    data: Arc<Mutex<Data>>,
    /// While a test writes to this, `identity` hangs.
    outage: Arc<tokio::sync::RwLock<()>>,
}

#[derive(Default)]
pub(crate) struct Data {
    balance: i64,
    pub(crate) prepared: BTreeMap<String, i64>,
    pub(crate) committed: BTreeSet<String>,
    refuses_commits: bool,
    identity: Option<&'static str>,
    /// Number of calls of `identity`.
    checks: usize,
    /// Number of all other calls.
    calls: usize,
}

impl Server {
    fn named(identity: &'static str) -> Self {
        let server = Self::default();
        server.data().identity = Some(identity);
        server
    }

    pub(crate) fn data(&self) -> MutexGuard<'_, Data> {
        self.data.lock().unwrap()
    }

    fn call(&self) -> MutexGuard<'_, Data> {
        let mut data = self.data();
        data.calls += 1;
        data
    }

    fn balance(&self) -> i64 {
        self.data().balance
    }
}

impl Resource for Server {
    type Work = i64;

    async fn prepare(&self, transaction: &str, amount: i64) -> Result<(), ResourceError> {
        self.call().prepared.insert(transaction.to_owned(), amount);
        Ok(())
    }

    async fn commit(&self, transaction: &str) -> Result<(), ResourceError> {
        let mut data = self.call();
        if data.refuses_commits {
            return Err("the connection is lost".into());
        }
        if let Some(amount) = data.prepared.remove(transaction) {
            data.balance += amount;
            data.committed.insert(transaction.to_owned());
        }
        Ok(())
    }

    async fn abort(&self, transaction: &str) -> Result<(), ResourceError> {
        self.call().prepared.remove(transaction);
        Ok(())
    }

    async fn prepared(&self) -> Result<Vec<String>, ResourceError> {
        Ok(self.call().prepared.keys().cloned().collect())
    }

    async fn identity(&self) -> Result<Option<String>, ResourceError> {
        let _running = self.outage.read().await;
        let mut data = self.data();
        data.checks += 1;
        Ok(data.identity.map(str::to_owned))
    }
}
