use crate::invariants::{self, Invariant};
use crate::objects::{self, Model};
use crate::transactions::{self, Consistency, Workload};
use crate::{CheckResult, Limits, RecordedHistory, Validity};
use std::fmt::Write as _;

/// Checks operations such as `ok write 1; fail read nil`, each of a process of its own.
fn check(model: &str, operations: &str) -> CheckResult {
    let mut log = String::new();
    for (process, operation) in operations.split_terminator("; ").enumerate() {
        let (outcome, call) = operation.split_once(' ').unwrap();
        let (function, value) = call.split_once(' ').unwrap();
        writeln!(log, "{process} :invoke :{function} {value}\n{process} :{outcome} :{function} {value}").unwrap();
    }
    let history = RecordedHistory::parse(&log).unwrap();
    let limits = Limits::default();
    let of_objects = Model::ALL.iter().filter(|it| it.name() == model);
    let of_objects = of_objects.map(|&it| objects::check(&history, it, &objects::Options::default(), &limits));
    let of_invariants = Invariant::ALL.iter().filter(|it| it.name() == model);
    let of_invariants =
        of_invariants.map(|&it| invariants::check(&history, it, &invariants::Options::default(), &limits));
    let of_transactions = Workload::ALL.into_iter().filter(|it| it.name() == model);
    let of_transactions = of_transactions.map(|it| {
        transactions::check(&history, it, Consistency::default(), &transactions::Options::default(), &limits)
    });
    of_objects.chain(of_invariants).chain(of_transactions).next().unwrap().unwrap()
}

/// Each model with a history that has just enough, and histories that lack something.
const CASES: &[(&str, &str, &[&str])] = &[
    (
        "register",
        "info write 1; ok read 1",
        &["ok write 4; fail read nil", "info write 1; ok read nil", "ok write nil; ok read nil"],
    ),
    ("cas-register", "ok write 1; ok cas [1 2]", &["ok write 1; fail cas [2 3]"]),
    ("multi-register", "ok txn [[w x 1]]; ok txn [[r x 1]]", &["ok txn [[w x 1]]", "ok txn [[r x nil]]"]),
    ("kv", "ok append a; ok get a", &["ok put a", "fail put a; ok get nil"]),
    ("mutex", "ok acquire nil; ok release nil; ok acquire nil", &["ok acquire nil; ok release nil; fail acquire nil"]),
    ("fenced-lock", "ok acquire {client 1, fence 1}; ok release {client 1}; ok acquire 2", &["ok acquire 1"]),
    ("queue", "ok enqueue 1; ok dequeue 1", &["ok dequeue nil; ok enqueue 1"]),
    (
        "list-append",
        "ok txn [[append 1 2]]; ok txn [[r 1 [2]]]",
        &["ok txn [[append 1 2]]", "fail txn [[append 1 2]]; ok txn [[r 1 []]]"],
    ),
    (
        "rw-register",
        "info txn [[w 1 2]]; ok txn [[r 1 2]]",
        &["ok txn [[w 1 2]]", "info txn [[w 1 2]]; ok txn [[r 1 nil]]"],
    ),
    ("set", "ok add 1; ok read [1]", &["ok add 1", "fail add 5; info add 6; ok read []"]),
    ("set-full", "info add 1; ok read [1]", &["fail add 5; info add 6; ok read #{}"]),
    ("counter", "ok add 1; ok read 1", &["ok add 1; fail read nil", "info add 1; ok read 0"]),
    (
        "bank",
        "ok read {0 2, 1 0}; ok transfer nil; ok read {0 1, 1 1}",
        &[
            "ok read {0 2}; ok transfer nil; ok read {0 2}",
            "fail transfer nil; ok read {0 2}",
            "ok transfer nil; ok read {0 2}",
        ],
    ),
    ("unique-ids", "ok generate 1; ok generate 2", &["ok generate 1; info generate nil"]),
    ("long-fork", "ok write [[w 1 1]]; ok read [[r 1 1]]", &["ok write [[w 1 1]]; ok read [[r 1 nil]]"]),
];

#[test]
fn each_model_needs_its_observations() {
    // These need final reads or offsets, so the tests of `invariants` have their vacuous histories.
    let others =
        [Invariant::TotalQueue, Invariant::Kafka, Invariant::Broadcast, Invariant::GCounter, Invariant::PnCounter];
    assert_eq!(CASES.len() + others.len(), Model::ALL.len() + Invariant::ALL.len() + Workload::ALL.len());
    for &(model, enough, lacking) in CASES {
        assert_eq!(check(model, enough), CheckResult::valid(), "{model}");
        for operations in lacking.iter().chain(&[""]) {
            assert!(check(model, operations).is_vacuous(), "{model}: {operations}");
        }
    }
}

#[test]
fn a_history_that_shows_little_is_valid_with_a_note() {
    for (model, operations, note) in [
        ("register", format!("{}ok write 1; ok read 1", "fail write 2; ".repeat(19)), "Only 2 of 21 operations"),
        ("register", "ok read nil; ok write 1".to_owned(), "No read saw any write"),
        ("counter", "ok add 1".to_owned(), "The history has no `read`"),
        ("bank", "ok read {0 1}; ok read {0 1}".to_owned(), "The history has no `transfer`"),
    ] {
        let result = check(model, &operations);
        assert!(result.validity() == Validity::Valid && result.notes[0].starts_with(note), "{result:?}");
    }
}
