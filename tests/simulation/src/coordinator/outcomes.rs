//! Branches that outlive their commit records, and logs that lack records. The coordinator knows the outcome of each,
//! or leaves it in doubt.

use super::database::{Database, Health, TIMEOUT, Vote, options, settle};
use super::scenarios::{BOTH, Bank, leave_unfinished_commit};
use crate::assert_reports;
use proofmark_impl::Planted;
use proofmark_impl::coordinator::{Bug, Error, InDoubt, Resource};
use proofmark_impl::wal::testing::SimulatedDisk;
use std::path::Path;
use tokio::time::sleep;

#[tokio::test(start_paused = true)]
async fn a_commit_that_another_server_has_confirmed_is_finished_at_its_own() {
    let [east, west, staging]: [Database; 3] = Default::default();
    let disk = SimulatedDisk::new(0);
    leave_unfinished_commit(&disk, &east, &west).await;

    assert_eq!(run(&disk, &east, &staging).await, []);
    assert_eq!(west.counts(), (1, 0));
    assert_eq!(run(&disk, &east, &west).await, []);
    assert_eq!([east.counts(), west.counts()], [(0, 1), (0, 1)]);
}

#[test]
fn branches_that_reappear_get_their_outcomes_again() {
    block_on(lose_outcomes(Planted::none()));
    assert_reports(Bug::CompactionLosesHistory, |bug| block_on(lose_outcomes(bug)), &["an outcome has changed"]);
}

async fn lose_outcomes(planted: Planted<Bug>) {
    let (bank, disk, [east, west]) = Bank::start(|options| options.planted = planted).await;
    for _ in 0..50 {
        commit_and_abort(&bank).await;
    }
    let committed = west.state().committed.clone();

    west.lose_outcomes();
    assert_eq!(west.counts(), (100, 0));
    sleep(TIMEOUT).await;
    assert_eq!((west.counts().0, &west.state().committed), (0, &committed));

    let crashed = disk.after_power_loss();
    bank.coordinator.close().await.unwrap();
    for disk in [crashed, disk] {
        west.lose_outcomes();
        assert_eq!(run(&disk, &east, &west).await, []);
        assert_eq!(west.counts(), (0, 50), "an outcome has changed");
        assert_eq!(west.state().committed, committed);
    }
}

#[tokio::test(start_paused = true)]
async fn the_history_is_bounded_and_what_it_has_dropped_stays_in_doubt() {
    let (bank, disk, [east, west]) = Bank::start(|options| options.history = 10).await;
    for _ in 0..400 {
        commit_and_abort(&bank).await;
    }
    bank.coordinator.close().await.unwrap();
    let snapshot = disk.files()[Path::new("/log/snapshot.wal")].len();
    assert!(snapshot < 256, "the checkpoint has {snapshot} bytes");

    // The abort after the last dropped commit is still known.
    let committed = west.state().committed.clone();
    west.lose_outcomes();
    assert_eq!(run(&disk, &east, &west).await.len(), 2 * 390 - 1);
    assert_eq!(west.counts(), (2 * 390 - 1, 10));
    assert!(west.state().committed.is_subset(&committed));
}

#[tokio::test(start_paused = true)]
async fn the_history_grows_while_a_resource_is_absent() {
    let (bank, _, [_, west]) = Bank::start(|options| options.history = 2).await;
    west.state().health = Health::Failing;
    bank.commit([(0, Vote::No), (1, Vote::Yes)]).await.unwrap_err();
    sleep(TIMEOUT).await;

    for _ in 0..100 {
        bank.commit([(0, Vote::Yes)]).await.unwrap();
        bank.commit([(1, Vote::No)]).await.unwrap_err();
    }
    assert_eq!(west.counts(), (1, 0));
    west.state().health = Health::Working;
    bank.coordinator.resolve().await.unwrap();
    assert_eq!(west.counts(), (0, 0));
}

#[test]
fn a_backup_of_a_running_coordinator_leaves_later_transactions_in_doubt() {
    block_on(restore_backup(Planted::none()));
    assert_reports(Bug::TrustsCopy, |bug| block_on(restore_backup(bug)), &["a committed branch is aborted"]);
}

async fn restore_backup(planted: Planted<Bug>) {
    let [east, west]: [Database; 2] = Default::default();
    let backup = commit_before_and_after(SimulatedDisk::copy, &east, &west).await;

    let mut options = options(&backup);
    options.planted = planted;
    let bank = Bank::with_options(options, [("east", &east), ("west", &west)]).await.unwrap();
    let resolved = bank.coordinator.resolve().await;
    assert_eq!(west.counts(), (1, 1), "a committed branch is aborted");
    let name = west.state().prepared.first().unwrap().clone();
    let message = resolved.unwrap_err().to_string();
    assert!(message.contains(&format!("`{name}` at `west`; if a later copy")), "{message}");

    // The copy takes new transactions, and later starts abort those that it has left undecided, but no others.
    bank.commit(BOTH).await.unwrap();
    let undecided = tokio::spawn(bank.commit([(0, Vote::Yes), (1, Vote::Hang)]));
    settle().await;
    let crashed = backup.after_power_loss();
    undecided.abort();
    let [east, west] = [east, west].map(|database| database.reconnect());
    for _ in 0..3 {
        let unknown = run(&crashed, &east, &west).await;
        assert_eq!(unknown.iter().map(|branch| &branch.transaction).collect::<Vec<_>>(), [&name]);
        assert_eq!([east.counts(), west.counts()], [(0, 3), (1, 2)]);
    }

    // The operator settles the branch while the coordinator runs.
    let bank = Bank::open(&crashed, [("east", &east), ("west", &west)]).await.unwrap();
    bank.coordinator.resolve().await.unwrap_err();
    west.commit(&name).await.unwrap();
    bank.coordinator.resolve().await.unwrap();
    assert_eq!(bank.in_doubt().await, []);
}

