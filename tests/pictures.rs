//! Checks the pictures of our models, and the constants with which the explorer opens them.

use crate::behaviours::{scripts, stepped};
use proofmark_harness::explore::{StateId, Walk};
use proofmark_harness::registry::Case;
use rayon::prelude::*;
use serde_json::{Value, json};

/// The models that have a picture of their own.
const DRAWN: &[&str] = &[
    "raft",
    "raft-rules",
    "single-decree-paxos",
    "paxos",
    "multi-paxos",
    "two-phase-commit",
    "two-phase-resources",
    "distributed-transactions",
    "serializable-transactions",
    "paxos-commit",
    "lock-table",
    "naive-lock",
    "lease-lock",
    "lock-service",
    "sharding",
    "failover",
];

/// The specifications that have a picture. They need no constants for stepping.
const SPECIFICATIONS: &[&str] = &["consensus", "voting", "transaction-commit", "mutual-exclusion"];

/// The first note in the last state of a script. The other scripts end without a note.
const ENDINGS: &[(&str, &str)] = &[
    (
        "distributed-transactions-in-doubt",
        "The coordinator is down and has sent no decision on transaction 0. That blocks participants 0 and 1.",
    ),
    ("etcd-confchange-unapplied-campaign", "Term 2 has had more than one leader: servers 1 and 2."),
    ("failover-fenced", "The resource has served a client whose sequencer was not above that of the previous holder."),
    ("lease-lock-paused", "The resource has served client 0 (grant 1) after client 1 (grant 2)."),
    ("lease-lock-redlock-jump", "Clients 0 and 1 hold the lock at once, each with a lease that is valid by its clock."),
    ("lock-service-late-request", "The resource has served an earlier holder of the lock after a later one."),
    ("lock-table-deadlock", "Deadlock: owners 0, 1 and 2 wait in a cycle."),
    ("naive-lock-failover", "Clients 0 and 1 hold the lock at once."),
    ("paxos-duel", "More than one value is chosen for slot 0: command 1 and command 2."),
    ("raft-figure-8", "Server 4 leads term 4, but lacks the committed entry 1 of term 1."),
    ("raft-rules-figure-8", "Servers 0 and 2 have both committed index 1, but not the same entry."),
    ("raft-single-server-change-2015", "Server 0 leads term 3, but lacks the committed entry 1 of term 2."),
    ("single-decree-paxos-duel", "More than one value is chosen: values 0 and 1."),
    ("two-phase-commit-blocked", "The coordinator is down and has sent no decision. That blocks participants 0 and 1."),
];

/// Mutants of models that have few scripts or none, each with a part of the first note at its nearest violation.
const VIOLATIONS: &[(&str, &str, &str)] = &[
    ("consensus", "drop-nothing-chosen", "More than one value is chosen: values 0 and 1."),
    ("voting", "drop-same-value", "has votes for values 0 and 1."),
    ("transaction-commit", "drop-can-commit", "without a yes from participant"),
    ("mutual-exclusion", "drop-compatible", "Clients 0 and 1 hold the lock at once, in conflicting modes."),
    ("paxos-commit", "presumes-abort", "although no majority rules out the other value in an earlier ballot."),
    ("two-phase-resources", "drop-commit-durable", "was announced as committed, but a crash would lose that"),
    ("distributed-transactions", "recovery-forgets-locks", "Transaction 0 is prepared, but holds no lock at"),
    ("serializable-transactions", "drop-unlocked", "No serial order of the requests"),
    ("failover", "tells-before-the-log", "but the log has no such decision."),
];

/// Parts of the notes that a correct protocol can have.
const NOTICES: &[&str] = &["Deadlock", "That blocks", "No majority of the acceptors is up", "is paused"];

/// Number of states of a random walk.
const STEPS: u64 = 40;

#[test]
fn the_last_picture_of_a_story_says_what_went_wrong() {
    for file in scripts() {
        let name = file.file_stem().unwrap().to_str().unwrap();
        let picture = last_picture(&file);
        let expected = ENDINGS.iter().find(|(script, _)| *script == name).map(|(_, note)| *note);
        assert_eq!(picture["notes"][0].as_str(), expected, "{name}");
        assert_eq!(has_highlight(&picture), expected.is_some(), "{name}");
    }
}

#[test]
fn the_picture_of_figure_8_has_the_logs_of_the_paper() {
    let picture = last_picture(scripts().iter().find(|file| file.ends_with("raft-figure-8.behaviour")).unwrap());
    let terms: Vec<_> = (0..5).map(|server| picture["rows"][server]["cells"][0]["colour"].as_str()).collect();
    assert_eq!(terms, [Some("1"), Some("1"), Some("1"), None, Some("2")]);
    assert_eq!(picture["processes"][0]["down"], true);
    assert_eq!(picture["processes"][4]["role"], "leader");
}

