//! Runs the workloads against systems in memory.

mod broken;
mod database;
mod messages;
mod options;

use super::{Request, Selection, Workload};
use crate::Rng;
use database::Database;
use proofmark_history::{
    CheckResult, HistoryBuilder, HistoryError, Limits, Outcome, Place, RecordedHistory, Validity, Value,
};

/// Returns the verdict on a run in which one answer in ten is lost. `execute` takes the number of a request.
fn serial_run(
    selection: &Selection,
    mut execute: impl FnMut(usize, &Request) -> Option<Value>,
) -> (Validity, RecordedHistory) {
    let (mut workload, mut history, mut rng) = (selection.build(), HistoryBuilder::new(), Rng::of(1, &[]));
    let mut process = 0;
    let mut perform = |request: &Request, is_lost| {
        let operation = history.invoke(process, request.function, request.value.clone(), Place::UNKNOWN);
        history.set_key(operation, request.key.clone());
        let (outcome, result) = match execute(operation, request) {
            _ if is_lost => (Outcome::Info, Value::NIL),
            Some(result) => (Outcome::Ok, result),
            None => (Outcome::Fail, Value::NIL),
        };
        history.complete(operation, outcome, result.clone(), Place::UNKNOWN);
        process += i64::from(is_lost);
        (outcome, result)
    };
    for _ in 0..REQUESTS {
        let request = workload.generate(0, &mut rng);
        // Each unanswered `dequeue` could explain one lost value.
        let (outcome, result) = perform(&request, rng.one_in(10) && request.function != "dequeue");
        workload.observe(0, outcome, &result);
    }
    for request in workload.final_requests() {
        perform(&request, false);
    }
    let history = history.finish();
    (workload.check(&history, &Limits::default()).unwrap().validity(), history)
}

#[test]
fn each_workload_accepts_a_serial_database_and_rejects_a_split_one() {
    for &name in Selection::NAMES.iter().filter(|name| !name.ends_with("lock")) {
        let (selection, mut database) = (Selection::new(name).unwrap(), Database::new(name));
        assert_eq!(serial_run(&selection, |_, request| database.execute(0, request)).0, Validity::Valid, "{name}");
        // Each half of a split bank keeps its total, so that one allows overdrafts instead.
        let mut halves = [Database::new(name), Database::new(name)];
        halves[0].allows_overdrafts = true;
        let wrong =
            |number: usize, request: &Request| halves[if name == "bank" { 0 } else { number % 2 }].execute(0, request);
        assert_eq!(serial_run(&selection, wrong).0, Validity::Violated, "{name}");
    }
}

#[test]
fn the_final_requests_notice_lost_writes() {
    for name in [
        "register",
        "cas-register",
        "multi-register",
        "kv",
        "queue",
        "total-queue",
        "set",
        "broadcast",
        "counter",
        "list-append",
    ] {
        let (mut selection, mut database) = (Selection::new(name).unwrap(), Database::new(name));
        assert_eq!(selection.set("consistency", "strict-serializable").is_ok(), name == "list-append");
        let lossy = |number, request: &Request| {
            if number == REQUESTS {
                database = Database::new(name);
            }
            database.execute(0, request)
        };
        assert_eq!(serial_run(&selection, lossy).0, Validity::Violated, "{name}");
    }
}

#[test]
fn an_option_allows_overdrafts() {
    let (mut selection, mut database) = (Selection::new("bank").unwrap(), Database::new("bank"));
    assert_eq!(
        selection.set("negative_balances", "yes").unwrap_err(),
        "`negative_balances` is true or false, not `yes`"
    );
    selection.set("negative_balances", "true").unwrap();
    database.allows_overdrafts = true;
    assert_eq!(serial_run(&selection, |_, request| database.execute(0, request)).0, Validity::Valid);
}

#[test]
fn the_reads_of_a_set_grow_linearly() {
    let mut database = Database::new("set");
    let (_, history) = serial_run(&Selection::new("set").unwrap(), |_, request| database.execute(0, request));
    let elements: usize = history.operations().iter().filter_map(|it| Some(it.output().items()?.len())).sum();
    assert!(elements < 40 * REQUESTS, "{elements}");
}

