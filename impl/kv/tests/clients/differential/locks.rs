//! A lock with a holder and a waiter.

use super::{Answer, Generator, Pair};
use crate::http::base64;
use serde_json::json;

/// Takes a lock, lets another lease wait for it, and ends the wait in one of the possible ways.
pub(super) fn contend(pair: &mut Pair, random: &mut Generator) {
    let (holder, waiter) = (random.lease(), random.lease());
    // A lock without a lease gets one with an ID that the store chooses.
    if holder == 0 {
        return;
    }
    let lock = |lease: i64| json!({ "name": base64("lock"), "lease": lease }).to_string();
    let lease = |lease: i64| json!({ "ID": lease }).to_string();
    let grant = |lease: i64| json!({ "ID": lease, "TTL": 3600 }).to_string();
    pair.send("kv/deleterange", &json!({ "key": base64("lock/"), "range_end": base64("lock0") }).to_string());
    if !random.one_in(4) {
        pair.send("lease/grant", &grant(holder));
    }
    let held = pair.send("lock/lock", &lock(holder));
    if held.status != 200 || waiter == 0 {
        return;
    }
    if waiter == holder {
        pair.send("lock/lock", &lock(holder));
        return;
    }
    pair.send("lease/grant", &grant(waiter));
    let calls = pair.call_both("lock/lock", &lock(waiter));
    pair.await_next_revision();
    let unlock = json!({ "key": held.first()["key"] }).to_string();
    match random.below(3) {
        0 => {
            drop(calls);
            return pair.await_next_revision();
        }
        1 => pair.send("lease/revoke", &lease(holder)),
        _ => pair.send("lock/unlock", &unlock),
    };
    let [expected, ours] = calls.map(Answer::of);
    pair.compare("lock/lock", &format!("{}, after a wait", lock(waiter)), expected, ours);
}
