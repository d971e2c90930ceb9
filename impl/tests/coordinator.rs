//! The coordinator of two-phase commit on a real disk. `tests/simulation` has the tests of its protocol.

use proofmark_impl::coordinator::{Coordinator, Error, Options, Participant, Resource, ResourceError, Resources};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::{Arc, Mutex};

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

/// Copies the files of an open log. The next segment may be renamed meanwhile, and then the copy begins again.
fn copy_log(from: &Path, to: &Path) {
    let copy = |entry: fs::DirEntry| fs::copy(entry.path(), to.join(entry.file_name()));
    while let Err(error) = fs::read_dir(from).unwrap().try_for_each(|entry| copy(entry?).map(drop)) {
        assert_eq!(error.kind(), std::io::ErrorKind::NotFound);
    }
}

struct Bank {
    coordinator: Coordinator,
    east: Participant<Server>,
    west: Participant<Server>,
}

impl Bank {
    async fn open(directory: &Path, east: &Server, west: &Server) -> Self {
        let mut resources = Resources::new();
        let east = resources.add("east", east.clone());
        let west = resources.add("west", west.clone());
        Self { coordinator: Coordinator::open(directory, &resources, Options::default()).await.unwrap(), east, west }
    }

    /// Commits a transfer that stays prepared at `west` until this run is closed.
    async fn transfer_without_west(&self, amount: i64) {
        self.west.resource().0.lock().unwrap().refuses_commits = true;
        let committed = self.coordinator.commit([self.east.branch(-amount), self.west.branch(amount)]).await.unwrap();
        assert_eq!(committed.unfinished, ["west"]);
    }

    async fn close(self) {
        self.coordinator.close().await.unwrap();
        self.west.resource().0.lock().unwrap().refuses_commits = false;
    }
}

/// A connection to a database server, which outlives the coordinator.
#[derive(Clone, Default)]
struct Server(Arc<Mutex<Data>>);

#[derive(Default)]
struct Data {
    balance: i64,
    prepared: BTreeMap<String, i64>,
    refuses_commits: bool,
}

impl Server {
    fn balance(&self) -> i64 {
        self.0.lock().unwrap().balance
    }
}

impl Resource for Server {
    type Work = i64;

    async fn prepare(&self, transaction: &str, amount: i64) -> Result<(), ResourceError> {
        self.0.lock().unwrap().prepared.insert(transaction.to_owned(), amount);
        Ok(())
    }

    async fn commit(&self, transaction: &str) -> Result<(), ResourceError> {
        let mut data = self.0.lock().unwrap();
        if data.refuses_commits {
            return Err("the connection is lost".into());
        }
        data.balance += data.prepared.remove(transaction).unwrap_or(0);
        Ok(())
    }

    async fn abort(&self, transaction: &str) -> Result<(), ResourceError> {
        self.0.lock().unwrap().prepared.remove(transaction);
        Ok(())
    }

    async fn prepared(&self) -> Result<Vec<String>, ResourceError> {
        Ok(self.0.lock().unwrap().prepared.keys().cloned().collect())
    }
}
