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