/// The close shows that the log has all commits of its last run.
#[tokio::test(start_paused = true)]
async fn a_copy_of_a_closed_log_knows_all_outcomes() {
    let (bank, disk, [east, west]) = Bank::start(|_| {}).await;
    west.state().health = Health::Failing;
    commit_and_abort(&bank).await;
    bank.coordinator.close().await.unwrap();

    west.state().health = Health::Working;
    assert_eq!(west.counts(), (2, 0));
    assert_eq!(run(&disk.copy(), &east, &west).await, []);
    assert_eq!(west.counts(), (0, 1));
}

#[tokio::test(start_paused = true)]
async fn a_log_whose_file_system_cannot_show_copies_is_trusted_only_on_request() {
    for assumes_original in [false, true] {
        let [east, west]: [Database; 2] = Default::default();
        let backup = commit_before_and_after(|disk| SimulatedDisk::from_files(1, disk.files()), &east, &west).await;
        let mut options = options(&backup);
        options.assumes_original = assumes_original;
        let bank = Bank::with_options(options, [("east", &east), ("west", &west)]).await.unwrap();

        assert_eq!(bank.coordinator.resolve().await.is_ok(), assumes_original);
        assert_eq!(west.counts(), (usize::from(!assumes_original), 1));
    }
}

/// An image of the disk does not show that it is a copy. The evidence is at a resource that answers last.
#[tokio::test(start_paused = true)]
async fn a_branch_of_a_later_run_shows_that_the_log_is_older() {
    let [east, west]: [Database; 2] = Default::default();
    let image = commit_before_and_after(SimulatedDisk::after_power_loss, &east, &west).await;
    let mut parts: Vec<_> = west.state().prepared.first().unwrap().split('_').map(str::to_owned).collect();
    parts[2] = "0123456789abcdef".to_owned();
    parts[4] = "1".to_owned();
    let of_later_run = parts.join("_");
    east.state().prepared.insert(of_later_run.clone());

    east.state().health = Health::Slow;
    let unknown = run(&image, &east, &west).await;
    let found: Vec<_> = unknown.iter().map(|branch| (branch.resource.as_str(), branch.is_foreign)).collect();
    assert_eq!(found, [("east", true), ("west", false)]);

    // The log remembers the doubt when its cause has gone.
    east.abort(&of_later_run).await.unwrap();
    assert_eq!(run(&image, &east, &west).await.len(), 1);
    assert_eq!(west.counts(), (1, 1));
}

fn block_on(test: impl Future<Output = ()>) {
    crate::paused_runtime().block_on(test);
}

/// Opens the coordinator, resolves and closes it. Returns the branches whose outcome is unknown.
async fn run(disk: &SimulatedDisk, east: &Database, west: &Database) -> Vec<InDoubt> {
    let coordinator = Bank::open(disk, [("east", east), ("west", west)]).await.unwrap().coordinator;
    let unknown = match coordinator.resolve().await {
        Ok(()) => Vec::new(),
        Err(Error::InDoubt { branches, .. }) => branches,
        Err(error) => panic!("{error}"),
    };
    assert_eq!(coordinator.in_doubt().await.unwrap(), unknown);
    assert!(unknown.iter().all(|branch| branch.is_unknown && branch.decision.is_none()), "{unknown:?}");
    coordinator.close().await.unwrap();
    unknown
}

/// Commits a transaction, and aborts one that the second resource has prepared.
async fn commit_and_abort(bank: &Bank<Database>) {
    bank.commit(BOTH).await.unwrap();
    bank.commit([(0, Vote::No), (1, Vote::Yes)]).await.unwrap_err();
}

/// Returns a backup from between two commits. Both stay prepared at `west`.
async fn commit_before_and_after(
    take_copy: fn(&SimulatedDisk) -> SimulatedDisk,
    east: &Database,
    west: &Database,
) -> SimulatedDisk {
    let disk = SimulatedDisk::new(0);
    let bank = Bank::open(&disk, [("east", east), ("west", west)]).await.unwrap();
    west.state().health = Health::Failing;
    bank.commit(BOTH).await.unwrap();
    let backup = take_copy(&disk);
    bank.commit(BOTH).await.unwrap();
    bank.coordinator.close().await.unwrap();

    west.state().health = Health::Working;
    assert_eq!([east.counts(), west.counts()], [(0, 2), (2, 0)]);
    backup
}
