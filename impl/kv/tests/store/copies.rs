//! A node refuses a copy of its directory, and stops if its peers know that it has gone back in time.

use crate::cluster::{Cluster, Node, address, assert_has, ports};
use crate::init::changes;
use crate::process::Shell;
use proofmark_impl::kv::Protocol;
use proofmark_impl::wal::testing::SimulatedDisk;
use rustix::process::Signal;
use std::process::Command;

fn run_script(shell: &Shell, script: &str) {
    let status = Command::new("sh").args(["-ec", script]).current_dir(shell.directory.path()).status().unwrap();
    assert!(status.success(), "{script}");
}

#[tokio::test]
async fn a_copy_starts_only_after_a_statement_that_holds_once() {
    let (shell, at) = Shell::with_address();
    let serve = |directory| format!("serve --id 1 --peers 1={at} --election-timeout 100ms --data-dir {directory}");
    let mut node = shell.start(&serve("data"));
    shell.kv("put colour green").await;
    node.stop(Signal::KILL).await;

    run_script(&shell, "cp -a data copy");
    let before = changes(&shell.path("copy"));
    let refusal = shell.run(&serve("copy"), 2).await;
    assert!(refusal.contains("node-1 is a copy") && refusal.contains("with --copy-is-current"), "{refusal}");
    assert_has(&shell.run("kv snapshot save saved --from copy/node-1", 0).await, "warning: copy/node-1 is a copy");
    for current in ["original --from data/node-1", "stated --from copy/node-1 --copy-is-current"] {
        assert!(!shell.kv(&format!("snapshot save {current}")).await.contains("warning"));
    }
    assert_has(
        &shell.start_after("export PROOFMARK_COPY_IS_CURRENT=true", &serve("copy")).finish(2).await,
        "--copy-is-current once on the command line",
    );
    assert_eq!(changes(&shell.path("copy")), before);

    let state = |directory| format!("{} --copy-is-current", serve(directory));
    assert_has(&shell.run(&state("missing"), 2).await, "has no data");
    assert_has(&shell.run(&state("copy"), 0).await, "data/node-1 no longer starts");
    assert_has(&shell.run(&serve("data"), 2).await, "is a copy");
    assert_has(&shell.run(&state("copy"), 0).await, "is no copy");
    run_script(&shell, "cp -a copy backup; mv copy renamed");
    let mut node = shell.start(&serve("renamed"));
    assert_eq!(shell.kv("get colour").await, "green\n");
    node.stop(Signal::KILL).await;

    assert_has(&shell.run(&serve("backup"), 2).await, "is a copy");
    run_script(&shell, "cp -a renamed early");
    let mut node = shell.start(&serve("renamed"));
    shell.kv("put colour blue").await;
    node.stop(Signal::TERM).await;
    assert_has(&shell.run(&state("early"), 2).await, "renamed/node-1, has later data");

    run_script(&shell, "cp -a renamed late; rm renamed/node-1/*; cp -a late/node-1 renamed");
    assert_has(&shell.run(&serve("renamed"), 2).await, "files have been restored into the directory");
}

#[tokio::test]
async fn a_copy_makes_a_salvaged_shard_complete_only_after_the_statement() {
    let (shell, at) = Shell::with_address();
    let mut node = shell.start(&format!("serve --id 1 --peers 1={at} --election-timeout 100ms --shards 1"));
    shell.kv("put colour green").await;
    node.stop(Signal::KILL).await;
    run_script(&shell, "cp -a proofmark-data copy");
    assert_has(&shell.kv("snapshot save first --from copy").await, "may lack recent writes");
    assert_has(&shell.kv("snapshot save second --from copy --copy-is-current").await, "0      complete");
}

#[tokio::test]
async fn a_directory_that_does_not_fit_the_settings_stays_as_it_is() {
    let (at, taken) = (address(), std::net::TcpListener::bind("127.0.0.1:0").unwrap());
    let shell = Shell::new(std::slice::from_ref(&at));
    let serve = format!("serve --id 1 --peers 1={at} --election-timeout 100ms --data-dir data");
    let mut node = shell.start(&serve);
    shell.kv("put colour green").await;
    node.stop(Signal::KILL).await;

    let before = changes(&shell.path("data/node-1"));
    let listen = format!("--listen {}", taken.local_addr().unwrap());
    for (flags, code) in [("--protocol paxos", 2), ("--shards 4", 2), ("--join 0000002a", 2), (&listen, 74)] {
        shell.run(&format!("{serve} {flags}"), code).await;
    }
    run_script(&shell, "mv data/node-1 data/node-2");
    assert_has(&shell.run(&format!("serve --id 2 --peers 2={at} --data-dir data"), 2).await, "has the data of node 1");
    run_script(&shell, "mv data/node-2 data/node-1");
    assert_eq!(changes(&shell.path("data/node-1")), before);
}

#[tokio::test]
async fn a_node_acknowledges_no_write_after_its_segment_was_deleted() {
    let (shell, at) = Shell::with_address();
    let mut node = shell.start(&format!("serve --id 1 --peers 1={at} --election-timeout 100ms --data-dir data"));
    shell.kv("put colour green").await;
    run_script(&shell, "rm data/node-1/[0-9]*.wal");
    assert_ne!(shell.start("kv put colour blue --timeout 1s").exit().await, Some(0));
    assert_has(&node.finish(74).await, "was deleted or replaced");
}

