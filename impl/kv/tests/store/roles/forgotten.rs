//! A node never opens a cluster with roles because it was started without them.

use super::{assert_denied, roles};
use crate::cluster::{Cluster, address, assert_has, wait_until};
use crate::init::changes;
use crate::process::Shell;
use crate::tls::{Authority, save};
use proofmark_core::NodeId;
use proofmark_impl::kv::{Protocol, ServeOptions};
use rustix::process::Signal;

async fn restart(cluster: &mut Cluster, id: u16, change: impl Fn(&mut ServeOptions)) {
    cluster.node(id).stop().await;
    change(&mut cluster.node(id).options);
    cluster.node(id).resume();
}

/// Waits until a node has met a majority, and leads it.
async fn lead(cluster: &Cluster, id: u16) {
    wait_until(async || cluster.client.move_leader(NodeId(id)).await.is_ok()).await;
}

#[tokio::test]
async fn a_directory_that_has_had_roles_needs_them_until_they_are_turned_off() {
    let (authority, at) = (Authority::new(), address());
    let shell = Shell::new(std::slice::from_ref(&at));
    std::fs::write(shell.path("roles"), "app read,write a/").unwrap();
    let app = save(&shell, "app", &authority.issue("app"));
    let node = save(&shell, "node", &authority.issue("node-1"));
    let serve = format!("serve --id 1 --peers 1={at} --election-timeout 100ms --data-dir data");
    let mut running = shell.start(&format!("{serve} {node} --roles roles"));
    shell.kv(&format!("put a/1 1 {app}")).await;
    running.stop(Signal::KILL).await;

    let before = changes(&shell.path("data"));
    for flags in [&node, "--insecure"] {
        assert_has(&shell.run(&format!("{serve} {flags}"), 2).await, "turn roles off with --roles-insecure");
    }
    assert_eq!(changes(&shell.path("data")), before);

    for flags in ["--roles-insecure", ""] {
        let mut running = shell.start(&format!("{serve} {node} {flags}"));
        shell.kv(&format!("put b/1 1 {app}")).await;
        running.stop(Signal::KILL).await;
    }
}

#[tokio::test]
async fn a_restore_needs_the_roles_of_its_snapshot_at_its_preparation_and_at_each_start() {
    for shards in ["", "--shards 2"] {
        let (authority, at) = (Authority::new(), address());
        let shell = Shell::new(std::slice::from_ref(&at));
        std::fs::write(shell.path("roles"), "app read,write a/").unwrap();
        let tls = save(&shell, "node", &authority.issue("node-1"));
        let serve = format!("serve --id 1 --peers 1={at} --election-timeout 100ms {tls} {shards}");
        let mut running = shell.start(&format!("{serve} --roles roles"));
        shell.kv(&format!("snapshot save saved {tls}")).await;
        running.stop(Signal::KILL).await;
        shell.kv("snapshot save salvaged --from proofmark-data").await;

        for file in ["saved", "salvaged"] {
            let restore = format!("{serve} --init --restore {file}");
            assert_has(&shell.run(&format!("{restore} --data-dir new"), 2).await, "is of a cluster with roles");
            shell.run(&format!("{restore} --data-dir open-{file} --roles-insecure"), 0).await;
            shell.run(&format!("{restore} --data-dir of-{file} --roles roles"), 0).await;
            assert_has(
                &shell.run(&format!("{serve} --data-dir of-{file}"), 2).await,
                "belongs to a cluster with roles",
            );
        }
    }
}

#[tokio::test]
async fn a_new_node_without_the_roles_of_its_peers_stops_for_good() {
    let authority = Authority::new();
    let mut cluster = authority.cluster(Protocol::Raft, 3, |node| node.roles = (node.id != NodeId(3)).then(roles));
    assert_has(&cluster.node(3).failure().await, "belongs to a cluster with roles, as node ");
    cluster.node(3).resume();
    assert_has(&cluster.node(3).failure().await, "belongs to a cluster with roles, but this node has none");

    cluster.node(3).options.roles = Some(roles());
    cluster.node(3).resume();
    lead(&cluster, 3).await;
}

#[tokio::test]
async fn roles_are_turned_on_and_off_one_node_at_a_time() {
    let authority = Authority::new();
    let mut cluster = authority.cluster(Protocol::Raft, 3, |_| {});
    for id in 1..=3 {
        lead(&cluster, id).await;
    }
    for id in 1..=3 {
        restart(&mut cluster, id, |node| node.roles = Some(roles())).await;
        lead(&cluster, id).await;
    }
    let stranger = authority.client("stranger", cluster.nodes[&1].address());
    assert_denied(stranger.put("key", "").await, "has no role");

    for id in 1..=3 {
        restart(&mut cluster, id, |node| (node.roles, node.roles_insecure) = (None, true)).await;
        lead(&cluster, id).await;
    }
    stranger.put("key", "").await.unwrap();
}
