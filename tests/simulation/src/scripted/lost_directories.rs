//! A node that has lost its directory never counts for a quorum again, whichever nodes are up when it starts.

use super::links::{run, run_each};
use super::{SECOND, Store, patient};
use proofmark_core::NodeId;
use proofmark_impl::kv::{Client, Protocol};
use tokio::time::sleep;

#[test]
fn a_node_that_starts_without_its_directory_before_its_peers_erases_nothing() {
    for (protocol, shards) in [(Protocol::Raft, None), (Protocol::Paxos, None), (Protocol::Raft, Some(2))] {
        run(
            protocol,
            |options| options.shards = shards,
            async |store, _| {
                store.leader().await;
                sleep(SECOND).await;
                store.stop(NodeId(3)).await;
                loses_nothing_with_the_directory_of_node_2(&store).await;
            },
        );
    }
}

/// Nodes 2 and 3 never run at the same time, so only node 1 can tell node 3 of the first directory.
#[test]
fn a_node_learns_of_a_directory_from_a_third_node() {
    run_each(async |store, _, _| {
        store.delay_start(NodeId(3));
        store.client().put("early", "1").await.unwrap();
        store.stop(NodeId(2)).await;
        store.resume(NodeId(3));
        store.client().put("early", "2").await.unwrap();
        store.stop(NodeId(3)).await;
        store.resume(NodeId(2));
        loses_nothing_with_the_directory_of_node_2(&store).await;
    });
}

/// Makes a write that only nodes 1 and 2 have, and starts nodes 2 and 3 without node 1. Node 3 must be down.
async fn loses_nothing_with_the_directory_of_node_2(store: &Store) {
    store.client().put("precious", "1").await.unwrap();
    store.stop(NodeId(1)).await;
    store.stop(NodeId(2)).await;

    store.resume_without_directory(NodeId(2));
    sleep(SECOND).await;
    store.resume(NodeId(3));
    sleep(3 * SECOND).await;
    for address in &store.addresses[1..] {
        assert_eq!(Client::new([address], patient()).status().await.unwrap().log.leader, None);
    }

    store.resume(NodeId(1));
    let client = Client::new([&store.addresses[0], &store.addresses[2]], patient());
    assert!(client.get("precious").await.unwrap().is_some());
}
