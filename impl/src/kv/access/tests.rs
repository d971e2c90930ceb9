use super::*;
use crate::kv::{
    Compare, CompareResult, CompareTarget, Condition, DeleteOp, PutOp, PutRequest, ScanRequest, TxnRequest,
    WatchRequest,
};
use proofmark_core::NodeId;
use proptest::collection::vec;
use proptest::prelude::*;

fn holding(rights: impl IntoIterator<Item = Right>) -> Permissions {
    Roles::new(rights.into_iter().map(|right| ("App".to_owned(), right))).of_names(vec!["app".to_owned()])
}

fn read(prefix: &'static str) -> Right {
    Right::Read(prefix.into())
}

fn write(prefix: &'static str) -> Right {
    Right::Write(prefix.into())
}

fn put() -> PutRequest {
    PutRequest { key: "a/1".into(), ..PutRequest::default() }
}

/// Asserts that the rights allow a request, and that rights for other keys cannot replace any of them.
#[track_caller]
fn assert_needs(request: &Request, needed: &[Right]) {
    let with = |rights: Vec<Right>| holding(rights.into_iter().chain([read("b/"), write("b/")])).check(request);
    assert_eq!(with(needed.to_vec()), Ok(()), "{request:?}");
    assert_eq!(holding([Right::Administer]).check(request), Ok(()), "{request:?}");
    for missing in needed {
        let others = match missing {
            Right::Read(_) => vec![write("")],
            Right::Write(_) => vec![read("")],
            Right::Administer => vec![read(""), write("")],
        };
        assert!(matches!(with(others), Err(Refusal::Denied(_))), "{request:?} without {missing:?}");
    }
}

#[test]
fn each_request_needs_its_rights() {
    let (range, id) = (KeyRange::prefix("a/"), NodeId(1));
    let watch = WatchRequest { range: range.clone(), start_revision: 1 };
    let session = service::SessionId { number: 1, nonce: 1 };
    let acquire = service::Acquire { name: "a/1".into(), mode: service::Mode::Shared, waits: true, lock_delay_ms: 0 };
    let acquire = service::Request::Acquire(service::Ticket { session, handle: 0, attempt: 1 }, acquire);
    let view = service::View { name: "a/1".into(), holders: None, waiters: 0, is_delayed: false, data: Bytes::new() };
    let cases = [
        (vec![], vec![Request::Status, Request::MemberList, Request::ClientUrls { serializable: true }]),
        (vec![], vec![Request::Lineage, Request::LeaseTimeToLive(1), Request::LeaseDetails { id: 1, keys: false }]),
        (vec![], vec![Request::Txn(TxnRequest::default()), Request::Transact(Transaction::default())]),
        (vec![read("a/")], vec![Request::Range(range.clone().into()), Request::Watch(watch.clone())]),
        (vec![read("a/")], vec![Request::WatchWithPrevious(watch), Request::Lock(service::Request::Watch(view))]),
        (vec![read("a/")], vec![Request::Lock(service::Request::Read("a/1".into()))]),
        (vec![read("a/")], vec![Request::RangeAt { revision: 1, read: range.clone().into() }]),
        (vec![read("a/")], vec![Request::Scan(ScanRequest { range: range.clone(), ..ScanRequest::default() })]),
        (vec![write("a/")], vec![Request::Put(put()), Request::DeleteRange(range)]),
        (vec![read("a/"), write("a/")], vec![Request::Lock(acquire)]),
        (vec![read("")], vec![Request::LeaseList, Request::LeaseDetails { id: 1, keys: true }]),
        (vec![write("")], vec![Request::LeaseRevoke(1), Request::LeaseGrantId { id: 1, ttl_ms: 1 }]),
        (vec![Right::Administer], vec![Request::Snapshot, Request::SnapshotPart { id: 1, offset: 0 }]),
        (vec![Right::Administer], vec![Request::MemberRemove(id), Request::MemberPromote(id), Request::MoveLeader(id)]),
        (vec![Right::Administer], vec![Request::MemberAdd { id, address: String::new(), is_learner: true }]),
        (vec![Right::Administer], vec![Request::SetClientUrl { id, url: None }]),
    ];
    for (needed, requests) in &cases {
        for request in requests {
            assert_needs(request, needed);
        }
    }
    let of_writers = [
        Request::SessionOpen,
        Request::SessionClose(1),
        Request::LeaseGrant { ttl_ms: 1 },
        Request::LeaseKeepAlive(1),
        Request::Lock(service::Request::Open { nonce: 1, lease_ms: 1 }),
        Request::Lock(service::Request::Close(session)),
    ];
    for request in &of_writers {
        assert!(holding([write("b/")]).check(request).is_ok() && holding([read("")]).check(request).is_err());
    }
}

