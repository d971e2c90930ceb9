//! Counterexamples of our models and of linked code: as they are saved, in a corpus, and as ITF.

use super::{Directory, assert_fields, data, name, read_json};
use proofmark::registry;
use proofmark_harness::corpus::{self, PinnedResult};
use proofmark_harness::replay::{self, Replay};
use proofmark_registry::itf;
use serde_json::json;
use std::fs;

/// Each file, with today's name of its property and the exit code of `replay`.
const SAVED: &[(&str, &str, i32)] = &[
    ("counterexamples/f218c26/two-phase-commit-fd2ec8f7b3.json", "AC1 agreement", 12),
    // Its commit reported a violation by mistake. No participant is prepared, so none is blocked.
    ("counterexamples/f218c26/two-phase-commit-f360f00905.json", "non-blocking", 0),
    ("counterexamples/65fabde5/lock-table-84ea856ba7.json", "waiter 1 is granted, times out or is cancelled", 13),
    ("counterexamples/65fabde5/naive-lock-ad4335e6de.json", "a crashed holder's lock is freed", 13),
    ("counterexamples/65fabde5/two-phase-commit-d5b352cc04.json", "AC5 termination", 13),
    ("counterexamples/f92a1dbb/two-phase-commit-33cb299462.json", "AC4 non-triviality", 13),
    ("counterexamples/f92a1dbb/lock-table-bb4b5c8c2e.json", "sequencers increase between conflicting grants", 12),
    ("counterexamples/f92a1dbb/lock-table.cluster-7b1a5ef22e.json", "a deadlocked owner detects the deadlock", 12),
    ("counterexamples/f92a1dbb/two-phase-commit.cluster-0e3de918ee.json", "the history is linearizable", 12),
    ("corpus/f218c26/two-phase-commit.cluster-97ce9929aa.json", "the model allows every event", 30),
    ("corpus/23e537b/multi-paxos-4123a2be7f.json", "higher ballots propose the chosen value", 12),
    ("corpus/65fabde5/two-phase-commit-59d711b970.json", "AC2 stability", 12),
];

const ITF: &[(&str, &str, i32)] = &[
    ("itf/23e537b/multi-paxos-4123a2be7f.itf.json", "higher ballots propose the chosen value", 12),
    ("itf/65fabde5/two-phase-commit-113c6548f1.itf.json", "AC4 non-triviality", 13),
    ("itf/f92a1dbb/lock-table.cluster-7b1a5ef22e.itf.json", "a deadlocked owner detects the deadlock", 12),
];

#[test]
fn a_saved_counterexample_loads_whole() {
    let registry = registry();
    for &(file, property, _) in SAVED {
        let (saved, _) = replay::load(&registry, &data(file)).unwrap();
        let mut expected = read_json(&data(file));
        expected["property"] = json!(property);
        assert_eq!(json!(saved), expected, "{file}");
    }
}

#[test]
fn an_itf_file_loads_whole() {
    let registry = registry();
    for &(file, property, _) in ITF {
        let (saved, _) = replay::load(&registry, &data(file)).unwrap();
        let mut expected = read_json(&data(file));
        expected["#meta"]["property"] = json!(property);
        expected["#meta"]["description"] = json!(format!("`{property}` of {} fails", saved.model));
        assert_eq!(itf::trace(&saved), expected, "{file}");
    }
}

/// `replay` also accepts a file whose states have changed, if its actions still lead to the violation.
#[test]
fn each_state_is_still_the_models() {
    let registry = registry();
    for &(file, _, code) in SAVED.iter().chain(ITF) {
        let (saved, case) = replay::load(&registry, &data(file)).unwrap();
        match case.subject.replay(&saved) {
            Replay::Reproduced(_) if code != 0 => {}
            Replay::Harmless(_) if code == 0 => {}
            other => panic!("{file}: {other:?}"),
        }
    }
}

#[test]
fn states_lose_the_field_that_the_code_has_lost() {
    let file = data("counterexamples/f92a1dbb/distributed-transactions.cluster-4ece839b0f.json");
    assert!(fs::read_to_string(&file).unwrap().contains("uses_version_4"));

    let registry = registry();
    let (saved, case) = replay::load(&registry, &file).unwrap();
    assert_eq!(saved.steps.len(), read_json(&file)["steps"].as_array().unwrap().len());
    let replayed = case.subject.replay(&saved);
    assert!(matches!(replayed, Replay::Reproduced(_)), "{replayed:?}");
    assert_eq!(corpus::judge(&registry, &file).unwrap(), PinnedResult::Holds);
}

#[test]
fn replay_reports_the_violation() {
    for &(file, property, code) in SAVED.iter().chain(ITF) {
        let stored = read_json(&data(file));
        let stored = stored.get("#meta").unwrap_or(&stored);
        let expected = json!({
            "model": stored["model"], "bound": stored["bound"], "mutant": stored["mutant"], "kind": stored["kind"],
            "property": property, "verdict": if code == 0 { "harmless" } else { "reproduced" }, "step": null,
        });
        assert_fields(&Directory::with(&[file]).run(&format!("replay {}", name(file)), code), &expected);
    }
}

#[test]
fn a_counterexample_with_a_planted_bug_catches_it_and_passes_without_it() {
    let registry = registry();
    for &(file, ..) in SAVED.iter().filter(|(file, ..)| !read_json(&data(file))["mutant"].is_null()) {
        assert_eq!(corpus::judge(&registry, &data(file)).unwrap(), PinnedResult::Holds, "{file}");
    }
}

/// The ID is a hash that covers the property's name, which has changed for this file.
#[test]
fn a_stored_counterexample_keeps_its_id() {
    let id = "lock-table-84ea856ba7";
    let here = Directory::with(&[]);
    let store = here.join(".proofmark/counterexamples");
    fs::create_dir_all(&store).unwrap();
    fs::copy(data(&format!("counterexamples/65fabde5/{id}.json")), store.join(format!("{id}.json"))).unwrap();

    assert_eq!(here.run(&format!("replay {id}"), 13)["verdict"], "reproduced");

    here.run(&format!("pin {id}"), 0);
    assert_eq!(here.run(&format!("replay corpus/{id}.json"), 13)["verdict"], "reproduced");

    here.run(&format!("explore --at {id} --export pages"), 0);
    assert!(here.join(format!("pages/{id}.html")).is_file());
}
