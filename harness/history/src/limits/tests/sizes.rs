//! Checks histories of two sizes under a cap on memory.

use crate::invariants::{self, Invariant};
use crate::objects::{self, Model};
use crate::transactions::{self, Consistency, Workload};
use crate::{CheckResult, Limits, RecordedHistory, Validity};
use proofmark_test_support::with_address_space;
use std::fmt::Write as _;

#[test]
fn steps_memory_and_reports_grow_with_the_history() {
    // That is too little for a state for each operation. glibc would reserve 128 MiB for the arena of each thread.
    with_address_space(200_000, &[("MALLOC_ARENA_MAX", "1")], assert_linear_costs);
}

fn assert_linear_costs() {
    let models = Model::ALL.iter().copied().map(Checker::Object);
    let invariants = Invariant::ALL.iter().copied().map(Checker::Invariant);
    for checker in models.chain(invariants).chain(Workload::ALL.map(Checker::Transactions)) {
        for expected in [Validity::Valid, Validity::Violated] {
            let [usual, large] = [ROUNDS, 10 * ROUNDS].map(|rounds| checker.cost(rounds, expected));
            let case = format!("{checker:?}, {expected:?}: {usual:?}, {large:?}");
            assert!(large.steps <= 30 * usual.steps && large.report <= 2 * usual.report, "{case}");
        }
    }
}

#[test]
fn the_notes_about_many_keys_are_combined() {
    let notes = |invariant, calls: &[Call]| {
        let history = RecordedHistory::parse(&(0..30).map(|key| text_of(calls, key)).collect::<String>()).unwrap();
        Checker::Invariant(invariant).check(&history, &Limits::default()).notes
    };
    let repeat = [call("enqueue", 1, 1), call("drain", "nil", "[1 1]")];
    assert_eq!(notes(Invariant::TotalQueue, &repeat), ["Deliveries that repeat a value, which the queue may do: 30."]);
    let accounts = [call("read", "nil", "{0 0}"), call("read", "nil", "{1 0}")];
    assert_eq!(notes(Invariant::Bank, &accounts).iter().filter(|note| note.contains("different")).count(), 1);
}

#[derive(Clone, Copy, Debug)]
enum Checker {
    Object(Model),
    Invariant(Invariant),
    Transactions(Workload),
}

#[derive(Debug)]
struct Cost {
    steps: u64,
    /// Number of bytes in the explanations and the notes.
    report: usize,
}

