mod counter;
mod eventual_counter;
mod kafka;
mod simulation;
mod total_queue;

use super::*;
use crate::Validity;
use std::fmt::Write as _;

/// Returns a history of operations such as `0 ok add 1; 1 ok read nil -> [1]`, which do not overlap. The result is the
/// argument unless it follows an arrow, and fields such as `:final true` may follow the argument.
fn sequential(operations: &str) -> RecordedHistory {
    let mut text = String::new();
    for operation in operations.split_terminator("; ") {
        let [process, outcome, function, values] = operation.splitn(4, ' ').collect::<Vec<_>>()[..] else {
            panic!("`{operation}` lacks a part");
        };
        let (input, output) = values.split_once(" -> ").unwrap_or((values, values));
        for (kind, value) in [("invoke", input), (outcome, output)] {
            writeln!(text, "{{:process {process}, :type :{kind}, :f :{function}, :value {value}}}").unwrap();
        }
    }
    RecordedHistory::parse(&text).unwrap()
}

fn checked(invariant: Invariant, history: &RecordedHistory) -> CheckResult {
    check(history, invariant, &Options::default(), &Limits::default()).unwrap()
}

/// Returns the sorted names of the anomalies, or else the verdict.
fn summary(result: &CheckResult) -> String {
    let names: BTreeSet<_> = result.anomalies.iter().map(|anomaly| anomaly.name.as_str()).collect();
    match result.validity() {
        Validity::Violated => Vec::from_iter(names).join(" "),
        _ if result.is_vacuous() => "vacuous".to_owned(),
        validity => validity.name().to_owned(),
    }
}

fn run(invariant: Invariant, text: &str) -> CheckResult {
    check(&RecordedHistory::parse(text).unwrap(), invariant, &Options::default(), &Limits::default()).unwrap()
}

#[test]
fn unanswered_and_failed_updates_differ() {
    for (invariant, outcome, amount, read, expected) in [
        (Invariant::Set, "ok", 1, "[]", "lost-element"),
        (Invariant::Set, "info", 1, "[]", ""),
        (Invariant::SetFull, "info", 1, "[1]", ""),
        (Invariant::SetFull, "fail", 1, "[1]", "unexpected-element"),
        (Invariant::SetFull, "ok", 1, "[1 1]", "duplicate-element"),
        (Invariant::Counter, "info", -2, "-2", ""),
        (Invariant::Counter, "ok", -2, "0", "counter-out-of-range"),
        (Invariant::Counter, "fail", 2, "2", "counter-out-of-range"),
    ] {
        let log = format!("0 :invoke :add {amount}\n0 :{outcome} :add nil\n1 :invoke :read nil\n1 :ok :read {read}");
        let names: String = run(invariant, &log).anomalies.into_iter().map(|anomaly| anomaly.name).collect();
        assert_eq!(names, expected, "{log}");
    }
}

#[test]
fn a_duplicate_id_names_both_lines() {
    let result = run(Invariant::UniqueIds, &"0 :invoke :generate nil\n0 :ok :generate 7\n".repeat(2));
    assert_eq!(result.anomalies[0].sentences[0].text, "The ID 7 is returned at line 2 and at line 4.");
    let history = RecordedHistory::parse(&"0 :invoke :generate nil\n0 :ok :generate nil\n".repeat(2)).unwrap();
    assert!(check(&history, Invariant::UniqueIds, &Options::default(), &Limits::default()).is_err());
}

#[test]
fn further_anomalies_of_a_kind_are_counted() {
    let adds = (0..13).map(|element| format!("0 :invoke :add {element}\n0 :ok :add {element}\n"));
    let result = run(Invariant::Set, &(adds.collect::<Vec<_>>().concat() + "0 :invoke :read nil\n0 :ok :read [1]"));
    assert_eq!(
        result.anomalies[0].sentences.iter().map(|sentence| &sentence.text).collect::<Vec<_>>(),
        [
            "The element 0 was added at line 2, but the later read at line 28 lacks it.",
            "This affects 12 elements, starting with 0, 2, 3, 4, 5, 6, 7, 8, 9, 10."
        ]
    );
    let result = run(Invariant::Counter, &"0 :invoke :read nil\n0 :ok :read 1\n".repeat(2));
    assert_eq!(result.anomalies[0].sentences[1].text, "This affects 2 operations: line 2, line 4.");
}

#[test]
fn balances_may_be_whole_decimals_and_other_accounts_get_a_note() {
    let reads = |second: &str| ["{0 5M, 1 5.00}", second].map(|it| format!("0 :invoke :read nil\n0 :ok :read {it}\n"));
    assert_eq!(run(Invariant::Bank, &reads("{0 \"4.00\", 1 6}").concat()).validity(), Validity::Valid);
    assert!(run(Invariant::Bank, &reads("{0 4, 7 6}").concat()).notes[0].contains("different accounts"));
    let history = RecordedHistory::parse(&reads("{0 4.5, 1 5.5}").concat()).unwrap();
    assert!(check(&history, Invariant::Bank, &Options::default(), &Limits::default()).is_err());
}

#[test]
fn a_history_without_reads_is_undecided() {
    for text in ["", "0 :invoke :add 1\n0 :ok :add 1"] {
        assert_eq!(run(Invariant::Set, text).validity(), Validity::Undecided);
    }
}

