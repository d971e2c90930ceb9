//! A client never chooses among the endpoints of several clusters.

use crate::cluster::{Cluster, Node, address, assert_has, wait_until, without_attempt_timeout};
use crate::process::Shell;
use proofmark_core::NodeId;
use proofmark_impl::drive::{ClusterId, Hello, Refusal};
use proofmark_impl::kv::{Client, ClientError, ClientOptions, Protocol};
use proofmark_impl::wal::testing::SimulatedDisk;
use std::time::Duration;
use tokio::net::TcpListener;

/// Starts two clusters of one node, and returns them with their addresses when both answer.
async fn two_clusters() -> ([Cluster; 2], [String; 2]) {
    let clusters = [(); 2].map(|()| Cluster::single());
    for cluster in &clusters {
        cluster.leader().await;
    }
    let addresses = clusters.each_ref().map(|cluster| cluster.nodes[&1].address().to_owned());
    (clusters, addresses)
}

#[tokio::test]
async fn each_command_refuses_the_endpoints_of_two_clusters() {
    let (clusters, [first, second]) = two_clusters().await;
    for endpoints in [[first.clone(), second.clone(), address()], [address(), second, first]] {
        let shell = Shell::new(&endpoints);
        for line in
            ["kv put key value", "kv get key --stale", "kv status", "lock job --status", "lock job -- touch ran"]
        {
            let refusal = shell.run(&line.replacen(' ', " --timeout 40s ", 1), 2).await;
            assert_has(&refusal, "give a client the endpoints of only one cluster");
        }
        assert!(!shell.path("ran").exists());
    }
    for cluster in &clusters {
        assert_eq!(cluster.client.get("key").await, Ok(None));
    }
}

#[tokio::test]
async fn a_client_that_has_seen_two_clusters_does_not_use_the_one_that_stays_up() {
    let (mut clusters, addresses) = two_clusters().await;
    let client = Client::new(addresses, without_attempt_timeout());
    let refusal = client.put("key", "").await.unwrap_err();
    assert!(matches!(refusal, ClientError::Refused(Refusal::Invalid(_))), "{refusal}");

    clusters[0].node(1).stop().await;
    assert_eq!(client.put("key", "").await, Err(refusal));
    assert_eq!(clusters[1].client.get("key").await, Ok(None));
}

#[tokio::test]
async fn two_clusters_with_the_same_id_are_told_apart() {
    let [mut first, twin] =
        [(); 2].map(|()| Cluster::start(Protocol::Raft, 1, |node| node.new_cluster = Some(ClusterId(7))));
    let addresses = [&first, &twin].map(|cluster| cluster.nodes[&1].address().to_owned());
    for address in &addresses {
        await_incarnation(address).await;
    }
    let refusal = Shell::new(&addresses).run("lock job --timeout 40s -- true", 2).await;
    assert_has(&refusal, "to another, with the ID 00000007");

    // A client also notices that its cluster has been founded again.
    let mut options = ClientOptions::default();
    options.timeout = Duration::from_secs(2);
    let client = Client::new([&addresses[0]], options);
    wait_until(async || client.put("key", "").await.is_ok()).await;
    first.node(1).stop().await;
    let options = first.nodes[&1].options.clone();
    let mut before_election = options.clone();
    before_election.network.addresses.insert(NodeId(2), address());
    *first.node(1) = Node::start(before_election, SimulatedDisk::new(1));
    wait_until(async || client.status().await.unwrap_err().to_string().contains("has no data yet")).await;
    first.node(1).stop().await;
    *first.node(1) = Node::start(options, SimulatedDisk::new(2));
    await_incarnation(&addresses[0]).await;
    wait_until(async || client.get("key").await.unwrap_err().to_string().contains("another cluster with the same ID"))
        .await;
}

async fn await_incarnation(address: &str) {
    let hello = Hello::new(None, None);
    wait_until(async || hello.probe(address, None).await.is_ok_and(|welcome| welcome.incarnation.is_some())).await;
}

#[tokio::test]
async fn another_name_of_a_node_and_endpoints_that_are_down_or_silent_are_no_conflict() {
    let cluster = Cluster::single();
    let at = cluster.nodes[&1].address();
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoints =
        [at.to_owned(), at.replace("127.0.0.1", "localhost"), address(), silent.local_addr().unwrap().to_string()];
    cluster.leader().await;
    let shell = Shell::new(&endpoints);
    shell.kv("put key value").await;
    shell.run("lock job -- true", 0).await;
}
