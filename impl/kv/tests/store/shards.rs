//! The store with shards: its API, its settings and its members.

mod backups;
mod commands;
mod salvage;

use crate::cluster::{Cluster, Node, address, assert_has, fill, patient, put, wait_for};
use crate::tls::Authority;
use fastrand::Rng;
use proofmark_core::NodeId;
use proofmark_impl::drive::Refusal;
use proofmark_impl::kv::{
    Client, ClientError, Compare, CompareResult, CompareTarget, KeyRange, KeyValue, Protocol, PutRequest, RangeRequest,
    Request, RequestOp, Response, ResponseOp, Right, Roles, ServeOptions, ShardsResponse, Start, TxnRequest,
};
use proofmark_impl::replicated::Bytes;
use proofmark_impl::wal::testing::SimulatedDisk;
use std::sync::Arc;

pub(crate) fn sharded(nodes: u16, shards: u16, change: impl Fn(&mut ServeOptions)) -> Cluster {
    Cluster::start(Protocol::Raft, nodes, |options| {
        options.shards = Some(shards);
        change(options);
    })
}

/// Reads all keys with a prefix.
async fn read_all(client: &Client, prefix: &'static str) -> Vec<Arc<KeyValue>> {
    client.range(KeyRange::prefix(prefix).into()).await.unwrap().kvs
}

/// Waits until no shard moves, and the placement satisfies a condition.
async fn placement_with(client: &Client, holds: impl Fn(&ShardsResponse) -> bool) -> ShardsResponse {
    wait_for(async || match client.call(Request::Shards).await {
        Ok(Response::Shards(view)) if !view.shards.iter().any(|shard| shard.is_moving) && holds(&view) => Some(*view),
        _ => None,
    })
    .await
}

fn random_request(rng: &mut Rng) -> Request {
    let key = |rng: &mut Rng| Bytes::from(format!("{:02}", rng.u8(..30)));
    let value = |rng: &mut Rng| Bytes::from(rng.u8(..3).to_string());
    let range = |rng: &mut Rng| match rng.u8(..6) {
        0 => KeyRange { key: key(rng), range_end: key(rng) },
        1 => KeyRange::prefix(rng.u8(..3).to_string()),
        _ => KeyRange::key(key(rng)),
    };
    let op = |rng: &mut Rng| match rng.u8(..8) {
        0 => RequestOp::DeleteRange(range(rng)),
        1..4 => RequestOp::Range(range(rng)),
        _ => put(key(rng), value(rng)),
    };
    let compare = |rng: &mut Rng| {
        let targets = [CompareTarget::Value(value(rng)), CompareTarget::Version(rng.u64(..3)), CompareTarget::Mod(0)];
        let results = [CompareResult::Equal, CompareResult::NotEqual, CompareResult::Greater, CompareResult::Less];
        Compare { key: key(rng), result: rng.choice(results).unwrap(), target: rng.choice(targets).unwrap() }
    };
    match rng.u8(..10) {
        0 => Request::DeleteRange(range(rng)),
        1 => Request::Put(PutRequest { key: key(rng), value: value(rng), lease: 0 }),
        2..4 => {
            let (limit, serializable, count_only) = (rng.u64(..4), rng.bool(), rng.bool());
            Request::Range(RangeRequest { range: range(rng), limit, serializable, count_only })
        }
        _ => Request::Txn(TxnRequest {
            compare: (0..rng.u8(..3)).map(|_| compare(rng)).collect(),
            success: (0..rng.u8(..6)).map(|_| op(rng)).collect(),
            failure: (0..rng.u8(..4)).map(|_| op(rng)).collect(),
        }),
    }
}

fn clear_revisions(kvs: &mut [Arc<KeyValue>]) {
    for kv in kvs.iter_mut().map(Arc::make_mut) {
        (kv.create_revision, kv.mod_revision) = (0, 0);
    }
}

fn without_revisions(mut response: Response) -> Response {
    match &mut response {
        Response::Put { revision } => *revision = 0,
        Response::DeleteRange(deletion) => deletion.revision = 0,
        Response::Range(page) => {
            page.revision = 0;
            clear_revisions(&mut page.kvs);
        }
        Response::Txn(txn) => {
            txn.revision = 0;
            for op in &mut txn.responses {
                if let ResponseOp::Range { kvs, .. } = op {
                    clear_revisions(kvs);
                }
            }
        }
        other => panic!("{other:?}"),
    }
    response
}

