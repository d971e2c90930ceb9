//! Tests the checker with histories from the literature, against brute force, and with a simulated database.

mod brute_force;
mod causal;
mod database;
mod levels;

use super::Consistency::{ReadCommitted, Serializable, SnapshotIsolation, StrictSerializable};
use super::Workload::{ListAppend, RwRegister};
use super::survey::Survey;
use super::table::{Status, Table};
use super::*;
use crate::{Anomaly as Finding, Value};
use database::{Bug, Setup, Step, Transaction};
use std::collections::BTreeSet;

/// Parses transactions such as `rx=1,2 wy=3`, separated by `|` if they overlap and by `;` if they do not. A transaction
/// may start with `fail` or `info`. Those that have the word `same` belong to one process.
fn parse(text: &str) -> Table {
    let mut history = Table::default();
    let transactions = text.split(';').zip(0..).flat_map(|(group, time)| group.split('|').map(move |one| (one, time)));
    for ((transaction, time), line) in transactions.zip(1..) {
        let status = match transaction.split_whitespace().next() {
            Some("fail") => Status::Failed,
            Some("info") => Status::Unknown,
            _ => Status::Committed,
        };
        let process = if transaction.contains("same") { 0 } else { line as Id };
        let mut steps = history.add(line, process, status, time..=time);
        for (access, values) in transaction.split_whitespace().filter_map(|step| step.split_once('=')) {
            let mut values = values.split_terminator(',').map(|value| value.parse::<Value>().unwrap());
            match access.split_at(1) {
                ("r", key) => steps.read(&key.into(), values),
                (_, key) => steps.write(&key.into(), &values.next().unwrap()),
            }
        }
    }
    history
}

fn survey(table: &Table, workload: Workload, level: Consistency, options: &Options) -> Survey {
    let survey = survey::run(Task { table, workload, options, must_stop: &|| false }, level).unwrap();
    assert!(survey.is_decided);
    survey
}

fn check_text(text: &str, workload: Workload, level: Consistency) -> Vec<Finding> {
    survey(&parse(text), workload, level, &Options::default()).anomalies
}

fn check_run(transactions: &[Transaction], workload: Workload, level: Consistency) -> Vec<Finding> {
    survey(&table_of(transactions), workload, level, &Options::default()).anomalies
}

fn table_of(transactions: &[Transaction]) -> Table {
    // Values of both kinds of ID.
    let value = |&number: &usize| Value::from(i64::try_from(number).unwrap() * [1, -1, 1 << 31][number % 3]);
    let mut history = Table::default();
    for (transaction, line) in transactions.iter().zip(1..) {
        let times = transaction.invoked as u64..=transaction.completed as u64;
        let mut steps = history.add(line, transaction.process as Id, transaction.outcome, times);
        for step in &transaction.steps {
            match step {
                Step::Read(key, values) => steps.read(&value(key), values.iter().map(value)),
                Step::Write(key, written) => steps.write(&value(key), &value(written)),
            }
        }
    }
    history
}

fn names(findings: &[Finding]) -> Vec<String> {
    findings.iter().map(|finding| finding.name.clone()).collect()
}

#[test]
fn failed_and_unanswered_transactions_cause_no_false_alarm() {
    for text in ["", "info wx=1 ; rx= ; rx=1", "info wx=1 ; rx=", "fail wx=1 ; wx=1 ; rx=1", "fail rx=7 | info rx=8"] {
        for workload in [ListAppend, RwRegister] {
            assert_eq!(check_text(text, workload, StrictSerializable), [], "{text}");
        }
    }
}

#[test]
fn each_edge_has_a_reason() {
    let reasons = |text, workload| {
        let found = check_text(text, workload, StrictSerializable).remove(0);
        found.cycle.into_iter().map(|edge| edge.reason).collect::<Vec<_>>()
    };
    assert_eq!(
        reasons("wx=1 | wx=2 wy=3 | rx=1 ry=3 | rx=1,2", ListAppend),
        [
            "T3 read key x up to 1, and T2 appended 2 next, as the read of T4 shows.",
            "T2 appended 3 to key y, and T3 read that."
        ]
    );
    assert_eq!(
        reasons("wx=1 ; wx=2 ; rx=1", RwRegister),
        [
            "T3 read key x as 1, and T2 wrote 2 later. Writing 2 before 1 would close the cycle T2 -ww-> T1 -rt-> T2.",
            "T2 completed before T3 was invoked."
        ]
    );
}

