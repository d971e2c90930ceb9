mod clients;

use crate::invariants::{self, Invariant};
use crate::objects::{self, Model};
use crate::transactions::{self, Consistency, Workload};
use crate::{CheckResult, Gap, Limits, Order, RecordedHistory, Validity};
use std::fmt::Write as _;

/// Reads rows of CSV that are separated by spaces. An underscore stands for a space within a row.
fn rows(rows: &str) -> RecordedHistory {
    let rows = rows.replace(' ', "\n").replace('_', " ");
    RecordedHistory::parse(&format!("process,f,value,call,return\n{rows}\n")).unwrap()
}

fn check(history: &RecordedHistory, model: Model) -> CheckResult {
    objects::check(history, model, &objects::Options::default(), &Limits::default()).unwrap()
}

fn is_valid(history: &RecordedHistory) -> bool {
    check(history, Model::Register).validity() == Validity::Valid
}

#[test]
fn a_client_must_read_its_own_write_but_not_that_of_another_client() {
    assert!(!is_valid(&rows("0,write,1,10,11 0,write,2,12,13 0,read,1,13,14")));
    assert!(is_valid(&rows("0,write,1,10,11 0,write,2,12,13 0,read,2,13,14")));
    assert!(is_valid(&rows("0,write,1,10,11 0,write,2,12,13 1,read,1,13,14")));
}

#[test]
fn a_violation_may_need_the_order_of_two_processes_at_one_instant() {
    let history =
        |seen: [u8; 2]| rows(&format!("0,write,1,0,5 1,write,2,0,5 0,read,{},5,9 1,read,{},5,9", seen[0], seen[1]));
    assert_eq!([[2, 1], [1, 2], [1, 1], [2, 2]].map(|seen| is_valid(&history(seen))), [false, true, true, true]);
}

#[test]
fn a_process_that_overlaps_itself_has_a_gap_and_no_order() {
    let mut history = rows("0,write,1,10,11 0,write,2,12,13 0,read,1,13,14 0,read,2,20,30 0,read,2,21,22");
    assert!(is_valid(&history));
    assert_eq!(history.take_gaps()[0].0, Gap::OverlappingOperations);
}

#[test]
fn rows_with_equal_times_have_no_order_but_events_do() {
    let history = rows("0,write,1,1,2 0,write,2,5,5 0,read,1,5,5");
    assert!(is_valid(&history) && !is_valid(&history.in_order_of_rows().unwrap()));

    let log = "0 :invoke :write 1,0 :ok :write 1,0 :invoke :write 2,0 :ok :write 2,0 :invoke :read nil,0 :ok :read 1";
    let log = format!("12:00:00 {}\n", log.replace(',', "\n12:00:00 "));
    let (history, _) = RecordedHistory::read_in_order(log.as_bytes(), &Limits::default(), Some(Order::Times)).unwrap();
    assert!(!is_valid(&history) && history.in_order_of_rows().is_none());
}

#[test]
fn each_client_of_a_counter_must_see_its_own_add() {
    for seen in [[0, 1, 1], [1, 0, 1], [1, 1, 0], [1, 1, 1]] {
        let own = |process: usize| format!("{process},add,1,0,5 {process},read,{},5,9", seen[process]);
        let history = rows(&[0, 1, 2].map(own).join(" "));
        let result =
            invariants::check(&history, Invariant::Counter, &invariants::Options::default(), &Limits::default());
        let involved = result.unwrap().anomalies.into_iter().flat_map(|anomaly| anomaly.operations);
        let reads = involved.map(|index| &history.operations()[index]).filter(|it| it.function() == "read");
        let expected = if seen.contains(&0) { vec!["read 0"] } else { vec![] };
        assert_eq!(reads.map(ToString::to_string).collect::<Vec<_>>(), expected, "{seen:?}");
    }
}

#[test]
fn transactions_keep_the_order_of_each_process() {
    let validity = |seen: &str, level| {
        let writes = "0,txn,[[append_x_1]],0,5 1,txn,[[append_y_1]],0,5 2,txn,[[r_x_[1]]_[r_y_[1]]],10,11";
        let history = rows(&format!("{writes} 0,txn,[[r_y_[]]],5,9 1,txn,[[r_x_{seen}]],5,9"));
        let options = transactions::Options::default();
        transactions::check(&history, Workload::ListAppend, level, &options, &Limits::default()).unwrap().validity()
    };
    for level in [Consistency::StrictSerializable, Consistency::StrongSessionSerializable] {
        assert_eq!([validity("[]", level), validity("[1]", level)], [Validity::Violated, Validity::Valid]);
    }
    assert_eq!(validity("[]", Consistency::Serializable), Validity::Valid);
}

#[derive(Clone, Copy)]
struct Row {
    process: usize,
    read: Option<usize>,
    written: Option<usize>,
    call: u32,
    returned: Option<u32>,
}

