//! The guards of a restore: sequencers, revisions, an ignored file, and memory.

use crate::cluster::{Cluster, Node, address, assert_has, patient, ports};
use crate::process::Shell;
use proofmark_core::NodeId;
use proofmark_impl::drive::{ClusterId, Identity, Storage};
use proofmark_impl::kv::{
    Backup, Client, Compare, CompareResult, CompareTarget, KeyRange, Protocol, Rejection, ServeOptions, Start,
    TxnRequest,
};
use proofmark_impl::locks::client as locks;
use proofmark_impl::wal::testing::SimulatedDisk;
use rustix::process::Signal;
use std::sync::Arc;
use std::time::Duration;

#[cfg(target_os = "linux")]
mod large;

fn restore(backup: &Backup, (protocol, shards): Kind, nodes: u16) -> Cluster {
    Cluster::start(protocol, nodes, |options| {
        options.shards = shards;
        options.start = Start::Restore(backup.clone());
    })
}

async fn save(cluster: &Cluster) -> Backup {
    Backup::read(&cluster.client.snapshot().await.unwrap()).unwrap()
}

/// Takes a lock, and returns its sequencer.
async fn sequencer(cluster: &Cluster) -> u64 {
    sequencer_at(cluster.nodes.values().map(Node::address)).await
}

pub(crate) async fn sequencer_at(addresses: impl IntoIterator<Item = &str>) -> u64 {
    let mut options = locks::Options::default();
    options.lease = Duration::from_hours(1);
    options.network = patient();
    let client = locks::Client::connect(addresses, options).await.unwrap();
    let sequencer = client.lock("job").await.unwrap().sequencer();
    client.close().await.unwrap();
    sequencer
}

async fn for_each_kind(test: impl AsyncFn(Kind)) {
    tokio::join!(test((Protocol::Raft, None)), test((Protocol::Paxos, None)), test((Protocol::Raft, Some(2))));
}

#[tokio::test]
async fn each_restore_issues_greater_sequencers_than_all_clusters_before_it() {
    for_each_kind(async |kind| {
        let original = Cluster::start(kind.0, 1, |options| options.shards = kind.1);
        let before_locks = save(&original).await;
        let mut sequencers = vec![sequencer(&original).await];
        let with_locks = save(&original).await;
        let first = restore(&with_locks, kind, 1);
        sequencers.push(sequencer(&first).await);
        let of_restored = save(&first).await;
        for backup in [&with_locks, &of_restored, &of_restored, &before_locks, &before_locks] {
            sequencers.push(sequencer(&restore(backup, kind, 1)).await);
        }
        assert!(sequencers.is_sorted_by(|earlier, later| earlier < later), "{kind:?}: {sequencers:?}");
        assert!(sequencers[0] == 1 && sequencers[6] < 1 << 53, "JSON's numbers must hold them: {sequencers:?}");
    })
    .await;
}

#[tokio::test]
async fn later_leaders_keep_the_floor() {
    let backup = save(&Cluster::start(Protocol::Raft, 1, |_| {})).await;
    for_each_kind(async |kind| {
        let mut cluster = restore(&backup, kind, 3);
        let first = sequencer(&cluster).await;
        let leader = cluster.leader().await;
        cluster.node(leader).stop().await;
        assert_eq!(sequencer(&cluster).await, first + 1, "{kind:?}");
    })
    .await;
}

#[tokio::test]
async fn a_clock_that_is_behind_the_saved_sequencers_causes_a_warning_and_a_skip() {
    /// The start of 2100, in microseconds since 1970.
    const SAVED: u64 = 4_102_444_800_000_000;

    let source = Cluster::start(Protocol::Raft, 1, |_| {});
    assert_eq!(sequencer(&source).await, 1);
    let sound = source.client.snapshot().await.unwrap();
    // The file ends with the greatest sequencer, the number of locks with data, and the checksum.
    let start = sound[..sound.len() - 4].strip_suffix(&[1, 0]).unwrap();
    let mut ahead = postcard::to_extend(&(SAVED, 0_u8), start.to_vec()).unwrap();
    ahead.extend(crc32fast::hash(&ahead).to_le_bytes());

    for (file, flags) in [(&ahead, ""), (&ahead, "--protocol paxos"), (&ahead, "--shards 2"), (&sound, "")] {
        let at = address();
        let shell = Shell::new(std::slice::from_ref(&at));
        std::fs::write(shell.directory.path().join("backup"), file).unwrap();
        let node =
            shell.start(&format!("serve --id 1 --peers 1={at} --election-timeout 100ms --restore backup {flags}"));
        let first = sequencer_at([at.as_str()]).await;
        if *file == ahead {
            assert!(first > SAVED + (1 << 40), "{flags}: {first}");
            assert_has(&node.output(), &format!("is behind the snapshot's greatest sequencer, {SAVED}"));
            assert_has(&node.output(), &format!("continue above {}", first - 1));
        } else {
            assert!(first < SAVED && !node.output().contains("clock"), "{first}: {}", node.output());
        }
    }
}

