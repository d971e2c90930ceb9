//! Traces that have what servers store instead of the messages that they receive. A term belongs to the server that can
//! lead it, and the latest configuration is in force.

use proofmark_conform::external_trace::{Input, Traces};
use proofmark_mapping_raft_traces::RaftTraces;
use serde_json::{Value, json};

/// Returns the evidence against a trace of the servers `a`, `b` and `c`, if there is any.
fn evidence(events: &[Value]) -> Option<String> {
    let start = |node| json!({ "node": node, "action": "Start", "state": { "latest_voters": ["a", "b", "c"] } });
    let lines: Vec<_> = ["a", "b", "c"].map(start).iter().chain(events).map(Value::to_string).collect();
    let found = RaftTraces.judge(&[Input::text("trace", &lines.join("\n"))]).unwrap().found;
    found.divergence.map(|divergence| divergence.evidence)
}

fn store(node: &str, write: u64, mut state: Value) -> Value {
    state["write"] = write.into();
    json!({ "node": node, "action": "Store", "state": state })
}

fn sync(node: &str, write: u64) -> Value {
    json!({ "node": node, "action": "Sync", "state": { "write": write } })
}

/// Server `a` is elected by `b` and sends it an entry, which neither has synced yet.
fn sent() -> Vec<Value> {
    let term = json!([1, "a"]);
    let request =
        json!({ "type": "RequestVote", "from": "a", "to": "b", "term": term, "last_log_index": 0, "last_log_term": 0 });
    let vote = json!({ "type": "RequestVoteResponse", "from": "b", "to": "a", "term": term, "vote_granted": true });
    let append = json!({
        "type": "AppendEntries", "from": "a", "to": "b", "term": term, "prev_log_index": 0, "prev_log_term": 0,
        "entries": 1, "leader_commit": 0,
    });
    vec![
        store("a", 1, json!({ "current_term": term, "role": "candidate" })),
        sync("a", 1),
        json!({ "node": "a", "sent": [request] }),
        store("b", 1, json!({ "current_term": term, "supports": "a" })),
        sync("b", 1),
        json!({ "node": "b", "sent": [vote] }),
        json!({ "node": "a", "received": vote }),
        store("a", 2, json!({ "current_term": term, "role": "leader" })),
        sync("a", 2),
        store("a", 3, json!({ "role": "leader", "last_log_index": 1, "last_log_term": term })),
        json!({ "node": "a", "sent": [append] }),
        store("b", 2, json!({ "last_log_index": 1, "last_log_term": term })),
    ]
}

fn answer() -> Value {
    json!({
        "type": "AppendEntriesResponse", "from": "b", "to": "a", "term": [1, "a"], "success": true, "match_index": 1,
    })
}

#[test]
fn what_a_server_stores_needs_no_message() {
    let answered = [
        json!({ "node": "b", "sent": [answer()] }),
        json!({ "node": "a", "received": answer() }),
        sync("a", 3),
        json!({ "node": "a", "state": { "commit_index": 1 } }),
    ];
    let synced = [sent(), vec![sync("b", 2)], answered.to_vec()].concat();
    assert_eq!(evidence(&synced), None);
    let early = [sent(), answered.to_vec()].concat();
    assert_eq!(evidence(&early).as_deref(), Some("entries-synced"));
}

#[test]
fn a_leader_that_restarts_leads_on_only_with_all_that_it_has_sent() {
    let restart = |last: u64, in_term: Value| {
        let state = json!({ "current_term": [1, "a"], "last_log_index": last, "last_log_term": in_term });
        vec![
            json!({ "node": "a", "action": "Start", "state": state }),
            json!({ "node": "a", "state": { "role": "leader" } }),
        ]
    };
    assert_eq!(evidence(&[sent(), restart(1, json!([1, "a"]))].concat()), None);
    assert_eq!(evidence(&[sent(), restart(0, json!(0))].concat()).as_deref(), Some("has-led"));
}

#[test]
fn a_server_deletes_only_entries_that_its_leader_has_not() {
    let deleted = store("b", 3, json!({ "last_log_index": 0, "last_log_term": 0 }));
    assert_eq!(evidence(&[sent(), vec![deleted]].concat()).as_deref(), Some("entry-conflicts"));
}
