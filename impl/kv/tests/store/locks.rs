//! The client of the lock service, on running nodes.

use crate::cluster::{Cluster, Node, assert_has, in_time, patient, wait_for};
use proofmark_impl::kv::{Backup, Protocol, Start};
use proofmark_impl::locks::client::{Client, Error, LockOptions, Mode, Options, Status, View, Watcher};
use std::time::Duration;
use tokio::task::JoinSet;

async fn connect(cluster: &Cluster) -> Client {
    connect_to(cluster.nodes.values().map(Node::address)).await
}

pub(crate) async fn connect_to(addresses: impl IntoIterator<Item = &str>) -> Client {
    let mut options = Options::default();
    options.lease = Duration::from_hours(1);
    options.network = patient();
    Client::connect(addresses, options).await.unwrap()
}

fn with(mode: Mode, wait: Option<Duration>) -> LockOptions {
    let mut options = LockOptions::default();
    (options.mode, options.wait) = (mode, wait);
    options
}

pub(crate) async fn view_with(cluster: &Cluster, name: &str, holds: impl Fn(&View) -> bool) -> View {
    let mut watcher = Watcher::new(cluster.client.clone(), name);
    wait_for(async || watcher.next().await.ok().filter(&holds)).await
}

with_each_protocol!(waiters_are_served_in_order_and_readers_together);
async fn waiters_are_served_in_order_and_readers_together(protocol: Protocol) {
    let cluster = Cluster::start(protocol, 1, |_| {});
    let first = connect(&cluster).await.lock("a").await.unwrap();
    let mut waiters = Vec::new();
    for mode in [Mode::Shared, Mode::Shared, Mode::Exclusive, Mode::Shared] {
        let client = connect(&cluster).await;
        waiters.push(tokio::spawn(async move { client.lock_with("a", with(mode, None)).await.unwrap().sequencer() }));
        view_with(&cluster, "a", |view| view.waiters == waiters.len() as u64).await;
    }
    // They keep their places when they repeat their requests.
    tokio::time::sleep(Duration::from_millis(700)).await;
    assert_eq!((first.sequencer(), first.status()), (1, Status::Held));
    drop(first);
    let mut sequencers = Vec::new();
    for waiter in waiters {
        sequencers.push(in_time(waiter).await.unwrap());
    }
    assert_eq!(sequencers, [2, 2, 3, 4]);
    view_with(&cluster, "a", |view| view.holders.is_none()).await;
}

#[tokio::test]
async fn a_request_that_gives_up_leaves_the_queue() {
    let cluster = Cluster::single();
    let (holder, other) = (connect(&cluster).await, connect(&cluster).await);
    let guard = holder.lock("a").await.unwrap();
    assert_eq!(other.try_lock("a").await.unwrap_err(), Error::Taken);
    assert_eq!(holder.try_lock("a").await.unwrap_err(), Error::Taken, "locks are not reentrant");
    let timed = other.lock_with("a", with(Mode::Shared, Some(Duration::from_millis(50))));
    assert_eq!(timed.await.unwrap_err(), Error::Taken);
    view_with(&cluster, "a", |view| view.waiters == 0).await;
    tokio::select! {
        _ = other.lock("a") => panic!("the lock is taken"),
        _ = view_with(&cluster, "a", |view| view.waiters == 1) => {}
    }
    view_with(&cluster, "a", |view| view.waiters == 0).await;
    guard.release().await.unwrap();
    assert_eq!(other.try_lock("a").await.unwrap().sequencer(), 2);
}

#[tokio::test]
async fn data_passes_to_watchers_and_later_holders_and_survives_a_restore() {
    let cluster = Cluster::single();
    let client = connect(&cluster).await;
    let mut watcher = client.watch("leader");
    assert_eq!(watcher.next().await.unwrap().holders, None);
    let mut guard = client.lock("leader").await.unwrap();
    assert_eq!(watcher.next().await.unwrap().holders.unwrap().sequencer, 1);
    let (view, written) = tokio::join!(watcher.next(), guard.set_data("a:1"));
    assert_eq!((view.unwrap().data, written), ("a:1".into(), Ok(())));
    assert_has(&guard.set_data(vec![0; 1_025]).await.unwrap_err(), "the limit is 1024");
    drop(guard);
    let mut reader = client.lock_with("leader", with(Mode::Shared, None)).await.unwrap();
    assert_eq!(reader.data(), "a:1");
    assert_has(&reader.set_data("b").await.unwrap_err(), "only an exclusive holder");

    let backup = Backup::read(&cluster.client.snapshot().await.unwrap()).unwrap();
    let restored = Cluster::start(Protocol::Paxos, 1, |options| options.start = Start::Restore(backup.clone()));
    let guard = connect(&restored).await.try_lock("leader").await.unwrap();
    assert_eq!(guard.data(), "a:1");
    assert!(guard.sequencer() > 1 << 40);
    client.close().await.unwrap();
    assert_eq!(reader.status(), Status::Lost);
    view_with(&cluster, "leader", |view| view.holders.is_none()).await;
}

with_each_protocol!(holders_and_waiters_survive_a_failover_and_a_restart_from_a_checkpoint);
async fn holders_and_waiters_survive_a_failover_and_a_restart_from_a_checkpoint(protocol: Protocol) {
    let mut cluster = Cluster::start(protocol, 3, |options| options.driver.checkpoint_bytes = 1 << 10);
    let (holder, waiter) = (connect(&cluster).await, connect(&cluster).await);
    let guard = holder.lock("a").await.unwrap();
    let waiting = tokio::spawn(async move { waiter.lock("a").await });
    view_with(&cluster, "a", |view| view.waiters == 1).await;
    for _ in 0..10 {
        cluster.client.put("filler", vec![0; 1 << 10]).await.unwrap();
    }
    let leader = cluster.leader().await;
    for id in (1..=3).cycle().skip(usize::from(leader) - 1).take(3) {
        cluster.node(id).stop().await;
        cluster.node(id).resume();
        let view = view_with(&cluster, "a", |_| true).await;
        assert_eq!((view.holders.unwrap().sequencer, view.waiters, guard.status()), (1, 1, Status::Held));
    }
    guard.release().await.unwrap();
    assert_eq!(in_time(waiting).await.unwrap().unwrap().sequencer(), 2);
}

#[tokio::test]
async fn more_waiters_than_the_leader_holds_back_are_all_served() {
    needs_deep!("3,072 waiters");
    let cluster = Cluster::start(Protocol::Raft, 1, |options| options.election_timeout *= 10);
    let gate = connect(&cluster).await.lock("a").await.unwrap();
    let mut waiters = JoinSet::new();
    for _ in 0..3 {
        let client = connect(&cluster).await;
        for client in std::iter::repeat_n(client.clone(), 1_024) {
            waiters.spawn(async move { client.lock_with("a", with(Mode::Shared, None)).await.unwrap().sequencer() });
        }
        view_with(&cluster, "a", |view| view.waiters == waiters.len() as u64).await;
        assert_has(&client.lock("b").await.unwrap_err(), "1024 locks at a time");
    }
    drop(gate);
    assert_eq!(in_time(waiters.join_all()).await, vec![2; 3_072]);
}
