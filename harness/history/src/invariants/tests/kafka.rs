use super::simulation::{Load, System};
use super::*;
use crate::durability::Updates;
use fastrand::Rng;

/// Returns a history in which key 3 has the values 10, 12 and 15 at the offsets 0, 2 and 5. In the operations that
/// follow, `poll 0 2` stands for a poll of process 1 that gets the records at these offsets. `read` and `final`
/// are alike.
fn log_with(operations: &str) -> RecordedHistory {
    let sends = [0, 2, 5].map(|at| format!("0 ok send [[:send 3 {0}]] -> [[:send 3 [{at} {0}]]]", at + 10));
    let operations = operations.split_terminator("; ").map(|operation| {
        let mut words = operation.split(' ');
        let request = match words.next() {
            Some("poll") => "poll [[:poll]]",
            Some("read") => "read nil",
            Some("final") => "read nil :final true",
            _ => return operation.to_owned(),
        };
        let records: Vec<_> = words.map(|offset| format!("[{offset} 1{offset}]")).collect();
        format!("1 ok {request} -> [[:poll {{3 [{}]}}]]", records.join(" "))
    });
    sequential(&sends.into_iter().chain(operations).collect::<Vec<_>>().join("; "))
}

fn assert_summaries(cases: &[(&str, &str)]) {
    for (operations, expected) in cases {
        assert_eq!(summary(&checked(Invariant::Kafka, &log_with(operations))), *expected, "{operations}");
    }
}

#[test]
fn a_consumer_neither_skips_nor_goes_back() {
    assert_summaries(&[
        ("poll 0 2; poll; read 0; poll 5", "valid"),
        ("read 0 2 5; poll 0 5", "int-poll-skip"),
        ("read 0 2 5; read 2 5", "int-poll-skip"),
        ("read 0 2 5; poll 0; poll 5", "poll-skip"),
        ("poll 0 2 5 2", "int-nonmonotonic-poll"),
        ("poll 0 2 5; poll 5", "nonmonotonic-poll"),
        ("read 0 2 5; 1 ok assign [3] :seek-to-beginning? true; poll 2 5", "poll-skip"),
        ("read 0 2 5; 1 ok assign [3]; poll 2 5", "valid"),
        ("read 0 2 5; 1 ok rewind [3]; poll 2 5", "poll-skip"),
    ]);
}

#[test]
fn an_assign_moves_a_consumer_only_in_the_partitions_that_it_adds() {
    assert_summaries(&[
        ("read 0 2 5; 1 ok assign [3]; poll 0; 1 ok assign [3 4]; poll 5", "poll-skip"),
        ("read 0 2 5; poll 0; 1 ok assign [\"3\"]; poll 5", "poll-skip"),
        ("read 0 2 5; poll 0; 1 fail assign [4]; poll 5", "poll-skip"),
        ("poll 0 2 5; 1 ok assign [3]; poll 0", "nonmonotonic-poll"),
        ("poll 0 2 5; 1 ok assign [4]; 1 ok assign [3]; poll 0", "valid"),
        ("poll 0 2 5; 1 info assign [3]; poll 0", "valid"),
        ("poll 0 2 5; 1 ok assign [3] :seek-to-beginning? true; poll 0", "valid"),
        ("1 ok subscribe [3]; poll 0 2 5; 1 ok assign [3]; poll 0", "valid"),
        ("read 0 2 5; poll 0; 1 fail poll [[:poll]]; 1 ok assign [3]; poll 5", "valid"),
        ("read 0 2 5; 1 ok rewind [3]; 1 ok assign [3 4]; poll 5", "poll-skip"),
        ("read 0 2 5; 1 ok rewind [4]; 1 ok assign [3 4]; poll 5", "valid"),
        ("read 0 2 5; 1 ok rewind [3]; 1 ok assign [4]; 1 ok assign [3]; poll 5", "valid"),
    ]);
}

