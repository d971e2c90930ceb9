//! Work stealing loses no stack and no wakeup, and ends a round only when it should.

use crate::exchange::Exchange;
use loom::sync::Arc;
use proofmark_threads::{Threads, Value};

/// The exchange expects more threads than a scenario has, so only `end` ends the round.
#[test]
fn offers_and_steals_are_linearizable() {
    Threads::loom(|| Exchange::<Value>::new(usize::MAX))
        .operation("offer", |exchange, call| exchange.offer(call.value()))
        .operation("end", |exchange, _| exchange.end_round())
        .blocking("steal", |exchange, _| exchange.steal())
        .nonblocking_form(|exchange, _| (exchange.has_offer() || exchange.is_over()).then(|| exchange.steal()))
        .max_calls(crate::max_calls())
        .assert_ok();
}

/// The end of a round is a rendezvous of all threads, which no sequential specification describes.
#[test]
fn a_round_ends_once_all_work_is_done() {
    for (threads, rounds) in [(2, 2), (3, 1)] {
        let mut model = loom::model::Builder::new();
        model.preemption_bound = Some(2);
        model.check(move || {
            let mut exchange = Arc::new(Exchange::new(threads));
            for _ in 0..rounds {
                Arc::get_mut(&mut exchange).unwrap().begin_round();
                let spawn = |_| {
                    let exchange = Arc::clone(&exchange);
                    loom::thread::spawn(move || work(&exchange, 0))
                };
                let others: Vec<_> = (1..threads).map(spawn).collect();
                let by_first = work(&exchange, STATES);
                let by_others: usize = others.into_iter().map(|other| other.join().unwrap()).sum();
                assert_eq!(by_first + by_others, STATES);
                assert!(!exchange.has_offer());
            }
        });
    }
}

/// Acts as a worker whose stack has so many states, and returns how many it has expanded.
fn work(exchange: &Exchange<usize>, mut waiting: usize) -> usize {
    let mut expanded = 0;
    loop {
        if waiting == 0 {
            let Some(stolen) = exchange.steal() else { return expanded };
            waiting = stolen;
        }
        if waiting > 1 && exchange.is_wanted() {
            exchange.offer(waiting / 2);
            waiting = waiting.div_ceil(2);
        }

        assert!(!exchange.is_over(), "the round has ended while a thread has work");
        waiting -= 1;
        expanded += 1;
    }
}

const STATES: usize = 3;
