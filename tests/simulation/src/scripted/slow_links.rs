//! Large messages on a slow link cause no election, and are not sent many times.

use super::links::{run, run_each};
use super::{PROTOCOLS, SECOND, Store, patient, wait_until};
use proofmark_core::NodeId;
use proofmark_impl::kv::{Client, Protocol};
use tokio::time::{sleep, timeout};

/// The value takes longer than all timeouts of elections, of the failure detector and of connections.
#[test]
fn a_large_entry_causes_no_election() {
    run_each(async |store, links, protocol| {
        let client = settled(&store).await;
        let before = terms(&client).await;
        links.state().bytes_per_second = LARGE_VALUE / 12;
        client.put("large", vec![1; LARGE_VALUE]).await.unwrap();
        sleep(2 * SECOND).await;
        assert_eq!(terms(&client).await, before, "{protocol}");
        assert_eq!(links.state().sent_bytes / LARGE_VALUE, 2, "each follower gets the value once");
    });
}

/// The value takes five seconds, and each repetition waits behind the earlier ones. Attempts of two seconds would never
/// succeed. Those of 2, 4 and 8 seconds fail too, and the fourth has time for its answer.
#[test]
fn a_client_repeats_a_large_put_less_and_less_often() {
    run_each(async |store, links, protocol| {
        settled(&store).await;
        let client = Client::new(&store.addresses, patient());
        links.state().bytes_per_second = VALUE / 5;
        let revision = client.put("large", vec![1; VALUE]).await;
        links.state().bytes_per_second = usize::MAX;
        sleep(2 * SECOND).await;
        assert_eq!(revision, Ok(3), "{protocol}");
        let copies = links.state().sent_bytes / VALUE / 2;
        assert!(copies <= 4, "{protocol} sent {copies} copies to each follower");
    });
}

/// The heartbeats of all other groups wait behind the value too, and so do the answers of a node that forwards it.
#[test]
fn a_large_entry_of_one_shard_causes_no_election_in_any() {
    run(
        Protocol::Raft,
        |options| options.shards = Some(3),
        async |store, links| {
            let client = settled(&store).await;
            let before = terms(&client).await;
            links.state().bytes_per_second = VALUE / 2;
            for address in &store.addresses {
                unhurried(std::slice::from_ref(address)).put("large", vec![1; VALUE]).await.unwrap();
            }
            sleep(2 * SECOND).await;
            assert_eq!(terms(&client).await, before);
        },
    );
}

/// The leader repeats the first entry that a follower lacks with each heartbeat, until it has an answer.
#[test]
fn a_follower_that_catches_up_gets_few_copies_of_a_large_entry() {
    run_each(async |store, links, protocol| {
        let client = settled(&store).await;
        let before = terms(&client).await;
        let follower = NodeId(store.leader().await.0 % 3 + 1);
        store.stop(follower).await;
        client.put("large", vec![1; VALUE]).await.unwrap();

        links.state().sent_bytes = 0;
        links.state().bytes_per_second = VALUE / 2;
        store.resume(follower);
        catches_up(&client, follower).await;
        sleep(5 * SECOND).await;
        let copies = links.state().sent_bytes / VALUE;
        assert!(copies <= 2, "{protocol} sent {copies} copies");
        assert_eq!(terms(&client).await, before, "{protocol}");
    });
}

/// The leader's only other voter is the one that gets the snapshot.
#[test]
fn a_snapshot_causes_no_election() {
    for protocol in PROTOCOLS {
        run(
            protocol,
            |options| {
                options.limits.quota_bytes = 2 * VALUE as u64;
                options.limits.history_bytes = 0;
                options.driver.checkpoint_bytes = 1 << 10;
            },
            async |store, links| {
                let client = settled(&store).await;
                let leader = store.leader().await;
                let follower = NodeId(leader.0 % 3 + 1);
                store.stop(follower).await;
                for byte in 0..12 {
                    client.put("large", vec![byte; VALUE]).await.unwrap();
                    sleep(SECOND / 5).await;
                }
                let before = client.member_list().await.unwrap().log;

                links.state().sent_bytes = 0;
                links.state().bytes_per_second = VALUE / 2;
                store.resume(follower);
                sleep(SECOND).await;
                store.stop(NodeId(follower.0 % 3 + 1)).await;
                catches_up(&client, follower).await;
                let after = client.member_list().await.unwrap().log;
                assert_eq!((after.leader, after.term), (before.leader, before.term), "{protocol}");
                assert!(links.state().sent_bytes / VALUE < 12, "{protocol} sent the log, or the snapshot many times");
            },
        );
    }
}

/// Timers wait only for bytes that arrive.
#[test]
fn a_leader_whose_link_stops_within_a_large_entry_is_replaced() {
    run_each(async |store, links, _| {
        let client = settled(&store).await;
        let leader = store.leader().await;
        links.state().bytes_per_second = VALUE / 2;
        timeout(3 * SECOND / 2, client.put("large", vec![1; VALUE])).await.unwrap_err();
        assert_eq!(client.status().await.unwrap().log.leader, Some(leader));

        links.state().silenced = Some(leader);
        let follower = Client::new([&store.addresses[usize::from(leader.0 % 3)]], patient());
        let is_replaced = async || follower.status().await.unwrap().log.leader.is_some_and(|new| new != leader);
        timeout(3 * SECOND, wait_until(is_replaced)).await.expect("the others elect a leader");
    });
}

/// Returns a client, once all groups have their leaders and the failure detectors have met.
async fn settled(store: &Store) -> Client {
    store.leader().await;
    let client = unhurried(&store.addresses);
    client.put("small", "").await.unwrap();
    sleep(SECOND).await;
    client
}

/// Returns a client that does not repeat a slow request.
fn unhurried(addresses: &[String]) -> Client {
    let mut options = patient();
    options.attempt_timeout = options.timeout;
    Client::new(addresses, options)
}

/// Returns the term of the cluster, and with shards those of all replicas.
async fn terms(client: &Client) -> Vec<u64> {
    let view = client.member_list().await.unwrap();
    let shards = client.member_shards(&view).await.into_values().flatten().flat_map(|node| node.shards);
    shards.filter_map(|shard| Some(shard.replica?.term)).chain([view.log.term]).collect()
}

async fn catches_up(client: &Client, follower: NodeId) {
    wait_until(async || {
        sleep(SECOND / 5).await;
        let log = client.member_list().await.unwrap().log;
        log.match_index.get(&follower) == Some(&log.last_index)
    })
    .await;
}

const VALUE: usize = 100 << 10;
/// A value that does not fit into the buffers of the sockets.
const LARGE_VALUE: usize = 500_000;
