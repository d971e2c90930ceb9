//! Small histories, each in a valid and an invalid form.

use super::*;
use proofmark_core::NodeId;
use proofmark_impl::kv::{
    CompareResult, CompareTarget, Condition, Event, KeyRange, KeyValue, KeysResult, LeaseResponse, Op, OpResult,
    Outcome, PutRequest, RangeRequest, RangeResponse, Response, Transaction, TransactionResult, WatchRequest,
    WatchResponse,
};
use std::sync::Arc;

/// Returns the violated property.
fn violated(calls: impl IntoIterator<Item = (Request, Completion)>) -> Option<String> {
    divergence(calls).map(|divergence| divergence.evidence)
}

/// Returns the violated property, and the index of the operation that is reported.
fn blamed(calls: impl IntoIterator<Item = (Request, Completion)>) -> (String, usize) {
    let divergence = divergence(calls).unwrap();
    (divergence.evidence, divergence.events - 1)
}

/// Checks a history in which operation `n` is invoked after `10 * n` ms, and takes 1 ms.
fn divergence(calls: impl IntoIterator<Item = (Request, Completion)>) -> Option<FoundDivergence> {
    let founders = [0, 1].map(|id| (NodeId(id), format!("node{id}:1"))).into();
    let mut recording = Recording { initial: State::new(&founders, QUOTA), ..Recording::default() };
    for (n, (request, mut completion)) in (0..).zip(calls) {
        if let Completion::Answered(at, _) = &mut completion {
            *at = Duration::from_millis(10 * n + 1);
        }
        recording.operations.push(Operation { client: 0, request, invoked: Duration::from_millis(10 * n), completion });
    }
    let found = check(&recording, None);
    assert_eq!(found.verdict == ConformVerdict::Ok, found.divergence.is_none());
    found.divergence
}

fn answer(outcome: Outcome) -> Completion {
    Completion::Answered(Duration::ZERO, outcome)
}

/// Returns the only key after a put at each revision.
fn kv(value: &'static str, mod_revision: u64) -> Arc<KeyValue> {
    let version = mod_revision - 1;
    Arc::new(KeyValue { key: "k".into(), value: value.into(), create_revision: 2, mod_revision, version, lease: 0 })
}

fn put(value: &'static str, revision: u64) -> (Request, Completion) {
    (
        Request::Put(PutRequest { key: "k".into(), value: value.into(), lease: 0 }),
        answer(Ok(Response::Put { revision })),
    )
}

fn pending(value: &'static str) -> (Request, Completion) {
    (put(value, 0).0, Completion::Pending)
}

fn get(value: Option<&'static str>, revision: u64, serializable: bool) -> (Request, Completion) {
    let kvs = value.map(|value| kv(value, revision)).into_iter().collect();
    let response = Response::Range(RangeResponse { revision, kvs, ..RangeResponse::default() });
    (Request::Range(RangeRequest { serializable, ..KeyRange::key("k").into() }), answer(Ok(response)))
}