#[tokio::test]
async fn answers_equal_those_without_shards_apart_from_revisions_and_the_ends_of_pages() {
    let clusters = [Cluster::single(), sharded(4, 8, |_| {})];
    let (mut rng, [plain, sharded]) = (Rng::with_seed(1), clusters.each_ref().map(|cluster| &cluster.client));
    for number in 0..400 {
        let request = random_request(&mut rng);
        let (expected, found) = tokio::join!(plain.call(request.clone()), sharded.call(request.clone()));
        assert_eq!(without_revisions(found.unwrap()), without_revisions(expected.unwrap()), "{number}: {request:?}");
    }
    tokio::join!(fill(plain, 2_500), fill(sharded, 2_500));
    let (mut expected, mut found) = tokio::join!(read_all(plain, ""), read_all(sharded, ""));
    clear_revisions(&mut expected);
    clear_revisions(&mut found);
    assert!(found.len() >= 2_500 && found == expected);
}

#[tokio::test]
async fn a_restart_needs_no_count_and_refuses_another() {
    let mut cluster = sharded(3, 4, |_| {});
    fill(&cluster.client, 50).await;
    let before = read_all(&cluster.client, "").await;
    for node in cluster.nodes.values_mut() {
        node.stop().await;
        node.options.shards = None;
    }
    let changes: [(fn(&mut ServeOptions), _); 3] = [
        (|options| options.shards = Some(5), "with 4 shards, so it cannot have 5; remove --shards, or save a snapshot"),
        (|options| options.protocol = Some(Protocol::Paxos), "cannot run paxos"),
        (|options| options.client_url = Some("http://127.0.0.1:2379".to_owned()), "has no HTTP API"),
    ];
    for (change, reason) in changes {
        let mut options = cluster.nodes[&1].options.clone();
        change(&mut options);
        assert_has(&Node::start(options, cluster.nodes[&1].disk.after_power_loss()).failure().await, reason);
    }
    cluster.nodes.values_mut().for_each(Node::resume);
    assert_eq!(read_all(&cluster.client, "").await, before);
    assert_eq!(cluster.client.shards(), Some(4));
}

#[tokio::test]
async fn a_new_member_learns_the_count_and_takes_over_the_replicas_of_one_that_leaves() {
    let (mut cluster, at) = (sharded(3, 8, |_| {}), address());
    fill(&cluster.client, 200).await;
    let before = read_all(&cluster.client, "").await;
    cluster.client.member_add(NodeId(4), &at, false).await.unwrap();
    let mut options = cluster.nodes[&1].options.clone();
    (options.id, options.shards) = (NodeId(4), Some(9));
    options.start = Start::Join(cluster.client.cluster_id().unwrap());
    options.network.addresses.insert(options.id, at.clone());
    let refusal = Node::start(options.clone(), SimulatedDisk::new(0)).failure().await;
    assert_has(&refusal, "runs raft-shards-8, but this one would run raft-shards-9");
    options.shards = None;
    cluster.nodes.insert(4, Node::start(options, SimulatedDisk::new(0)));
    cluster.client.member_promote(NodeId(4)).await.unwrap();
    for leaving in [1, 2, 3] {
        cluster.client.member_remove(NodeId(leaving)).await.unwrap();
        cluster.nodes.remove(&leaving);
    }
    assert_eq!(read_all(&Client::new([at], patient()), "").await, before);
}

#[tokio::test]
async fn roles_are_checked_at_each_node() {
    let authority = Authority::new();
    let rights = [Right::Read("a/".into()), Right::Write("a/".into())].map(|right| ("a".to_owned(), right));
    let cluster = authority.cluster(Protocol::Raft, 3, |options| {
        options.shards = Some(4);
        options.roles = Some(Roles::new(rights.clone()));
    });
    for node in cluster.nodes.values() {
        let client = authority.client("a", node.address());
        let mut txn =
            TxnRequest { success: (0..8).map(|key| put(format!("a/{key}"), "1")).collect(), ..<_>::default() };
        assert!(client.txn(txn.clone()).await.unwrap().succeeded);
        assert_eq!(read_all(&client, "a/").await.len(), 8);
        txn.failure.push(put("b", "1"));
        for request in [Request::Txn(txn), Request::Range(KeyRange::prefix("").into()), Request::Snapshot] {
            assert!(matches!(client.call(request).await, Err(ClientError::Refused(Refusal::Denied(_)))));
        }
        client.call(Request::Shards).await.unwrap();
    }
}
