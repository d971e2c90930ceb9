//! Runs that break one rule, each beside the most similar run that does not.

use super::writer::Writer;
use super::{judge, own_folder, read, text_of};
use proofmark_conform::outcome::ConformVerdict;
use serde_json::json;

/// Returns a run in which server 2 is the leader of three, and has committed entry 4 with server 1.
fn cluster() -> Writer {
    let mut trace = Writer::default();
    (1..=3).for_each(|server| trace.start(server, 3));
    trace.elect(2, &[1, 3]);
    trace.replicate(2, 1, (3, 1), true);
    trace
}

/// Returns a run in which the leader has committed the proposal to add voters, as entry 5.
fn proposed(voters: &[usize]) -> Writer {
    let mut trace = cluster();
    trace.propose_voters(2, voters);
    trace.replicate(2, 1, (4, 2), true);
    trace
}

/// Returns a run in which a fourth server joins, and applies all changes from the start of the log.
fn grown() -> Writer {
    let mut trace = proposed(&[4]);
    trace.apply(2, &[1, 2, 3, 4]);
    trace.start(4, 0);
    trace.replicate(2, 4, (0, 0), false);
    (1..=4).for_each(|voters| trace.apply(4, &[1, 2, 3, 4][..voters]));
    trace
}

fn ready(trace: &mut Writer, server: usize) {
    trace.event("Ready", server, &json!({}));
}

#[track_caller]
fn assert_conforms(trace: &Writer) {
    let found = judge(&[text_of(&trace.events)]);
    assert_eq!(found.verdict, ConformVerdict::Ok, "{:?}", found.divergence);
}

/// Asserts that a run breaks a rule at its last event with this name.
#[track_caller]
fn assert_breaks(trace: &Writer, rule: &str, name: &str) {
    let line = trace.events.iter().rposition(|line| line["event"]["name"] == name).unwrap() + 1;
    let found = judge(&[text_of(&trace.events)]);
    let divergence = found.divergence.expect("the run diverges");
    let expected = (ConformVerdict::Diverged, rule, format!("0:{line}"));
    assert_eq!((found.verdict, divergence.evidence.as_str(), divergence.at.clone()), expected, "{divergence:?}");
}

#[test]
fn the_model_takes_each_election_and_change() {
    let found = judge(&[text_of(&grown().events)]);
    assert_eq!(found.verdict, ConformVerdict::Ok, "{:?}", found.divergence);
    assert_eq!((found.witnessed["BecomeLeader"], found.witnessed["ChangeConfiguration"]), (1, 1));
}

#[test]
fn an_altered_value_is_noticed_at_its_event_or_the_next() {
    let events = grown().events;
    for (at, alteration) in (0..events.len()).flat_map(|at| (0..5).map(move |alteration| (at, alteration))) {
        let mut altered = events.clone();
        let state = &mut altered[at]["event"]["state"];
        let number = |field: &str| state[field].as_u64().unwrap();
        match alteration {
            0 => state["term"] = (number("term") + 1).into(),
            1 if number("term") > 0 => state["term"] = (number("term") - 1).into(),
            2 => state["commit"] = (number("commit") + 1).into(),
            3 if number("commit") > 0 => state["commit"] = (number("commit") - 1).into(),
            4 => state["vote"] = if state["vote"] == "3" { "1" } else { "3" }.into(),
            _ => continue,
        }
        let found = judge(&[text_of(&altered)]);
        // A server can start with any term and vote, and enter a term by a message that is not traced.
        let is_inferred = events[at]["event"]["name"] == "BecomeFollower";
        let next = (at + 1..events.len()).find(|&next| events[next]["event"]["nid"] == events[at]["event"]["nid"]);
        let mut places = [at].into_iter().chain(next.filter(|_| is_inferred)).map(|at| format!("0:{}", at + 1));
        let divergence = found.divergence.unwrap_or_default();
        let is_noticed = found.verdict == ConformVerdict::Diverged && places.any(|place| place == divergence.at);
        assert!(is_noticed, "{alteration}: {}: {divergence:?}", altered[at]);
    }
}

