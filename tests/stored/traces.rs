//! Recorded traces. `steps` and `witnessed` show that every event was read and explained as before.

use super::{Directory, assert_fields};
use serde_json::json;

#[test]
fn a_trace_of_version_1_conforms() {
    let here = Directory::with(&["traces/f218c26/run.jsonl"]);
    let expected = json!({
        "system": "two-phase-commit", "verdict": "ok", "steps": 149, "unwitnessed": [],
        "witnessed": {
            "RMChooseToAbort": 7, "RMCrash": 25, "RMPrepare": 18, "RMRcvAbortMsg": 14, "RMRcvCommitMsg": 6,
            "RMRestart": 27, "TMAbort": 8, "TMCommit": 2, "TMEnd": 2, "TMRcvPrepared": 15,
        },
        "compared": { "down": 191, "rm_state": 128, "tm_prepared": 63, "tm_state": 63 },
    });
    assert_fields(&here.run("conform --trace run.jsonl", 0), &expected);
    assert_fields(&here.run("replay run.jsonl", 0), &expected);
}

#[test]
fn a_trace_of_a_planted_bug_diverges_at_the_same_event() {
    let here = Directory::with(&["traces/f92a1dbb/heuristic-decision.jsonl"]);
    let result = here.run("conform --trace heuristic-decision.jsonl", 30);
    assert_fields(&result, &json!({ "system": "two-phase-commit", "verdict": "diverged", "steps": 166 }));
    let expected = json!({
        "property": "the model allows every event", "evidence": "rm_state", "at": "line 58", "events": 57,
        "event": "at node 1 the timer fires: Inquire(0.1.3)",
    });
    assert_fields(&result["divergence"], &expected);
}

#[test]
fn a_trace_of_version_2_conforms() {
    let expected = json!({
        "system": "paxos", "verdict": "ok", "steps": 1543, "unwitnessed": [],
        "witnessed": {
            "Accept": 31, "Answer": 435, "BecomeLeader": 5, "BeginRead": 10, "Choose": 31, "Confirm": 8, "Crash": 5,
            "Heartbeat": 337, "Learn": 28, "Prepare": 7, "Promise": 10, "Propose": 25, "ProposeStop": 1, "Restart": 9,
            "Restore": 1, "SaveChosen": 49, "ServeRead": 9, "StepDown": 2, "Sync": 57, "Trim": 15,
        },
    });
    assert_fields(&Directory::with(&["traces/23e537b/paxos.jsonl"]).run("conform --trace paxos.jsonl", 0), &expected);
}

#[test]
fn traces_of_version_3_conform() {
    let here = Directory::with(&["traces/23e537b/commit.jsonl", "traces/23e537b/election.jsonl"]);
    let witnessed = json!({ "RMPrepare": 2, "RMRcvCommitMsg": 1, "TMCommit": 1, "TMRcvPrepared": 2 });
    let expected = json!({ "verdict": "ok", "steps": 6, "witnessed": witnessed });
    assert_fields(&here.run("trace two-phase-commit commit.jsonl", 0), &expected);

    let expected = json!({
        "verdict": "ok", "steps": 5,
        "witnessed": { "BecomeLeader": 1, "CountVote": 1, "Timeout": 1, "Vote": 1 },
        "compared": { "current_term": 2, "role": 2, "voted_for": 2, "voters": 2 },
    });
    assert_fields(&here.run("trace raft election.jsonl --accept assumption:syncs", 0), &expected);
}

#[test]
fn a_shrunk_trace_diverges_at_its_last_event() {
    let result = Directory::with(&["traces/23e537b/shrunk.jsonl"]).run("trace two-phase-commit shrunk.jsonl", 30);
    assert_fields(&result, &json!({ "verdict": "diverged", "steps": 2, "witnessed": { "RMRcvCommitMsg": 1 } }));
    let expected = json!({ "at": "shrunk.jsonl:3", "event": "node shop: receives commit, rm_state[1] = aborted" });
    assert_fields(&result["divergence"], &expected);
}