#[tokio::test]
async fn no_statement_starts_a_log_that_has_lost_data() {
    let (shell, at) = Shell::with_address();
    let serve = format!("serve --id 1 --peers 1={at} --election-timeout 100ms --data-dir data");
    for after_stop in ["cp -a data backup", "cp backup/node-1/[0-9]*.wal data/node-1"] {
        let mut node = shell.start(&serve);
        shell.kv("put colour green").await;
        node.stop(Signal::TERM).await;
        run_script(&shell, after_stop);
    }

    let before = changes(&shell.path("data"));
    for command in [serve.clone(), format!("{serve} --copy-is-current")] {
        assert_has(&shell.run(&command, 2).await, "its log lacks data that it had earlier");
    }
    assert_has(&shell.run("kv snapshot save saved --from data/node-1", 0).await, "warning: data/node-1 is outdated");
    assert_eq!(changes(&shell.path("data")), before);
}

#[tokio::test]
async fn one_statement_covers_all_nodes_of_a_trial() {
    let shell = Shell::new(&[]);
    let serve = format!("serve --cluster 2 --port {} --election-timeout 400ms", ports());
    assert_has(&shell.run(&format!("{serve} --copy-is-current"), 2).await, "has no data");
    shell.run(&format!("{serve} --init --data-dir original"), 0).await;
    run_script(&shell, "cp -a original proofmark-data");
    let mut refused = shell.start(&serve);
    assert_ne!(refused.exit().await, Some(0));
    assert_has(&refused.output(), "with --copy-is-current");
    shell.run(&format!("{serve} --copy-is-current"), 0).await;
    shell.start(&serve).prints("Ctrl-C").await;
}

/// Never change the sample to make this test pass.
#[tokio::test]
async fn a_stored_directory_keeps_its_origin_and_its_witness() {
    let (shell, at) = Shell::with_address();
    let sample = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/data/store/marked/outdated-node.tgz");
    run_script(&shell, &format!("mkdir proofmark-data; tar -xzf '{sample}' -C proofmark-data"));
    let serve = format!("serve --id 2 --peers 2={at}");
    assert_has(&shell.run(&serve, 2).await, "the log was last written in another directory");
    assert_has(&shell.run(&format!("{serve} --copy-is-current"), 2).await, "node 1 knows a later state of node 2");
    let saved = shell.run("kv snapshot save saved --from proofmark-data/node-2", 0).await;
    assert!(saved.contains("revision 7") && saved.contains("is outdated"), "{saved}");
}

/// Returns a stopped cluster in which only nodes 1 and 2 have the colour blue, and an earlier image of node 2's disk.
/// Node 3 has seen nothing of node 2 that the image lacks.
async fn cluster_with_old_image(protocol: Protocol) -> (Cluster, SimulatedDisk) {
    let mut cluster = Cluster::ready(protocol, 3).await;
    cluster.client.put("colour", "green").await.unwrap();
    cluster.node(3).stop().await;
    let image = cluster.node(2).disk.after_power_loss();
    cluster.client.put("colour", "blue").await.unwrap();
    cluster.node(2).stop().await;
    cluster.node(1).stop().await;
    (cluster, image)
}

fn start_from(cluster: &mut Cluster, id: u16, disk: SimulatedDisk) -> &mut Node {
    *cluster.node(id) = Node::start(cluster.nodes[&id].options.clone(), disk);
    cluster.node(id)
}

async fn assert_is_blue(cluster: &Cluster) {
    assert_eq!(cluster.client.get("colour").await.unwrap().unwrap().value, "blue");
}

with_each_protocol!(a_node_that_has_gone_back_in_time_stops_for_good);
async fn a_node_that_has_gone_back_in_time_stops_for_good(protocol: Protocol) {
    let (mut cluster, image) = cluster_with_old_image(protocol).await;
    let latest = cluster.node(2).disk.after_power_loss();
    assert_has(&start_from(&mut cluster, 2, image.copy()).failure().await, "/data is a copy");

    cluster.node(1).resume();
    let failure = start_from(&mut cluster, 2, image).failure().await;
    assert_has(&failure, "node 1 knows a later state of node 2");
    assert_has(&failure, "remove the member and add one with a new ID");

    // Without its witness, the node would elect a leader that lacks the write.
    cluster.node(1).stop().await;
    cluster.node(3).resume();
    cluster.node(2).resume();
    assert_eq!(cluster.node(2).failure().await, failure);

    start_from(&mut cluster, 2, latest);
    assert_is_blue(&cluster).await;
}

with_each_protocol!(a_peer_that_was_down_learns_the_evidence_from_another, paxos: deep);
async fn a_peer_that_was_down_learns_the_evidence_from_another(protocol: Protocol) {
    let (mut cluster, image) = cluster_with_old_image(protocol).await;
    cluster.node(1).resume();
    cluster.node(3).resume();
    assert_is_blue(&cluster).await;
    cluster.node(1).stop().await;
    cluster.node(3).stop().await;

    cluster.node(3).resume();
    assert_has(&start_from(&mut cluster, 2, image).failure().await, "node 3 knows a later state of node 2");
}

/// The image continues with a peer that does not know better, and so gets further than the node had ever been.
#[tokio::test]
async fn later_writes_do_not_hide_that_a_node_has_gone_back() {
    let (mut cluster, image) = cluster_with_old_image(Protocol::Raft).await;
    cluster.node(3).resume();
    start_from(&mut cluster, 2, image);
    cluster.client.put("large", vec![0; 10_000]).await.unwrap();
    cluster.node(1).resume();
    assert_has(&cluster.node(2).failure().await, "node 1 knows a later state of node 2");
}
