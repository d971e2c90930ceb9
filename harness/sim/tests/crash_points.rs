//! Crash points of `SQLite`, used as a map. `proofmark-testing` has the tests that need no C library.
//!
//! `examples/ordinary-code/DEFECTS.md` explains the defects that these tests require.

#[path = "../../testing/tests/crash_points/report.rs"]
mod report;

use proofmark_sim::FaultKind;
use proofmark_sim::crash_points::{CrashTest, Fault, Reopen};
use proofmark_test_support::{is_deep, leave_to_deep};
use proofmark_testing::drive;
use proofmark_testing::driver::Result;
use proofmark_testing::stateright::Model;
use report::fails;
use rusqlite::Connection;
use std::collections::BTreeMap;

/// The creation of the log has the same failure as that of a journal, below.
#[test]
fn sqlite_with_its_log_survives_all_other_faults() {
    let test = test("wal", "FULL").skip_creation().without(FINDS_NOTHING_TO_CHANGE);
    let coverage = test.without([FaultKind::DiscardingSync]).assert_ok();
    assert!(coverage.states > 100 && coverage.second_crash_states > 0 && coverage.failed_calls > 100, "{coverage}");
}

/// This test and the next two exclude further faults only to save time.
#[test]
fn sqlite_does_not_sync_a_repeated_change_that_it_finds_done() {
    for (mode, synchronous) in [("wal", "FULL"), ("delete", "EXTRA")] {
        if mode == "delete" && !is_deep() {
            return leave_to_deep(&["the same with a journal".to_owned()]);
        }
        let parts = ["after 2 crashes", "The process is killed", "`without([Fault::RetryAfterKill])`"];
        fails(test(mode, synchronous).skip_creation().without([FaultKind::TornWrite]), &parts);
    }
}

#[test]
fn sqlite_does_not_store_the_removal_of_a_row_whose_commit_has_failed() {
    let others = [FaultKind::TornWrite, FaultKind::Kill, FaultKind::FullDisk, FaultKind::DiscardingSync];
    let parts = ["Put(", "which fails", "fails with EIO", "Remove(", "`without([Fault::RetryOrUndoAfterError])`"];
    fails(test("wal", "FULL").skip_creation().without(others), &parts);
}

#[test]
fn sqlite_appends_to_frames_that_a_failed_sync_has_discarded() {
    let test = test("wal", "FULL").skip_creation().all_faults().without(FINDS_NOTHING_TO_CHANGE);
    let others = [FaultKind::TornWrite, FaultKind::FailingDisk, FaultKind::FullDisk];
    fails(test.without(others), &["after a failed call", "/map.db-wal: fails with EIO, and discards the data"]);
}

/// Failed calls are tried last, so it has survived the other crashes. Without torn writes, a crash has so few states
/// that all are tried. A sample would depend on `SQLite`'s random numbers, which all tests share.
#[test]
fn sqlite_with_its_journal_fails_if_it_cannot_open_its_directory() {
    if !is_deep() {
        return leave_to_deep(&["the search for this defect".to_owned()]);
    }
    let others = [FaultKind::TornWrite, FaultKind::Kill, FaultKind::WallClockJump, FaultKind::PauseClient];
    let test = test("delete", "EXTRA").without(others).without(FINDS_NOTHING_TO_CHANGE).states_per_point(64);
    fails(test, &["after a failed call and a crash", "open /: fails with EIO"]);
}

#[test]
fn sqlite_without_syncs_fails() {
    fails(test("delete", "OFF"), &["diverges: after a crash", "The disk loses:", "A sync of /"]);
}

fn test(mode: &'static str, synchronous: &'static str) -> CrashTest<Map, Connection> {
    let open = move || -> Result<Connection> {
        let database = Connection::open("/map.db")?;
        database.execute(&format!("PRAGMA synchronous = {synchronous}"), ())?;
        // The change commits after its only row, so `pragma_update` would miss an error.
        for row in
            database.prepare(&format!("PRAGMA journal_mode = {mode}"))?.query_map((), |row| row.get::<_, String>(0))?
        {
            assert_eq!(row?, mode);
        }
        database.execute("CREATE TABLE IF NOT EXISTS map (key INTEGER PRIMARY KEY, value BLOB)", ())?;
        Ok(database)
    };

    // The long value needs an overflow page.
    let is_deep = is_deep();
    let map = if is_deep { Map { keys: 2, lengths: &[10, 10_000] } } else { Map { keys: 1, lengths: &[5_000] } };
    let test = drive!(map)
        .create(move |_| open())
        .perform(|database, action, _| perform(database, *action))
        .agree(|database, model| model.equals("lengths", lengths(database)?, BTreeMap::clone))
        .walk_steps(0)
        .reopen(open);
    // The default settings take minutes, so only deep runs have them. A test that needs one particular crash state
    // must raise this sample.
    if is_deep { test } else { test.skip_creation().states_per_point(4) }
}

fn perform(database: &Connection, action: Action) -> Result {
    match action {
        Action::Put(key, length) => {
            _ = database.execute("REPLACE INTO map VALUES (?, ?)", (key, vec![!key; length]))?;
        }
        Action::Remove(key) => _ = database.execute("DELETE FROM map WHERE key = ?", [key])?,
    }
    Ok(())
}

fn lengths(database: &Connection) -> Result<BTreeMap<u8, usize>> {
    let mut lengths = BTreeMap::new();
    for row in database.prepare("SELECT key, value FROM map")?.query_map((), |row| row.try_into())? {
        let (key, value): (u8, Vec<u8>) = row?;
        assert!(value == vec![!key; value.len()], "a value is damaged");
        lengths.insert(key, value.len());
    }
    Ok(lengths)
}

/// A map from keys to the lengths of their values.
struct Map {
    keys: u8,
    lengths: &'static [usize],
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Action {
    Put(u8, usize),
    Remove(u8),
}

impl Model for Map {
    type State = BTreeMap<u8, usize>;
    type Action = Action;

    fn init_states(&self) -> Vec<Self::State> {
        vec![BTreeMap::new()]
    }

    fn actions(&self, _: &Self::State, actions: &mut Vec<Action>) {
        for key in 0..self.keys {
            actions.extend(self.lengths.iter().map(|&length| Action::Put(key, length)));
            actions.push(Action::Remove(key));
        }
    }

    fn next_state(&self, map: &Self::State, action: Action) -> Option<Self::State> {
        let mut next = map.clone();
        match action {
            Action::Put(key, length) => next.insert(key, length),
            Action::Remove(key) => next.remove(&key),
        };
        Some(next)
    }
}

/// The faults after which `SQLite` reports a statement as done, and stores nothing.
const FINDS_NOTHING_TO_CHANGE: [Fault; 2] = [Fault::RetryAfterKill, Fault::RetryOrUndoAfterError];