/// A function with its argument and its result.
type Call = (&'static str, String, String);

impl Checker {
    /// Checks a history that is correct, or wrong throughout its second half.
    fn cost(self, rounds: usize, expected: Validity) -> Cost {
        let correct = if expected == Validity::Valid { rounds } else { rounds / 2 };
        let mut calls: Vec<_> = (1..=rounds).flat_map(|round| self.round(round, round <= correct)).collect();
        calls.extend(self.ending(correct));
        let limits = Limits::default();
        let history = RecordedHistory::parse(&text_of(&calls, 0)).unwrap();
        let result = self.check(&history, &limits);
        assert_eq!(result.validity(), expected, "{self:?}, {rounds} rounds: {result:?}");

        let sentences = result.anomalies.iter().flat_map(|anomaly| &anomaly.sentences).map(|sentence| &sentence.text);
        Cost { steps: limits.steps(), report: sentences.chain(&result.notes).map(String::len).sum() }
    }

    fn check(self, history: &RecordedHistory, limits: &Limits) -> CheckResult {
        let result = match self {
            Self::Object(model) => objects::check(history, model, &objects::Options::default(), limits),
            Self::Invariant(invariant) => {
                let options = invariants::Options { linearizable: true, ..invariants::Options::default() };
                invariants::check(history, invariant, &options, limits)
            }
            Self::Transactions(workload) => {
                let level = Consistency::StrictSerializable;
                transactions::check(history, workload, level, &transactions::Options::default(), limits)
            }
        };
        result.unwrap()
    }

    /// Returns an update and a read. The state grows with each round, if the model allows that.
    fn round(self, round: usize, is_correct: bool) -> Vec<Call> {
        let update = |function, value: &dyn ToString| call(function, value.to_string(), value.to_string());
        let transaction = |steps: String| update("txn", &format!("[{steps}]"));
        let seen = if is_correct { round } else { round / 2 };
        let stored = if is_correct { round.to_string() } else { "nil".to_owned() };
        match self {
            Self::Object(Model::Register) => vec![update("write", &round), call("read", "nil", seen)],
            Self::Object(Model::CasRegister) => {
                vec![update("write", &(round % 5)), call("read", "nil", (round + 2 * usize::from(!is_correct)) % 5)]
            }
            Self::Object(Model::MultiRegister) | Self::Transactions(Workload::RwRegister) => {
                vec![transaction(format!("[w {round} {round}]")), transaction(format!("[r {seen} {stored}]"))]
            }
            Self::Object(Model::Kv) => {
                let piece = |round: usize| format!("v{round}-");
                let string: String = ((seen - seen % 4).max(1)..=seen).map(piece).collect();
                vec![
                    update(if round.is_multiple_of(4) { "put" } else { "append" }, &piece(round)),
                    call("get", "nil", string),
                ]
            }
            Self::Object(Model::Mutex | Model::FencedLock) => {
                let token = format!("{{:client 1, :fence {round}}}");
                vec![call("acquire", "nil", &token), update(if is_correct { "release" } else { "acquire" }, &token)]
            }
            Self::Object(Model::Queue) => {
                let first = if is_correct { round } else { 2 * round };
                vec![
                    update("enqueue", &(2 * round - 1)),
                    update("enqueue", &(2 * round)),
                    call("dequeue", "nil", first),
                ]
            }
            Self::Invariant(Invariant::Set | Invariant::SetFull) => vec![update("add", &round)],
            Self::Invariant(Invariant::Broadcast) => vec![update("broadcast", &round)],
            Self::Invariant(Invariant::Counter | Invariant::GCounter | Invariant::PnCounter) => {
                vec![update("add", &1), call("read", "nil :final? true", format!("{seen} :final? true"))]
            }
            Self::Invariant(Invariant::Bank) => {
                let balances = format!("{{0 {}, 1 {seen}}}", 1_000_000 - round);
                vec![update("transfer", &"{:from 0, :to 1, :amount 1}"), call("read", "nil", balances)]
            }
            Self::Invariant(Invariant::UniqueIds) => vec![call("generate", "nil", seen)],
            Self::Invariant(Invariant::LongFork) => {
                let write = |key: String| update("write", &format!("[[w {key} {round}]]"));
                let read = |x: &str, y| call("read", "nil", format!("[[r {round} {x}] [r -{round} {y}]]"));
                let both = read(&stored, round.to_string());
                vec![write(round.to_string()), read(&round.to_string(), "nil".into()), write(format!("-{round}")), both]
            }
            Self::Invariant(Invariant::TotalQueue) => vec![update("enqueue", &round)],
            Self::Invariant(Invariant::Kafka) => vec![
                call("send", format!("[[send 1 {round}]]"), format!("[[send 1 [{round} {round}]]]")),
                call("poll", "[[poll]]", format!("[[poll {{1 [[{round} {seen}]]}}]]")),
            ],
            Self::Transactions(Workload::ListAppend) => {
                let list = if is_correct { "[1]" } else { "[]" };
                vec![transaction(format!("[append {round} 1]")), transaction(format!("[r {seen} {list}]"))]
            }
        }
    }

    /// Returns the operations after the last round, which see the updates of some rounds.
    fn ending(self, rounds: usize) -> Vec<Call> {
        let elements = format!("{:?}", (1..=rounds).collect::<Vec<_>>());
        let read = match self {
            Self::Invariant(Invariant::Set | Invariant::SetFull | Invariant::Broadcast) => {
                call("read", "nil :final true", elements)
            }
            Self::Invariant(Invariant::TotalQueue) => call("drain", "nil", elements),
            _ => return Vec::new(),
        };
        vec![read]
    }
}

fn call(function: &'static str, input: impl std::fmt::Display, output: impl std::fmt::Display) -> Call {
    (function, input.to_string(), output.to_string())
}

/// Returns the events of some calls on a key. Every other call overlaps the next one, unless that is the last.
fn text_of(calls: &[Call], key: usize) -> String {
    let mut text = String::new();
    let (last, others) = calls.split_last().unwrap();
    for group in others.chunks(2).chain([std::slice::from_ref(last)]) {
        for kind in ["invoke", "ok"] {
            for (process, (function, input, output)) in group.iter().enumerate() {
                let value = if kind == "ok" { output } else { input };
                writeln!(text, "{{:process {process} :type :{kind} :f :{function} :key {key} :value {value}}}")
                    .unwrap();
            }
        }
    }
    text
}

/// Number of rounds in a history of the usual size.
const ROUNDS: usize = 300;
