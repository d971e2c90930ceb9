//! A read of a range shows one revision, or it fails. These tests run real nodes under continuous writes.

mod scripted;

use crate::cluster::{Cluster, fill, patient, put, wait_until};
use crate::shards::sharded;
use proofmark_impl::kv::{
    Client, KeyRange, KeyValue, Protocol, RangeRequest, Rejection, Request, RequestOp, Response, ScanRequest,
    ScanResponse, TxnRequest,
};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use tokio::task::JoinHandle;

/// A client that keeps moving one key between the start and the end of the range `key/`.
struct Mover {
    moves: Arc<AtomicU64>,
    stop: Arc<AtomicBool>,
    task: JoinHandle<()>,
}

/// The two places of the moving key. Mixed revisions can show it in both, or in neither.
const PLACES: [&str; 2] = ["key/!", "key/~"];

impl Mover {
    async fn start(client: &Client) -> Self {
        client.put(PLACES[0], "").await.unwrap();
        let (moves, stop) = (Arc::<AtomicU64>::default(), Arc::<AtomicBool>::default());
        let (client, counter, stopped) = (client.clone(), moves.clone(), stop.clone());
        let task = tokio::spawn(async move {
            while !stopped.load(Ordering::Relaxed) {
                let from = counter.load(Ordering::Relaxed) as usize % 2;
                let success = vec![RequestOp::DeleteRange(KeyRange::key(PLACES[from])), put(PLACES[1 - from], "")];
                match client.txn(TxnRequest { success, ..TxnRequest::default() }).await {
                    Ok(_) => _ = counter.fetch_add(1, Ordering::Relaxed),
                    Err(error) => assert!(error.to_string().contains("aborted"), "{error}"),
                }
            }
        });
        Self { moves, stop, task }
    }

    /// Waits for the next move.
    async fn continues(&self) {
        let before = self.moves.load(Ordering::Relaxed);
        wait_until(async || self.moves.load(Ordering::Relaxed) > before).await;
    }

    async fn finish(self) {
        self.continues().await;
        self.stop.store(true, Ordering::Relaxed);
        self.task.await.unwrap();
    }
}

fn all() -> RangeRequest {
    KeyRange::prefix("key/").into()
}

/// Asserts that a read has the filled keys in order, and the moving one in one place.
#[track_caller]
fn assert_whole(kvs: &[Arc<KeyValue>], filled: usize) {
    let places = kvs.iter().filter(|kv| PLACES.iter().any(|place| kv.key == place)).count();
    assert_eq!((places, kvs.len()), (1, filled + 1));
    assert!(kvs.is_sorted_by(|one, next| one.key < next.key));
}

/// Reads a range of this many keys in each way, while one of them moves.
async fn read_under_writes(cluster: &Cluster, keys: usize) {
    let client = &cluster.client;
    fill(client, keys).await;
    let mover = Mover::start(client).await;
    for serializable in [false, true] {
        let request = RangeRequest { serializable, ..all() };
        let whole = client.range(request.clone()).await.unwrap();
        assert_whole(&whole.kvs, keys);
        assert!(!whole.more);
        let counted = client.range(RangeRequest { count_only: true, ..request.clone() }).await.unwrap();
        assert_eq!((counted.count, counted.more), (Some(keys as u64 + 1), false));
    }
    let limited = client.range(RangeRequest { limit: 1_500, ..all() }).await.unwrap();
    let last = if limited.kvs[0].key == PLACES[0] { "key/001498" } else { "key/001499" };
    assert_eq!((limited.kvs.len(), limited.more, &limited.kvs[1_499].key[..]), (1_500, true, last.as_bytes()));

    let shell = cluster.shell();
    let printed = shell.kv("get key/ --prefix").await;
    let places = printed.lines().filter(|line| PLACES.iter().any(|place| line.starts_with(place))).count();
    assert_eq!((places, printed.lines().count()), (1, keys + 1));
    assert_eq!(shell.kv("get key/ --prefix --count --stale").await, format!("{}\n", keys + 1));
    mover.finish().await;
}

with_each_protocol!(a_range_shows_one_revision, paxos: deep);
async fn a_range_shows_one_revision(protocol: Protocol) {
    read_under_writes(&Cluster::start(protocol, 3, |_| {}), 3_500).await;
}

#[tokio::test]
async fn a_range_shows_one_moment_of_all_shards() {
    read_under_writes(&sharded(3, 4, |_| {}), 3_500).await;
}

#[tokio::test]
async fn a_read_of_100_000_keys_succeeds() {
    read_under_writes(&Cluster::single(), 100_000).await;
}

#[tokio::test]
async fn a_read_of_100_000_keys_succeeds_with_shards() {
    needs_deep!("a read of 100,000 keys in shards");
    read_under_writes(&sharded(3, 8, |_| {}), 100_000).await;
}

#[tokio::test]
async fn a_range_shows_one_revision_while_its_node_stops() {
    for mut cluster in [Cluster::start(Protocol::Raft, 3, |_| {}), sharded(3, 4, |_| {})] {
        fill(&cluster.client, 3_500).await;
        let leader = cluster.leader().await;
        let mover = Mover::start(&cluster.client).await;
        let reader = Client::new([cluster.nodes[&leader].address()], patient());
        assert_whole(&reader.range(all()).await.unwrap().kvs, 3_500);
        let (read, ()) = tokio::join!(biased; reader.range(all()), cluster.node(leader).stop());
        assert_whole(&read.unwrap().kvs, 3_500);
        mover.finish().await;
    }
}

#[tokio::test]
async fn a_node_keeps_two_scans_and_drops_those_of_idle_clients() {
    let cluster = sharded(1, 2, |_| {});
    let client = &cluster.client;
    fill(client, 10).await;
    let scan = async |cursor| {
        let mut request = ScanRequest::default();
        (request.range, request.cursor) = (all().range, cursor);
        client.call(Request::Scan(request)).await.map(|response| match response {
            Response::Scan(part) => part,
            other => panic!("{other:?}"),
        })
    };

    // Later changes, and keys outside the range, do not show.
    client.put("other", "").await.unwrap();
    let ScanResponse { count, next, .. } = scan(None).await.unwrap();
    client.delete_range(all().range).await.unwrap();
    let last = scan(next).await.unwrap();
    assert_eq!((count + last.count, last.next), (10, None));

    // A third scan waits until one of these has been idle for five seconds.
    let idle = scan(None).await.unwrap().next;
    scan(None).await.unwrap();
    scan(None).await.unwrap();
    assert_eq!(scan(idle).await, Err(Rejection::SnapshotNotFound.into()));
}