#[test]
fn a_trace_without_the_start_of_a_server_is_incomplete() {
    let found = judge(&[text_of(&cluster().events[3..])]);
    assert_eq!(found.verdict, ConformVerdict::Incomplete, "{:?}", found.divergence);
}

#[test]
fn a_message_must_have_been_sent() {
    let mut trace = cluster();
    let request = trace.events.iter_mut().rfind(|line| line["event"]["name"] == "ReceiveRequestVoteRequest").unwrap();
    request["event"]["msg"]["index"] = 9.into();
    assert_breaks(&trace, "message-sent", "ReceiveRequestVoteRequest");
}

#[test]
fn a_crash_may_lose_entries_only_if_their_acknowledgement_is_lost_too() {
    let run = |received_before: bool, received_after: bool| {
        let mut trace = cluster();
        let answer = trace.deliver(2, 3, (3, 1));
        ready(&mut trace, 3);
        if received_before {
            trace.acknowledge(2, &answer, false);
        }
        trace.restart(3, 3);
        if received_after {
            trace.acknowledge(2, &answer, false);
        }
        trace
    };
    assert_conforms(&run(false, false));
    assert_breaks(&run(true, false), "durable", "BecomeFollower");
    assert_breaks(&run(false, true), "durable", "ReceiveAppendEntriesResponse");
}

#[test]
fn a_crash_must_not_lose_a_vote_that_was_counted() {
    let mut trace = cluster();
    trace.servers[3].vote = 0;
    trace.restart(3, 3);
    assert_breaks(&trace, "durable", "BecomeFollower");
}

#[test]
fn a_joint_configuration_commits_only_with_a_majority_of_the_new_voters() {
    let run = |new_voter_has_it: bool| {
        let mut trace = proposed(&[4, 5]);
        trace.apply_joint(2, &[1, 2, 3, 4, 5], &[1, 2, 3]);
        // The entry that leaves the joint configuration has no event.
        trace.append(2);
        if new_voter_has_it {
            trace.start(4, 0);
            trace.replicate(2, 4, (0, 0), false);
        }
        trace.replicate(2, 1, (5, 2), true);
        trace
    };
    let mut trace = run(true);
    trace.apply(2, &[1, 2, 3, 4, 5]);
    ready(&mut trace, 2);
    assert_conforms(&trace);
    assert_breaks(&run(false), "stored-by-quorum", "Commit");
}

#[test]
fn a_joint_configuration_commits_only_with_a_majority_of_the_old_voters() {
    let mut trace = proposed(&[4, 5]);
    trace.apply_joint(2, &[1, 2, 3, 4, 5], &[1, 2, 3]);
    trace.append(2);
    for server in [4, 5] {
        trace.start(server, 0);
        trace.replicate(2, server, (0, 0), server == 5);
    }
    assert_breaks(&trace, "stored-by-quorum", "Commit");
}

#[test]
fn two_voters_change_only_through_a_joint_configuration() {
    let mut trace = proposed(&[4, 5]);
    trace.apply(2, &[1, 2, 3, 4, 5]);
    ready(&mut trace, 2);
    assert_breaks(&trace, "majorities-overlap", "Ready");
}

#[test]
fn a_change_must_be_proposed_and_committed() {
    let mut trace = proposed(&[4]);
    trace.apply(2, &[1, 2, 3, 5]);
    assert_breaks(&trace, "configuration", "ApplyConfChange");

    // Server 1 has the entry, and does not know that it is committed.
    let mut trace = proposed(&[4]);
    trace.apply(1, &[1, 2, 3, 4]);
    assert_breaks(&trace, "configuration", "ApplyConfChange");
}

