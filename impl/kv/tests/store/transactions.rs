//! The requests of version 4: their limits, their bytes, and the client in a node's process.

use crate::cluster::{Cluster, wait_until};
use crate::formats::stored_values;
use proofmark_core::NodeId;
use proofmark_impl::drive::Refusal;
use proofmark_impl::kv::*;
use proofmark_impl::replicated::{Bytes, StateMachine};
use std::collections::BTreeMap;

fn put(key: impl Into<Bytes>, value: impl Into<Bytes>) -> Op {
    Op::Put(PutRequest { key: key.into(), value: value.into(), lease: 0 }.into())
}

fn read(prefix: &'static str, change: impl FnOnce(&mut RangeOp)) -> Op {
    let mut read = RangeOp::from(KeyRange::prefix(prefix));
    change(&mut read);
    Op::Range(read)
}

fn apply(store: &mut Store, ops: Vec<Op>) -> Result<Vec<KeysResult>, Rejection> {
    let request = Request::Transact(Transaction::new(Vec::new(), ops, Vec::new()));
    let Response::Transact(result) = store.apply(&Command::Client(request.into()))? else { panic!() };
    Ok(result
        .results
        .into_iter()
        .map(|result| if let OpResult::Keys(keys) = result { keys } else { panic!() })
        .collect())
}

fn nested(depth: usize) -> Transaction {
    (0..depth).fold(put("a", "").into(), |inner, _| Op::Txn(inner).into())
}

/// Returns a request of each kind that version 4 has added.
pub(crate) fn requests() -> Vec<Request> {
    let mut keeps = PutOp::default();
    (keeps.key, keeps.lease, keeps.prev_kv) = ("key".into(), Some(77), true);
    let sorted = read("k", |read| {
        (read.limit, read.sort_by, read.descending, read.keys_only) = (1, SortTarget::Mod, true, true);
        (read.mod_revisions, read.create_revisions) = ((1, 8), (2, 9));
    });
    let condition = Condition::new(KeyRange::prefix("k"), CompareResult::Less, CompareTarget::Version(1));
    let inner = Transaction::new(vec![condition], vec![Op::Delete(KeyRange::key("k").into())], vec![sorted]);
    let watch = WatchRequest { range: KeyRange::prefix("k"), start_revision: 2 };
    vec![
        Request::LeaseGrantId { id: 77, ttl_ms: 3_600_000 },
        Request::LeaseGrantId { id: 77, ttl_ms: 1 },
        Request::Transact(Op::Put(keeps.clone()).into()),
        Request::Transact(put("key", "value").into()),
        Request::Transact(Transaction::new(Vec::new(), vec![put("k", ""), Op::Put(keeps), Op::Txn(inner)], Vec::new())),
        Request::LeaseDetails { id: 77, keys: true },
        Request::LeaseList,
        Request::WatchWithPrevious(watch),
        Request::SetClientUrl { id: NodeId(1), url: Some("http://a:2".to_owned()) },
        Request::ClientUrls { serializable: true },
    ]
}

#[test]
fn a_transaction_whose_answer_is_too_large_changes_nothing() {
    let (mut store, large) = (Store::default(), Bytes::from(vec![0; 1 << 20]));
    for key in 0..31 {
        apply(&mut store, vec![put(format!("large/{key}"), large.clone())]).unwrap();
    }
    assert_eq!(apply(&mut store, vec![read("large/", |_| {})]).unwrap()[0].kvs.len(), 31);
    let before = postcard::to_vec(&store).unwrap();
    let rejected = apply(&mut store, vec![put("large/more", large), read("large/", |_| {})]);
    assert_eq!(rejected, Err(Rejection::AnswerTooLarge));
    let mut keeps = PutOp::default();
    keeps.key = "large/0".into();
    assert_eq!(apply(&mut store, vec![Op::Put(keeps); 33]), Err(Rejection::AnswerTooLarge));
    assert!(postcard::to_vec(&store).unwrap() == before);
}

#[test]
fn counts_and_limited_reads_work_on_more_keys_than_one_answer_can_have() {
    let mut store = Store::default();
    for batch in 0..1_001 {
        apply(&mut store, (0..100).map(|key| put(format!("k{batch:04}{key:02}"), "")).collect()).unwrap();
    }
    let last = &apply(&mut store, vec![read("k", |read| (read.limit, read.descending) = (1, true))]).unwrap()[0];
    assert_eq!((&last.kvs[0].key[..], last.count, last.more), (&b"k100099"[..], 100_100, true));
    for too_many in [read("k", |_| {}), read("k", |read| (read.limit, read.sort_by) = (1, SortTarget::Mod))] {
        assert_eq!(apply(&mut store, vec![too_many]), Err(Rejection::AnswerTooLarge));
    }
    assert_eq!(apply(&mut store, vec![Op::Delete(KeyRange::prefix("k").into())]).unwrap()[0].count, 100_100);
}

#[test]
fn an_automatic_lease_id_skips_those_that_clients_have_chosen() {
    let mut store = Store::default();
    let mut grant = |request: Request| match store.apply(&Command::Client(request.into())) {
        Ok(Response::Lease(lease)) => lease.id,
        other => panic!("{other:?}"),
    };
    let chosen = [3, 4].map(|id| grant(Request::LeaseGrantId { id, ttl_ms: 1 }));
    assert_eq!((chosen, [(); 2].map(|()| grant(Request::LeaseGrant { ttl_ms: 1 }))), ([3, 4], [5, 6]));
}

