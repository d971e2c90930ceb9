use super::{Answer, Failure, Phase, Rule, Session, Settings};
use crate::{Request, Rng, Workload, workload};
use proofmark_history::transactions::Consistency;
use proofmark_history::{Limits, Operation, Outcome, RecordedHistory, Value};
use std::time::Duration;

/// Runs a workload with two clients, and 50 ms of faults. `answer` takes the phase, the time in it, the client, its
/// request and all added elements.
fn run(
    workload: impl Workload,
    mut answer: impl FnMut(Phase, u64, usize, &Request, &[Value]) -> Option<Value>,
) -> (Option<Failure>, RecordedHistory) {
    let mut session = Session::new(Box::new(workload), 2);
    let mut rng = Rng::of(1, &[]);
    let mut added = Vec::new();
    for now in 0.. {
        if now == 50 {
            session.end_faults(Settings { recovery: Duration::from_secs(1), ..Settings::default() });
        }
        for client in 0..2 {
            let Some((_, request)) = session.invoke(client, &mut rng, Duration::from_millis(now)) else { continue };
            let value = answer(session.phase(), session.elapsed.as_millis() as u64, client, &request, &added);
            added.extend((value.is_some() && request.function == "add").then_some(request.value));
            let outcome = if value.is_some() { Outcome::Ok } else { Outcome::Fail };
            let error = Some("refused".to_owned());
            session.complete(client, Answer { outcome, value: value.into(), error }, Duration::from_millis(now));
        }
        session.pass(Duration::from_millis(1));
        match session.next_phase() {
            Ok(Some(Phase::Over)) => break,
            Ok(_) => {}
            Err(failure) => return (Some(failure), session.take_history()),
        }
    }
    (None, session.take_history())
}

#[test]
fn a_final_read_is_repeated_until_the_limit_of_the_recovery() {
    for (catches_up_at, anomalies) in [(0, 0), (1_000, 0), (1_001, 1)] {
        let (failure, history) = run(workload::set(), |phase, time, client, _, added| {
            let is_stale = client == 0 && phase == Phase::Final && time < catches_up_at;
            Some(Value::list(added[usize::from(is_stale)..].to_vec()))
        });
        assert_eq!(failure, None);
        let operations = history.operations();
        assert_eq!(operations.iter().filter(|operation| operation.is_final()).count(), 2);
        assert!(operations.len() < 150 && operations.last().is_some_and(Operation::is_final), "{}", operations.len());
        let checked = workload::set().check(&history, &Limits::default()).unwrap();
        assert_eq!(checked.anomalies.len(), anomalies, "{checked:?}");
    }
}

#[test]
fn a_queue_is_drained_again_while_a_value_may_only_be_hidden() {
    for (returns_at, anomalies) in [(0, 0), (500, 0), (1_001, 1)] {
        let mut waiting = Vec::new();
        let (failure, history) = run(workload::total_queue(), |phase, time, _, request, _| {
            waiting.extend((request.function == "enqueue").then(|| request.value.clone()));
            let hidden = usize::from(phase != Phase::Final || time < returns_at).min(waiting.len());
            Some(if request.function == "drain" {
                Value::list(waiting.split_off(hidden))
            } else {
                request.value.clone()
            })
        });
        assert_eq!(failure, None);
        let checked = workload::total_queue().check(&history, &Limits::default()).unwrap();
        assert!(checked.anomalies.len() == anomalies && checked.undecided.is_none(), "{checked:?}");
    }
}

#[test]
fn the_recovery_asks_for_nothing_else_while_it_waits_only_for_the_read_of_a_set() {
    let mut adds = 0;
    let (failure, _) = run(workload::set(), |phase, time, _, request, added| {
        let is_awaited = phase == Phase::Recovery && time < 900;
        adds += usize::from(is_awaited && time > 100 && request.function == "add");
        (!is_awaited || request.function == "add").then(|| Value::list(added.to_vec()))
    });
    assert_eq!((failure, adds), (None, 0));
}

#[test]
fn a_stall_names_the_client_the_function_or_the_final_request() {
    type Refuses = fn(Phase, usize, &str) -> bool;
    let cases: [(Refuses, _, _); 5] = [
        (|phase, client, _| phase != Phase::Faults && client == 1, "Each request of client-1", true),
        (|phase, _, function| phase != Phase::Faults && function == "add", "Each `add`", true),
        (|phase, client, _| phase == Phase::Final && client == 1, "The final `read` of client-1", true),
        (|_, _, function| function == "add", "Each `add`", false),
        (|_, _, _| true, "Each request of client-0", false),
    ];
    for (refuses, what, has_worked) in cases {
        let (failure, _) = run(workload::set(), |phase, _, client, request, added| {
            (!refuses(phase, client, request.function)).then(|| Value::list(added.to_vec()))
        });
        let text = format!("{what} failed for 1 s without faults. The last error: refused");
        assert_eq!(failure, Some(Failure::new(Rule::Recovery { has_worked }, text)));
    }
}

#[test]
fn a_database_that_only_reads_has_not_recovered() {
    let (failure, _) = run(workload::list_append(Consistency::Serializable), |phase, _, _, request, _| {
        (phase == Phase::Faults || !request.value.to_string().contains("append")).then(|| request.value.clone())
    });
    let text = "Each `txn` that writes failed for 1 s without faults. The last error: refused";
    assert_eq!(failure, Some(Failure::new(Rule::Recovery { has_worked: true }, text.to_owned())));
}
