//! The choice of the consensus protocol: no cluster and no directory mixes two.

use crate::cluster::{Cluster, Node, address, assert_has, ports, wait_for};
use crate::operations::plan;
use crate::process::Shell;
use proofmark_core::NodeId;
use proofmark_impl::drive::{Identity, Storage};
use proofmark_impl::kv::{Protocol, Start};
use proofmark_impl::wal::{self, testing::SimulatedDisk};
use rustix::process::Signal;

fn other(protocol: Protocol) -> Protocol {
    *Protocol::ALL.iter().find(|&&other| other != protocol).unwrap()
}

with_each_protocol!(a_directory_keeps_its_protocol_and_a_snapshot_moves_to_another);
async fn a_directory_keeps_its_protocol_and_a_snapshot_moves_to_another(protocol: Protocol) {
    let (port, other) = (ports(), other(protocol));
    let shell = Shell::new(&[format!("127.0.0.1:{port}")]);
    let serve = |flags: &str| format!("serve --cluster 1 --port {port} --election-timeout 200ms {flags}");
    let mut cluster = shell.start(&serve(&format!("--protocol {protocol}")));
    shell.kv("put a 1").await;
    shell.kv("snapshot save backup").await;
    cluster.stop(Signal::TERM).await;
    let refusal = shell.run(&serve(&format!("--protocol {other}")), 2).await;
    assert_has(&refusal, &format!("has the data of a {protocol} node, so it cannot run {other}"));
    for (flags, expected) in [
        ("", protocol),
        (&format!("--data-dir new --restore backup --protocol {other}"), other),
        ("--data-dir new", other),
        ("--data-dir default --restore backup", Protocol::Raft),
    ] {
        let mut cluster = shell.start(&serve(flags));
        assert_eq!(shell.kv("get a").await, "1\n");
        shell.kv("put b 2").await;
        assert_has(&shell.kv("status").await, &format!("({expected})"));
        cluster.stop(Signal::TERM).await;
    }
}

with_each_protocol!(a_founder_with_another_protocol_is_refused);
async fn a_founder_with_another_protocol_is_refused(protocol: Protocol) {
    let ((addresses, commands), other) = (plan(protocol), other(protocol));
    let (shell, wrong) = (Shell::new(&addresses[..2]), commands[2].replace(protocol.name(), other.name()));
    // No peer runs yet, so nothing keeps this one from writing its directory.
    let mut early = shell.start(&format!("{wrong} --data-dir early"));
    early.prints("listening").await;
    early.stop(Signal::KILL).await;
    let first = shell.start(&commands[0]);
    first.prints("listening").await;
    assert_has(
        &shell.run(&format!("{wrong} --init"), 2).await,
        &format!("runs {protocol}, but this one would run {other}"),
    );
    early = shell.start(&format!("{wrong} --data-dir early"));
    for node in [&early, &first] {
        node.prints(&format!("node 1 runs {protocol}, but node 3 runs {other}")).await;
    }
    let _second = shell.start(&commands[1]);
    shell.kv("put a 1").await;
    early.stop(Signal::KILL).await;
    let _third = shell.start(&commands[2]);
    shell.healthy().await;
}

with_each_protocol!(a_new_member_needs_the_protocol_of_its_cluster);
async fn a_new_member_needs_the_protocol_of_its_cluster(protocol: Protocol) {
    let (cluster, other, at) =
        (Cluster::start(protocol, 1, |options| options.election_timeout *= 4), other(protocol), address());
    let shell = cluster.shell();
    cluster.leader().await;
    let added = shell.kv(&format!("member add 2 {at}")).await;
    let mut wrong = cluster.nodes[&1].options.clone();
    (wrong.id, wrong.protocol, wrong.start) =
        (NodeId(2), Some(other), Start::Join(cluster.client.cluster_id().unwrap()));
    wrong.network.addresses.insert(wrong.id, at);
    assert_has(&Node::start(wrong, SimulatedDisk::new(0)).failure().await, "all members need the same protocol");
    let _joined = shell.start(shell.join(&added).await);
    wait_for(async || cluster.client.member_list().await.unwrap().log.voters.take(&NodeId(2))).await;
}

#[tokio::test]
async fn an_unknown_protocol_is_refused() {
    let at = address();
    let (shell, serve) = (Shell::new(std::slice::from_ref(&at)), format!("serve --id 1 --peers 1={at}"));
    assert_has(&shell.run(&format!("{serve} --protocol zab"), 2).await, "possible values: raft, paxos");
    let directory = shell.path("proofmark-data/node-1");
    let identity = Identity { node: NodeId(1), protocol: "zab".to_owned(), ..Identity::default() };
    Storage::create(&directory, wal::Options::default(), &identity, &[7]).unwrap();
    for command in [&serve, "kv snapshot save file --from proofmark-data/node-1"] {
        assert_has(&shell.run(command, 2).await, "node-1: unknown protocol `zab`");
    }
}