#[test]
fn some_operations_move_a_consumer() {
    assert_summaries(&[
        ("poll 0 2 5; 1 info crash nil; poll 0", "valid"),
        ("poll 0 2 5; 1 ok debug-topic-partitions [3]; poll 0", "nonmonotonic-poll"),
        ("1 ok subscribe [3]; poll 0; poll 5; poll 2", "valid"),
        ("1 ok subscribe [3]; 1 ok assign [3]; poll 0 2 5; poll 2", "nonmonotonic-poll"),
        ("read 0 2 5; 1 ok subscribe [3]; poll 0 5", "int-poll-skip"),
        ("poll 0; 1 info poll [[:poll]]; poll 5", "undecided"),
        ("poll 0; 1 fail poll [[:poll]]; poll 5", "undecided"),
        ("read 0 2 5; 1 ok rewind [3]; poll 0; 1 fail poll [[:poll]]; poll 5", "poll-skip"),
        ("poll 0 2 5; 1 fail poll [[:poll]]; poll 5", "nonmonotonic-poll"),
        ("read 0 2 5; 1 fail poll [[:poll]]; poll 0; poll 5", "poll-skip"),
    ]);
}

#[test]
fn a_loss_needs_a_consumer_that_passes_over_it_or_a_final_read() {
    assert_summaries(&[
        ("", "vacuous"),
        ("poll 0 2", "undecided"),
        ("poll 2 5", "undecided"),
        ("read 0 2", "undecided"),
        ("poll 0 5", "int-poll-skip lost-write"),
        ("final 0 2", "lost-write"),
        ("poll 0 2 5; 1 ok read [4] :final true -> [[:poll {}]]", "valid"),
        ("poll 0 2 5; 1 ok read [3 4] :final true -> [[:poll {}]]", "lost-write"),
        ("1 ok read nil :final true -> [[:poll {}]]", "lost-write"),
        ("2 info send [[:send 3 17]]; final 0 2 5", "valid"),
        ("2 info send [[:send 3 17]]; poll 7; final 0 2 5", "lost-write"),
        ("final 0 2 5; 0 ok send [[:send 3 17]] -> [[:send 3 [7 17]]]", "undecided"),
    ]);
}

#[test]
fn sends_and_polls_agree_on_the_records() {
    assert_summaries(&[
        ("poll 0 2 5 7", "unexpected-record"),
        ("poll 0 2 5 7; 2 info send [[:send 3 17]]", "unexpected-record"),
        ("0 fail send [[:send 3 17]]; poll 0 2 5 7", "G1a"),
        ("0 ok send [[:send 3 17]] -> [[:send 3 [nil 17]]]; poll 0 2 5 7", "valid"),
        ("1 ok poll [[:poll]] -> [[:poll {3 [[5 15] [6 15]]}]]", "duplicate"),
        ("0 fail send [[:send 3 15]]; poll 0 2 5", "valid"),
        ("2 ok send [[:send 3 17]] -> [[:send 3 [5 17]]]", "inconsistent-offsets"),
        ("0 ok send [[:send 3 17]] -> [[:send 3 [4 17]]]", "nonmonotonic-send"),
        ("0 ok send [[:send 3 1] [:send 3 2]] -> [[:send 3 [7 1]] [:send 3 [6 2]]]", "int-nonmonotonic-send"),
    ]);
}

#[test]
fn a_value_that_is_sent_twice_is_refused() {
    let history = log_with("2 info send [[:send 3 15]]");
    let options = crate::invariants::Options::default();
    let error = crate::invariants::check(&history, Invariant::Kafka, &options, &crate::Limits::default()).unwrap_err();
    assert!(error.to_string().contains("already sent"), "{error}");
}

