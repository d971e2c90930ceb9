//! The samples of a store with shards in `tests/data/store`. Never write them again: users have such files.

use super::*;
use crate::kv::Backup;

fn sample(name: &str) -> Vec<u8> {
    std::fs::read(format!("{}/../tests/data/store/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

/// The sample is from a single node. It has a checkpoint after `write_all` of "old", and then the entries of a put and of
/// `write_all` of "new".
#[test]
fn a_stored_log_recovers() {
    let sample = sample("shards/records.bin");
    let records: Vec<Record> = postcard::from_bytes(&sample).unwrap();
    assert!(postcard::to_vec(&records).unwrap() == sample);
    let mut cluster = Cluster::new(1, |_| {});
    cluster.hosts.get_mut(&NodeId(0)).unwrap().records = records;
    cluster.restart(NodeId(0));
    cluster.assert_values(NodeId(0), "new");
    assert_eq!(cluster.call(NodeId(0), Request::Put(put(0, "next"))), Ok(Response::Put { revision: 5 }));
}

/// The sample is a backup of that node.
#[test]
fn a_stored_snapshot_file_is_read() {
    let sample = sample("snapshots/version-4-of-records.snapshot");
    assert_eq!(Backup::verify(&sample[..]).unwrap(), (4, SHARDS.into()));
    let (_, stores) = crate::kv::shards::backup::split(Backup::read(&sample).unwrap(), SHARDS, u64::MAX).unwrap();
    for (shard, store) in (0..).zip(stores) {
        assert_eq!(store.keys.get(key(shard).as_bytes()).unwrap().value, "new");
    }
}

/// No record has these, so a node relies on its program to compute the same ones at each start.
#[test]
fn the_shards_of_keys_and_the_first_placement_are_fixed() {
    assert_eq!(["a", "account/1", "account/2"].map(|key| shard_of(key.as_bytes(), 1_000).0), [719, 595, 658]);
    let nodes = |replicas: &Replicas| replicas.voters.values().map(|node| node.0).collect::<Vec<_>>();
    let first: Vec<_> = Placement::first((1..=5).map(NodeId), 4).shards.iter().map(nodes).collect();
    assert_eq!(first, [[3, 1, 4], [4, 1, 5], [1, 5, 3], [1, 2, 4]]);
}
