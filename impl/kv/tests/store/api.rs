//! The meaning of requests.

use crate::cluster::{Cluster, assert_has};
use proofmark_impl::kv::*;
use std::time::Duration;

fn put(key: &'static str, lease: u64) -> RequestOp {
    RequestOp::Put(PutRequest { key: key.into(), value: "new".into(), lease })
}

with_each_protocol!(keys_have_revisions_and_versions);
async fn keys_have_revisions_and_versions(protocol: Protocol) {
    let Cluster { client, .. } = &Cluster::start(protocol, 1, |_| {});
    assert_eq!((client.put("a", "1").await, client.put("a", "2").await), (Ok(2), Ok(3)));
    let expected =
        KeyValue { key: "a".into(), value: "2".into(), create_revision: 2, mod_revision: 3, version: 2, lease: 0 };
    assert_eq!(client.get("a").await, Ok(Some(expected.into())));
    for deleted in [1, 0] {
        assert_eq!(client.delete_range(KeyRange::key("a")).await, Ok(DeleteRangeResponse { revision: 4, deleted }));
    }
    assert_eq!(client.compare_and_set("a", Some("".into()), "3").await, Ok(false));
    assert_eq!(client.compare_and_set("a", None, "3").await, Ok(true));
    assert_eq!(client.get("a").await.unwrap().unwrap().version, 1);
}

with_each_protocol!(ranges_end_where_they_should);
async fn ranges_end_where_they_should(protocol: Protocol) {
    let Cluster { client, .. } = &Cluster::start(protocol, 1, |_| {});
    for key in [&b"a"[..], b"a\xff", b"a\xff\xff", b"b", b"\xff"] {
        client.put(key, "").await.unwrap();
    }
    let between = |key: &'static str, end: &'static str| KeyRange { key: key.into(), range_end: end.into() };
    let prefix = |prefix: &'static [u8]| KeyRange::prefix(prefix);
    let ranges =
        [(prefix(b""), 5), (prefix(b"a\xff"), 2), (prefix(b"\xff"), 1), (between("a", "b"), 3), (between("b", "a"), 0)];
    for (range, keys) in ranges {
        let counted = client.range(RangeRequest { count_only: true, ..range.clone().into() }).await.unwrap();
        let page = client.range(RangeRequest { limit: 2, ..range.into() }).await.unwrap();
        assert_eq!((counted.count, page.kvs.len() as u64, page.more), (Some(keys), keys.min(2), keys > 2));
    }
}

with_each_protocol!(a_transaction_takes_effect_whole_or_not_at_all);
async fn a_transaction_takes_effect_whole_or_not_at_all(protocol: Protocol) {
    let Cluster { client, .. } = &Cluster::start(protocol, 1, |_| {});
    let missing = Compare { key: "a".into(), result: CompareResult::Less, target: CompareTarget::Create(1) };
    let txn = |lease| TxnRequest {
        compare: vec![missing.clone()],
        success: vec![put("a", 0), put("b", lease)],
        failure: vec![RequestOp::DeleteRange(KeyRange::prefix("")), RequestOp::Range(KeyRange::key("a"))],
    };
    assert_eq!(client.txn(txn(7)).await, Err(Rejection::LeaseNotFound(7).into()));
    let responses = vec![ResponseOp::Put; 2];
    assert_eq!(client.txn(txn(0)).await, Ok(TxnResponse { revision: 2, succeeded: true, responses }));
    let responses = vec![ResponseOp::DeleteRange(2), ResponseOp::Range { kvs: Vec::new(), more: false }];
    assert_eq!(client.txn(txn(7)).await, Ok(TxnResponse { revision: 3, succeeded: false, responses }));
}

with_each_protocol!(a_watch_gets_whole_revisions_or_an_error);
async fn a_watch_gets_whole_revisions_or_an_error(protocol: Protocol) {
    let Cluster { client, .. } = &Cluster::start(protocol, 1, |options| options.limits.history_bytes = 300_000);
    for _ in 0..10 {
        client.txn(TxnRequest { success: vec![put("a", 0); 127], ..TxnRequest::default() }).await.unwrap();
    }
    // The history has room for 1,145 of the 1,270 events, so it lacks most of revision 2.
    assert_eq!(client.watch(KeyRange::key("a"), 2).next().await, Err(Rejection::Compacted { oldest: 3 }.into()));
    let mut watcher = client.watch(KeyRange::key("a"), 3);
    assert_eq!(watcher.next().await.unwrap().len(), 8 * 127);
    assert_eq!(watcher.next().await.unwrap().len(), 127);
}

with_each_protocol!(a_lease_deletes_the_keys_that_it_still_has);
async fn a_lease_deletes_the_keys_that_it_still_has(protocol: Protocol) {
    let Cluster { client, .. } = &Cluster::start(protocol, 1, |_| {});
    let lease = client.lease_grant(Duration::from_hours(1)).await.unwrap().id;
    for key in ["a", "b"] {
        client.put_with_lease(key, "", lease).await.unwrap();
    }
    let revision = client.put("a", "detached").await.unwrap();
    client.lease_revoke(lease).await.unwrap();
    let deleted = KeyValue { key: "b".into(), mod_revision: revision + 1, ..KeyValue::default() };
    assert_eq!(client.watch(KeyRange::prefix(""), revision + 1).next().await, Ok(vec![Event::Delete(deleted.into())]));
    assert_eq!(client.lease_keep_alive(lease).await, Err(Rejection::LeaseNotFound(lease).into()));
}

with_each_protocol!(requests_beyond_a_limit_change_nothing);
async fn requests_beyond_a_limit_change_nothing(protocol: Protocol) {
    let Cluster { client, .. } = &Cluster::start(protocol, 1, |options| options.limits.quota_bytes = 2_000);
    client.put("a", vec![1; 1_500]).await.unwrap();
    assert_has(&client.put("", "").await.unwrap_err(), "the key is empty");
    let large = client.put("b", vec![0; 2 << 20]).await.unwrap_err();
    assert!(matches!(large, ClientError::TooLarge(_)), "{large}");
    assert_has(&large, "the limit is 1572864");
    assert_has(&client.lease_grant(Duration::MAX).await.unwrap_err(), "the time to live");
    assert_eq!(client.put("b", "").await, Err(Rejection::QuotaExceeded(2_000).into()));
    assert_eq!(client.put("a", vec![2; 1_500]).await, Ok(3));
    client.delete_range(KeyRange::key("a")).await.unwrap();
    assert_eq!(client.put("b", "").await, Ok(5));
}

with_each_protocol!(a_client_replaces_a_session_that_has_ended);
async fn a_client_replaces_a_session_that_has_ended(protocol: Protocol) {
    let Cluster { client, .. } = &Cluster::start(protocol, 1, |_| {});
    // Each of these uses the client's session, and one of them closes it.
    for session in (1..20).rev() {
        client.call(Request::SessionClose(session)).await.unwrap();
    }
    assert_eq!(client.put("a", "").await, Ok(2));
}

with_each_protocol!(a_revision_that_exceeds_the_history_can_still_be_watched);
async fn a_revision_that_exceeds_the_history_can_still_be_watched(protocol: Protocol) {
    let Cluster { client, .. } = &Cluster::start(protocol, 1, |options| options.limits.history_bytes = 1_000);
    client.txn(TxnRequest { success: vec![put("a", 0); 100], ..TxnRequest::default() }).await.unwrap();
    assert_eq!(client.watch(KeyRange::key("a"), 2).next().await.unwrap().len(), 100);
}
