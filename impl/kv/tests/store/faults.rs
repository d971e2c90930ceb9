//! Full and failing disks, lost data, lost quorums and overload.

use crate::cluster::{Cluster, Node, assert_has, patient, wait_for, wait_until};
use crate::process::Shell;
use proofmark_core::NodeId;
use proofmark_impl::drive::{Connection, Refusal};
use proofmark_impl::kv::*;
use proofmark_impl::wal::testing::{Fault, SimulatedDisk};
use std::io::ErrorKind;
use std::net::TcpListener;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;

with_each_protocol!(full_disks_refuse_writes_and_serve_reads);
async fn full_disks_refuse_writes_and_serve_reads(protocol: Protocol) {
    for spares_leader in [false, true] {
        let cluster = Cluster::start(protocol, 3, |options| options.wal.segment_bytes = 256 << 10);
        let (leader, client) = (cluster.leader().await, &cluster.client);
        client.put("a", vec![0; 200_000]).await.unwrap();
        let full = cluster.nodes.iter().filter(|(id, _)| !spares_leader || **id != leader);
        full.clone().for_each(|(_, node)| node.disk.set_capacity(0));
        wait_until(async || client.put("b", vec![0; 2_000]).await == Err(Refusal::NoSpace.into())).await;
        assert_eq!(client.get("a").await.unwrap().unwrap().value.len(), 200_000);
        full.for_each(|(_, node)| node.disk.set_capacity(u64::MAX));
        wait_until(async || client.put("b", "").await.is_ok()).await;
    }
}

with_each_protocol!(a_leader_with_a_full_disk_hands_over_and_is_unhealthy);
async fn a_leader_with_a_full_disk_hands_over_and_is_unhealthy(protocol: Protocol) {
    let cluster = Cluster::start(protocol, 3, |_| {});
    let (leader, client) = (cluster.leader().await, &cluster.client);
    cluster.nodes[&leader].disk.set_capacity(0);
    wait_until(async || client.put("a", vec![0; 2_000]).await.is_ok() && cluster.leader().await != leader).await;
    let shell = Shell::new(&[cluster.nodes[&leader].address().to_owned()]);
    for _ in 0..100 {
        wait_until(async || client.put("a", vec![0; 2_000]).await.is_ok()).await;
    }
    assert_has(&shell.run("kv status", 1).await, "its disk is full");
    shell.start(&format!("kv watch b --rev {}", client.put("b", "").await.unwrap())).prints("PUT").await;
}

with_each_protocol!(a_checkpoint_that_did_not_fit_is_tried_again);
async fn a_checkpoint_that_did_not_fit_is_tried_again(protocol: Protocol) {
    let cluster = Cluster::start(protocol, 1, |options| options.limits.history_bytes = 0);
    let (client, disk) = (&cluster.client, &cluster.nodes[&1].disk);
    for _ in 0..100 {
        client.put("a", vec![0; 2_000]).await.unwrap();
    }
    disk.set_capacity(0);
    wait_until(async || client.put("a", vec![0; 2_000]).await == Err(Refusal::NoSpace.into())).await;
    tokio::time::sleep(Duration::from_millis(300)).await;
    // This is room for a checkpoint, but not for a segment.
    disk.set_capacity(disk.files().values().map(|file| file.len() as u64).sum::<u64>() + 20_000);
    wait_until(async || client.put("a", "").await.is_ok()).await;
}

with_each_protocol!(a_failed_sync_stops_the_node_and_is_not_acknowledged);
async fn a_failed_sync_stops_the_node_and_is_not_acknowledged(protocol: Protocol) {
    let mut cluster = Cluster::ready(protocol, 1).await;
    cluster.client.put("a", "1").await.unwrap();
    let (client, node) = (cluster.client.clone(), cluster.node(1));
    // The write succeeds, and the sync after it fails.
    node.disk.inject(node.disk.operations() + 1, Fault::Error(ErrorKind::Other));
    let put =
        tokio::spawn(async move { (client.put("a", "2").await, client.get("a").await.unwrap().unwrap().version) });
    assert_has(&node.failure().await, "cannot write to its disk");
    node.resume();
    assert_eq!(put.await.unwrap(), (Ok(3), 2));
    assert_eq!(cluster.client.revision().await, Ok(3));
}

with_each_protocol!(a_node_refuses_an_empty_or_foreign_directory);
async fn a_node_refuses_an_empty_or_foreign_directory(protocol: Protocol) {
    let mut cluster = Cluster::ready(protocol, 3).await;
    cluster.node(1).stop().await;
    cluster.leader().await;
    let options = cluster.node(1).options.clone();
    assert_has(&Node::start(options.clone(), SimulatedDisk::new(0)).failure().await, "already had a node 1");
    assert_has(&Node::start(options, cluster.node(2).disk.after_kill()).failure().await, "has the data of node 2");
}

