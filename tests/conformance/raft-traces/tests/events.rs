//! Traces in the format that any program can write: servers `a`, `b` and `c`.

use proofmark_conform::external_trace::{Input, TraceResult, Traces};
use proofmark_conform::outcome::ConformVerdict;
use proofmark_mapping_raft_traces::RaftTraces;
use proofmark_model_raft_rules::Configuration;
use proofmark_vocabulary::BitSet;
use serde_json::{Value, json};

/// Returns the evidence against a trace, if there is any.
fn evidence(events: &[Value]) -> Option<String> {
    let start = |node| json!({ "node": node, "action": "Start", "state": { "voters": ["a", "b", "c"] } });
    let lines: Vec<_> = ["a", "b", "c"].map(start).iter().chain(events).map(Value::to_string).collect();
    let TraceResult { found, is_at_start, .. } = RaftTraces.judge(&[Input::text("trace", &lines.join("\n"))]).unwrap();
    assert_eq!(found.verdict == ConformVerdict::Ok, found.divergence.is_none());
    let event = found.divergence.as_ref().and_then(|divergence| divergence.event.as_deref());
    assert_eq!(is_at_start, event.is_some_and(|event| event.contains(": Start")));
    found.divergence.map(|divergence| divergence.evidence)
}

fn request(from: &str, to: &str, term: u64, last: (u64, u64)) -> Value {
    json!({
        "type": "RequestVote", "from": from, "to": to, "term": term, "last_log_index": last.0, "last_log_term": last.1,
    })
}

fn vote(from: &str, to: &str, term: u64) -> Value {
    json!({ "type": "RequestVoteResponse", "from": from, "to": to, "term": term, "vote_granted": true })
}

/// A server whose log is empty stands for election and asks another one for its vote, which it gets.
fn voted(candidate: &str, voter: &str, term: u64) -> Vec<Value> {
    voted_with(candidate, voter, term, (0, 0))
}

fn voted_with(candidate: &str, voter: &str, term: u64, last: (u64, u64)) -> Vec<Value> {
    let asked = request(candidate, voter, term, last);
    vec![
        json!({ "node": candidate, "state": { "role": "candidate", "current_term": term }, "sent": [asked] }),
        json!({ "node": voter, "received": asked, "state": { "current_term": term, "voted_for": candidate } }),
    ]
}

/// `a` leads term 1 and has committed an entry, which all have. Only `a` and `b` know that it is committed.
fn committed() -> Vec<Value> {
    let append = |to: &str, entries: u64, commit: u64| {
        json!({
            "type": "AppendEntries", "from": "a", "to": to, "term": 1, "prev_log_index": 1 - entries,
            "prev_log_term": 1 - entries, "entries": entries, "leader_commit": commit,
        })
    };
    let answer = json!({
        "type": "AppendEntriesResponse", "from": "b", "to": "a", "term": 1, "success": true, "match_index": 1,
    });
    let mut events = voted("a", "b", 1);
    events.extend([
        json!({ "node": "b", "sent": [vote("b", "a", 1)] }),
        json!({ "node": "a", "received": vote("b", "a", 1), "state": { "role": "leader", "last_log_index": 1 } }),
        json!({ "node": "a", "sent": [append("b", 1, 0), append("c", 1, 0)] }),
        json!({ "node": "b", "received": append("b", 1, 0), "state": { "last_log_index": 1 }, "sent": [answer] }),
        json!({ "node": "c", "received": append("c", 1, 0), "state": { "current_term": 1, "last_log_index": 1 } }),
        json!({ "node": "a", "received": answer, "state": { "commit_index": 1 }, "sent": [append("b", 0, 1)] }),
        json!({ "node": "b", "received": append("b", 0, 1), "state": { "commit_index": 1 } }),
    ]);
    events
}

#[test]
fn a_crash_can_return_a_server_to_a_term_that_all_have_left() {
    let heartbeat = json!({
        "type": "AppendEntries", "from": "a", "to": "c", "term": 1, "prev_log_index": 1, "prev_log_term": 1,
        "entries": 0, "leader_commit": 1,
    });
    let mut events = committed();
    events.extend([json!({ "node": "a", "sent": [heartbeat] }), json!({ "node": "c", "action": "Sync" })]);
    events.extend(voted_with("b", "a", 2, (1, 1)));
    events.extend([
        json!({ "node": "c", "state": { "current_term": 2 } }),
        json!({ "node": "c", "action": "Start", "state": { "current_term": 1, "last_log_index": 1 } }),
        json!({ "node": "c", "received": heartbeat, "state": { "commit_index": 1 } }),
    ]);
    assert_eq!(evidence(&events), None);
}