#[tokio::test]
async fn a_bumped_revision_ends_old_watches_and_fails_old_comparisons() {
    let old = Cluster::start(Protocol::Raft, 1, |_| {});
    let saved = old.client.put("key", "saved").await.unwrap();
    let mut backup = save(&old).await;
    let seen = old.client.put("key", "lost").await.unwrap();
    assert_has(&backup.bump_revision(u64::MAX).unwrap_err(), "can skip at most");
    backup.bump_revision(1_000).unwrap();
    for_each_kind(async |kind| {
        let Cluster { client, .. } = &restore(&backup, kind, 1);
        assert_eq!(client.get("key").await.unwrap().unwrap().mod_revision, saved);
        let next = client.put("key", "new").await.unwrap();
        assert_eq!(next, saved + 1_001);
        let resumed = client.watch(KeyRange::key("key"), seen + 1).next().await;
        assert_eq!(resumed.unwrap_err(), Rejection::Compacted { oldest: next }.into(), "{kind:?}");
        assert_eq!(client.watch(KeyRange::key("key"), next).next().await.unwrap()[0].kv().value, "new");
        let compare = Compare { key: "key".into(), result: CompareResult::Equal, target: CompareTarget::Mod(seen) };
        assert!(!client.txn(TxnRequest { compare: vec![compare], ..TxnRequest::default() }).await.unwrap().succeeded);
    })
    .await;
}

#[tokio::test]
async fn founders_that_would_begin_in_different_states_form_different_clusters() {
    let file = Cluster::start(Protocol::Raft, 1, |_| {}).client.snapshot().await.unwrap();
    let at = address();
    let mut options = ServeOptions::new(NodeId(1), [(NodeId(1), at.clone())].into(), "/data");
    options.election_timeout = Duration::from_millis(100);
    options.wal.segment_bytes = 64 << 10;
    let cluster_of = async |revisions, disk| {
        let (mut options, mut backup) = (options.clone(), Backup::read(&file).unwrap());
        backup.bump_revision(revisions).unwrap();
        options.start = Start::Restore(backup);
        let (mut node, client) = (Node::start(options, disk), Client::new([&at], patient()));
        client.member_list().await.unwrap();
        node.stop().await;
        client.cluster_id().unwrap()
    };

    // Commit `d6af6282` continues the file's checksum over the addresses. Its directories still start with the file.
    let by_checksum = ClusterId(crc32fast::hash(&[&file[..file.len() - 4], format!("1={at},").as_bytes()].concat()));
    let disk = Arc::new(SimulatedDisk::new(0));
    let mut wal = options.wal.clone();
    wal.file_system = disk.clone();
    let founders = options.network.addresses.clone();
    let identity = Identity { cluster: by_checksum, node: NodeId(1), founders, protocol: "raft".to_owned() };
    Storage::create::<u8>(&options.directory, wal, &identity, &[]).unwrap();
    assert_eq!(cluster_of(0, disk.after_power_loss()).await, by_checksum);

    let plain = cluster_of(0, SimulatedDisk::new(0)).await;
    let bumped = cluster_of(1, SimulatedDisk::new(0)).await;
    assert!(plain != by_checksum && bumped != by_checksum && bumped != plain);
}

#[tokio::test]
async fn a_second_restore_into_a_directory_never_replaces_its_data() {
    let port = ports();
    let shell = Shell::new(&[format!("127.0.0.1:{port}")]);
    let source = Cluster::start(Protocol::Raft, 1, |_| {});
    source.client.put("a", "saved").await.unwrap();
    std::fs::write(shell.directory.path().join("backup"), source.client.snapshot().await.unwrap()).unwrap();
    let flags = "--election-timeout 100ms --log-level off --restore backup --bump-revision 1000 --mark-compacted";
    let alone = format!("serve --id 1 --peers 1=127.0.0.1:{port} {flags}");
    assert_has(&shell.run(&alone, 2).await, "has no data");
    assert_has(&shell.run(&format!("{alone} --init"), 0).await, "with a snapshot of 1 key");
    let mut node = shell.start(&alone);
    shell.kv("put a later").await;
    assert_has(&shell.kv("get a --format json").await, r#""mod_revision":1003"#);
    node.stop(Signal::TERM).await;

    assert_has(&shell.run(&format!("{alone} --init"), 2).await, "already has data");
    assert_has(&shell.run(&format!("serve --cluster 1 --port {port} {flags}"), 2).await, "start without --restore");
    let node = shell.start(&alone);
    assert_eq!(shell.kv("get a").await, "later\n");
    assert_has(&node.output(), "warning: backup is not restored, since that needs --init");
    assert_has(&shell.run("serve --cluster 1 --bump-revision 1", 2).await, "--restore");
    assert_has(&shell.run("serve --cluster 1 --restore backup --mark-compacted", 2).await, "--bump-revision");
}

/// A protocol, and a number of shards.
type Kind = (Protocol, Option<u16>);