with_each_protocol!(a_removal_never_costs_the_quorum_and_stale_reads_need_none);
async fn a_removal_never_costs_the_quorum_and_stale_reads_need_none(protocol: Protocol) {
    let mut cluster = Cluster::ready(protocol, 3).await;
    cluster.client.put("a", "1").await.unwrap();
    cluster.node(1).stop().await;
    assert_has(&cluster.client.member_remove(NodeId(2)).await.unwrap_err(), "which is no quorum");
    let mut options = patient();
    options.timeout = Duration::from_millis(500);
    let last = Client::new([cluster.node(3).address()], options);
    let stale = RangeRequest { serializable: true, ..KeyRange::key("a").into() };
    let reads_stale = async || last.range(stale.clone()).await.is_ok_and(|found| found.kvs.len() == 1);
    wait_until(reads_stale).await;
    cluster.node(2).stop().await;
    assert!(matches!(last.get("a").await, Err(ClientError::Unavailable(_))));
    assert!(matches!(last.put("a", "2").await, Err(ClientError::Unavailable(_))));
    assert!(matches!(last.watch(KeyRange::key("b"), 3).next().await, Err(ClientError::Unavailable(_))));
    wait_until(reads_stale).await;
}

with_each_protocol!(members_that_never_started_cannot_replace_the_last_voter);
async fn members_that_never_started_cannot_replace_the_last_voter(protocol: Protocol) {
    let cluster = Cluster::ready(protocol, 1).await;
    let silent = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
    for (id, listener, is_learner) in [(2, &silent[0], true), (3, &silent[1], false)] {
        cluster.client.member_add(NodeId(id), listener.local_addr().unwrap().to_string(), is_learner).await.unwrap();
        assert_has(&cluster.client.member_remove(NodeId(1)).await.unwrap_err(), "node 1 is the last voter");
        cluster.client.put("a", "1").await.unwrap();
    }
}

with_each_protocol!(checkpoints_bound_the_log_and_a_late_node_gets_a_snapshot);
async fn checkpoints_bound_the_log_and_a_late_node_gets_a_snapshot(protocol: Protocol) {
    let mut cluster = Cluster::start(protocol, 3, |options| {
        options.driver.checkpoint_bytes = 50_000;
        options.limits = Limits { quota_bytes: 50_000, history_bytes: 0 };
    });
    cluster.leader().await;
    cluster.node(1).stop().await;
    for round in 0..200 {
        cluster.client.put("a", vec![round; 10_000]).await.unwrap();
    }
    // Without checkpoints, there would be more than 30 segments.
    let is_used = |path: &PathBuf| path.to_string_lossy().starts_with("/data/0") && path.extension().unwrap() == "wal";
    wait_until(async || cluster.nodes[&2].disk.files().into_keys().filter(is_used).count() < 6).await;
    cluster.node(1).resume();
    wait_until(async || {
        let statuses = cluster.client.member_statuses(&cluster.client.member_list().await.unwrap()).await;
        statuses[&NodeId(1)].as_ref().is_ok_and(|status| status.revision == 201)
    })
    .await;
    cluster.stop_all().await;
    cluster.nodes.values_mut().for_each(Node::resume);
    assert_eq!(cluster.client.get("a").await.unwrap().unwrap().value, vec![199; 10_000]);
}

with_each_protocol!(an_overloaded_node_answers_busy_and_recovers);
async fn an_overloaded_node_answers_busy_and_recovers(protocol: Protocol) {
    let cluster =
        Cluster::start(protocol, 1, |options| (options.driver.queue_bytes, options.network.max_clients) = (100_000, 2));
    cluster.leader().await;
    let open = async || Connection::<Call, Outcome>::open(cluster.nodes[&1].address(), None, None).await;
    let connection = Arc::new(wait_for(async || open().await.ok()).await);
    assert_has(&open().await.err().unwrap(), "it has 2 clients");
    let call = |_| {
        let (connection, put) = (connection.clone(), PutRequest { key: "a".into(), ..PutRequest::default() });
        async move { connection.call(Request::Put(put).into()).await.unwrap() }
    };
    let answers = (0..5_000).map(call).collect::<JoinSet<_>>().join_all().await;
    let count = |refusal: Refusal| answers.iter().filter(|answer| answer.as_ref() == Err(&refusal)).count() as u64;
    assert!(count(Refusal::Busy) > 0);
    let done = answers.iter().flatten().count() as u64;
    let applied = cluster.client.put("a", "").await.unwrap() - 2;
    assert!((done..=done + count(Refusal::Unknown)).contains(&applied), "refused puts have taken effect");
}