/// A lock with a lease, and its clients' rule for `hold`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Service {
    /// A client knows when its lease ends.
    Careful,
    /// A client believes in its lock until it releases it.
    Naive,
    /// As before, and the service forgets its last token now and then.
    Forgetful,
}

/// Runs four clients whose invocations, effects and answers are separate steps. Clients are paused between any two
/// steps, and killed. Returns the result, and whether two clients ever believed at once that they held the lock.
fn lock_run(mut workload: impl Workload, service: Service, seed: u64) -> (CheckResult, bool) {
    enum Step {
        Idle,
        Invoked(usize, Request),
        Executed(usize, bool, i64),
    }
    let (mut history, mut rng) = (HistoryBuilder::new(), Rng::of(seed, &[]));
    let (mut steps, mut paused_until, mut believed_until) = ([const { Step::Idle }; 4], [0; 4], [0; 4]);
    let (mut holder, mut expiry, mut token, mut has_overlap) = (0, 0, 0, false);
    for now in 1..4_000 {
        let client = rng.below(4) as usize;
        if rng.one_in(200) {
            paused_until[client] = now + rng.below(600);
        }
        if now < paused_until[client] {
            continue;
        }
        let is_killed = rng.one_in(100);
        steps[client] = match std::mem::replace(&mut steps[client], Step::Idle) {
            step if is_killed => {
                if let Step::Invoked(operation, _) | Step::Executed(operation, ..) = step {
                    history.complete(operation, Outcome::Info, Value::NIL, Place::UNKNOWN);
                }
                believed_until[client] = 0;
                workload.observe(client, Outcome::Info, &Value::NIL);
                Step::Idle
            }
            Step::Idle => {
                let request = workload.generate(client, &mut rng);
                let process = super::integer(client as u64);
                Step::Invoked(history.invoke(process, request.function, request.value.clone(), Place::UNKNOWN), request)
            }
            Step::Invoked(operation, request) => {
                let is_ok = match request.function {
                    "acquire" if expiry <= now => {
                        (holder, expiry) = (client, now + 250);
                        token += i64::from(service != Service::Forgetful || rng.one_in(2));
                        has_overlap |= believed_until.iter().any(|&until| now < until);
                        believed_until[client] = if service == Service::Careful { expiry } else { u64::MAX };
                        true
                    }
                    "acquire" => false,
                    "hold" => now < believed_until[client],
                    _ => {
                        assert!(believed_until[client] > 0, "only a holder releases");
                        believed_until[client] = 0;
                        expiry = if holder == client { 0 } else { expiry };
                        holder == client
                    }
                };
                Step::Executed(operation, is_ok, token)
            }
            Step::Executed(operation, is_ok, token) => {
                let outcome = if is_ok { Outcome::Ok } else { Outcome::Fail };
                history.complete(operation, outcome, token, Place::UNKNOWN);
                workload.observe(client, outcome, &token.into());
                Step::Idle
            }
        };
    }
    (workload.check(&history.finish(), &Limits::default()).unwrap(), has_overlap)
}

#[test]
fn a_lock_is_reported_only_if_two_clients_believed_in_it() {
    let mut reported = 0;
    for seed in 0..100 {
        assert_eq!(lock_run(super::lock(), Service::Careful, seed), (CheckResult::valid(), false), "{seed}");
        let (result, has_overlap) = lock_run(super::lock(), Service::Naive, seed);
        assert!(has_overlap || result.validity() == Validity::Valid, "{seed}");
        reported += result.anomalies.iter().filter(|anomaly| anomaly.name == "two-holders").count();
    }
    assert!(reported > 50, "{reported}");
}

#[test]
fn tokens_make_overlapping_holders_safe_unless_they_repeat() {
    for seed in 0..50 {
        assert_eq!(lock_run(super::fenced_lock(), Service::Naive, seed).0.validity(), Validity::Valid, "{seed}");
        assert_eq!(lock_run(super::fenced_lock(), Service::Forgetful, seed).0.anomalies[0].name, "duplicate-token");
    }
}