#[test]
fn a_message_may_leave_when_its_term_is_over() {
    let mut events = voted("a", "b", 1);
    events.extend(voted("c", "b", 2));
    events.push(json!({ "node": "b", "sent": [vote("b", "a", 1)] }));
    assert_eq!(evidence(&events), None);
    // What it says must have been true.
    let mut events = committed();
    events.extend(voted_with("c", "b", 2, (1, 1)));
    let append = |entries: u64| {
        json!({
            "type": "AppendEntries", "from": "a", "to": "b", "term": 1, "prev_log_index": 0, "prev_log_term": 0,
            "entries": entries, "leader_commit": 1,
        })
    };
    events.push(json!({ "node": "a", "state": { "role": "follower", "current_term": 2 }, "sent": [append(1)] }));
    assert_eq!(evidence(&events), None);
    events.push(json!({ "node": "a", "sent": [append(2)] }));
    assert_eq!(evidence(&events).as_deref(), Some("last entry"));
}

#[test]
fn a_vote_waits_for_its_write() {
    let step = |action: &str, write: u64| json!({ "node": "b", "action": action, "state": { "write": write } });
    let sent = json!({ "node": "b", "sent": [vote("b", "a", 1)] });
    let mut events = vec![step("Write", 1)];
    events.extend(voted("a", "b", 1));
    events.extend([step("Write", 2), step("Sync", 1), sent.clone()]);
    assert_eq!(evidence(&events).as_deref(), Some("vote-synced"));
    let at = events.len() - 2;
    events[at] = step("Sync", 2);
    assert_eq!(evidence(&events), None);
}

#[test]
fn writes_survive_a_crash_if_they_were_synced() {
    let restart = |vote: &str| {
        let state = json!({ "current_term": 1, "voted_for": vote, "role": "follower" });
        json!({ "node": "b", "action": "Start", "state": state })
    };
    let step = |action: &str| json!({ "node": "b", "action": action, "state": { "write": 1 } });
    let with = |more: &[Value]| {
        let mut events = voted("a", "b", 1);
        events.extend_from_slice(more);
        evidence(&events)
    };
    // One that was not synced may survive.
    assert_eq!(with(&[step("Write"), restart("a")]), None);
    assert_eq!(with(&[step("Write"), step("Sync"), restart("a")]), None);
    assert_eq!(with(&[step("Write"), step("Sync"), restart("none")]).as_deref(), Some("voted_for"));
}

#[test]
fn a_server_may_crash_before_its_first_sync() {
    let write = json!({ "node": "b", "action": "Write", "state": { "write": 1 } });
    let restart = json!({ "node": "b", "action": "Start", "state": { "current_term": 1, "voted_for": "none" } });
    let forgets = json!({ "node": "b", "action": "Start", "state": { "current_term": 0, "voted_for": "none" } });
    let other_syncs = json!({ "node": "c", "action": "Sync" });
    let sends_vote = json!({ "node": "b", "sent": [vote("b", "a", 1)] });
    let with = |more: &[&Value]| {
        let mut events = voted("a", "b", 1);
        events.extend(more.iter().copied().cloned());
        evidence(&events)
    };
    assert_eq!(with(&[&other_syncs, &write, &forgets]), None);
    // A server that sends its vote without a `Sync` does not record syncs, so its writes count as durable.
    assert_eq!(with(&[&other_syncs, &write, &sends_vote]), None);
    assert_eq!(with(&[&other_syncs, &write, &sends_vote, &restart]).as_deref(), Some("voted_for"));
    // So do those of all servers if none records syncs.
    assert_eq!(with(&[&write, &restart]).as_deref(), Some("voted_for"));
}

#[test]
fn a_restart_may_show_its_log_as_a_list() {
    let with = |log: Value| {
        let mut events = committed();
        events.push(json!({ "node": "c", "action": "Start", "state": { "current_term": 1, "log": log } }));
        evidence(&events)
    };
    assert_eq!(with(json!([[1, 1]])), None);
    assert_eq!(with(json!([])).as_deref(), Some("last_log_index"));
}

#[test]
fn a_lost_term_is_found_after_old_terms_are_forgotten() {
    let stands = |term| json!({ "node": "a", "state": { "role": "candidate", "current_term": term } });
    let mut events: Vec<_> = (1..600).map(stands).collect();
    events.push(json!({ "node": "a", "action": "Start", "state": { "current_term": 0 } }));
    assert_eq!(evidence(&events).as_deref(), Some("current_term"));
}

