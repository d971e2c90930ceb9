//! The checks report the anomalies that they are meant for.

use super::*;
use crate::recording::Completion;
use crate::shards::encode;
use proofmark_impl::kv::{
    Compare, CompareResult, CompareTarget, DeleteRangeResponse, Event, KeyRange, KeyValue, PutRequest, RangeResponse,
    RequestOp, Response, ResponseOp, TxnRequest, TxnResponse, WatchRequest, WatchResponse,
};
use std::sync::Arc;
use std::time::Duration;

/// A request and its answer, with the seconds of both.
type Call = (u64, u64, Request, Response);

/// Returns the violated property of a history, with the observation.
fn verdict(calls: &[Call]) -> Option<(String, String)> {
    let mut recording = Recording::default();
    for (client, (invoked, answered, request, response)) in calls.iter().cloned().enumerate() {
        let index = recording.invoke(client, request, Duration::from_secs(invoked));
        recording.operations[index].completion = Completion::Answered(Duration::from_secs(answered), Ok(response));
    }
    check(&recording, None).unwrap().divergence.map(|found| (found.evidence, found.event.unwrap()))
}

/// Returns a transaction that writes one key, if another is missing.
fn write(times: (u64, u64), family: Family, (number, value): (i64, i64), missing: i64, succeeded: bool) -> Call {
    let compare = Compare { key: family.key(missing), result: CompareResult::Equal, target: CompareTarget::Version(0) };
    let put = RequestOp::Put(PutRequest { key: family.key(number), value: encode(&[value]), lease: 0 });
    let request = TxnRequest { compare: vec![compare], success: vec![put], failure: Vec::new() };
    let responses = if succeeded { vec![ResponseOp::Put] } else { Vec::new() };
    (times.0, times.1, Request::Txn(request), Response::Txn(TxnResponse { revision: 0, succeeded, responses }))
}

/// Returns a read of all keys that finds these numbers and values of a family.
fn read_all(times: (u64, u64), family: Family, found: &[(i64, i64)]) -> Call {
    let kv = |&(number, value)| KeyValue { key: family.key(number), value: encode(&[value]), ..KeyValue::default() };
    let response = RangeResponse { kvs: found.iter().map(kv).map(Arc::new).collect(), ..RangeResponse::default() };
    (times.0, times.1, Request::Range(KeyRange::prefix("").into()), Response::Range(response))
}

#[test]
fn write_skew_through_compared_keys_is_a_violation() {
    for family in [Family::Lists, Family::Registers] {
        let first = write((0, 1), family, (0, 1), 1, true);
        let skewed =
            [first.clone(), write((0, 1), family, (1, 2), 0, true), read_all((2, 3), family, &[(0, 1), (1, 2)])];
        assert_eq!(verdict(&skewed).unwrap().0, property(family));
        let serial = [first, write((0, 1), family, (1, 2), 0, false), read_all((2, 3), family, &[(0, 1)])];
        assert_eq!(verdict(&serial), None);
    }
}

#[test]
fn a_range_must_have_each_key_that_was_created_before_it_began() {
    for family in [Family::Lists, Family::Registers] {
        let (create, later) = (write((0, 2), family, (0, 1), 0, true), read_all((4, 5), family, &[(0, 1)]));
        assert_eq!(verdict(&[create.clone(), read_all((1, 3), family, &[]), later.clone()]), None);
        assert_eq!(verdict(&[create, read_all((2, 3), family, &[]), later]).unwrap().0, property(family));
    }
}

#[test]
fn the_write_of_a_false_comparison_must_not_be_seen() {
    let calls = [write((0, 1), Family::Lists, (0, 1), 0, false), read_all((2, 3), Family::Lists, &[(0, 1)])];
    let (property, observed) = verdict(&calls).unwrap();
    assert!(property == LISTS && observed.starts_with("G1a"), "{observed}");
}

#[test]
fn an_answer_that_is_not_full_must_have_all_keys() {
    let (invoked, answered, request, _) = read_all((0, 1), Family::Lists, &[]);
    let response = Response::Range(RangeResponse { more: true, ..RangeResponse::default() });
    assert_eq!(verdict(&[(invoked, answered, request, response)]).unwrap().0, ANSWERS);
}

#[test]
fn a_watch_must_have_each_change_that_a_read_has_seen_and_no_other() {
    let family = Family::Registers;
    let kv = |value| {
        let (key, value) = (family.key(0), encode(&[value]));
        Arc::new(KeyValue { key, value, create_revision: 2, mod_revision: 2, version: 1, ..KeyValue::default() })
    };
    let after_watching = |events: &[i64]| {
        let found = Response::Range(RangeResponse { kvs: vec![kv(1)], ..RangeResponse::default() });
        let read = (2, 3, Request::Range(KeyRange::key(family.key(0)).into()), found);
        let request = Request::Watch(WatchRequest { range: KeyRange::key(family.key(0)), start_revision: 1 });
        let events = events.iter().map(|&value| Event::Put(kv(value))).collect();
        let watch = (4, 5, request, Response::Watch(WatchResponse { events, next_revision: 3 }));
        verdict(&[write((0, 1), family, (0, 1), 0, true), read, watch]).map(|(property, _)| property)
    };
    assert_eq!(after_watching(&[1]), None);
    for events in [&[][..], &[2], &[1, 1]] {
        assert_eq!(after_watching(events).unwrap(), WATCHES);
    }
}

#[test]
fn half_a_transfer_is_a_violation() {
    assert_eq!(verdict(&[read_all((0, 1), Family::Accounts, &[(0, 15), (3, 25)])]), None);
    assert_eq!(verdict(&[read_all((0, 1), Family::Accounts, &[(0, 15)])]).unwrap().0, ACCOUNTS);
}

#[test]
fn a_deletion_must_count_and_remove_its_keys() {
    let family = Family::Registers;
    let after_deleting = |deleted, found: &[_]| {
        let response = Response::DeleteRange(DeleteRangeResponse { revision: 0, deleted });
        let delete = (2, 3, Request::DeleteRange(family.range(0..2)), response);
        verdict(&[write((0, 1), family, (0, 1), 0, true), delete, read_all((4, 5), family, found)]).map(|it| it.0)
    };
    assert_eq!(after_deleting(1, &[]), None);
    assert_eq!(after_deleting(1, &[(0, 1)]).unwrap(), REGISTERS);
    assert_eq!(after_deleting(0, &[]).unwrap(), REGISTERS);
    assert_eq!(after_deleting(3, &[]).unwrap(), ANSWERS);
}
