//! A follower that catches up by a snapshot.

use crate::cluster::{Cluster, Node, patient, wait_until};
use proofmark_impl::kv::*;

with_each_protocol!(a_large_snapshot_waits_for_space_and_becomes_the_checkpoint);
async fn a_large_snapshot_waits_for_space_and_becomes_the_checkpoint(protocol: Protocol) {
    let mut cluster = Cluster::start(protocol, 3, |options| {
        options.driver.checkpoint_bytes = 50_000;
        options.limits = Limits { quota_bytes: 700_000, history_bytes: 0 };
    });
    cluster.leader().await;
    cluster.node(1).stop().await;
    // The snapshot has three parts, and the others keep less than half of this log.
    for round in 0..200 {
        cluster.client.put(format!("{}", round % 20), vec![round; 30_000]).await.unwrap();
    }
    // The space is limited before the node starts, since the snapshot can arrive at once.
    let disk = cluster.node(1).disk.after_power_loss();
    disk.set_capacity(disk.files().values().map(|file| file.len() as u64).sum::<u64>() + 200_000);
    *cluster.node(1) = Node::start(cluster.nodes[&1].options.clone(), disk);
    let (late, disk) = (Client::new([cluster.node(1).address()], patient()), cluster.node(1).disk.clone());
    let sizes = || disk.files().into_iter().map(|(path, file)| (path.ends_with("snapshot.wal"), file.len() as u64));
    wait_until(async || late.status().await.is_ok_and(|status| status.is_disk_full)).await;
    disk.set_capacity(u64::MAX);

    wait_until(async || late.status().await.is_ok_and(|status| status.revision == 201)).await;
    cluster.stop_all().await;
    assert!(sizes().any(|(is_checkpoint, size)| is_checkpoint && size > 600_000));
    // Without a quorum, it has only what its disk has.
    cluster.node(1).resume();
    wait_until(async || late.status().await.is_ok_and(|status| status.db_size > 600_000)).await;
}