fn watch(events: &[(&'static str, u64)], next_revision: u64) -> (Request, Completion) {
    let events = events.iter().map(|&(value, revision)| Event::Put(kv(value, revision))).collect();
    let request = Request::Watch(WatchRequest { range: KeyRange::prefix(""), start_revision: 1 });
    (request, answer(Ok(Response::Watch(WatchResponse { events, next_revision }))))
}

#[test]
fn only_a_stale_read_may_miss_a_write() {
    let after_puts = |read| violated([put("a", 2), put("b", 3), read]);
    assert_eq!(after_puts(get(Some("b"), 3, false)), None);
    assert_eq!(after_puts(get(Some("a"), 2, true)), None);
    assert_eq!(after_puts(get(Some("a"), 2, false)).unwrap(), LINEARIZABLE);
    assert_eq!(after_puts(get(Some("b"), 2, true)).unwrap(), STALE_READS);
    assert_eq!(violated([get(Some("a"), 2, true), put("a", 2)]).unwrap(), STALE_READS);
}

#[test]
fn a_pending_write_takes_effect_at_most_once_and_a_failed_one_never() {
    let run = |completion, revision| violated([(put("a", 0).0, completion), put("b", revision)]);
    assert_eq!(run(Completion::Pending, 2), None);
    assert_eq!(run(Completion::Pending, 3), None);
    assert_eq!(run(Completion::Pending, 4).unwrap(), LINEARIZABLE);
    assert_eq!(run(Completion::Failed, 3).unwrap(), LINEARIZABLE);
}

#[test]
fn a_watch_has_each_change_once_and_in_order() {
    let (a, b) = (("a", 2), ("b", 3));
    let run = |events: &[_], next| violated([put("a", 2), put("b", 3), watch(events, next)]);
    assert_eq!(run(&[a, b], 4), None);
    assert_eq!(run(&[a], 3), None);
    for (events, next) in [(&[b][..], 4), (&[a], 4), (&[b, a], 4), (&[a, a, b], 4), (&[a, b], 3), (&[a, b], u64::MAX)] {
        assert_eq!(run(events, next).unwrap(), WATCHES, "{events:?} before {next}");
    }
}

#[test]
fn watches_must_agree_on_a_pending_write() {
    let run = |one, other| {
        violated([pending("a"), pending("b"), put("c", 3), watch(&[(one, 2)], 3), watch(&[(other, 2)], 3)])
    };
    assert_eq!((run("a", "a"), run("b", "b")), (None, None));
    assert_eq!(run("a", "b").unwrap(), WATCHES);
}

/// Either pending write may have created revision 2. An order that ignores the observers guesses one of them.
#[test]
fn a_correct_observer_is_not_blamed_for_a_later_wrong_one() {
    for seen in ["a", "b"] {
        let run = |correct, wrong| [pending("a"), pending("b"), put("c", 3), correct, wrong, put("d", 4)];
        let watches = || run(watch(&[(seen, 2)], 3), watch(&[(seen, 2)], 4));
        assert_eq!(blamed(watches()), (WATCHES.to_owned(), 4), "{seen}");
        let explanation = divergence(watches()).unwrap().explanation.unwrap();
        assert!(explanation.contains("revision 3 has the changes"), "{explanation}");
        let reads = run(get(Some(seen), 2, true), get(Some(seen), 3, true));
        assert_eq!(blamed(reads), (STALE_READS.to_owned(), 4), "{seen}");
    }
}

#[test]
fn a_correct_read_is_not_blamed_for_a_later_write_that_repeats_its_revision() {
    let calls = [pending("a"), get(Some("a"), 2, false), put("b", 2), put("c", 3)];
    assert_eq!(blamed(calls), (LINEARIZABLE.to_owned(), 2));
}

#[test]
fn a_key_lasts_as_long_as_the_last_renewal_of_its_lease() {
    let run = |ttl_ms| {
        let lease = answer(Ok(Response::Lease(LeaseResponse { id: 7, ttl_ms })));
        let attach = Request::Put(PutRequest { key: "k".into(), value: "a".into(), lease: 7 });
        let (grant, renew) = (Request::LeaseGrant { ttl_ms }, Request::LeaseKeepAlive(7));
        [(grant, lease.clone()), (attach, put("a", 2).1), (renew, lease), get(None, 3, false)]
    };
    assert_eq!(violated(run(11)), None);
    assert_eq!(blamed(run(12)), (LEASES_LAST.to_owned(), 3));
}

#[test]
fn a_put_is_rejected_only_beyond_the_quota() {
    let run = |bytes: u64, outcome| {
        let put = PutRequest { key: "k".into(), value: vec![0; bytes as usize].into(), lease: 0 };
        violated([(Request::Put(put), answer(outcome))])
    };
    let (room, done, full) = (QUOTA - 259, Ok(Response::Put { revision: 2 }), Err(Rejection::QuotaExceeded(QUOTA)));
    assert_eq!((run(room, done.clone()), run(room + 1, full.clone())), (None, None));
    assert_eq!(run(room + 1, done).unwrap(), LINEARIZABLE);
    assert_eq!(run(room, full).unwrap(), LINEARIZABLE);
}

#[test]
fn a_pending_request_can_fill_the_store() {
    let large = Request::Put(PutRequest { key: "l".into(), value: vec![0; 600].into(), lease: 0 });
    let rejected = || (large.clone(), answer(Err(Rejection::QuotaExceeded(QUOTA))));
    let grant = || (Request::LeaseGrant { ttl_ms: 1 }, Completion::Pending);
    assert_eq!(violated([pending("a"), rejected()]), None);
    assert_eq!(violated([grant(), rejected(), (large.clone(), put("", 2).1)]), None);
    assert_eq!(violated([rejected(), grant()]).unwrap(), LINEARIZABLE);
}

#[test]
fn the_last_voter_stays_and_an_identifier_is_used_once() {
    let (done, rejected) = (|| answer(Ok(Response::Done)), || answer(Err(Rejection::Members(String::new()))));
    let add = |id, address: &str| Request::MemberAdd { id: NodeId(id), address: address.into(), is_learner: false };
    let after_removal =
        |request, completion| violated([(Request::MemberRemove(NodeId(0)), done()), (request, completion)]);
    for request in
        [Request::MemberRemove(NodeId(1)), add(0, "new:1"), add(2, "NODE1:1"), Request::MoveLeader(NodeId(2))]
    {
        assert_eq!(after_removal(request.clone(), rejected()), None);
        assert_eq!(after_removal(request, done()).unwrap(), LINEARIZABLE);
    }
    assert_eq!(after_removal(add(2, "node0:1"), done()), None);
    assert_eq!(after_removal(add(2, "node0:1"), rejected()).unwrap(), LINEARIZABLE);
}

#[test]
fn only_an_invalid_request_is_refused() {
    let delete = |key: &'static str, completion| violated([(Request::DeleteRange(KeyRange::key(key)), completion)]);
    assert_eq!(delete("", Completion::Invalid), None);
    assert_eq!(delete("k", Completion::Invalid).unwrap(), VALIDITY);
    assert_eq!(delete("", answer(Ok(Response::Done))).unwrap(), VALIDITY);
}

#[test]
fn a_lease_whose_identifier_is_used_again_has_its_own_time() {
    let run = |second_ms| {
        let grant = |ttl_ms| {
            (Request::LeaseGrantId { id: 7, ttl_ms }, answer(Ok(Response::Lease(LeaseResponse { id: 7, ttl_ms }))))
        };
        let list = (Request::LeaseList, answer(Ok(Response::LeaseList(Vec::new()))));
        violated([grant(1), grant(second_ms), list])
    };
    assert_eq!(run(11), None);
    assert_eq!(run(12).unwrap(), LEASES_LAST);
}

#[test]
fn an_identifier_is_taken_only_while_its_lease_exists() {
    let grant = || Request::LeaseGrantId { id: 7, ttl_ms: 1_000 };
    let granted = || answer(Ok(Response::Lease(LeaseResponse { id: 7, ttl_ms: 1_000 })));
    let taken = || (grant(), answer(Err(Rejection::LeaseExists(7))));
    assert_eq!(violated([(grant(), granted()), taken()]), None);
    assert_eq!(violated([(grant(), Completion::Pending), taken()]), None);
    assert_eq!(violated([taken()]).unwrap(), LINEARIZABLE);
    // The first lease must have ended before the store chooses its identifier.
    let automatic = (Request::LeaseGrant { ttl_ms: 1_000 }, granted());
    assert_eq!(violated([(grant(), granted()), automatic]).unwrap(), LEASES_LAST);
}

#[test]
fn a_nested_condition_sees_the_store_before_the_transaction() {
    let run = |succeeded| {
        let exists = Condition::new(KeyRange::prefix(""), CompareResult::Greater, CompareTarget::Version(0));
        let put = Op::Put(PutRequest { key: "k".into(), value: "a".into(), lease: 0 }.into());
        let ops = vec![put, Op::Txn(Transaction::new(vec![exists], Vec::new(), Vec::new()))];
        let (mut keys, [mut inner, mut outer]) = (KeysResult::default(), <[TransactionResult; 2]>::default());
        (keys.revision, inner.revision, inner.succeeded) = (2, 2, succeeded);
        (outer.revision, outer.succeeded, outer.results) = (2, true, vec![OpResult::Keys(keys), OpResult::Txn(inner)]);
        violated([(
            Request::Transact(Transaction::new(Vec::new(), ops, Vec::new())),
            answer(Ok(Response::Transact(outer))),
        )])
    };
    assert_eq!(run(false), None);
    assert_eq!(run(true).unwrap(), LINEARIZABLE);
}

#[test]
fn a_watch_has_the_key_before_each_change() {
    let run = |previous| {
        let request = WatchRequest { range: KeyRange::key("k"), start_revision: 3 };
        let response = WatchResponse { events: vec![Event::Put(kv("b", 3))], next_revision: 4 };
        let watch = (Request::WatchWithPrevious(request), answer(Ok(Response::WatchWithPrevious(response, previous))));
        violated([put("a", 2), put("b", 3), watch])
    };
    assert_eq!(run(vec![Some(kv("a", 2))]), None);
    for previous in [vec![], vec![None], vec![Some(kv("b", 3))], vec![Some(kv("a", 2)), None]] {
        assert_eq!(run(previous).unwrap(), WATCHES);
    }
}

#[test]
fn only_a_stale_list_may_have_an_earlier_url() {
    let run = |serializable, seen: &str| {
        let set =
            |url: &str| (Request::SetClientUrl { id: NodeId(0), url: Some(url.into()) }, answer(Ok(Response::Done)));
        let urls = answer(Ok(Response::ClientUrls([(NodeId(0), seen.to_owned())].into())));
        violated([set("http://a:1"), set("http://b:1"), (Request::ClientUrls { serializable }, urls)])
    };
    assert_eq!((run(false, "http://b:1"), run(true, "http://a:1")), (None, None));
    assert_eq!(run(false, "http://a:1").unwrap(), LINEARIZABLE);
    assert_eq!(run(true, "http://c:1").unwrap(), STALE_READS);
}

const QUOTA: u64 = 1_000;
