use crate::assert_finds;
use fjall::{Database, Keyspace, KeyspaceCreateOptions, PersistMode};
use proofmark_testing::driver::Result;
use proofmark_testing::ready::Map;

fn open() -> Result<(Keyspace, Database)> {
    let database = Database::builder("/fjall").worker_threads(1).open()?;
    Ok((database.keyspace("map", KeyspaceCreateOptions::default)?, database))
}

fn map() -> Map<(Keyspace, Database)> {
    Map::new(open)
        .key_sizes(1..)
        .put(|(map, _), key, value| Ok(map.insert(key, value)?))
        .remove(|(map, _), key| Ok(map.remove(key)?))
        .range(|(map, _), range| {
            let entries = map.range::<&[u8], _>(range).map(fjall::Guard::into_inner);
            Ok(entries
                .map(|entry| entry.map(|(key, value)| (key.to_vec(), value.to_vec())))
                .collect::<Result<_, _>>()?)
        })
        .flush(|(_, database)| Ok(database.persist(PersistMode::SyncAll)?))
}

#[test]
fn it_does_not_open_after_a_crash_in_its_creation() {
    assert_finds(|| map().reopen(open).run(), &["AlreadyExists"]);
}

#[test]
fn it_does_not_open_with_a_hole_in_its_last_batch() {
    assert_finds(|| map().reopen(open).skip_creation().run(), &["ChecksumMismatch"]);
}
