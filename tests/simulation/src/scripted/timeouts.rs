//! A node gives up on a silent leader, disk, member or client, and on no other.

use super::{PROTOCOLS, SECOND, patient, plan_with, run, run_plan, sleep_until, wait_for, wait_until};
use crate::host::Simulated;
use proofmark_core::NodeId;
use proofmark_impl::drive::{Connection, host};
use proofmark_impl::kv::{
    Call, Client, KeyRange, Outcome, Protocol, PutRequest, Request, RequestOp, Response, Role, ShardsResponse,
    TxnRequest,
};
use proofmark_sim::FaultKind;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// The election timeouts of the followers are longer than the test waits. With some seeds, both followers start their
/// election at once and split the vote, which only such a timeout ends.
#[test]
fn the_failure_detector_replaces_a_dead_leader() {
    for protocol in PROTOCOLS {
        let is_replaced = (0..4).any(|seed| replaces_its_dead_leader(protocol, seed));
        assert!(is_replaced, "four elections of {protocol} began, and none chose a leader");
    }
}

/// Returns false if an election begins but chooses no leader.
fn replaces_its_dead_leader(protocol: Protocol, seed: u64) -> bool {
    // By then the detectors have met, which takes the first pings of their drivers.
    let killed_at = 3 * SECOND;
    let mut plan = plan_with(FaultKind::Kill, "node-1", killed_at..killed_at + SECOND);
    plan.seed = seed;

    let is_replaced = Arc::new(AtomicBool::new(false));
    let result = Arc::clone(&is_replaced);
    run_plan(&plan, move |hosts| {
        let store = hosts.store(protocol, 3, |options| {
            options.probe_period = Some(SECOND / 10);
            if options.id != NodeId(1) {
                options.election_timeout = Duration::from_mins(1);
            }
        });
        let is_replaced = Arc::clone(&is_replaced);
        hosts.script("writer", async move {
            assert_eq!(store.leader().await, NodeId(1));
            let follower = Client::new([&store.addresses[1]], patient());
            let term = async || follower.status().await.unwrap().log.term;
            let first_term = term().await;

            sleep_until(killed_at).await;
            timeout(5 * SECOND, wait_until(async || term().await > first_term)).await.expect("an election begins");
            if let Ok(revision) = timeout(5 * SECOND, store.client().put("a", "1")).await {
                assert_eq!(revision, Ok(2));
                is_replaced.store(true, Ordering::Relaxed);
            }
        });
    });
    result.load(Ordering::Relaxed)
}

/// Each sync takes longer than the longest election timeout, which is 200 ms.
#[test]
fn the_only_voter_is_elected_and_keeps_its_term_on_a_slow_disk() {
    static SLOW: Simulated = Simulated { sync_ms: 500..=500, hangs_at: None };
    for protocol in PROTOCOLS {
        run(move |hosts| {
            host::simulate(&SLOW);
            let store = hosts.store(protocol, 1, |_| {});
            hosts.script("writer", async move {
                timeout(10 * SECOND, store.leader()).await.expect("the node elects itself");
                let client = store.client();
                let term = client.status().await.unwrap().log.term;
                assert_eq!(client.put("a", "1").await, Ok(2));
                assert_eq!(client.status().await.unwrap().log.term, term);
            });
        });
    }
}

#[test]
fn the_only_voter_steps_down_if_its_disk_hangs() {
    static HANGING: Simulated = Simulated { sync_ms: 1..=3, hangs_at: Some(SECOND) };
    run(|hosts| {
        host::simulate(&HANGING);
        let store = hosts.store(Protocol::Raft, 1, |_| {});
        hosts.script("writer", async move {
            sleep_until(SECOND).await;
            let client = store.client();
            timeout(29 * SECOND, client.put("a", "1")).await.unwrap_err();
            assert_eq!(client.status().await.unwrap().log.leader, Some(NodeId(1)));

            sleep(2 * SECOND).await;
            assert_eq!(client.status().await.unwrap().log.leader, None);
        });
    });
}

#[test]
fn replicas_are_in_different_domains_and_a_dead_member_is_removed() {
    run(|hosts| {
        let store = hosts.store(Protocol::Raft, 5, |options| {
            options.shards = Some(8);
            options.domain = Some(format!("rack-{}", options.id.0 % 3));
            options.moves = Some(4);
            options.remove_dead_after = Some(3 * SECOND);
        });
        hosts.script("operator", async move {
            let client = store.client();
            let put = |key| RequestOp::Put(PutRequest { key: format!("key/{key}").into(), ..PutRequest::default() });
            client.txn(TxnRequest { success: (0..100).map(put).collect(), ..TxnRequest::default() }).await.unwrap();
            let dead = NodeId(5);
            let uses_dead = |view: &ShardsResponse| view.shards.iter().any(|shard| shard.replicas.contains(&dead));
            let view = spread_placement(&client).await;
            assert!(view.domains[&NodeId(3)] == "rack-0" && uses_dead(&view));

            store.stop(dead).await;
            wait_until(async || client.member_list().await.unwrap().members[&dead].role == Role::Removed).await;
            wait_until(async || !uses_dead(&spread_placement(&client).await)).await;

            // Each shard has three replicas again, so it survives the loss of another.
            store.stop(NodeId(3)).await;
            assert_eq!(client.range(KeyRange::prefix("").into()).await.unwrap().kvs.len(), 100);
        });
    });
}

/// Waits until no shard moves, and each has replicas in three racks.
async fn spread_placement(client: &Client) -> ShardsResponse {
    let racks = |nodes: &[NodeId]| nodes.iter().map(|node| node.0 % 3).collect::<BTreeSet<_>>().len();
    wait_for(async || {
        let Ok(Response::Shards(view)) = client.call(Request::Shards).await else { return None };
        let is_spread = view.shards.iter().all(|shard| !shard.is_moving && racks(&shard.replicas) == 3);
        (view.domains.len() >= 4 && is_spread).then_some(*view)
    })
    .await
}

#[test]
fn an_idle_client_is_closed_only_to_make_room_for_another() {
    run(|hosts| {
        let store = hosts.store(Protocol::Raft, 1, |options| options.network.max_clients = 3);
        hosts.script("clients", async move {
            let open = async || Connection::<Call, Outcome>::open(&store.addresses[0], None, None).await;
            let is_served =
                async |client: &Connection<Call, Outcome>| client.call(Request::Status.into()).await.is_ok();
            let active = wait_for(async || open().await.ok()).await;
            let idle = [open().await.unwrap(), open().await.unwrap()];
            let refusal = open().await.err().unwrap().to_string();
            assert!(refusal.contains("the node is busy"), "{refusal}");

            let newcomer = wait_for(async || {
                assert!(is_served(&active).await);
                open().await.ok()
            })
            .await;
            assert!(is_served(&newcomer).await && is_served(&active).await);
            assert!(!is_served(&idle[0]).await, "the client that was idle the longest should give way");
            assert!(is_served(&idle[1]).await);
        });
    });
}