#[tokio::test]
async fn nesting_is_limited() {
    let cluster = Cluster::single();
    assert_eq!(cluster.client.transact(nested(Transaction::MAX_DEPTH)).await.unwrap().revision, 2);
    let too_deep = nested(Transaction::MAX_DEPTH + 1);
    // The request of a role has one more level.
    let decodes = |depth| postcard::from_bytes::<Transaction>(&postcard::to_vec(&nested(depth)).unwrap()).is_ok();
    assert!(decodes(Transaction::MAX_DEPTH + 1) && !decodes(Transaction::MAX_DEPTH + 2));
    // No conditions, one operation, and that is a transaction.
    assert!(postcard::from_bytes::<Transaction>(&[0, 1, 3].repeat(500_000)).is_err());
    let wide = Transaction::new(Vec::new(), vec![put("a", ""); 128], Vec::new());
    for invalid in [too_deep, Transaction::new(Vec::new(), vec![Op::Txn(wide); 8], Vec::new())] {
        let refused = cluster.client.transact(invalid).await;
        assert!(matches!(refused, Err(ClientError::Refused(Refusal::Invalid(_)))), "{refused:?}");
    }
}

#[tokio::test]
async fn each_watch_gets_a_large_deletion_in_its_turn() {
    let (cluster, keys) = (Cluster::single(), KeyRange::prefix("k"));
    for batch in 0..101 {
        let puts = (0..100).map(|key| put(format!("k{batch}/{key}"), "")).collect();
        cluster.client.transact(Transaction::new(Vec::new(), puts, Vec::new())).await.unwrap();
    }
    let [mut early, mut other, mut late] = [(); 3].map(|()| cluster.client.watch(keys.clone(), 103));
    let (first, second, deleted) = tokio::join!(early.next(), other.next(), cluster.client.delete_range(keys));
    assert_eq!(deleted, Ok(DeleteRangeResponse { revision: 103, deleted: 10_100 }));
    assert_eq!([first, second, late.next().await].map(|events| events.unwrap().len()), [10_100; 3]);
}

#[test]
fn requests_answers_and_the_state_keep_their_bytes() {
    let (mut store, mut values) = (Store::default(), Vec::new());
    let founders = BTreeMap::from([(NodeId(1), "a:1".to_owned())]).into();
    store.apply(&Command::Configure { founders, incarnation: 5, limits: Limits::default() }).unwrap();
    for request in requests() {
        let outcome = store.apply(&Command::Client(request.clone().into()));
        values.extend([postcard::to_vec(&request), postcard::to_vec(&outcome)]);
    }
    values.extend([Rejection::AnswerTooLarge, Rejection::NotUpgraded(NodeId(2))].iter().map(postcard::to_vec));
    values.push(postcard::to_vec(&store));
    assert_eq!(postcard::from_bytes(values.last().unwrap().as_ref().unwrap()), Ok(store));
    assert_eq!(values.into_iter().map(Result::unwrap).collect::<Vec<_>>(), stored_values("version-4.txt"));
}

with_each_protocol!(the_client_of_any_node_writes_once_and_reads_across_a_failover);
async fn the_client_of_any_node_writes_once_and_reads_across_a_failover(protocol: Protocol) {
    let mut cluster = Cluster::start(protocol, 3, |options| drop(options.client()));
    let clients: BTreeMap<_, _> = cluster.nodes.iter_mut().map(|(id, node)| (*id, node.options.client())).collect();
    let (leader, mut writes) = (cluster.leader().await, 0);
    for is_down in [false, true] {
        if is_down {
            cluster.node(leader).stop().await;
        }
        for (id, client) in clients.iter().filter(|(id, _)| !is_down || **id != leader) {
            let revision = client.transact(put("key", "").into()).await.unwrap().revision;
            writes += 1;
            assert_eq!(client.get("key").await.unwrap().unwrap().version, writes);
            assert_eq!(client.watch(KeyRange::key("key"), revision).next().await.unwrap()[0].kv().version, writes);
            assert_eq!(client.status().await.unwrap().id, NodeId(*id));
        }
    }
}

with_each_protocol!(a_node_advertises_its_url_and_withdraws_it_after_a_start_without_one);
async fn a_node_advertises_its_url_and_withdraws_it_after_a_start_without_one(protocol: Protocol) {
    let url = |id| (NodeId(id), format!("http://node-{id}:2379"));
    let mut cluster = Cluster::start(protocol, 3, |options| options.client_url = Some(url(options.id.0).1));
    let client = cluster.client.clone();
    let advertised = async |ids: &[u16]| {
        let expected = Response::ClientUrls(ids.iter().copied().map(url).collect());
        wait_until(async || client.call(Request::ClientUrls { serializable: false }).await.unwrap() == expected).await;
    };
    advertised(&[1, 2, 3]).await;
    cluster.node(2).stop().await;
    cluster.node(2).options.client_url = None;
    cluster.node(2).resume();
    advertised(&[1, 3]).await;
    client.call(Request::MemberRemove(NodeId(3))).await.unwrap();
    advertised(&[1]).await;
}
