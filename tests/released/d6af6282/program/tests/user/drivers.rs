//! Uses `drive!` with plain and async code.

use crate::assert_fails;
use crate::queue::{Action, CAPACITY, PATIENCE, Queue, driver};
use proofmark_testing::driver::{Coverage, Driver};
use tokio::runtime::Builder;

const PIN: &str = "pins/pops-newest.json";

#[test]
fn the_queue_follows_its_model() {
    let coverage: Coverage = driver(false).pin(PIN).seed(7).threads(1).max_transitions(100).timeout(PATIENCE).run();
    assert_eq!((coverage.transitions, coverage.taken, coverage.excluded), (Some(26), 12, 14));
    assert!(coverage.is_complete && coverage.refused > 0 && coverage.ignored > 0, "{coverage}");
    assert!(coverage.actions["Pop"] > 0);
}

#[test]
fn the_pin_catches_its_bug() {
    assert_fails(|| driver(true).pin(PIN).run(), &["lifo diverges", PIN]);
}

/// Returns the driver of a queue that drops its oldest item when it is full, and stores `choose(item)`.
fn ring(choose: fn(u8) -> u8) -> Driver<Queue, Vec<u8>> {
    proofmark_testing::drive!(Queue { limit: CAPACITY })
        .runtime(|run| Builder::new_current_thread().build().unwrap().block_on(run))
        .create_async(async |_| Ok(Vec::new()))
        .perform_async(async move |items, action, _| {
            if let Action::Push(item) = *action {
                items.push(tokio::spawn(async move { choose(item) }).await?);
                items.drain(..items.len().saturating_sub(CAPACITY));
            }
            Ok(())
        })
        .agree_async(async |items, model| model.equals("items", items.clone(), Vec::clone))
        .internal_on_demand(|action| *action == Action::Pop)
        .internal_or_requested(|action| *action == Action::Flush)
        .internal(|action| *action == Action::Restart)
        .sample(100)
        .step_timeout(PATIENCE)
}

#[test]
fn the_code_takes_internal_steps() {
    assert!(ring(|item| item).run().actions["Pop"] > 0);
}

#[test]
fn a_choice_must_be_declared() {
    let swapping = || ring(|item| 3 - item);
    assert_fails(|| swapping().run(), &["Queue diverges"]);
    swapping().may_choose(|requested, other| matches!((requested, other), (Action::Push(_), Action::Push(_)))).run();
}