#[test]
fn each_edge_names_the_steps_that_form_it() {
    let steps = |text, workload, level| {
        let cycle = check_text(text, workload, level).remove(0).cycle;
        let mut edges: Vec<_> = cycle.iter().map(|edge| (edge.kind, edge.from_step, edge.to_step)).collect();
        edges.sort_unstable();
        edges
    };
    assert_eq!(
        steps("wy=1 wx=1 wx=2 ; rz= rx=2 | wz=9 ; ra= rz=", RwRegister, StrictSerializable),
        [("rt", None, None), ("rw", Some(1), Some(0))]
    );
    // Only the second read of x has the other transaction's appends.
    assert_eq!(
        steps("wx=1 wx=2 wy=4 | rx= wy=3 rx=1,2 | ry=3,4", ListAppend, ReadCommitted),
        [("wr", Some(1), Some(2)), ("ww", Some(1), Some(2))]
    );
}

#[test]
fn a_repeated_write_or_an_unknown_step_is_refused_with_its_line() {
    for (step, problem) in [("[:w 1 2]", "2 was already written to key 1 by T1"), ("[:append 1 3]", "[w KEY VALUE]")] {
        let line = |process, step| format!("{{:process {process}, :type :invoke, :value [{step}]}}\n");
        let history = RecordedHistory::parse(&(line(0, "[:w 1 2]") + &line(1, step))).unwrap();
        let error =
            check(&history, RwRegister, Serializable, &Options::default(), &Limits::default()).unwrap_err().to_string();
        assert!(error.contains("line 2") && error.contains(problem), "{error}");
    }
}

#[test]
fn a_commit_must_have_the_writes_of_its_invocation() {
    for (committed, is_refused) in [("", true), ("[:w 1 3]", true), ("[:w 2 2] [:w 1 2]", false)] {
        let history = RecordedHistory::parse(&format!("0 :invoke :txn [[:w 1 2]]\n0 :ok :txn [{committed}]")).unwrap();
        let checked = check(&history, RwRegister, Serializable, &Options::default(), &Limits::default());
        assert_eq!(checked.is_err_and(|error| error.to_string().contains("other writes")), is_refused, "{committed}");
    }
}

#[test]
fn a_check_that_is_stopped_at_any_point_is_never_valid() {
    for (text, level) in [
        ("wx=1 ; wx=2 ; rx=1", StrictSerializable),
        ("wx=1 ; rx=", StrictSerializable),
        ("wx=1 wy=1 | rx=1 ry=", Consistency::ReadAtomic),
        ("same wx=1 ; same rx=", Consistency::Causal),
    ] {
        let verdicts = (0..20).map(|allowed| {
            let calls = std::cell::Cell::new(0);
            let must_stop = &|| calls.replace(calls.get() + 1) >= allowed;
            let task = Task { table: &parse(text), workload: RwRegister, options: &Options::default(), must_stop };
            let survey = survey::run(task, level).unwrap();
            assert!(survey.is_decided != survey.anomalies.is_empty() && survey.satisfied.is_empty());
            survey.is_decided
        });
        assert!(matches!(verdicts.collect::<Vec<_>>()[..], [false, .., true]));
    }
}

