use crate::invariants::{self, Invariant};
use crate::transactions::{self, Consistency, Workload};
use crate::{CheckResult, Limits, RecordedHistory};
use std::fmt::Write as _;

/// Reads events such as `0 invoke add 1; 0 final add 1`, where `final` is an `ok` that has the mark if `is_marked`.
fn history(events: &str, is_marked: bool) -> RecordedHistory {
    let mut text = String::new();
    for event in events.split("; ") {
        let [process, kind, function, value] = event.splitn(4, ' ').collect::<Vec<_>>()[..] else { panic!("{event}") };
        let kind = if kind == "final" { format!("ok, :final {is_marked}") } else { kind.to_owned() };
        writeln!(text, "{{:process {process}, :type :{kind}, :f :{function}, :value {value}}}").unwrap();
    }
    RecordedHistory::parse(&text).unwrap()
}

fn call(process: u8, outcome: &str, operation: &str) -> String {
    format!("{process} invoke {operation}; {process} {outcome} {operation}")
}

fn first_name(result: &CheckResult) -> &str {
    result.anomalies.first().map_or("", |anomaly| &anomaly.name)
}

#[test]
fn a_final_read_may_not_be_stale_at_any_level() {
    let write = |process, outcome, step: &str| call(process, outcome, &format!("txn [[{step}]]"));
    let overlapping = "0 invoke txn [[w 1 1]]; 1 invoke txn [[w 1 2]]; 0 ok txn [[w 1 1]]; 1 ok txn [[w 1 2]]";
    for (workload, writes, read, is_lost) in [
        (Workload::ListAppend, vec![write(0, "ok", "append 1 1"), write(1, "ok", "append 1 2")], "r 1 [1]", true),
        (Workload::ListAppend, vec![write(0, "ok", "append 1 1"), write(1, "info", "append 1 2")], "r 1 [1]", false),
        (Workload::ListAppend, vec![write(0, "ok", "append 1 1")], "r 1", true),
        (Workload::RwRegister, vec![write(0, "ok", "w 1 1")], "r 1 nil", true),
        (Workload::RwRegister, vec![write(0, "ok", "w 1 1")], "r 1", true),
        (Workload::RwRegister, vec![write(0, "ok", "w 1 1"), write(1, "ok", "w 1 2")], "r 1 1", true),
        (Workload::RwRegister, vec![write(0, "ok", "w 1 1"), write(1, "ok", "w 1 2")], "r 1 2", false),
        (Workload::RwRegister, vec![write(0, "info", "w 1 1"), write(1, "ok", "w 1 2")], "r 1 1", false),
        (Workload::RwRegister, vec![overlapping.to_owned()], "r 1 1", false),
    ] {
        let events = format!("{}; {}", writes.join("; "), write(2, "final", read));
        for &level in Consistency::ALL {
            let [unmarked, marked] = [false, true].map(|mark| {
                transactions::check(
                    &history(&events, mark),
                    workload,
                    level,
                    &transactions::Options::default(),
                    &Limits::default(),
                )
                .unwrap()
            });
            assert_eq!(first_name(&marked), if is_lost { "lost-write" } else { "" }, "{level:?}: {events}");
            let follows_real_time = level.implies(Consistency::StrongSnapshotIsolation);
            assert_eq!(unmarked.anomalies.is_empty(), !is_lost || !follows_real_time, "{events}");
        }
    }
}