#[test]
fn of_two_pending_changes_only_one_may_take_effect() {
    let mut trace = cluster();
    trace.propose_voters(2, &[4]);
    trace.propose_voters(2, &[5]);
    trace.replicate(2, 1, (4, 2), true);
    trace.apply(2, &[1, 2, 3, 4]);
    ready(&mut trace, 2);
    assert_conforms(&trace);
    trace.apply(2, &[1, 2, 3, 4, 5]);
    ready(&mut trace, 2);
    assert_breaks(&trace, "nothing-pending", "Ready");
}

#[test]
fn a_candidate_has_applied_each_change_that_was_not_cancelled() {
    let run = |is_cancelled: bool| {
        let mut trace = proposed(&[4]);
        trace.apply(2, &[1, 2, 3, 4][..if is_cancelled { 3 } else { 4 }]);
        trace.replicate(2, 3, (3, 1), false);
        trace.elect(3, &[]);
        trace
    };
    assert_conforms(&run(true));
    assert_breaks(&run(false), "configuration-applied", "BecomeCandidate");
}

#[test]
fn a_change_that_one_server_has_cancelled_takes_effect_nowhere() {
    let mut trace = proposed(&[4]);
    trace.replicate(2, 3, (3, 1), false);
    trace.elect(3, &[]);
    trace.apply(2, &[1, 2, 3, 4]);
    assert_breaks(&trace, "configuration", "ApplyConfChange");
}

/// With asynchronous storage writes, a server can win an election before its own term is on its disk.
#[test]
fn a_server_must_not_lead_a_term_again_without_the_entries_that_it_has_sent() {
    let run = |has_proposed: bool| {
        let mut trace = Writer::default();
        (1..=3).for_each(|server| trace.start(server, 3));
        ready(&mut trace, 2);
        trace.has_slow_disk = true;
        let before = (trace.servers[2].clone(), trace.events.len());
        trace.elect(2, &[1, 3]);
        let of_leader = trace.events[before.1..].iter().filter(|line| line["event"]["nid"] == "2");
        let election: Vec<_> = of_leader.take_while(|line| line["event"]["name"] != "Replicate").cloned().collect();
        if has_proposed {
            trace.event("Replicate", 2, &json!({}));
            trace.append(2);
        }
        ready(&mut trace, 2);
        trace.servers[2] = before.0;
        trace.restart(2, 3);
        trace.events.extend(election);
        trace
    };
    assert_conforms(&run(false));
    assert_breaks(&run(true), "has-led", "BecomeLeader");
}

#[test]
fn the_library_with_asynchronous_writes_can_lead_a_term_twice() {
    let found = judge(&[read(&own_folder().join("defect-leads-twice.ndjson"))]);
    assert_eq!((found.verdict, found.divergence.unwrap().evidence.as_str()), (ConformVerdict::Diverged, "has-led"));
}

#[test]
fn a_message_of_a_forgotten_term_is_incomplete() {
    let mut trace = Writer::default();
    (1..=3).for_each(|server| trace.start(server, 3));
    trace.elect(2, &[1]);
    trace.replicate(2, 1, (3, 1), true);
    // Server 3 gets these entries only after many further terms.
    let sent = trace.events.len() + 1;
    trace.deliver(2, 3, (3, 1));
    let delayed = trace.events.split_off(sent);
    let after = |terms: usize| {
        let mut later = trace.clone();
        for (leader, follower) in [(1, 2), (2, 1)].into_iter().cycle().take(terms) {
            let previous = (later.servers[leader].log, later.servers[leader].term);
            later.elect(leader, &[follower]);
            later.replicate(leader, follower, previous, true);
        }
        later.events.extend(delayed.iter().cloned());
        judge(&[text_of(&later.events)])
    };
    assert_eq!(after(250).verdict, ConformVerdict::Ok);
    let found = after(270);
    assert_eq!(found.verdict, ConformVerdict::Incomplete);
    assert!(found.divergence.unwrap().explanation.unwrap().contains("older than the 256 terms"));
}