#[test]
fn a_message_from_a_server_whose_events_have_ended_decides_nothing() {
    let receives = |from, to| json!({ "node": to, "received": request(from, to, 1, (0, 0)) });
    assert_eq!(evidence(&[receives("a", "b")]).as_deref(), Some("undecided"));
    assert_eq!(evidence(&[receives("a", "b"), receives("c", "a")]).as_deref(), Some("undecided"));
    assert_eq!(evidence(&[receives("a", "b"), receives("b", "a")]).as_deref(), Some("message-sent"));
}

#[test]
fn a_message_reaches_the_server_that_it_names() {
    let asked = request("a", "b", 1, (0, 0));
    let sent = json!({ "node": "a", "state": { "role": "candidate", "current_term": 1 }, "sent": [asked] });
    let events = [sent, json!({ "node": "c", "received": asked })];
    assert_eq!(evidence(&events).as_deref(), Some("message-addressed"));
    let forged = json!({ "node": "c", "sent": [request("a", "b", 1, (0, 0))] });
    assert_eq!(evidence(&[events[0].clone(), forged]).as_deref(), Some("message-from"));
}

/// Some implementations tell in votes what is committed. The paper has no such rule.
#[test]
fn a_candidate_learns_from_voters_what_is_committed() {
    let with = |commit: Value| {
        let asked = request("c", "b", 2, (1, 1));
        let mut refusal =
            json!({ "type": "RequestVoteResponse", "from": "b", "to": "c", "term": 2, "vote_granted": false });
        refusal["commit_index"] = commit;
        let mut events = committed();
        events.extend([
            json!({ "node": "c", "state": { "role": "candidate", "current_term": 2 }, "sent": [asked] }),
            json!({ "node": "b", "received": asked, "state": { "current_term": 2 }, "sent": [refusal] }),
            json!({ "node": "c", "received": refusal, "state": { "commit_index": 1 } }),
        ]);
        evidence(&events)
    };
    assert_eq!(with(1.into()), None);
    assert_eq!(with(0.into()).as_deref(), Some("commit-sent"));
    assert_eq!(with(2.into()).as_deref(), Some("commit_index"));
}

#[test]
fn members_can_change_in_two_steps() {
    let change = |latest: Value| json!({ "node": "a", "state": { "latest_voters": latest, "last_log_index": 2 } });
    let with = |latest: Value| {
        let mut events = committed();
        events.push(change(latest));
        evidence(&events)
    };
    assert_eq!(with(json!([["c"], ["a", "b", "c"]])), None);
    assert_eq!(with(json!(["c"])).as_deref(), Some("majorities-overlap"));
}

#[test]
fn members_can_change_in_one_step_unless_two_majorities_are_disjoint() {
    let sets: Vec<BitSet> = (1..64_usize).map(|bits| (0..6).filter(|node| bits >> node & 1 == 1).collect()).collect();
    let quorums = |configuration: Configuration| sets.iter().filter(move |set| configuration.is_quorum(set));
    for old in sets.iter().copied().map(Configuration::of) {
        for new in sets.iter().copied().map(Configuration::of) {
            let overlap = quorums(old).all(|one| quorums(new).all(|other| !one.intersection(other).is_empty()));
            assert_eq!(old.overlaps(&new), overlap, "{old:?} and {new:?}");
        }
    }
}

#[test]
fn an_acknowledgement_may_leave_after_a_write_that_also_replaces_its_entry() {
    let mut events = committed();
    let append = |from: &str, term: u64| {
        json!({
            "type": "AppendEntries", "from": from, "to": "c", "term": term, "prev_log_index": 1, "prev_log_term": 1,
            "entries": 1, "leader_commit": 1,
        })
    };
    let replicate = |from, term| {
        [json!({ "node": from, "sent": [append(from, term)] }), json!({ "node": "c", "received": append(from, term) })]
    };
    // `a` loses its second entry in a crash, so it can vote for `b`.
    let [sync_a, sync_c] = ["a", "c"].map(|node| json!({ "node": node, "action": "Sync" }));
    events.insert(4, sync_a.clone());
    events.extend(replicate("a", 1));
    events.push(json!({ "node": "a", "action": "Start", "state": { "last_log_index": 1 } }));
    events.extend(voted_with("b", "a", 2, (1, 1)));
    events.extend([sync_a, json!({ "node": "a", "sent": [vote("a", "b", 2)] })]);
    events.push(json!({ "node": "b", "received": vote("a", "b", 2), "state": { "role": "leader" } }));
    events.extend(replicate("b", 2));
    let acknowledge = |index: u64| {
        json!({ "node": "c", "sent": [{
            "type": "AppendEntriesResponse", "from": "c", "to": "a", "term": 1, "success": true, "match_index": index,
        }] })
    };
    let after = |last: [Value; 2]| evidence(&[&events[..], &last].concat());
    assert_eq!(after([sync_c.clone(), acknowledge(2)]), None);
    assert_eq!(after([sync_c.clone(), acknowledge(3)]).as_deref(), Some("entries-synced"));
    assert_eq!(after([acknowledge(2), sync_c]).as_deref(), Some("entries-synced"));
}

