//! Tests each model with a valid history and a wrong one.

mod random;

use super::*;
use crate::{HistoryBuilder, Place, Validity};

fn run(model: Model, calls: &[(&str, Value)], limits: &Limits) -> Result<CheckResult, HistoryError> {
    let mut builder = HistoryBuilder::new();
    for (line, (function, value)) in calls.iter().enumerate() {
        let place = Place::new(Some(line + 1), None);
        let id = builder.invoke(0, function, value.clone(), place);
        builder.complete(id, Outcome::Ok, value.clone(), place);
    }
    check(&builder.finish(), model, &Options::default(), limits)
}

fn is_reduced(anomaly: &Anomaly) -> bool {
    anomaly.sentences.iter().all(|sentence| !sentence.text.contains("could not be reduced"))
}

#[test]
fn each_model_refuses_the_last_operation() {
    let (int, nil) = (|number: i64| Value::from(number), || Value::NIL);
    let txn = |function: &str, value| ("txn", Value::list([Value::list([function.into(), "x".into(), int(value)])]));
    let cases = [
        (Model::Register, vec![("write", int(1)), ("write", int(2)), ("read", int(1))]),
        (Model::CasRegister, vec![("write", int(1)), ("cas", Value::list([1, 2])), ("cas", Value::list([1, 3]))]),
        (Model::MultiRegister, vec![txn("write", 1), txn("read", 1), txn("read", 2)]),
        (Model::Kv, vec![("put", "a".into()), ("append", "b".into()), ("get", "ab".into()), ("get", "a".into())]),
        (Model::Mutex, vec![("acquire", nil()), ("release", nil()), ("acquire", nil()), ("acquire", nil())]),
        (Model::FencedLock, vec![("acquire", int(2)), ("release", nil()), ("acquire", int(2))]),
        (Model::Queue, vec![("dequeue", nil()), ("enqueue", int(1)), ("enqueue", int(2)), ("dequeue", int(2))]),
    ];
    for (model, calls) in cases {
        let (last, limits) = (calls.len() - 1, Limits::default());
        assert_eq!(run(model, &calls[..last], &limits), Ok(CheckResult::valid()), "{model:?}");
        assert!(run(model, &calls, &limits).unwrap().anomalies[0].operations.contains(&last), "{model:?}");
        assert!(run(model, &[("frob", nil())], &limits).unwrap_err().to_string().starts_with("line 1: "));
        limits.stop("Stopped.");
        assert_eq!(run(model, &calls, &limits).unwrap().validity(), Validity::Undecided);
    }
}

#[test]
fn a_lock_that_is_acquired_twice_is_shown_by_its_last_operations() {
    let mut calls = vec![[("acquire", Value::NIL), ("release", Value::NIL)]; 50].concat();
    calls.extend([("acquire", Value::NIL), ("acquire", Value::NIL)]);
    assert_eq!(run(Model::Mutex, &calls, &Limits::default()).unwrap().anomalies[0].operations, [99, 100, 101]);
}

#[test]
fn a_history_without_evidence_is_undecided() {
    let knossos = Options { nil_reads_anything: true, ..Options::default() };
    for (value, outcome, options, expected) in [
        ("1", "info", &Options::default(), Validity::Undecided),
        ("1", "fail", &Options::default(), Validity::Undecided),
        ("nil", "ok", &Options::default(), Validity::Undecided),
        ("1", "info", &knossos, Validity::Undecided),
        ("1", "fail", &knossos, Validity::Valid),
    ] {
        let log = format!("0 :invoke :write {value}\n0 :{outcome} :write {value}");
        let result =
            check(&RecordedHistory::parse(&log).unwrap(), Model::Register, options, &Limits::default()).unwrap();
        assert_eq!(result.validity(), expected, "{log}");
        assert!(format!("{result:?}").contains("nothing was checked"), "{log}");
    }
}

#[test]
fn integers_are_strings_in_a_key_value_store() {
    for (seen, expected) in [(34, Validity::Valid), (7, Validity::Violated)] {
        let calls = [("put", 3.into()), ("append", "4".into()), ("get", Value::from(seen))];
        assert_eq!(run(Model::Kv, &calls, &Limits::default()).unwrap().validity(), expected);
    }
}

#[test]
fn the_search_of_a_short_queue_polls_the_limits() {
    let (calls, limits) = (vec![("enqueue", Value::from(1)); 200], Limits::default());
    assert_eq!(run(Model::Queue, &calls, &limits), Ok(CheckResult::valid()));
    assert!(limits.steps() > 300, "{}", limits.steps());
}
