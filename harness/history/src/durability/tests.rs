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
        (Workload::RwRegister, vec![write(0, "ok", "w 1 1")], "r 1 nil", true),
        (Workload::RwRegister, vec![write(0, "ok", "w 1 1"), write(1, "ok", "w 1 2")], "r 1 1", true),
        (Workload::RwRegister, vec![write(0, "ok", "w 1 1"), write(1, "ok", "w 1 2")], "r 1 2", false),
        (Workload::RwRegister, vec![write(0, "info", "w 1 1"), write(1, "ok", "w 1 2")], "r 1 1", false),
        (Workload::RwRegister, vec![overlapping.to_owned()], "r 1 1", false),
    ] {
        let events = format!("{}; {}", writes.join("; "), write(2, "final", read));
        for level in Consistency::ALL {
            let [unmarked, marked] = [false, true]
                .map(|mark| transactions::check(&history(&events, mark), workload, level, &Limits::default()).unwrap());
            assert_eq!(first_name(&marked), if is_lost { "lost-write" } else { "" }, "{level:?}: {events}");
            assert_eq!(unmarked.anomalies.is_empty(), !is_lost || level != Consistency::StrictSerializable, "{events}");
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
            "lost-element",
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