#[test]
fn a_single_read_of_a_bank_gets_a_note() {
    let read = "0 :invoke :read nil\n0 :ok :read {0 5}\n";
    let has_note = |count| run(Invariant::Bank, &read.repeat(count)).notes[0].starts_with("A single read");
    assert_eq!([1, 2].map(has_note), [true, false]);
}

#[test]
fn reads_of_a_group_must_agree_on_the_order_of_its_writes() {
    let read = |steps: &str| format!("0 :invoke :read nil\n0 :ok :read [{steps}]\n");
    let checked = |rest: &str| {
        let history = RecordedHistory::parse(&(read("[r x 1] [r y nil] [r z nil]") + rest)).unwrap();
        check(&history, Invariant::LongFork, &Options::default(), &Limits::default())
    };
    let chain = ["[r z 1] [r y nil] [r x 1]", "[r x nil] [r y nil] [r z nil]", "[r a 1] [r b nil]"];
    assert_eq!(checked(&chain.map(read).concat()), Ok(CheckResult::valid()));
    assert_eq!(
        checked(&read("[r x nil] [r y 1] [r z 1]")).unwrap().anomalies[0].sentences[0].text,
        "The read at line 2 sees the write of key x but not of key y, and line 4 the reverse."
    );
    for (rest, cause) in [
        (read("[r x 1] [r y 1]"), "the same keys"),
        (read("[r a 1] [r x 1] [r y 1]"), "the same keys"),
        (read("[r x 1] [r x 1] [r y 1]"), "a read is"),
        (read("[r x 2] [r y 1] [r z 1]"), "another value"),
        ("0 :invoke :write [[w x 1]]\n0 :info :write nil\n".repeat(2), "written before"),
    ] {
        assert!(checked(&rest).unwrap_err().to_string().contains(cause), "{rest}");
    }
}

#[test]
fn sets_accept_broadcast_as_add_and_nil_as_empty() {
    for invariant in [Invariant::Set, Invariant::SetFull, Invariant::Broadcast] {
        for (operations, expected) in [
            ("0 ok read nil; 0 ok broadcast 8; 1 ok read nil -> [8]", "valid"),
            ("0 ok add 8; 1 ok read nil", "lost-element"),
            ("0 fail broadcast 8; 1 ok read nil -> [8]", "unexpected-element"),
            ("0 info broadcast 8; 1 ok read nil", "vacuous"),
        ] {
            assert_eq!(summary(&checked(invariant, &sequential(operations))), expected, "{operations}");
        }
    }
}

#[test]
fn counters_read_nil_as_zero() {
    for invariant in [Invariant::Counter, Invariant::GCounter, Invariant::PnCounter] {
        for (operations, expected) in [
            ("0 ok read nil :final true; 0 ok add 2; 0 ok read nil :final true -> 2", "valid"),
            ("0 ok add 2; 0 ok read nil :final true", "counter-out-of-range"),
            ("0 info add 2; 1 ok read nil :final true", "vacuous"),
        ] {
            assert_eq!(summary(&checked(invariant, &sequential(operations))), expected, "{operations}");
        }
    }
}

#[test]
fn each_final_read_of_a_broadcast_needs_every_message() {
    for (read, expected) in [
        ("ok read nil -> []", "valid"),
        ("ok read nil :final? true -> [8]", "valid"),
        ("ok read nil :final? true -> []", "lost-element"),
        ("ok read nil :final true -> []", "lost-element"),
        ("fail read nil :final? true", "undecided"),
    ] {
        let history = sequential(&format!("0 ok broadcast 8; 1 {read}; 0 ok read nil :final? true -> [8]"));
        assert_eq!(summary(&checked(Invariant::Broadcast, &history)), expected, "{read}");
    }
}

#[test]
fn the_mark_of_maelstrom_does_not_make_a_read_of_a_bank_final() {
    // Jepsen's banks start with the whole total in one account, which a final read would show as a loss.
    let transfer = "0 ok transfer {:from 0, :to 1, :amount 1}";
    let reads = ["{0 10, 1 0}", "{0 9, 1 1}"].map(|balances| format!("0 ok read nil :final? true -> {balances}"));
    let history = sequential(&reads.join(&format!("; {transfer}; ")));
    assert_eq!(summary(&checked(Invariant::Bank, &history)), "valid");
}

#[test]
fn the_names_of_invariants_are_unique() {
    assert_eq!(Invariant::ALL.iter().map(|it| it.name()).collect::<BTreeSet<_>>().len(), Invariant::ALL.len());
}

#[test]
fn an_element_that_was_read_but_never_acknowledged_is_no_lost_write() {
    let dirty = "0 info add 1; 1 ok add 2; 1 ok read nil -> [1 2]";
    let result = checked(Invariant::SetFull, &sequential(&format!("{dirty}; 1 ok read nil -> [2]")));
    assert_eq!(summary(&result), "dirty-read");

    let result = checked(Invariant::SetFull, &sequential(&format!("{dirty}; 1 ok read nil -> []")));
    assert_eq!(summary(&result), "lost-element");
    assert!(result.anomalies[0].sentences[0].text.starts_with("The element 2 was added"), "{result:?}");
    assert!(result.notes[0].ends_with("never acknowledged: 1."), "{result:?}");
}
