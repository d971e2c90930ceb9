//! The guards of a restore: sequencers, revisions, an ignored file, and memory.

use crate::cluster::{Cluster, Node, address, assert_has, patient};
use crate::http_access::{exchange, post};
use crate::init::changes;
use crate::process::{PROGRAM, Shell, kill_all};
use proofmark_core::NodeId;
use proofmark_impl::drive::{ClusterId, Identity, Storage};
use proofmark_impl::kv::{
    Backup, Client, Compare, CompareResult, CompareTarget, KeyRange, Protocol, Rejection, Request, Response,
    ServeOptions, Start, TxnRequest,
};
use proofmark_impl::wal::testing::SimulatedDisk;
use rustix::process::Signal;
use std::sync::Arc;
use std::time::{Duration, Instant};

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
pub(crate) async fn sequencer(cluster: &Cluster) -> u64 {
    sequencer_at(cluster.nodes.values().map(Node::address)).await
}

pub(crate) async fn sequencer_at(addresses: impl IntoIterator<Item = &str>) -> u64 {
    let client = crate::locks::connect_to(addresses).await;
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
async fn restores_keep_the_lineage_and_a_cluster_that_is_founded_again_has_another() {
    let issuer = async |cluster: &Cluster| {
        // A cluster draws its lineage with its first commit.
        cluster.client.put("key", "").await.unwrap();
        cluster.client.issuer().await.unwrap()
    };
    for_each_kind(async |kind| {
        let mut original = Cluster::start(kind.0, 1, |options| options.shards = kind.1);
        let first = issuer(&original).await;
        let restored = restore(&save(&original).await, kind, 1);
        for cluster in [&restore(&save(&restored).await, (Protocol::Raft, None), 1), &restored] {
            let later = issuer(cluster).await;
            assert!(
                later.cluster != first.cluster && later.lineage == first.lineage,
                "{kind:?}: {later} after {first}"
            );
        }

        original.node(1).stop().await;
        *original.node(1) = Node::start(original.nodes[&1].options.clone(), SimulatedDisk::new(1));
        // The session of the first client has ended with the data, so the outcome of its next write may be unknown.
        original.client = Client::new([original.nodes[&1].address()], patient());
        let twin = issuer(&original).await;
        assert!(twin.cluster == first.cluster && twin.lineage != first.lineage, "{kind:?}: {twin} after {first}");
    })
    .await;
}

#[tokio::test]
async fn a_fence_follows_a_restore_of_its_cluster_and_of_no_other() {
    let shell = Shell::new(&[address()]);
    let enter = async |cluster: &Cluster, code| {
        let at = cluster.nodes[&1].address();
        shell.run(&format!("lock job --timeout 40s --endpoints {at} -- {PROGRAM} fence job.fence -- true"), code).await
    };
    let [own, unrelated] = [(); 2].map(|()| Cluster::single());
    enter(&own, 0).await;
    let stranger = restore(&save(&unrelated).await, (Protocol::Raft, None), 1);
    assert_has(&enter(&stranger, 77).await, "is the fence of lock \"job\" of cluster");
    enter(&own, 0).await;
    enter(&restore(&save(&own).await, (Protocol::Paxos, None), 1), 0).await;
    assert_has(&enter(&own, 77).await, "is stale");
}

#[tokio::test]
async fn a_restored_cluster_takes_writes_at_once_and_grants_locks_after_the_old_leases() {
    const DELAY: Duration = Duration::from_secs(2);

    let backup = save(&Cluster::single()).await;
    for_each_kind(async |(protocol, shards)| {
        let start = |restore_lock_delay| {
            Cluster::start(protocol, 1, |options| {
                (options.shards, options.restore_lock_delay) = (shards, Some(restore_lock_delay));
                options.start = Start::Restore(backup.clone());
            })
        };
        start(Duration::from_hours(1)).client.put("key", "").await.unwrap();
        let started = Instant::now();
        sequencer(&start(DELAY)).await;
        assert!(started.elapsed() >= DELAY, "{protocol} with {shards:?} shards");
    })
    .await;
}

#[tokio::test]
async fn the_delay_of_the_locks_lasts_from_the_preparation_until_a_start_names_another() {
    let (shell, at) = Shell::with_address();
    let file = Cluster::single().client.snapshot().await.unwrap();
    std::fs::write(shell.path("backup"), file).unwrap();
    let serve = format!("serve --id 1 --peers 1={at} --election-timeout 100ms");
    shell.run(&format!("{serve} --init --restore backup --restore-lock-delay 50m"), 0).await;

    let minutes = Duration::from_mins;
    for (flags, expected) in [("", minutes(50)), ("--restore-lock-delay 30m", minutes(30)), ("", minutes(30))] {
        let mut node = shell.start(&format!("{serve} {flags}"));
        let left = restore_delay(&at).await;
        assert!(left <= expected && left + minutes(5) > expected, "{flags}: {left:?}");
        node.stop(Signal::KILL).await;
    }
}

#[tokio::test]
async fn by_default_the_locks_of_the_http_api_wait_for_their_own_default_lease() {
    let backup = save(&Cluster::single()).await;
    let started = Instant::now();
    let cluster = Cluster::start(Protocol::Raft, 1, |options| {
        (options.start, options.restore_lock_delay) = (Start::Restore(backup.clone()), None);
    });
    let left = restore_delay(cluster.nodes[&1].address()).await;
    assert!(left + started.elapsed() >= Duration::from_mins(1), "{left:?}");
}

/// Returns the time for which a restored cluster still grants no lock over HTTP.
pub(crate) async fn restore_delay(at: &str) -> Duration {
    let client = Client::new([at], patient());
    client.put("key", "").await.unwrap();
    match client.call(Request::RestoreDelay).await.unwrap() {
        Response::RestoreDelay(left) => left,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn a_node_refuses_its_old_directory_while_a_majority_runs_the_restored_cluster() {
    let addresses = [address(), address(), address()];
    let shell = Shell::new(&addresses);
    let peers = format!("1={},2={},3={}", addresses[0], addresses[1], addresses[2]);
    let old = |id| format!("serve --id {id} --peers {peers} --election-timeout 400ms --data-dir old");
    let new = |id| format!("serve --id {id} --peers {peers} --election-timeout 400ms --data-dir new --restore backup");
    let mut nodes = [1, 2, 3].map(|id| shell.start(&old(id)));
    shell.kv("snapshot save backup").await;
    kill_all(&mut nodes).await;
    for id in 1..=3 {
        shell.prepare(&new(id));
    }

    // One node with an old directory keeps no other from starting.
    let mut survivor = shell.start(&old(3));
    survivor.prints("listening on").await;
    let _restored = [1, 2].map(|id| shell.start(&new(id)));
    shell.kv(&format!("put colour green --endpoints {}", addresses[0])).await;
    survivor.stop(Signal::KILL).await;

    let directory = shell.path("old");
    let before = changes(&directory);
    assert_has(&shell.run(&old(3), 2).await, "start the node with its directory of that cluster");
    assert_eq!(changes(&directory), before);
    let _third = shell.start(&new(3));
    assert_eq!(shell.kv(&format!("get colour --endpoints {}", addresses[2])).await, "green\n");
}

#[tokio::test]
async fn the_locks_of_the_http_api_wait_for_the_old_leases_too() {
    let (at, http) = (address(), address());
    let shell = Shell::new(std::slice::from_ref(&at));
    let file = Cluster::single().client.snapshot().await.unwrap();
    std::fs::write(shell.path("backup"), file).unwrap();
    let started = Instant::now();
    let flags = format!("--election-timeout 100ms --restore backup --restore-lock-delay 2s --http {http}");
    let _node = shell.start(&format!("serve --id 1 --peers 1={at} {flags}"));
    shell.kv("put colour green").await;

    let request = post("lock/lock", &format!("Host: {http}\r\n"), &r#"{"name": "am9i"}"#);
    assert!(exchange(&http, None, &request).await.starts_with("HTTP/1.1 200"));
    assert!(started.elapsed() >= Duration::from_secs(2));
}

#[tokio::test]
async fn later_leaders_keep_the_floors() {
    let backup = save(&Cluster::single()).await;
    for_each_kind(async |kind| {
        let mut cluster = restore(&backup, kind, 3);
        let first = sequencer(&cluster).await;
        let mut revision = cluster.client.put("key", "").await.unwrap();
        // Each node is down once, so each log and the key's shard change their leaders.
        for (id, next) in (1..=3).zip(first + 1..) {
            cluster.node(id).stop().await;
            revision += 1;
            assert_eq!(cluster.client.put("key", "").await, Ok(revision), "{kind:?}");
            assert_eq!(sequencer(&cluster).await, next, "{kind:?}");
            cluster.node(id).resume();
        }
    })
    .await;
}

#[tokio::test]
async fn a_clock_that_is_behind_the_saved_sequencers_causes_a_warning_and_a_skip() {
    /// The start of 2100, in microseconds since 1970.
    const SAVED: u64 = 4_102_444_800_000_000;

    let source = Cluster::single();
    assert_eq!(sequencer(&source).await, 1);
    let sound = source.client.snapshot().await.unwrap();
    // The file ends with the greatest sequencer, the number of locks with data, the lineage, whether there were roles,
    // and the checksum.
    let end = postcard::to_vec(&(1_u64, 0_u8, source.client.issuer().await.unwrap().lineage, false)).unwrap();
    let start = sound[..sound.len() - 4].strip_suffix(&end[..]).unwrap();
    let mut ahead = postcard::serialize_with_flavor(&(SAVED, 0_u8), start.to_vec()).unwrap();
    ahead.extend(crc32fast::hash(&ahead).to_le_bytes());

    for (file, flags) in [(&ahead, ""), (&ahead, "--protocol paxos"), (&ahead, "--shards 2"), (&sound, "")] {
        let (shell, at) = Shell::with_address();
        std::fs::write(shell.path("backup"), file).unwrap();
        let times = "--election-timeout 100ms --restore-lock-delay 0s";
        let node = shell.start(&format!("serve --id 1 --peers 1={at} {times} --restore backup {flags}"));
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
async fn each_restore_ends_the_watches_and_fails_the_comparisons_of_all_clusters_before_it() {
    let old = Cluster::single();
    let saved = old.client.put("key", "saved").await.unwrap();
    let backup = save(&old).await;
    let lost = old.client.put("key", "lost").await.unwrap();
    for_each_kind(async |kind| {
        let (mut seen, mut file) = (lost, backup.clone());
        // The first two rounds restore the same file, and the third one a snapshot of a restored cluster.
        for round in 0..3 {
            let cluster = restore(&file, kind, 1);
            let client = &cluster.client;
            let resumed = client.watch(KeyRange::key("key"), seen + 1).next().await.unwrap_err();
            assert_eq!(client.get("key").await.unwrap().unwrap().mod_revision, saved);
            if round == 1 {
                file = save(&cluster).await;
            }
            let next = client.put("key", "new").await.unwrap();
            assert!(seen < next && next < 1 << 53, "{kind:?}: {next} after {seen}");
            assert_eq!(resumed, Rejection::Compacted { oldest: next }.into(), "{kind:?}");
            assert_eq!(client.watch(KeyRange::key("key"), next).next().await.unwrap()[0].kv().value, "new");
            for (revision, holds) in [(seen, false), (next, true)] {
                let target = CompareTarget::Mod(revision);
                let compare = vec![Compare { key: "key".into(), result: CompareResult::Equal, target }];
                assert_eq!(client.txn(TxnRequest { compare, ..TxnRequest::default() }).await.unwrap().succeeded, holds);
            }
            seen = next;
        }
    })
    .await;
}

#[tokio::test]
async fn a_restore_repeats_no_lease_and_skips_at_least_the_revisions_that_are_asked_for() {
    let old = Cluster::single();
    let mut backup = save(&old).await;
    let grant = async |cluster: &Cluster| cluster.client.lease_grant(Duration::from_hours(1)).await.unwrap().id;
    let mut leases = vec![grant(&old).await];
    for _ in 0..2 {
        leases.push(grant(&restore(&backup, (Protocol::Raft, None), 1)).await);
    }
    assert!(leases.is_sorted_by(|earlier, later| earlier < later), "{leases:?}");

    assert_has(&backup.bump_revision(u64::MAX).unwrap_err(), "can skip at most");
    backup.bump_revision(1 << 52).unwrap();
    assert!(restore(&backup, (Protocol::Raft, None), 1).client.put("key", "").await.unwrap() > 1 << 52);
}

#[tokio::test]
async fn a_bump_does_not_push_revisions_ahead_of_the_next_restore() {
    let old = Cluster::single();
    let restored = restore(&save(&old).await, (Protocol::Raft, None), 1);
    let mut revisions = vec![restored.client.put("key", "").await.unwrap()];

    let plain = save(&restored).await;
    let mut bumped = plain.clone();
    bumped.bump_revision(1_000_000_000).unwrap();
    for backup in [bumped, plain] {
        revisions.push(restore(&backup, (Protocol::Raft, None), 1).client.put("key", "").await.unwrap());
    }
    assert!(revisions.is_sorted_by(|earlier, later| earlier < later), "{revisions:?}");
}

#[tokio::test]
async fn founders_that_would_begin_in_different_states_form_different_clusters() {
    let file = Cluster::single().client.snapshot().await.unwrap();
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

    // Commit `d6af6282` continues the file's checksum over the addresses, and `f92a1dbb` first over the number of
    // skipped revisions. Their directories still start with the file, but their founders begin without a floor.
    let earlier = [&[][..], &[0; 8]].map(|skipped| {
        ClusterId(crc32fast::hash(&[&file[..file.len() - 4], skipped, format!("1={at},").as_bytes()].concat()))
    });
    for cluster in earlier {
        let disk = Arc::new(SimulatedDisk::new(0));
        let mut wal = options.wal.clone();
        wal.file_system = disk.clone();
        let founders = options.network.addresses.clone();
        let identity = Identity { cluster, node: NodeId(1), founders, protocol: "raft".to_owned() };
        Storage::create::<u8>(&options.directory, wal, &identity, &[]).unwrap();
        assert_eq!(cluster_of(0, disk.after_power_loss()).await, cluster);
    }

    let plain = cluster_of(0, SimulatedDisk::new(0)).await;
    let bumped = cluster_of(1, SimulatedDisk::new(0)).await;
    assert!(!earlier.contains(&plain) && !earlier.contains(&bumped) && bumped != plain);
}

#[tokio::test]
async fn a_second_restore_into_a_directory_never_replaces_its_data() {
    let (shell, port) = Shell::with_ports();
    let source = Cluster::single();
    source.client.put("a", "saved").await.unwrap();
    std::fs::write(shell.path("backup"), source.client.snapshot().await.unwrap()).unwrap();
    let flags = "--election-timeout 100ms --log-level off --restore backup --bump-revision 1000 --mark-compacted";
    let alone = format!("serve --id 1 --peers 1=127.0.0.1:{port} {flags}");
    assert_has(&shell.run(&alone, 2).await, "has no data");
    assert_has(&shell.run(&format!("{alone} --init"), 0).await, "with a snapshot of 1 key");
    let mut node = shell.start(&alone);
    shell.kv("put a later").await;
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
