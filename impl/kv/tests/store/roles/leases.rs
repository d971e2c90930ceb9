//! The rights that depend on the state of the store: those to leases, and to the data of locks.

use super::{assert_denied, roles, start};
use crate::tls::Authority;
use proofmark_impl::kv::{
    KeyRange, Op, Protocol, PutRequest, Rejection, Request, RequestOp, Response, Right, Roles, TxnRequest,
};
use proofmark_impl::locks::service as locks;
use std::time::Duration;

const HOUR: Duration = Duration::from_hours(1);

with_each_protocol!(a_revocation_never_deletes_a_key_that_is_attached_meanwhile);
async fn a_revocation_never_deletes_a_key_that_is_attached_meanwhile(protocol: Protocol) {
    let (authority, cluster) = start(protocol, 3);
    let leader = cluster.nodes[&cluster.leader().await].address();
    let (a, b) = (authority.client("a", leader), authority.client("b", leader));
    for round in 0..40 {
        let lease = b.lease_grant(HOUR).await.unwrap().id;
        let key = format!("b/{round}");
        // The put starts first in one half of the rounds, and the revocation in the other.
        let (put, revoked) = if round % 2 == 0 {
            tokio::join!(biased; b.put_with_lease(key.clone(), "", lease), a.lease_revoke(lease))
        } else {
            let (revoked, put) = tokio::join!(biased; a.lease_revoke(lease), b.put_with_lease(key.clone(), "", lease));
            (put, revoked)
        };
        if put.is_ok() {
            assert!(b.get(key).await.unwrap().is_some(), "round {round}: a has deleted a key of b");
            assert_denied(revoked, "a may not revoke this lease");
        } else {
            assert_eq!((put, revoked), (Err(Rejection::LeaseNotFound(lease).into()), Ok(())));
        }
    }
}

#[tokio::test]
async fn many_revocations_and_writes_at_once_all_get_their_answers() {
    let (authority, cluster) = start(Protocol::Raft, 3);
    let a = authority.client("a", cluster.nodes[&cluster.leader().await].address());
    let mut tasks = tokio::task::JoinSet::new();
    for number in 0..100 {
        let a = a.clone();
        tasks.spawn(async move {
            let lease = a.lease_grant(HOUR).await.unwrap().id;
            a.put_with_lease(format!("a/leased/{number}"), "", lease).await.unwrap();
            a.lease_revoke(lease).await.unwrap();
            a.put(format!("a/plain/{number}"), "").await.unwrap();
        });
    }
    tasks.join_all().await;
    let kvs = a.range(KeyRange::prefix("a/").into()).await.unwrap().kvs;
    assert!(kvs.len() == 100 && kvs.iter().all(|kv| kv.lease == 0 && kv.version == 1));
}

#[tokio::test]
async fn a_role_cannot_replace_the_empty_lease_of_another_by_a_shorter_one() {
    let (authority, cluster) = start(Protocol::Raft, 1);
    let [a, b] = ["a", "b"].map(|name| authority.client(name, cluster.nodes[&1].address()));
    let grant = |id| Request::LeaseGrantId { id, ttl_ms: 3_600_000 };
    // The store's counter is about to reach the ID that the operator chooses.
    let chosen = cluster.client.lease_grant(HOUR).await.unwrap().id + 5;
    cluster.client.call(grant(chosen)).await.unwrap();

    for lease in [chosen, b.lease_grant(HOUR).await.unwrap().id] {
        a.lease_revoke(lease).await.unwrap();
        assert_denied(a.call(grant(lease)).await, "a may not choose the ID of a lease");
        for _ in 0..5 {
            let own = a.lease_grant(HOUR / 2).await.unwrap().id;
            assert!(own < 1 << 53, "{own} is not exact in JSON");
            a.put_with_lease("a/1", "", own).await.unwrap();
        }
        assert_eq!(b.put_with_lease("b/1", "", lease).await, Err(Rejection::LeaseNotFound(lease).into()));

        cluster.client.call(grant(lease)).await.unwrap();
        b.put_with_lease("b/1", "", lease).await.unwrap();
    }
}

#[tokio::test]
async fn a_role_neither_renews_nor_joins_a_lease_that_has_a_key_of_another() {
    let (authority, cluster) = start(Protocol::Raft, 1);
    let [a, b] = ["a", "b"].map(|name| authority.client(name, cluster.nodes[&1].address()));
    let lease = b.lease_grant(HOUR).await.unwrap().id;
    b.lease_keep_alive(lease).await.unwrap();
    b.put_with_lease("b/1", "", lease).await.unwrap();

    let before = cluster.client.status().await.unwrap().revision;
    let put = PutRequest { key: "a/1".into(), value: "".into(), lease };
    let txn = TxnRequest { success: vec![RequestOp::Put(put.clone())], ..TxnRequest::default() };
    let requests = [
        Request::LeaseKeepAlive(lease),
        Request::Put(put.clone()),
        Request::Txn(txn),
        Request::Transact(Op::Txn(Op::Put(put.into()).into()).into()),
    ];
    for request in &requests {
        assert_denied(a.call(request.clone()).await, &format!("a may not use lease {lease}"));
    }
    assert_eq!(cluster.client.revision().await, Ok(before));

    // If the lease has keys of both roles, neither can shorten or prolong the life of the other's key.
    cluster.client.put_with_lease("a/shared", "", lease).await.unwrap();
    for role in [&a, &b] {
        assert_denied(role.lease_keep_alive(lease).await, "may not use lease");
        assert_denied(role.lease_revoke(lease).await, "may not revoke");
    }
    cluster.client.lease_keep_alive(lease).await.unwrap();

    b.delete_range(KeyRange::key("b/1")).await.unwrap();
    for request in requests {
        a.call(request).await.unwrap();
    }
}

#[tokio::test]
async fn a_holder_that_has_lost_its_right_can_release_its_lock_but_not_write_its_data() {
    for shards in [None, Some(2)] {
        let authority = Authority::new();
        let cluster = authority.cluster(Protocol::Raft, 1, |node| (node.roles, node.shards) = (Some(roles()), shards));
        let a = authority.client("a", cluster.nodes[&1].address());
        let call = async |request| a.call(Request::Lock(request)).await;
        let opened = call(locks::Request::Open { nonce: 1, lease_ms: 3_600_000 }).await.unwrap();
        let Response::Lock(locks::Response::Opened(session)) = opened else { panic!("{opened:?}") };
        let ticket = locks::Ticket { session, handle: 0, attempt: 1 };
        let acquire =
            locks::Acquire { name: "a/lock".into(), mode: locks::Mode::Exclusive, waits: false, lock_delay_ms: 0 };
        call(locks::Request::Acquire(ticket, acquire)).await.unwrap();
        let write = |number| locks::Request::Write { ticket, number, data: "data".into() };
        assert_eq!(call(write(1)).await, Ok(Response::Lock(locks::Response::Done)));

        let others = Roles::new([("a".to_owned(), Right::Write("other/".into()))]);
        cluster.nodes[&1].options.roles.as_ref().unwrap().replace(&others);
        assert_denied(call(write(2)).await, "a may not write the data of this lock");
        assert_eq!(call(locks::Request::Release(ticket)).await, Ok(Response::Lock(locks::Response::Over)));
    }
}