/// Checks events such as `0 acquire, 0 ok 7`, and returns the first anomaly's name, the error, or `valid`.
fn judge(workload: &impl Workload, events: &str) -> String {
    let (mut history, mut open) = (HistoryBuilder::new(), [0; 3]);
    for event in events.split(", ") {
        let words: Vec<_> = event.split(' ').collect();
        let (client, token) = (words[0].parse::<u8>().unwrap(), words.get(2).map(|token| Value::number(token)));
        let (value, open) = (Value::map([("client", i64::from(client))]), &mut open[usize::from(client)]);
        match [Outcome::Ok, Outcome::Fail, Outcome::Info].into_iter().find(|it| it.name() == words[1]) {
            Some(outcome) => history.complete(*open, outcome, token, Place::UNKNOWN),
            None => *open = history.invoke(i64::from(client), words[1], value, Place::UNKNOWN),
        }
    }
    match workload.check(&history.finish(), &Limits::default()) {
        Ok(result) => result.anomalies.first().map_or(result.validity().name(), |it| &it.name).to_owned(),
        Err(error) => error.to_string(),
    }
}

#[test]
fn only_answers_that_follow_the_other_grant_show_two_holders() {
    for (events, expected) in [
        ("0 acquire, 0 ok, 1 acquire, 1 ok, 0 hold, 0 ok", "two-holders"),
        ("0 acquire, 0 ok, 0 hold, 1 acquire, 1 ok, 0 ok", "valid"),
        ("0 acquire, 0 ok, 1 acquire, 1 ok, 0 hold, 0 fail, 0 release, 0 ok", "valid"),
        ("0 acquire, 0 ok, 1 acquire, 1 ok, 0 hold, 0 info", "valid"),
        ("0 acquire, 1 acquire, 1 ok, 0 ok, 1 hold, 1 ok", "valid"),
        ("0 acquire, 1 acquire, 1 ok, 0 ok, 1 hold, 1 ok, 0 hold, 0 ok", "two-holders"),
        ("0 acquire, 0 info, 1 acquire", "undecided"),
    ] {
        assert_eq!(judge(&super::lock(), events), expected, "{events}");
    }
}

#[test]
fn tokens_must_follow_the_order_of_real_time() {
    for (events, expected) in [
        ("0 acquire, 0 ok 5, 1 acquire, 1 ok 4", "token-order"),
        ("0 acquire, 1 acquire, 0 ok 5, 1 ok 4", "valid"),
        ("0 acquire, 1 acquire, 0 ok 5, 1 ok 5", "duplicate-token"),
        ("0 acquire, 0 ok 5, 0 release, 0 info, 0 acquire, 0 ok 5, 1 acquire, 1 ok 6", "valid"),
        ("0 acquire, 0 ok 5, 1 acquire, 1 fail", "undecided"),
        ("0 acquire, 0 ok 5, 1 acquire, 1 ok 6, 0 acquire, 0 ok 5", "token-order"),
        ("0 acquire, 0 ok", "operation 1: cannot check `acquire {client 0}`: it must return an integer token"),
    ] {
        assert_eq!(judge(&super::fenced_lock(), events), expected, "{events}");
    }
}

#[test]
fn a_holder_that_was_overtaken_is_asked_once_more() {
    let (mut lock, mut rng) = (super::lock(), Rng::of(0, &[]));
    let mut succeed = |lock: &mut dyn Workload, client| {
        let function = lock.generate(client, &mut rng).function;
        lock.observe(client, Outcome::Ok, &Value::NIL);
        function
    };
    assert_eq!(succeed(&mut lock, 0), "acquire");
    while lock.holds_lock(0) == Some(true) {
        assert_eq!(succeed(&mut lock, 0), "hold");
    }
    assert_eq!([1, 0, 0, 0].map(|client| succeed(&mut lock, client)), ["acquire", "hold", "release", "acquire"]);
}

const REQUESTS: usize = 1_000;

#[test]
fn the_readers_of_a_users_workload_repeat_its_final_reads_of_keys() {
    struct Wrapped<W>(W);
    impl<W: Workload> Workload for Wrapped<W> {
        fn generate(&mut self, client: usize, rng: &mut Rng) -> Request {
            self.0.generate(client, rng)
        }

        fn final_requests(&self) -> Vec<Request> {
            self.0.final_requests()
        }

        fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
            self.0.check(history, limits)
        }
    }
    let mut rng = Rng::of(0, &[]);
    let read = Wrapped(super::register()).generate_read(0, &mut rng).unwrap();
    assert!(super::register().final_requests().contains(&read));
    assert_eq!(Wrapped(super::set()).generate_read(0, &mut rng), None);
}