#[test]
fn agrees_with_brute_force() {
    let bugs = [None, Some(Bug::ReadsAnyVersion), Some(Bug::SkipsConflictCheck), Some(Bug::LosesWrites)];
    let bugs = [&bugs[..], &bugs, &[Some(Bug::PublishesEachWrite), Some(Bug::HidesOwnWrites), Some(Bug::WritesTwice)]];
    let bugs = bugs.concat();
    let mut seen = BTreeSet::new();
    for seed in 0..if proofmark_test_support::is_deep() { 300_000 } else { 2_000 } {
        let workload = [ListAppend, RwRegister][seed % 2];
        let mut random = database::Random(seed as u64);
        let level = Consistency::ALL[random.below(Consistency::ALL.len())];
        let bug = bugs[random.below(bugs.len())];
        let [transactions, clients, keys] = [3 + random.below(4), 1 + random.below(3), 1 + random.below(3)];
        let history = database::run(Setup { workload, level, bug, transactions, clients, keys }, seed as u64);
        let table = table_of(&history);
        let mut options = Options::default();
        options.linearizable_keys = random.below(4) == 0;
        let mut valid = Vec::new();
        // Real time says nothing certain about the order of dirty reads.
        for &level in &Consistency::ALL[usize::from(options.linearizable_keys)..] {
            let found = survey(&table, workload, level, &options).anomalies;
            let expected = brute_force::is_valid(&history, workload, level, options.linearizable_keys);
            assert_eq!(found.is_empty(), expected, "seed {seed}, {level:?}, {options:?}: {found:#?} {history:?}");
            for finding in &found {
                assert_is_simple_cycle(finding);
            }
            seen.extend(names(&found));
            let implied = Consistency::ALL[1..].iter().filter(|&&other| other != level && level.implies(other));
            assert!(!expected || implied.into_iter().all(|other| valid.contains(other)), "seed {seed}, {level:?}");
            valid.extend(expected.then_some(level));
        }
    }
    assert!(seen.len() >= 18, "{seen:?}");
}

fn assert_is_simple_cycle(finding: &Finding) {
    let mut pairs = finding.cycle.iter().zip(finding.cycle.iter().cycle().skip(1));
    assert!(pairs.all(|(edge, next)| edge.to == next.from && edge.from != edge.to), "{finding:?}");
    let members: BTreeSet<_> = finding.cycle.iter().map(|edge| edge.from).collect();
    assert!(members.len() == finding.cycle.len() && members.iter().all(|id| finding.operations.contains(id)));

    for edge in &finding.cycle {
        let has_steps = !["rt", "po"].contains(&edge.kind);
        assert_eq!([edge.from_step.is_some(), edge.to_step.is_some()], [has_steps; 2], "{finding:?}");
    }
}

/// Encodes formulas as histories, so that the search must guess and backtrack, which simulated runs rarely need.
///
/// Each variable is a register with two writers, and each of those has a reader. A clause is a cycle that exists only
/// if all its literals are false.
#[test]
fn decides_histories_that_encode_formulas() {
    let variables = 6;
    let mut random = database::Random(1);
    let mut satisfiable = 0;
    for _ in 0..30 {
        let mut clause = || {
            let first = random.below(variables);
            let chosen = [first, first + 1 + random.below(2), first + 3 + random.below(3)];
            chosen.map(|variable| 2 * (variable % variables) + random.below(2))
        };
        let clauses: Vec<_> = (0..30).map(|_| clause()).collect();
        let is_true = |literal: usize, values: usize| values >> (literal / 2) & 1 == literal % 2;
        let satisfies = |values| clauses.iter().all(|clause| clause.iter().any(|&literal| is_true(literal, values)));
        let expected = (0..1 << variables).any(satisfies);
        assert_eq!(check_run(&encode(variables, &clauses), RwRegister, Serializable).is_empty(), expected);
        satisfiable += usize::from(expected);
    }
    assert!((5..25).contains(&satisfiable), "{satisfiable}");
}

