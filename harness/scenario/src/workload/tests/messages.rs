//! Tests the generators of the queue and the log.

use super::database::Database;
use super::{REQUESTS, serial_run};
use crate::workload::{self, Selection};
use crate::{Rng, Workload};
use proofmark_history::{Outcome, Value};

#[test]
fn a_consumer_polls_only_after_a_rewind_of_its_own_process() {
    let mut workload = workload::kafka();
    let mut rng = Rng::of(1, &[]);
    let mut has_keys = [false; 3];
    let mut polls = 0;
    for client in (0..3).cycle().take(REQUESTS) {
        let function = workload.generate(client, &mut rng).function;
        assert!(function != "poll" || has_keys[client]);
        polls += usize::from(function == "poll");
        let outcome = *rng.pick(&[Outcome::Ok, Outcome::Ok, Outcome::Ok, Outcome::Fail, Outcome::Info]).unwrap();
        workload.observe(client, outcome, &Value::NIL);
        has_keys[client] =
            outcome != Outcome::Info && (has_keys[client] || function == "rewind" && outcome == Outcome::Ok);
    }
    assert!(polls > REQUESTS / 5, "{polls}");
}

#[test]
fn a_queue_keeps_a_backlog_that_one_drain_can_take() {
    let mut database = Database::new("total-queue");
    let (_, history) = serial_run(&Selection::new("total-queue").unwrap(), |_, request| database.execute(0, request));
    let drained = history.operations().last().unwrap().output().items().unwrap().len();
    assert!((16..REQUESTS / 5).contains(&drained), "{drained}");
}
