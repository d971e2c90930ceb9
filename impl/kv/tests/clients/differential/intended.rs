//! The requests to which we answer otherwise than etcd, on purpose. The manual must list each of them.

use super::{Answer, Pair};
use crate::http::base64;
use crate::manual::page;
use crate::servers::has_etcd;
use serde_json::json;

/// Words of the manual, a path and a body, and a part of etcd's answer and of ours.
type Difference<'a> = (&'a str, &'a str, &'a str, &'a str, &'a str);

/// Each of these is sent to stores with the keys `a` = 3, `b` = 2 and `c` = 1.
#[rustfmt::skip]
const DIFFERENCES: &[Difference] = &[
    ("Old revisions in transactions", "kv/txn", r#"{"success":[{"request_range":{"key":"YQ==","revision":2}}]}"#,
        "200 ", "has been compacted"),
    ("A transaction that can write cannot name a revision", "kv/txn",
        r#"{"success":[{"request_range":{"key":"YQ==","revision":4}}],"failure":[{"request_put":{"key":"YQ=="}}]}"#,
        "200 ", "has been compacted"),
    ("Elections, alarms", "maintenance/alarm", "{}", "200 ", "501 "),
    ("unknown or repeated fields", "kv/range", r#"{"key":"YQ==","Limit":1}"#, "200 ", "400 "),
    ("unknown or repeated fields", "kv/range", r#"{"key":"YQ==","key":"Yg=="}"#, "200 ", "400 "),
    ("unknown numbers of enums", "kv/range", r#"{"key":"YQ==","sort_order":3}"#, "200 ", "400 "),
    ("text after the message", "kv/range", r#"{"key":"YQ=="} x"#, "200 ", "400 "),
    ("parameters in the URL", "kv/range?limit=1", r#"{"key":"YQ=="}"#, "200 ", "400 "),
    ("several requests in one operation", "kv/txn",
        r#"{"success":[{"request_range":{"key":"YQ=="},"request_txn":{}}]}"#, "200 ", "400 "),
    ("does not belong to its `target`", "kv/txn", r#"{"compare":[{"key":"YQ==","lease":1}]}"#, "200 ", "400 "),
    ("is sorted before the `limit` applies", "kv/range",
        r#"{"key":"YQ==","range_end":"AA==","sort_target":"VALUE","limit":1}"#, r#""key":"Yg==""#, r#""key":"Yw==""#),
    ("at most 3,650 days", "lease/grant", r#"{"TTL":9000000000}"#, "200 ", "too large lease TTL"),
    ("Errors in the JSON have other texts", "kv/put", "{", "unexpected EOF", "EOF while parsing"),
    ("Compaction", "kv/compaction", r#"{"revision":2}"#, "200 ", "501 "),
];

#[test]
fn the_intended_differences_exist_and_are_documented() {
    if !has_etcd() {
        return;
    }
    let mut pair = Pair::start(0);
    for (key, value) in [("a", "3"), ("b", "2"), ("c", "1")] {
        pair.send("kv/put", &json!({ "key": base64(key), "value": base64(value) }).to_string());
    }
    for &difference in DIFFERENCES {
        check(&mut pair, difference);
    }
    let long_key = json!({ "key": base64("k".repeat(20_000)) }).to_string();
    a_waiter_without_its_key_does_not_get_the_lock(&mut pair);
    check(&mut pair, ("16 KiB", "kv/put", &long_key, "200 ", "400 "));
    assert!(pair.differences.is_empty());
}

fn check(pair: &mut Pair, (words, path, body, etcd, ours): Difference) {
    expect(words, &pair.call_both(path, body).map(Answer::of), [etcd, ours]);
}

fn a_waiter_without_its_key_does_not_get_the_lock(pair: &mut Pair) {
    pair.send("lease/grant", r#"{"ID":1,"TTL":3600}"#);
    pair.send("lease/grant", r#"{"ID":2,"TTL":3600}"#);
    pair.send("lock/lock", r#"{"name":"bA==","lease":1}"#);
    let calls = pair.call_both("lock/lock", r#"{"name":"bA==","lease":2}"#);
    pair.await_next_revision();
    pair.send("lease/revoke", r#"{"ID":2}"#);
    pair.send("lease/revoke", r#"{"ID":1}"#);
    expect("whose key was deleted while it waited", &calls.map(Answer::of), ["200 ", "mutex: session is expired"]);
}

fn expect(words: &str, answers: &[Answer; 2], parts: [&str; 2]) {
    assert!(page("reference/http-api.md").replace("\n  ", " ").contains(words), "the manual lacks `{words}`");
    for (answer, part) in answers.iter().zip(parts) {
        assert!(answer.to_string().contains(part), "{words}: `{part}` is not in {answer}");
    }
}