/// Returns a history that is serializable if and only if the clauses can be satisfied.
///
/// Each occurrence of a literal has a register of its own, so that edges of different clauses form no cycles together.
fn encode(variables: usize, clauses: &[[usize; 3]]) -> Vec<Transaction> {
    #[derive(Default)]
    struct Encoder {
        transactions: Vec<Vec<Step>>,
        keys: usize,
    }
    impl Encoder {
        /// Adds a register with two writers, and returns the edge that exists if the first, or the second, comes first.
        fn choice(&mut self) -> [(usize, usize); 2] {
            let key = self.keys;
            let id = self.transactions.len();
            self.keys += 1;
            let steps = [Step::Write(key, 0), Step::Write(key, 1), Step::Read(key, vec![0]), Step::Read(key, vec![1])];
            self.transactions.extend(steps.map(|step| vec![step]));
            [(id + 2, id + 1), (id + 3, id)]
        }

        /// Closes a cycle if all the edges exist.
        fn exclude(&mut self, edges: &[(usize, usize)]) {
            for (&(_, writer), &(reader, _)) in edges.iter().zip(edges.iter().cycle().skip(1)) {
                self.transactions[writer].push(Step::Write(self.keys, 0));
                self.transactions[reader].push(Step::Read(self.keys, vec![0]));
                self.keys += 1;
            }
        }
    }
    let mut encoder = Encoder::default();
    let literals: Vec<_> = (0..variables).flat_map(|_| encoder.choice()).collect();
    for clause in clauses {
        let unused = clause.map(|literal| {
            let [used, unused] = encoder.choice();
            encoder.exclude(&[used, literals[literal ^ 1]]);
            unused
        });
        encoder.exclude(&unused);
    }
    let commit = |steps| Transaction { process: 0, outcome: Status::Committed, invoked: 0, completed: 0, steps };
    encoder.transactions.into_iter().map(commit).collect()
}

fn simulate(workload: Workload, level: Consistency, bug: Option<Bug>) -> Vec<Transaction> {
    database::run(
        Setup { workload, level, bug, transactions: 2_000, clients: 5, keys: if bug.is_some() { 3 } else { 10 } },
        1,
    )
}

#[test]
fn a_correct_database_has_its_level_and_no_stronger_one() {
    for workload in [ListAppend, RwRegister] {
        for &provided in &Consistency::ALL[1..] {
            let history = simulate(workload, provided, None);
            for &level in Consistency::ALL {
                let found = check_run(&history, workload, level);
                let expected = provided.allows_no_more_than(level);
                assert_eq!(found.is_empty(), expected, "{workload:?} {provided:?} {level:?}: {found:#?}");
            }
        }
    }
}

#[test]
fn each_planted_bug_causes_its_anomaly() {
    let both = [ListAppend, RwRegister].as_slice();
    for (workloads, bug, level, name) in [
        (both, Bug::AbortKeepsWrites, ReadCommitted, "G1a"),
        (&both[1..], Bug::PublishesEachWrite, ReadCommitted, "G1b"),
        (both, Bug::HidesOwnWrites, ReadCommitted, "internal"),
        (&both[..1], Bug::WritesTwice, ReadCommitted, "duplicate-element"),
        (both, Bug::CorruptsValue, ReadCommitted, "unwritten-value"),
        (both, Bug::SkipsConflictCheck, SnapshotIsolation, "lost-update"),
        (&both[..1], Bug::ReadsAnyVersion, SnapshotIsolation, "incompatible-order"),
        (&both[1..], Bug::ReadsAnyVersion, SnapshotIsolation, "G-single"),
        (&both[..1], Bug::LosesWrites, StrictSerializable, "incompatible-order"),
        (&both[1..], Bug::LosesWrites, StrictSerializable, "G-single-realtime"),
    ] {
        for &workload in workloads {
            let found = names(&check_run(&simulate(workload, level, Some(bug)), workload, level));
            let is_named = |found: &String| found == name || Some(found.as_str()) == name.strip_suffix("-realtime");
            assert!(found.iter().any(is_named), "{workload:?} {bug:?}: {found:?}");
        }
    }
}

#[test]
fn a_history_without_a_commit_is_undecided() {
    let history = RecordedHistory::parse("0 :invoke :txn [[:append 1 2]]\n0 :fail :txn [[:append 1 2]]").unwrap();
    let result = check(&history, ListAppend, Serializable, &Options::default(), &Limits::default()).unwrap();
    assert_eq!(result, CheckResult::vacuous("No operation succeeded, so nothing was checked."));
}