#[test]
fn a_row_has_only_the_result_of_a_send() {
    let rows = "process,f,value,call,return\n0,send,[[send 3 [0 7]]],1,2\n1,poll,[[poll {3 [[0 7]]}]],3,4\n";
    assert_eq!(summary(&checked(Invariant::Kafka, &crate::RecordedHistory::parse(rows).unwrap())), "valid");
}

#[test]
fn a_record_that_nobody_polls_is_named() {
    let result = checked(Invariant::Kafka, &log_with("poll 0; 1 ok poll [[:poll]]"));
    assert!(result.undecided.unwrap().ends_with("lost: 2. The first is the value 12 of key 3, at line 4."));
    assert!(result.notes[0].starts_with("The poll at line 10 is ok but has no result."));
}

#[test]
fn explanations_cite_their_operations() {
    let result = checked(Invariant::Kafka, &log_with("poll 0; poll 5; poll 5"));
    assert_eq!(
        result.anomalies.iter().map(|anomaly| &anomaly.sentences[0].text).collect::<Vec<_>>(),
        [
            "The poll at line 10 goes from offset 0, where line 8 left its consumer, to offset 5. It skips the value \
             12 of key 3, which line 4 shows at offset 2.",
            "The poll at line 12 gets offset 5 of key 3, although the same process, at line 10, already got offset 5.",
            "The send at line 4 shows the value 12 of key 3 in the log, but the poll at line 10 passes over its offset \
             2, and nobody gets it.",
        ]
    );
    assert_eq!(durability::first_read_of_loss(&result, "lost-write"), Some(4));
}

#[test]
fn keys_in_json_are_text() {
    let text = r#"{"process": 0, "type": "invoke", "f": "send", "value": [["send", 3, 17]]}
        {"process": 0, "type": "ok", "f": "send", "value": [["send", 3, [0, 17]]]}
        {"process": 0, "type": "invoke", "f": "read", "value": [["poll"]]}
        {"process": 0, "type": "ok", "f": "read", "value": [["poll", {"3": [[0, 17]]}]], "final": true}"#;
    assert_eq!(run(Invariant::Kafka, text), CheckResult::valid());
}

#[test]
fn transactions_and_malformed_values_are_refused() {
    for (operation, cause) in [
        ("0 ok txn [[:poll]]", "transactions"),
        ("0 ok add 1", "has only"),
        ("0 info send 1", "a send is"),
        ("0 ok send [[:send 3 1]]", "a send returns"),
        ("0 ok send [[:send 3 1]] -> [[:send 3 [0 2]]]", "a send returns"),
        ("0 ok poll [[:poll]] -> [[:poll {3 [1]}]]", "a poll or a read returns"),
    ] {
        let error = check(&sequential(operation), Invariant::Kafka, &Options::default(), &Limits::default());
        assert!(error.unwrap_err().to_string().contains(cause), "{operation}");
    }
}

#[test]
fn a_run_repeats_a_final_read_that_lacks_a_record() {
    for (operations, expected) in [
        ("read 0 2 5", false),
        ("read 0 2", true),
        ("1 ok read nil -> [[:poll {}]]", true),
        ("2 info send [[:send 3 17]]; read 0 2 5", false),
        ("2 info send [[:send 3 17]]; poll 7; read 0 2 5", true),
    ] {
        let history = log_with(operations);
        let updates = Updates::of(Objects::Logs, history.operations());
        assert_eq!(updates.are_lacking_from(history.operations().last().unwrap()), expected, "{operations}");
    }
}

