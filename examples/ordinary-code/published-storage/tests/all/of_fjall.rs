use crate::{UNNEEDED, assert_finds};
use fjall::{Database, Keyspace, KeyspaceCreateOptions, PersistMode};
use proofmark_testing::driver::Result;
use proofmark_testing::ready::Map;
use proofmark_testing::sim::FaultKind;
use std::fs::File;
use std::time::Duration;

fn open() -> Result<(Keyspace, Database)> {
    let database = Database::builder("/fjall").worker_threads(1).open()?;
    // This keeps the name of its directory.
    File::open("/")?.sync_all()?;
    Ok((database.keyspace("map", KeyspaceCreateOptions::default)?, database))
}

/// Returns a short test, since each recovery of fjall is slow.
fn map() -> Map<(Keyspace, Database)> {
    Map::new(open)
        .key_sizes(1..)
        .put(|(map, _), key, value| Ok(map.insert(key, value)?))
        .get(|(map, _), key| Ok(map.get(key)?.map(|value| value.to_vec())))
        .flush(|(_, database)| Ok(database.persist(PersistMode::SyncAll)?))
        .configure(|driver| driver.sample(32).walk_steps(0).time_limit(Duration::from_mins(5)))
}

#[test]
fn it_does_not_open_after_a_crash_in_its_creation() {
    let test = map().reopen(open).without([FaultKind::TornWrite]);
    assert_finds(|| test.without(UNNEEDED).max_failures(1).assert_ok(), &["AlreadyExists"]);
}

#[test]
fn it_does_not_open_with_a_hole_in_its_last_batch() {
    let test = map().reopen(open).skip_creation().states_per_point(8);
    assert_finds(|| test.without(UNNEEDED).max_failures(1).assert_ok(), &["ChecksumMismatch"]);
}
