//! Histories: those that fault tests saved, and those that users wrote in the other formats.

use super::{Directory, data, name};
use proofmark_history::{Operation, RecordedHistory};
use serde_json::{Value, json};

#[test]
fn the_history_of_a_fault_test_has_each_of_its_events() {
    for file in ["histories/ee811736/seed-3.jsonl.gz", "histories/65fabde5/version-3.jsonl.gz"] {
        let text = proofmark_input::read(&data(file)).unwrap();
        let events: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        let history = RecordedHistory::parse(&text).unwrap();
        assert_eq!(2 * history.operations().len(), events.len(), "{file}");

        for operation in history.operations() {
            let last_event = &events[operation.completion().line().unwrap() - 1];
            assert_eq!(operation.is_final(), last_event["final"] == true, "{file}: {last_event}");

            let invocation = (operation.invocation(), "invoke", operation.input());
            let completion = (operation.completion(), operation.outcome().name(), operation.output());
            for (place, kind, value) in [invocation, completion] {
                let event = &events[place.line().unwrap() - 1];
                let read = json!([operation.function(), kind, place.time()]);
                assert_eq!(read, json!([event["f"], event["type"], event["time"]]), "{file}");
                assert_eq!(history.processes()[operation.process()], parse(&event["process"]), "{file}: {event}");
                assert_eq!((operation.key(), value), (&parse(&event["key"]), &parse(&event["value"])), "{file}");
            }
        }
    }
}

#[test]
fn a_history_in_another_format_has_each_of_its_operations() {
    let histories: [(&str, &[&str]); 7] = [
        (
            "histories/ee811736/jobs.csv",
            &[
                "0..1 producer enqueue 1: ok 1",
                "2.. producer enqueue 2: info nil",
                "3..4 worker dequeue 1: ok 1",
                "5..6 worker dequeue 2: ok 2",
            ],
        ),
        (
            "histories/ee811736/lost-update.edn",
            &[
                "0..4 0 txn [[r a nil] [w a 1]]: ok [[r a nil] [w a 1]]",
                "1..3 1 txn [[r a nil] [w a 2]]: ok [[r a nil] [w a 2]]",
                "2 start-partition",
                "5 stop-partition",
            ],
        ),
        (
            "histories/ee811736/registers.log",
            &["0..1 0 write [1 8]: ok [1 8]", "2..3 1 cas [2 [0 9]]: ok [2 [0 9]]", "4..5 2 read [1 nil]: ok [1 0]"],
        ),
        ("histories/65fabde5/broadcast.edn", &["0..1 0 broadcast 1: ok 1", "2..3 1 read nil: ok [1]"]),
        (
            "histories/65fabde5/fractured-read.edn",
            &[
                "0..1 0  [[append 1 7] [append 2 8]]: ok [[append 1 7] [append 2 8]]",
                "2..3 1  [[r 1] [r 2]]: ok [[r 1 []] [r 2 [8]]]",
            ],
        ),
        (
            "histories/65fabde5/lost-job.edn",
            &["0..1 0 submit 4: ok 4", "2..3 0 submit 5: ok 5", "4..5 1 drain nil: ok [5]"],
        ),
        (
            "histories/65fabde5/two-values.edn",
            &["0..1 0 send [[send 3 17]]: ok [[send 3 [0 17]]]", "2..3 1 send [[send 3 18]]: ok [[send 3 [0 18]]]"],
        ),
    ];
    for (file, expected) in histories {
        let history = RecordedHistory::parse(&proofmark_input::read(&data(file)).unwrap()).unwrap();
        let operations = history.operations().iter().map(|operation| describe(&history, operation));
        let faults = history.faults().iter().map(|fault| format!("{} {}", fault.position, fault.function));
        assert_eq!(operations.chain(faults).collect::<Vec<_>>(), expected, "{file}");
    }
}

#[test]
fn each_history_has_the_same_anomalies() {
    for (file, options, operations, anomaly) in [
        ("ee811736/seed-3.jsonl.gz", "set-full", 95, Some("lost-element")),
        ("ee811736/jobs.csv", "queue", 4, None),
        ("ee811736/lost-update.edn", "rw-register --consistency snapshot-isolation", 2, Some("lost-update")),
        ("ee811736/lost-update.edn", "rw-register --consistency read-committed --accept unseen-updates", 2, None),
        ("ee811736/registers.log", "cas-register --independent --initial 0", 3, Some("not-linearizable")),
        ("65fabde5/version-3.jsonl.gz", "set-full", 25, Some("lost-element")),
        ("65fabde5/broadcast.edn", "broadcast", 2, None),
        ("65fabde5/fractured-read.edn", "list-append --consistency read-atomic", 2, Some("fractured-read")),
        ("65fabde5/fractured-read.edn", "list-append --consistency read-committed", 2, None),
        ("65fabde5/lost-job.edn", "total-queue --rename submit=enqueue", 3, Some("lost-element")),
        ("65fabde5/two-values.edn", "kafka", 2, Some("inconsistent-offsets")),
    ] {
        let here = Directory::with(&[&format!("histories/{file}")]);
        let result = here.run(&format!("history {options} {}", name(file)), if anomaly.is_some() { 12 } else { 0 });
        let found: Vec<_> = result["anomalies"].as_array().unwrap().iter().map(|found| &found["name"]).collect();
        assert_eq!(json!([result["operations"], found]), json!([operations, anomaly.as_slice()]), "{file}: {result}");
    }
}

/// Returns the positions of an operation's events, its process, its function, its input, and its outcome.
fn describe(history: &RecordedHistory, operation: &Operation) -> String {
    format!(
        "{}..{} {} {} {}: {} {}",
        operation.invoked(),
        operation.completed().map_or_default(|position| position.to_string()),
        history.processes()[operation.process()],
        operation.function(),
        operation.input(),
        operation.outcome().name(),
        operation.output(),
    )
}

fn parse(value: &Value) -> proofmark_history::Value {
    if value.is_null() { proofmark_history::Value::NIL } else { value.to_string().parse().unwrap() }
}