#[test]
fn planted_bugs_are_found_and_a_correct_log_passes() {
    for (bug, expected) in [
        (None, "valid"),
        (Some(Bug::Drops), "lost-write"),
        (Some(Bug::AppendsTwice), "duplicate"),
        (Some(Bug::ReusesOffset), "inconsistent-offsets"),
        (Some(Bug::Skips), "poll-skip"),
        (Some(Bug::AssignSkips), "poll-skip"),
        (Some(Bug::AssignRewinds), "nonmonotonic-poll"),
        (Some(Bug::Rewinds), "nonmonotonic-poll"),
    ] {
        for seed in 0..10 {
            let history = Load { operations: 1_000, ..Load::SMALL }.run(&mut Broker { bug, ..Broker::default() }, seed);
            let found = summary(&checked(Invariant::Kafka, &history));
            assert!(found.split(' ').any(|name| name == expected), "seed {seed}: {found} instead of {expected}");
        }
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    Drops,
    AppendsTwice,
    ReusesOffset,
    Skips,
    Rewinds,
    AssignSkips,
    AssignRewinds,
}

/// Two partitions with sparse offsets. As in Maelstrom, a consumer starts in a new one at its committed offset.
#[derive(Default)]
struct Broker {
    bug: Option<Bug>,
    partitions: [Vec<Value>; 2],
    last_offset: i64,
    /// For each client, the number of records that it has consumed from each partition that it holds.
    consumed: BTreeMap<usize, [Option<usize>; 2]>,
    committed: [usize; 2],
    sent: i64,
}

impl System for Broker {
    fn request(&mut self, rng: &mut Rng) -> (&'static str, Value) {
        self.sent += 1;
        match rng.u8(..20) {
            0 => ("assign", Value::list([rng.i64(0..2)])),
            1..4 => ("assign", Value::list([0, 1])),
            4..11 => ("poll", Value::list([Value::list(["poll"])])),
            _ => ("send", Value::list([Value::list([Value::from("send"), rng.i64(0..2).into(), self.sent.into()])])),
        }
    }

    fn execute(&mut self, client: usize, function: &str, argument: &Value, rng: &mut Rng) -> Value {
        let bug = if self.bug.is_some() && rng.u8(..5) == 0 { self.bug } else { None };
        let consumed = self.consumed.entry(client).or_default();
        if function == "assign" {
            for (key, consumed) in consumed.iter_mut().enumerate() {
                let position = match (*consumed, bug) {
                    (None, _) => self.committed[key],
                    (Some(kept), Some(Bug::AssignSkips)) => self.partitions[key].len().min(kept + 1),
                    (Some(_), Some(Bug::AssignRewinds)) => 0,
                    (Some(kept), _) => kept,
                };
                let is_listed = argument.as_ints().unwrap().contains(&key.try_into().unwrap());
                *consumed = is_listed.then_some(position);
            }
            return argument.clone();
        }
        if function == "send" {
            let [name, key, value] = argument.as_mixed_list().unwrap()[0].as_tuple().unwrap();
            let partition = &mut self.partitions[usize::from(key == 1.into())];
            let mut record = Value::NIL;
            for _ in 0..=usize::from(bug == Some(Bug::AppendsTwice)) {
                self.last_offset += if bug == Some(Bug::ReusesOffset) { 0 } else { rng.i64(1..3) };
                record = Value::list([self.last_offset.into(), value.clone()]);
                partition.extend((bug != Some(Bug::Drops)).then(|| record.clone()));
            }
            return Value::list([Value::list([name, key, record])]);
        }
        let batches = self.partitions.iter().zip(consumed).zip(0..).map(|((records, consumed), key)| {
            if function == "read" {
                return (key, Value::list(records.clone()));
            }
            let Some(consumed) = consumed else { return (key, Value::NIL) };
            let start = match bug {
                Some(Bug::Skips) => records.len().min(*consumed + 1),
                Some(Bug::Rewinds) => consumed.saturating_sub(1),
                _ => *consumed,
            };
            *consumed = records.len().min(start + rng.usize(..6));
            self.committed[usize::from(key == 1)] = *consumed;
            (key, Value::list(records[start..*consumed].to_vec()))
        });
        Value::list([Value::list(["poll".into(), Value::map::<i64, _>(batches)])])
    }

    fn final_request(&self) -> Option<(&'static str, Value)> {
        Some(("read", Value::NIL))
    }
}
