//! The leases of keys and of locks expire, but never early.

use super::{PROTOCOLS, SECOND, Store, patient, plan_with, run, run_plan, sleep_until, wait_for, wait_until};
use proofmark_core::NodeId;
use proofmark_impl::kv::{Event, KeyRange, Protocol};
use proofmark_impl::locks::client::{Client, Error, LockOptions, Options, Status, Watcher};
use proofmark_sim::{FaultKind, now};
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::sleep;

#[test]
fn a_lease_expires_under_the_next_leader_and_never_early() {
    for protocol in PROTOCOLS {
        run(move |hosts| {
            let store = hosts.store(protocol, 3, |_| {});
            hosts.script("holder", async move {
                let leader = store.leader().await;
                let client = store.client();
                let ttl = 4 * SECOND;
                let lease = client.lease_grant(ttl).await.unwrap().id;
                let revision = client.put_with_lease("a", "", lease).await.unwrap();

                sleep(ttl / 2).await;
                let renewed = now();
                client.lease_keep_alive(lease).await.unwrap();
                store.stop(leader).await;

                let events = client.watch(KeyRange::key("a"), revision + 1).next().await.unwrap();
                assert!(matches!(events[..], [Event::Delete(_)]), "{events:?}");
                assert!(now() >= renewed + ttl);
            });
        });
    }
}

#[test]
fn a_guard_is_in_jeopardy_without_a_cluster_and_lost_after_the_grace_period() {
    run(|hosts| {
        let store = hosts.store(Protocol::Raft, 1, |_| {});
        hosts.script("holder", async move {
            store.leader().await;
            let patient = connect(&store, 3 * SECOND, LONG).await.lock("patient").await.unwrap();
            let impatient = connect(&store, 3 * SECOND, SECOND / 5).await.lock("impatient").await.unwrap();

            store.stop(NodeId(1)).await;
            assert_eq!(patient.endangered().await, Status::Jeopardy);
            wait_until(async || impatient.status() == Status::Lost).await;

            store.resume(NodeId(1));
            patient.recovered().await.unwrap();
            assert_eq!(impatient.recovered().await, Err(Error::SessionLost));
            wait_until(async || sequencer(&store, "impatient").await.is_none()).await;
            assert_eq!(sequencer(&store, "patient").await, Some(1));
        });
    });
}

#[test]
fn a_paused_holder_knows_at_once_and_its_lock_passes_on_after_the_lock_delay() {
    let connects_at = SECOND;
    let paused_at = connects_at + SECOND / 5;
    run_plan(&plan_with(FaultKind::Pause, "holder", paused_at..6 * SECOND), move |hosts| {
        let store = hosts.store(Protocol::Raft, 1, |_| {});
        let store_of_holder = store.clone();
        let (grant, granted) = oneshot::channel();
        hosts.script("holder", async move {
            sleep_until(connects_at).await;
            let mut request = LockOptions::default();
            request.lock_delay = SECOND;
            let client = connect(&store_of_holder, 2 * SECOND, LONG).await;
            grant.send(client.lock_with("a", request).await.unwrap()).unwrap();
        });
        hosts.script("next", async move {
            let guard = granted.await.unwrap();
            sleep_until(paused_at).await;
            assert_eq!(guard.status(), Status::Held);

            // The status must change although none of the holder's tasks runs.
            sleep_until(connects_at + Duration::from_millis(1_600)).await;
            assert_eq!(guard.status(), Status::Jeopardy);

            let next = connect(&store, LONG, LONG).await;
            assert_eq!(next.lock("a").await.unwrap().sequencer(), 2);
            assert!(now() >= connects_at + 3 * SECOND);
        });
    });
}

#[test]
fn a_pause_of_the_leader_does_not_count_against_a_lease() {
    // A renewal that waits in the leader's socket saves its lease anyway, so a second holder sends none.
    let mut plan = plan_with(FaultKind::Pause, "silent", Duration::from_millis(900)..5 * SECOND);
    plan.faults.extend(plan_with(FaultKind::Pause, "node-1", SECOND..4 * SECOND).faults);
    run_plan(&plan, |hosts| {
        let store = hosts.store(Protocol::Raft, 1, |_| {});
        let store_of_silent = store.clone();
        hosts.script("silent", async move {
            let _guard = connect(&store_of_silent, 2 * SECOND, LONG).await.lock("b").await.unwrap();
            sleep_until(5 * SECOND).await;
        });
        hosts.script("holder", async move {
            let guard = connect(&store, 2 * SECOND, LONG).await.lock("a").await.unwrap();
            assert_eq!(guard.endangered().await, Status::Jeopardy);

            sleep_until(Duration::from_millis(4_600)).await;
            assert!(sequencer(&store, "b").await.is_some(), "the pause has counted against the silent holder");
            guard.recovered().await.unwrap();
            assert_eq!(sequencer(&store, "a").await, Some(guard.sequencer()));
        });
    });
}

async fn connect(store: &Store, lease: Duration, grace: Duration) -> Client {
    let mut options = Options::default();
    options.lease = lease;
    options.grace = grace;
    options.network = patient();
    Client::connect(&store.addresses, options).await.unwrap()
}

/// Returns the sequencer of a lock, if it is held.
async fn sequencer(store: &Store, lock: &str) -> Option<u64> {
    let mut watcher = Watcher::new(store.client(), lock);
    wait_for(async || watcher.next().await.ok()).await.holders.map(|holders| holders.sequencer)
}

const LONG: Duration = Duration::from_mins(2);
