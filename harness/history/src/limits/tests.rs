//! Reaches a limit in the middle of one large operation.

mod sizes;

use super::*;
use crate::invariants::{self, Invariant};
use crate::objects::{self, Model};
use crate::transactions::{self, Consistency, Workload};
use crate::{CheckResult, RecordedHistory, Validity, page};

/// Returns limits that are reached after this many looks at them.
fn after_looks(looks: u64) -> Limits {
    Limits { end: End { looks: Some(Arc::new(looks.into())), ..End::default() }, ..Limits::default() }
}

/// Repeats a text, each time with another number for `#`.
fn many(item: &str) -> String {
    (1..=ELEMENTS).map(|number| item.replace('#', &number.to_string())).collect::<Vec<_>>().join(" ")
}

fn call(function: &str, input: &str, output: &str) -> String {
    format!("{{:type :invoke :f :{function} :value {input}}}\n{{:type :ok :value {output}}}\n")
}

/// Asserts that a check looks at the limits as it goes through the elements, and is never wrong if it is stopped.
fn assert_stops(calls: &[String], expected: Validity, check: &dyn Fn(&RecordedHistory, &Limits) -> CheckResult) {
    let history = RecordedHistory::parse(&calls.concat()).unwrap();
    let name = &history.operations()[0];
    for looks in (0..).step_by(3) {
        let limits = after_looks(looks);
        let result = check(&history, &limits);
        if limits.end.reason.get().is_none() {
            assert_eq!(result.validity(), expected, "{name}");
            assert!(looks >= u64::from(ELEMENTS / POLL_INTERVAL), "{name}: only {looks} looks");
            return;
        }
        let is_proven = result.validity() == Validity::Violated && expected == Validity::Violated;
        let is_stopped = result.anomalies.is_empty() && result.undecided.as_ref() == limits.end.reason.get();
        assert!(is_proven || is_stopped, "{name}, after {looks} looks: {result:?}");
    }
}

#[test]
fn each_reader_stops_within_an_event() {
    let list = format!("[{} 0]", many("#,"));
    for text in [
        format!("{{:process 0, :type :invoke, :f :write, :value {list}}}"),
        format!(r#"{{"process": 0, "type": "invoke", "f": "write", "value": {list}}}"#),
        format!("0 :invoke :write {list}\n"),
        format!("process;f;value;call;return\n0;write;{list};1;2\n"),
    ] {
        assert_eq!(RecordedHistory::parse(&text).unwrap().operations().len(), 1);
        let (history, reason) = RecordedHistory::read(text.as_bytes(), &after_looks(8)).unwrap();
        assert!(history.operations().is_empty());
        assert_eq!(reason.unwrap(), "The time limit was reached.");
    }
}

#[test]
fn each_invariant_stops_within_an_operation() {
    let list = |item| format!("[{}]", many(item));
    let read = |result: &str| call("read", "nil :final true", result);
    let send = call("send", &list("[send 1 #]"), &list("[send 1 [# #]]"));
    for (invariant, calls, expected) in [
        (Invariant::TotalQueue, [call("enqueue", "1", "1"), call("drain", "nil", &list("1"))], Validity::Valid),
        (Invariant::Set, [call("add", "1", "1"), read(&list("#"))], Validity::Violated),
        (Invariant::Broadcast, [call("broadcast", "0", "0"), read(&list("#"))], Validity::Violated),
        (Invariant::Bank, [read("{0 0}"), read(&format!("{{{}}}", many("# 0")))], Validity::Valid),
        (Invariant::LongFork, [call("write", &list("[w # 1]"), "nil"), read(&list("[r # 1]"))], Validity::Valid),
        (Invariant::Kafka, [send, read(&format!("[[poll {{1 {}}}]]", list("[# #]")))], Validity::Valid),
    ] {
        assert_stops(&calls, expected, &|history, limits| {
            invariants::check(history, invariant, &invariants::Options::default(), limits).unwrap()
        });
    }
}

#[test]
fn transactions_stop_within_an_operation() {
    for (workload, write, reads, expected) in [
        (Workload::ListAppend, "[append 1 #]", format!("[r 1 [{}]]", many("#")), Validity::Valid),
        (Workload::RwRegister, "[w # 1]", many("[r # 1]"), Validity::Valid),
        (Workload::RwRegister, "[w # 1]", many("[r # nil]"), Validity::Violated),
    ] {
        let calls =
            [call("txn", "[]", &format!("[{}]", many(write))), call("txn", "[] :final true", &format!("[{reads}]"))];
        assert_stops(&calls, expected, &|history, limits| {
            transactions::check(history, workload, Consistency::Serializable, &transactions::Options::default(), limits)
                .unwrap()
        });
    }
}

#[test]
fn a_search_with_large_states_stops_after_few_of_them() {
    let writes = format!("[{}]", many("[w # 1] [w -# 1]"));
    let text = call("txn", &writes, &writes) + &call("txn", "[[r 1 nil]]", "[[r 1 1]]");
    let history = RecordedHistory::parse(&(text + &call("txn", "[[w 1 1]]", "[[w 1 1]]").repeat(200))).unwrap();
    let check = |limits| objects::check(&history, Model::MultiRegister, &objects::Options::default(), &limits).unwrap();
    assert_eq!(check(Limits::default()).validity(), Validity::Valid);
    assert_eq!(check(after_looks(3)).validity(), Validity::Undecided);
    assert!(page::html("", &history, &CheckResult::valid()).contains("[w -500 1] …"));
}

#[test]
fn the_elements_of_an_anomaly_are_counted_only_up_to_a_bound() {
    let drained = format!("{:?}", (0..100_001).collect::<Vec<_>>());
    let history = RecordedHistory::parse(&call("drain", "nil", &drained)).unwrap();
    let result =
        invariants::check(&history, Invariant::TotalQueue, &invariants::Options::default(), &Limits::default());
    assert!(result.unwrap().anomalies[0].sentences[1].text.starts_with("This affects at least 100000 elements"));
}

const ELEMENTS: u32 = 3_000;