#[test]
fn the_picture_of_a_violation_says_what_went_wrong() {
    let registry = proofmark::registry();
    VIOLATIONS.par_iter().for_each(|&(model, mutant, expected)| {
        let case = registry.find(model).unwrap().case(None, &[], Some(mutant)).unwrap();
        let mut walk = case.subject.walk();

        // States are numbered as they are reached, so this search is breadth-first.
        let mut state = walk.initial()[0];
        while walk.broken(state).is_empty() {
            walk.edges(state);
            state += 1;
        }

        let picture = json!(walk.picture(state));
        assert!(picture["notes"][0].as_str().is_some_and(|note| note.contains(expected)), "{model}: {picture}");
        assert!(has_highlight(&picture), "{model}: {picture}");
    });
}

#[test]
fn pictures_are_well_formed_and_agree_with_the_invariants() {
    let registry = proofmark::registry();
    DRAWN.par_iter().chain(SPECIFICATIONS).for_each(|model| {
        let entry = registry.find(model).unwrap();
        check_random_walk(&entry.case(None, &entry.stepping(), None).unwrap());
        for bound in &entry.bounds {
            check_random_walk(&entry.case(Some(bound.name), &[], None).unwrap());
        }
        for mutant in &entry.mutants {
            check_random_walk(&entry.case(None, &[], Some(mutant.name)).unwrap());
        }
    });
}

#[test]
fn the_constants_for_stepping_are_valid() {
    for entry in proofmark::registry().models() {
        let stepping = entry.stepping();
        assert!(!stepping.is_empty() || !DRAWN.contains(&entry.name), "{}", entry.name);
        if let Err(error) = entry.case(None, &stepping, None) {
            panic!("{}: {error}", entry.name);
        }
    }
}

/// Returns null for a model without a picture.
fn last_picture(script: &std::path::Path) -> Value {
    let replayed = stepped(script);
    let (case, outcome) = replayed.main_run();
    let mut walk = case.subject.walk();
    let mut state = walk.initial()[0];
    for action in outcome.steps.iter().filter_map(|step| step.action.as_ref()) {
        let edges = walk.edges(state);
        state = edges.iter().find(|&&edge| walk.action(state, edge).0 == *action).unwrap().to().unwrap();
    }
    json!(walk.picture(state))
}

fn check_random_walk(case: &Case) {
    let mut walk = case.subject.walk();
    let mut state = walk.initial()[0];
    for step in 0..STEPS {
        check_picture(case, &walk, state);

        // The fingerprint serves as a random number.
        let next: Vec<_> = walk.edges(state).iter().filter_map(|edge| edge.to()).filter(|&to| to != state).collect();
        state = match walk.fingerprint(state).wrapping_add(step).checked_rem(next.len() as u64) {
            Some(choice) => next[choice as usize],
            None => walk.initial()[0],
        };
    }
}

fn check_picture(case: &Case, walk: &Walk, state: StateId) {
    let picture = json!(walk.picture(state));
    let place = || format!("{} at {} with {:?}: {picture}", case.model, case.bound.name, case.mutant);

    let processes = walk.processes().len();
    assert!(list(&picture["processes"]).len() <= processes, "{}", place());
    for arrow in list(&picture["arrows"]) {
        assert!(["from", "to"].iter().all(|end| arrow[end].as_u64().unwrap() < processes as u64), "{}", place());
    }
    for table in list(&picture["tables"]) {
        let columns = list(&table["columns"]).len();
        assert!(list(&table["rows"]).iter().all(|row| list(&row["cells"]).len() == columns), "{}", place());
    }

    let notes = list(&picture["notes"]);
    let broken = walk.broken(state);
    if notes.is_empty() {
        assert!(broken.is_empty(), "no note explains {broken:?} in {}", place());
        assert!(!has_highlight(&picture), "no note explains a highlight in {}", place());
    }

    if case.mutant.is_none() && case.bound.expected.is_empty() {
        let is_notice = |note: &Value| NOTICES.iter().any(|notice| note.as_str().unwrap().contains(notice));
        assert!(broken.is_empty() && notes.iter().all(is_notice), "a correct model is blamed in {}", place());
    }
}

fn has_highlight(part: &Value) -> bool {
    match part {
        Value::Array(items) => items.iter().any(has_highlight),
        Value::Object(fields) => part["highlighted"] == true || fields.values().any(has_highlight),
        _ => false,
    }
}

fn list(value: &Value) -> &[Value] {
    value.as_array().unwrap()
}