#[test]
fn a_request_is_restricted_if_the_state_decides_whether_it_is_allowed() {
    let leased = PutRequest { lease: 1, ..put() };
    let nested = Transaction::new(vec![], vec![], vec![Op::Txn(Op::Put(leased.clone().into()).into())]);
    let requests = [
        Request::LeaseRevoke(1),
        Request::LeaseKeepAlive(1),
        Request::Put(leased.clone()),
        Request::Txn(TxnRequest { failure: vec![RequestOp::Put(leased)], ..TxnRequest::default() }),
        Request::Transact(nested),
    ];
    for request in requests.map(Arc::new) {
        let restrict = |right| holding([right]).restrict(request.clone());
        let writable = vec![KeyRange::prefix("a/")];
        let restricted = RestrictedRequest { names: "app".to_owned(), writable, request: request.clone() };
        assert_eq!(restrict(write("a/")), Ok(Arc::new(Request::Restricted(restricted))));
        assert_eq!(restrict(write("")), Ok(request.clone()));
        assert!(matches!(restrict(read("")), Err(Refusal::Denied(_))), "{request:?}");
    }
    let plain = Arc::new(Request::Put(put()));
    assert_eq!(holding([write("a/")]).restrict(plain.clone()), Ok(plain));
}

#[test]
fn conditions_and_both_branches_count_at_every_depth() {
    let (range, equal, target) = (KeyRange::prefix("a/"), CompareResult::Equal, CompareTarget::Version(0));
    let compare = vec![Compare { key: "a/1".into(), result: equal, target: target.clone() }];
    assert_needs(&Request::Txn(TxnRequest { compare, ..TxnRequest::default() }), &[read("a/")]);
    let ops = [
        (RequestOp::Range(range.clone()), read("a/")),
        (RequestOp::Put(put()), write("a/")),
        (RequestOp::DeleteRange(range.clone()), write("a/")),
    ];
    for (op, right) in ops {
        let needed = [right];
        assert_needs(&Request::Txn(TxnRequest { success: vec![op.clone()], ..TxnRequest::default() }), &needed);
        assert_needs(&Request::Txn(TxnRequest { failure: vec![op], ..TxnRequest::default() }), &needed);
    }
    let ops = [
        (
            Op::Txn(Transaction::new(vec![Condition::new(range.clone(), equal, target)], vec![], vec![])),
            vec![read("a/")],
        ),
        (Op::Range(range.clone().into()), vec![read("a/")]),
        (Op::Put(put().into()), vec![write("a/")]),
        (Op::Put(PutOp { prev_kv: true, ..put().into() }), vec![read("a/"), write("a/")]),
        (Op::Delete(range.clone().into()), vec![write("a/")]),
        (Op::Delete(DeleteOp { range, prev_kv: true }), vec![read("a/"), write("a/")]),
    ];
    for (mut op, needed) in ops {
        for depth in 0..4 {
            let mut branches = [vec![Op::Range(KeyRange::key("b/1").into()), op], vec![]];
            branches.rotate_left(depth % 2);
            let [success, failure] = branches;
            let transaction = Transaction::new(vec![], success, failure);
            assert_needs(&Request::Transact(transaction.clone()), &needed);
            op = Op::Txn(transaction);
        }
    }
}

#[test]
fn names_add_up_and_only_those_of_nodes_need_no_role() {
    let roles = Roles::new([("x".to_owned(), read("a")), ("y".to_owned(), read("b"))]);
    let both = Request::Range(KeyRange { key: "a".into(), range_end: "c".into() }.into());
    let check = |names: &[&str]| {
        let permissions = roles.of_names(names.iter().map(ToString::to_string).collect());
        permissions.check(&both).map_err(|refusal| refusal.to_string())
    };
    assert_eq!((check(&["y", "z", "x"]), check(&["z", "node-12"])), (Ok(()), Ok(())));
    let denied = r#"permission denied: the certificate of x may not read all keys from "a" up to "c""#;
    assert_eq!(check(&["x"]).unwrap_err(), denied);
    for name in ["node-", "node-01", "node-1.example", "node-65536", "a-node-1"] {
        assert!(check(&[name]).unwrap_err().ends_with("has no role"), "{name}");
    }
    assert!(check(&[]).unwrap_err().contains("no DNS name"));
}

fn short_key() -> impl Strategy<Value = Bytes> {
    vec(prop::sample::select(&[0, 1, 2, 255][..]), 0..3).prop_map(Bytes::from)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1_000))]

    #[test]
    fn a_range_is_allowed_exactly_if_all_its_keys_are(
        prefixes in vec(short_key(), 1..6), key in short_key(), range_end in short_key(),
    ) {
        let range = KeyRange { key, range_end };
        // A gap between prefixes begins with one of these keys. An empty range counts as its first key.
        let bytes = [0, 1, 2, 3, 255];
        let keys = bytes.iter().flat_map(|&first| bytes.map(|second| vec![first, second])).chain(bytes.map(|b| vec![b]));
        let mut keys = keys.filter(|key| range.contains(key)).chain([range.key.to_vec()]);
        let expected = keys.all(|key| prefixes.iter().any(|prefix| key.starts_with(prefix)));
        let allowed = holding(prefixes.into_iter().map(Right::Read)).check(&Request::Range(range.into())).is_ok();
        prop_assert_eq!(allowed, expected);
    }
}
