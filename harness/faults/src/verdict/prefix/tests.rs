use super::{Crash, check};
use proofmark_history::{HistoryBuilder, Limits, Outcome, Place, Value};
use proofmark_scenario::{FaultKind, Rng, Workload, workload};
use std::time::Duration;

/// Returns the verdict on steps that follow each other. `try` is an unanswered `add`, and `slow` is one whose answer
/// comes after the next step.
fn verdict(steps: &str) -> String {
    let mut history = HistoryBuilder::new();
    let mut crashes = Vec::new();
    for (step, process) in steps.split(", ").zip(0_i64..) {
        let at = |delay| Place::new(None, Some(10 * process + delay));
        let mut words = step.split(' ');
        let name = words.next().unwrap();
        let numbers: Vec<i64> = words.map(|word| word.parse().unwrap()).collect();
        match name {
            "crash" | "kill" => {
                let start = Duration::from_nanos(10 * process.unsigned_abs());
                let kind = if name == "kill" { FaultKind::Kill } else { FaultKind::Crash };
                crashes.push(Crash { start, end: start, kind });
            }
            "read" => {
                let read = history.invoke(process, "read", Value::NIL, at(0));
                history.complete(read, Outcome::Ok, Value::list(numbers), at(1));
            }
            _ => {
                let add = history.invoke(process, "add", numbers[0], at(0));
                let outcome = if name == "try" { Outcome::Info } else { Outcome::Ok };
                history.complete(add, outcome, numbers[0], at(if name == "slow" { 15 } else { 1 }));
            }
        }
    }

    let history = history.finish();
    let result = check(&history, &crashes, workload::set().check(&history, &Limits::default()).unwrap());
    match result.anomalies.first() {
        Some(anomaly) => anomaly.name.clone(),
        None if result.is_vacuous() => "vacuous".to_owned(),
        None => result.validity().name().to_owned(),
    }
}

#[test]
fn a_crash_may_lose_only_the_latest_commits() {
    for (steps, expected) in [
        ("add 1, add 2, add 3, read 1 2 3, crash, add 4, read 1 4", "valid"),
        ("add 1, add 2, crash, add 3, add 4, crash, read 1 3", "valid"),
        ("try 1, add 2, crash, read 2", "valid"),
        ("slow 1, add 2, crash, read 2", "valid"),
        ("add 1, add 2, slow 3, crash, read 1 3", "valid"),
        ("add 1, add 2, kill, read 1 2, crash, read 1", "valid"),
        ("add 1, add 2, add 3, crash, read 1 3", "not-a-prefix"),
        ("add 1, add 2, crash, add 3, crash, read 2 3", "not-a-prefix"),
        ("try 1, read 1, add 2, crash, read 2", "not-a-prefix"),
        ("add 1, add 2, read 1", "lost-element"),
        ("add 1, crash, add 2, read 1, crash, read 1", "lost-element"),
        ("add 1, add 2, crash, read 1 2, read 1", "lost-element"),
        ("add 1, add 2, crash, read 1 2, crash, read 1", "lost-element"),
        ("add 1, add 2, kill, read 1 2, kill, read 1", "lost-element"),
        ("add 1, try 2, read 1 2, read 1", "dirty-read"),
        ("add 1, add 2, crash, read 1, crash, read 1 2", "stale-read"),
        ("add 1, crash, read 1 7", "unexpected-element"),
        ("add 1, read 1, crash, add 2, read 2, crash, add 3, read 3", "vacuous"),
        ("add 1, kill, read 1, crash, add 2, read 2", "vacuous"),
    ] {
        assert_eq!(verdict(steps), expected, "{steps}");
    }
}

#[test]
fn a_log_that_loses_any_part_of_its_unsynced_end_is_never_blamed() {
    for seed in 0..300 {
        let mut rng = Rng::of(seed, &[]);
        let mut log = vec!["0".to_owned()];
        let mut steps = vec!["add 0".to_owned()];
        let mut durable = 1;
        for element in 1..30 {
            let name = *rng.pick(&["add", "add", "slow", "try", "read", "crash"]).unwrap();
            if name == "crash" {
                durable += rng.below((log.len() - durable + 1) as u64) as usize;
                log.truncate(durable);
            } else if name != "read" && (name != "try" || rng.one_in(2)) {
                log.push(element.to_string());
            }
            steps.push(format!("{name} {}", if name == "read" { log.join(" ") } else { element.to_string() }));
        }
        let steps = format!("{}, read {}", steps.join(", "), log.join(" "));
        assert_eq!(verdict(&steps), "valid", "{steps}");
    }
}
