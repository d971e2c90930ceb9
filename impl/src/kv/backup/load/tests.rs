use super::*;
use crate::drive::Identity;
use crate::kv::backup::Safeguards;
use crate::kv::backup::sharded::{Chunk, Writer};
use crate::kv::serve::restore::first_records;
use crate::kv::{Command, Entry, PutRequest, Request, Store, backup, shards};
use crate::raft::Raft;
use crate::replicated::{Bytes, StateMachine};
use crate::tuning::Tunable;
use proofmark_core::NodeId;

fn store(keys: impl Iterator<Item = u16>) -> Store {
    let mut store = Store::default();
    for key in keys {
        let put = PutRequest { key: key.to_string().into(), value: vec![7; 100].into(), lease: 0 };
        store.apply(&Command::Client(Request::Put(put).into())).unwrap();
    }
    store
}

fn file_of(stores: &[Store], missing: &[u16]) -> Vec<u8> {
    let (mut writer, mut file) = (Writer::default(), Vec::new());
    writer.begin(&mut file, &Locks::default(), Trailer::default(), stores.len());
    for store in stores {
        let mut next = Some(Bytes::new());
        while let Some(first) = next {
            let chunk = Chunk::read(store, first, 5_000);
            writer.push(&mut file, &chunk);
            next = chunk.next_key();
        }
    }
    writer.end(&mut file, missing);
    file
}

fn sharded_file() -> Vec<u8> {
    file_of(&[store(0..120), store(120..200)], &[])
}

/// Returns the options of one of nine founders.
fn founder(id: u16) -> ServeOptions {
    let addresses = (1..=9).map(|id| (NodeId(id), format!("a:{id}"))).collect();
    let mut options = ServeOptions::new(NodeId(id), addresses, "");
    options.shards = Some(16);
    options
}

fn config(options: &ServeOptions) -> shards::Config {
    let identity = Identity { founders: options.network.addresses.clone(), ..Identity::default() };
    shards::Config::new(options.config::<Raft<Entry>>(&identity), 16)
}

fn load(mut file: &[u8], founder: Option<&ServeOptions>, memory_bytes: u64) -> io::Result<Backup> {
    Backup::load(&mut file, founder, memory_bytes)
}

#[test]
fn a_founder_needs_memory_only_for_its_own_replicas() {
    let file = sharded_file();
    let whole = Backup::read(&file).unwrap();
    for (id, read_bytes) in (1..=9).zip([1, 7, 1 << 20].into_iter().cycle()) {
        Tunable::ChunkBytes.set(Some(read_bytes));
        let options = founder(id);
        let own = load(&file, Some(&options), u64::MAX).unwrap();
        assert_eq!((own.keys(), own.revision(), own.checksum), (200, 121, whole.checksum));
        assert!(own.store.size() < whole.store.size());

        let needed = COPIES * own.store.size();
        assert!(load(&file, Some(&options), needed).is_ok());
        assert_eq!(load(&file, Some(&options), needed - 1).unwrap_err().kind(), io::ErrorKind::OutOfMemory);
        assert_eq!(shards::restore(&config(&options), own), shards::restore(&config(&options), whole.clone()));
    }
    assert_eq!(load(&file, None, 0).unwrap().keys(), 200);
}

#[test]
fn a_file_without_shards_needs_memory_for_all_keys() {
    let store = store(0..200);
    let file = backup::encode(&store, Safeguards::default());
    assert_eq!(load(&file, Some(&founder(1)), 4 * store.size()).unwrap().store.keys, store.keys);
    for memory_bytes in [0, file.len() as u64, store.size()] {
        let error = load(&file, Some(&founder(1)), memory_bytes).unwrap_err();
        assert_eq!(error.to_string(), "the snapshot needs about 1 MiB of memory, but only 0 MiB are available");
    }
}

#[test]
fn all_founders_refuse_a_shard_above_the_quota() {
    let file = sharded_file();
    let refusal = |id| {
        let mut options = founder(id);
        options.limits.quota_bytes = 5_000;
        shards::restore(&config(&options), load(&file, Some(&options), u64::MAX).unwrap()).unwrap_err()
    };
    assert!((2..=9).all(|id| refusal(id) == refusal(1)));
}

#[test]
fn a_backup_that_lacks_keys_of_a_founder_is_not_restored() {
    let (file, config) = (sharded_file(), config(&founder(1)));
    for reader in [None, Some(&founder(2))] {
        let backup = load(&file, reader, u64::MAX).unwrap();
        assert!(shards::restore(&config, backup.clone()).unwrap_err().contains("was not read for"));
        assert!(first_records::<Raft<Entry>>(&config.control, backup).unwrap_err().contains("was not read for"));
    }
}

#[test]
fn the_list_of_missing_shards_is_checked_and_leaves_the_totals_at_the_end() {
    let stores = [store(0..5), Store::default(), Store::default()];
    let file = file_of(&stores, &[1, 2]);
    assert_eq!(Backup::read(&file).unwrap().missing_shards(), [1, 2]);
    assert_eq!(Backup::verify(&file[..]).unwrap(), (6, 5));
    assert_eq!(Backup::read(&file_of(&stores, &[3])).unwrap_err(), DAMAGED);
}

#[test]
fn a_key_in_two_shards_is_refused() {
    assert_eq!(Backup::read(&file_of(&[store(0..5), store(4..9)], &[])).unwrap_err(), DAMAGED);
}

#[test]
fn a_damaged_length_is_refused_without_reading_all_that_follows() {
    let start = postcard::to_vec(&(MAGIC, VERSION_WITH_SHARDS, [0_u8, 1, 1, 1], u64::MAX >> 8)).unwrap();
    let error = Backup::load(&mut start.as_slice().chain(io::repeat(0)), None, u64::MAX).unwrap_err();
    assert_eq!(error.to_string(), DAMAGED);
}