#[test]
fn a_gap_in_the_recording_decides_nothing() {
    let events = [json!({ "node": "a", "action": "gap" }), json!({ "node": "a", "state": { "role": "leader" } })];
    assert_eq!(evidence(&events).as_deref(), Some("undecided"));
    assert_ne!(evidence(&events[1..]).as_deref(), Some("undecided"));
}

#[test]
fn a_damaged_event_behind_a_divergence_is_an_error() {
    let text = [
        json!({ "node": "a", "action": "Start", "state": { "voters": ["a", "b"] } }),
        json!({ "node": "a", "state": { "role": "leader" } }),
        json!({ "node": "a", "state": { "comit_index": 0 } }),
    ];
    let text = text.map(|event| event.to_string()).join("\n");
    let error = RaftTraces.judge(&[Input::text("trace", &text)]).unwrap_err().to_string();
    assert!(error.starts_with("trace:3: no variable is named `comit_index`"), "{error}");
}

#[test]
fn a_long_log_of_tracing_shows_the_latest_events_before_a_divergence() {
    let logged = |fields: Value| json!({ "level": "INFO", "fields": fields, "target": "proofmark" }).to_string();
    let mut lines = vec!["listening".to_owned(), logged(json!({ "node": 1, "action": "Start", "voters": "[1, 2]" }))];
    lines.extend((0..1000).map(|write| logged(json!({ "node": 1, "action": "Write", "write": write }))));
    lines.extend([1, 0].map(|index| logged(json!({ "node": 1, "commit_index": index }))));
    let text = lines.join("\n");
    assert!(RaftTraces.recognises(&text));
    let followed = RaftTraces.judge(&[Input::text("log", &text)]).unwrap();
    assert_eq!(followed.before().last(), Some(&"node 1: Write, write = 999"));
    assert_eq!((followed.found.verdict, followed.found.steps), (ConformVerdict::Diverged, 1003));
    assert_eq!(followed.found.divergence.unwrap().at, "log:1003");
    assert_eq!(followed.skipped.unwrap().first, "log:1");
}

#[test]
fn an_acknowledgement_may_leave_after_its_leader_has_restarted_in_that_term() {
    let answer = |index: u64| {
        let answer = json!({
            "type": "AppendEntriesResponse", "from": "c", "to": "a", "term": 1, "success": true, "match_index": index,
        });
        json!({ "node": "c", "sent": [answer] })
    };
    let mut events = committed();
    events.insert(4, json!({ "node": "a", "action": "Sync" }));
    events.extend(voted_with("c", "a", 2, (1, 1)));
    // While `a` leads term 1, an acknowledgement of that term must be true.
    let (campaign, _) = events.split_at(events.len() - 1);
    assert_eq!(evidence(&[campaign, &[answer(2)]].concat()).as_deref(), Some("match_index"));
    events.extend([json!({ "node": "a", "action": "Start", "state": { "current_term": 1 } }), answer(1)]);
    assert_eq!(evidence(&events), None);
}

#[test]
fn a_vote_for_nobody_may_be_null() {
    let mut events = voted("a", "b", 1);
    events.push(json!({ "node": "c", "state": { "voted_for": null } }));
    assert_eq!(evidence(&events), None);
    events.push(json!({ "node": "b", "state": { "voted_for": null } }));
    assert_eq!(evidence(&events).as_deref(), Some("voted_for"));
}

#[test]
fn a_trace_without_syncs_has_that_assumption() {
    let assumed = |text: &str| RaftTraces.judge(&[Input::text("trace", text)]).unwrap().assumed();
    let start = json!({ "node": "a", "action": "Start", "state": { "voters": ["a"] } });
    let sync = json!({ "node": "a", "action": "Sync" });
    assert_eq!(assumed(&start.to_string()), ["assumed: writes are durable at once on servers that record no Sync (a)"]);
    assert!(assumed(&format!("{start}\n{sync}")).is_empty());
}
