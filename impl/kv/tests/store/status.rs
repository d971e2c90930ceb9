//! `kv status` names the cause of each problem.

use crate::cluster::{Cluster, Node, address, assert_has, in_time, patient, wait_for};
use crate::process::Shell;
use proofmark_core::NodeId;
use proofmark_impl::kv::{self, Client, Protocol, ServeOptions};
use proofmark_impl::wal::testing::SimulatedDisk;
use serde_json::Value;
use tokio::task::JoinSet;

/// Returns the members in the output of `kv status`, and all of that output.
async fn members(shell: &Shell) -> (Vec<Value>, String) {
    let mut process = shell.start("kv status --format json --timeout 40s");
    process.exit().await;
    let json: Value = process.output().lines().next().unwrap().parse().unwrap();
    (json["members"].as_array().unwrap().clone(), process.output())
}

fn founder(protocol: Protocol, id: u16, addresses: &[String], change: impl Fn(&mut ServeOptions)) -> Node {
    let mut options = ServeOptions::new(NodeId(id), (1..).map(NodeId).zip(addresses.to_vec()).collect(), "/data");
    options.protocol = Some(protocol);
    change(&mut options);
    Node::start(options, SimulatedDisk::new(0))
}

with_each_protocol!(the_expected_members_are_shown_before_there_is_a_leader);
async fn the_expected_members_are_shown_before_there_is_a_leader(protocol: Protocol) {
    let addresses = [address(), address(), address()];
    let _node = founder(protocol, 1, &addresses, |_| {});
    let output = Shell::new(&addresses[..1]).run("kv status --timeout 40s", 1).await;
    let rows: Vec<_> = output.lines().skip(2).collect();
    for ((row, address), problem) in rows.iter().zip(&addresses).zip(["has no leader", UNREACHABLE, UNREACHABLE]) {
        assert!(row.contains(&format!("{address}  voter")) && row.contains(problem), "{output}");
    }
    assert_has(&output, "an election needs 2 of the 3 voters, but only 1 answered");
}

with_each_protocol!(followers_are_healthy_when_only_this_client_cannot_use_the_leader, paxos: deep);
async fn followers_are_healthy_when_only_this_client_cannot_use_the_leader(protocol: Protocol) {
    let addresses = [address(), address(), address()];
    // The followers wait far longer than node 1 before they start an election.
    let _followers = [2, 3].map(|id| founder(protocol, id, &addresses, |options| options.election_timeout *= 60));
    for address in &addresses[1..] {
        Client::new([address], patient()).status().await.unwrap();
    }
    let _leader = founder(protocol, 1, &addresses, |options| {
        (options.network.max_clients, options.network.max_operators) = (0, 0);
    });
    let shell = Shell::new(&addresses);
    let members = wait_for(async || {
        Some(members(&shell).await.0).filter(|members| members[1..].iter().all(|member| member["error"].is_null()))
    })
    .await;
    assert_has(&members[0]["error"], "rejected: the node is busy");
    assert_has(&members[0]["error"], "follows it as the leader");
}

/// Starts a node whose disk is full at first. Like one of release f92a1dbb, it gives its peers no evidence.
async fn start_without_run(options: ServeOptions, disk: SimulatedDisk) -> Node {
    disk.set_capacity(0);
    let node = Node::start(options, disk);
    Client::new([node.address()], patient()).status().await.unwrap();
    node.disk.set_capacity(u64::MAX);
    node
}

with_each_protocol!(a_node_on_an_outdated_copy_of_its_directory_is_named, paxos: deep);
async fn a_node_on_an_outdated_copy_of_its_directory_is_named(protocol: Protocol) {
    // The evidence lasts only as long as the leader, so nothing may replace that.
    let addresses = [address(), address(), address()];
    let mut cluster = Cluster { nodes: [].into(), client: Client::new(&addresses, patient()) };
    for id in [3, 2, 1] {
        let mut options = ServeOptions::new(NodeId(id), (1..).map(NodeId).zip(addresses.clone()).collect(), "/data");
        let disk = SimulatedDisk::new(0);
        options.protocol = Some(protocol);
        options.election_timeout *= if id == 1 { 2 } else { 40 };
        options.probe_period = Some(std::time::Duration::ZERO);
        options.wal.segment_bytes = 64 << 10;
        options.wal.file_system = std::sync::Arc::new(disk.clone());
        kv::initialize(options.clone()).await.unwrap();
        cluster.nodes.insert(id, start_without_run(options, disk).await);
    }
    let shell = Shell::new(&addresses);
    assert_eq!(cluster.leader().await, 1);
    let copy = cluster.node(3).disk.after_power_loss();

    // Neither writes in flight nor a restart with the right directory look like a loss.
    let mut load = JoinSet::new();
    let client = cluster.client.clone();
    load.spawn(async move { while client.put("a", "").await.is_ok() {} });
    cluster.node(3).stop().await;
    let disk = cluster.node(3).disk.after_power_loss();
    *cluster.node(3) = start_without_run(cluster.nodes[&3].options.clone(), disk).await;
    for _ in 0..3 {
        let (members, output) = members(&shell).await;
        assert!(members.iter().all(|member| member["outdated"] == false), "{output}");
    }
    in_time(load.shutdown()).await;
    cluster.client.put("b", "").await.unwrap();
    shell.healthy().await;

    cluster.node(3).stop().await;
    *cluster.node(3) = Node::start(cluster.nodes[&3].options.clone(), copy);
    let (members, output) =
        wait_for(async || Some(members(&shell).await).filter(|(members, _)| members[2]["term"].is_u64())).await;
    assert_eq!(members.iter().map(|member| &member["outdated"]).collect::<Vec<_>>(), [false, false, true], "{output}");
    assert_has(&members[2]["error"], "runs on an outdated copy of its directory");
    assert_has(&output, "`kv member remove 3`");

    cluster.node(3).stop().await;
    shell.kv("member remove 3").await;
    shell.healthy().await;
}

const UNREACHABLE: &str = "cannot be reached: Connection refused";