#[test]
fn each_final_read_of_an_invariant_must_be_complete() {
    let transfer = |outcome| call(0, outcome, "transfer {from 0, to 1, amount 2}");
    let balances = |outcome, first: u8| call(1, outcome, &format!(r#"read {{"0" {first}, "1" {}}}"#, 10 - first));
    let written = [call(0, "ok", "write [[w 1 1]]"), call(1, "ok", "read [[r 1 1]]")];
    for (invariant, events, name) in [
        (
            Invariant::SetFull,
            vec![call(0, "ok", "add 1"), call(1, "final", "read []"), call(2, "final", "read [1]")],
            "lost-element",
        ),
        (
            Invariant::SetFull,
            vec![
                call(0, "info", "add 1"),
                call(1, "ok", "read [1]"),
                call(1, "final", "read []"),
                call(2, "final", "read [1]"),
            ],
            "dirty-read",
        ),
        (
            Invariant::Bank,
            vec![
                call(0, "ok", "transfer {from 0, to 1, amount 5}"),
                balances("ok", 5),
                call(1, "final", "read {1 10}"),
            ],
            "",
        ),
        (Invariant::LongFork, [&written[..], &[call(1, "final", "read [[r 1 nil]]")]].concat(), "lost-write"),
        (Invariant::Bank, vec![transfer("ok"), balances("ok", 3), balances("final", 5)], "lost-write"),
        (Invariant::Bank, vec![transfer("ok"), balances("ok", 3), balances("final", 1)], "lost-write"),
        (Invariant::Bank, vec![transfer("ok"), balances("ok", 5), balances("final", 3)], ""),
        (Invariant::Bank, vec![transfer("info"), balances("ok", 3), balances("final", 5)], ""),
    ] {
        let events = events.join("; ");
        let options = invariants::Options::default();
        let [unmarked, marked] = [false, true]
            .map(|mark| invariants::check(&history(&events, mark), invariant, &options, &Limits::default()).unwrap());
        assert_eq!([first_name(&unmarked), first_name(&marked)], ["", name], "{events}");
    }
}

/// Returns the sentences of the first anomaly, the first read that shows its loss, and its operations.
fn citation(result: &CheckResult) -> (String, Option<usize>, &[usize]) {
    let anomaly = &result.anomalies[0];
    let sentences: Vec<_> = anomaly.sentences.iter().map(|sentence| sentence.text.as_str()).collect();
    (sentences.join(" "), super::first_read_of_loss(result, &anomaly.name), &anomaly.operations)
}

/// Returns a history of operations that follow each other. Each is written as `0 ok add 1`.
fn sequence(operations: &str) -> RecordedHistory {
    let events = operations.split("; ").map(|operation| {
        let [process, outcome, rest] = operation.splitn(3, ' ').collect::<Vec<_>>()[..] else { panic!("{operation}") };
        call(process.parse().unwrap(), outcome, rest)
    });
    history(&events.collect::<Vec<_>>().join("; "), true)
}

fn check(history: &RecordedHistory, invariant: Invariant) -> CheckResult {
    invariants::check(history, invariant, &invariants::Options::default(), &Limits::default()).unwrap()
}

#[test]
fn a_set_cites_the_first_read_from_which_on_any_element_is_lacking() {
    // Operation 3 precedes the add of 2, and operation 5 is only stale. The element 1 is lost later than 2.
    let history = sequence(
        "0 ok add 1; 0 ok add 3; 1 ok read [1 3]; 0 ok add 2; 1 ok read [3]; 1 ok read [1 2 3]; 1 ok read [1 3]; \
         1 ok read [3]; 1 final read [3]",
    );
    let text = "The element 2 was added at line 8, but the later read at line 14 lacks it. The last read, at line 18, \
                still lacks it. This affects 2 elements: 1, 2.";
    for invariant in [Invariant::Set, Invariant::SetFull] {
        assert_eq!(citation(&check(&history, invariant)), (text.to_owned(), Some(6), &[3, 6, 8][..]));
    }
    let never_seen = sequence("1 ok read []; 0 ok add 1; 1 ok read []; 1 ok read []");
    assert_eq!(citation(&check(&never_seen, Invariant::SetFull)).1, Some(2));
}

#[test]
fn the_earliest_loss_of_all_sets_is_cited() {
    let history = sequence(
        "0 ok add [a 1]; 0 ok add [b 2]; 0 ok add [c 3]; 1 ok read [b []]; 1 ok read [a []]; 1 ok read [c []]; \
         1 ok read [b []]",
    );
    let result = check(&history.split_keys().unwrap(), Invariant::SetFull);
    assert_eq!(citation(&result).2, [1, 3, 6]);
}

#[test]
fn a_loss_at_one_replica_shows_in_the_reads_of_its_process() {
    for finals in ["1 final read []; 2 final read [1]", "2 final read [1]; 1 final read []"] {
        let reads = "1 ok read [1]; 1 ok read []; 2 ok read [1]; 1 ok read []; 2 ok read [1]";
        let result = check(&sequence(&format!("0 ok add 1; {reads}; {finals}")), Invariant::SetFull);
        assert_eq!(citation(&result).1, Some(2), "{finals}");
    }
}

#[test]
fn lists_and_registers_cite_the_first_read_of_the_key_that_loses_first() {
    for (workload, steps, text) in [
        (
            Workload::ListAppend,
            "append 1 1; append 2 1; append 2 2; r 2 [1]; r 2 [1 2]; r 1 [1]; r 2 [1]; r 1 []; r 2 []",
            "The append of 2 to key 2 was acknowledged at line 6, but the later read at line 14 lacks it.",
        ),
        (
            Workload::RwRegister,
            "w 1 1; w 2 1; w 2 2; r 2 1; r 2 2; r 1 1; r 2 1; r 1 nil; r 2 nil",
            "The write of 2 to key 2 was acknowledged at line 6, but the later read at line 14 returns the earlier 1.",
        ),
    ] {
        let operations = steps.split("; ").map(|step| format!("0 ok txn [[{step}]]; ")).collect::<Vec<_>>().concat();
        let history = sequence(&format!("{operations}1 final txn [[r 1 nil] [r 2 nil]]"));
        let result = transactions::check(
            &history,
            workload,
            Consistency::ReadCommitted,
            &transactions::Options::default(),
            &Limits::default(),
        )
        .unwrap();
        let text =
            format!("{text} The final read at line 20 still lacks it. The final reads lack 3 acknowledged updates.");
        assert_eq!(citation(&result), (text, Some(6), &[2, 6, 9][..]));
    }
}

#[test]
fn a_bank_cites_the_first_wrong_balance_although_a_concurrent_transfer_hides_the_error() {
    let read = |outcome, first: u8| call(1, outcome, &format!("read {{0 {first}, 1 {}}}", 10 - first));
    let back = "transfer {from 1, to 0, amount 2}";
    let events = [
        call(0, "ok", "transfer {from 0, to 1, amount 2}"),
        read("ok", 5), // Stale.
        read("ok", 3),
        read("ok", 5), // The transfer is lost.
        format!("0 invoke {back}"),
        read("ok", 5),
        format!("0 ok {back}"),
        read("final", 7),
    ];
    let text = "The read at line 8 finds 5 in the account 0, but the transfers allow only 3. The final read at line 14 \
                finds 7 in the account 0, but the transfers allow only 5. A transfer was lost, or was applied twice.";
    let result = check(&history(&events.join("; "), true), Invariant::Bank);
    let (found, first, operations) = citation(&result);
    assert_eq!((found.replace('"', ""), first, operations), (text.to_owned(), Some(3), &[3, 6][..]));
}