/// Returns the operations of a correct register with a coarse clock. Values repeat if there are few.
fn simulate(random: &mut fastrand::Rng, processes: usize, steps: usize, values: usize, tick: usize) -> Vec<Row> {
    let mut rows: Vec<Row> = Vec::new();
    // The operation in progress of each process, and whether it has taken effect.
    let mut open = vec![None::<(usize, bool)>; processes];
    let mut value = 0;
    for step in 0..steps {
        let (process, time) = (random.usize(..processes), (step / tick) as u32);
        if let Some((index, false)) = open[process] {
            let row = &mut rows[index];
            row.read = row.read.map(|_| value);
            value = row.written.unwrap_or(value);
            open[process] = Some((index, true));
            continue;
        }
        if let Some((index, _)) = open[process] {
            rows[index].returned = (random.u8(..12) > 0).then_some(time);
        }
        let fresh = 1 + rows.len() % values;
        let (read, written) = [(Some(0), None), (None, Some(fresh)), (Some(0), Some(fresh))][random.usize(..5) % 3];
        open[process] = Some((rows.len(), false));
        rows.push(Row { process, read, written, call: time, returned: None });
    }
    rows
}

fn history_of(rows: &[Row]) -> RecordedHistory {
    let mut text = "process,f,value,call,return\n".to_owned();
    let name = |value: usize| if value == 0 { "nil".to_owned() } else { value.to_string() };
    for row in rows.iter().rev() {
        let operation = match (row.read, row.written) {
            (Some(old), Some(new)) => format!("cas,[{} {new}]", name(old)),
            (Some(0), None) => "read,".to_owned(),
            (Some(seen), None) => format!("read,{seen}"),
            (None, written) => format!("write,{}", written.unwrap()),
        };
        let returned = row.returned.map_or_default(|time| time.to_string());
        writeln!(text, "{},{operation},{},{returned}", row.process, row.call).unwrap();
    }
    RecordedHistory::parse(&text).unwrap()
}

/// Tries every order of the rows.
fn has_order(rows: &[Row], value: usize) -> bool {
    let precedes = |first: &Row, second: &Row| {
        let Some(returned) = first.returned else { return false };
        let is_shared = first.call == second.returned.unwrap_or(second.call);
        returned < second.call || (first.process == second.process && returned == second.call && !is_shared)
    };
    rows.iter().all(|row| row.returned.is_none())
        || rows.iter().enumerate().any(|(at, row)| {
            row.read.is_none_or(|seen| seen == value)
                && !rows.iter().any(|other| precedes(other, row))
                && has_order(&[&rows[..at], &rows[at + 1..]].concat(), row.written.unwrap_or(value))
        })
}

#[test]
fn the_verdict_is_that_of_trying_every_order() {
    let mut needs_search = 0;
    for seed in 0..8_000 {
        let random = &mut fastrand::Rng::with_seed(seed);
        let values = if random.bool() { 2 } else { 100 };
        let mut rows = simulate(random, 3, 16, values, 6);
        let (changed, source) = (random.usize(..rows.len()), random.usize(..rows.len()));
        rows[changed].read = rows[changed].read.map(|_| rows[source].written.unwrap_or(0));

        let result = check(&history_of(&rows), Model::CasRegister);
        assert_eq!(result.validity() != Validity::Violated, has_order(&rows, 0), "seed {seed}: {result:?}");
        let mut sentences = result.anomalies.iter().flat_map(|anomaly| &anomaly.sentences);
        needs_search += usize::from(sentences.any(|sentence| sentence.text.starts_with("Every valid order")));
    }
    assert!(needs_search > 8, "{needs_search}");
}

#[test]
fn long_histories_of_a_correct_register_are_checked_in_full() {
    for (processes, values) in [(30, usize::MAX), (5, 5)] {
        let rows = simulate(&mut fastrand::Rng::with_seed(1), processes, 20_000, values, processes);
        let history = history_of(&rows);
        let result = check(&history, Model::CasRegister);
        assert!(history.rounds() > 1 && result == CheckResult::valid(), "{processes}: {result:?}");
    }
}

#[test]
fn a_queue_and_a_string_may_need_the_order_of_two_processes_at_one_instant() {
    let queue = |seen: [u8; 2]| {
        let first = format!("0,enqueue,1,0,5 0,enqueue,2,5,9 1,dequeue,{},0,5 1,dequeue,{},5,9", seen[0], seen[1]);
        check(&rows(&first), Model::Queue).validity()
    };
    assert_eq!([queue([1, 2]), queue([2, 1])], [Validity::Valid, Validity::Violated]);

    let string = |seen| check(&rows(&format!("0,append,a,0,5 1,append,b,0,5 0,get,a,5,9 1,get,{seen},5,9")), Model::Kv);
    assert_eq!([string("ab").validity(), string("a").validity()], [Validity::Valid, Validity::Violated]);
}
