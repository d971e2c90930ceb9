//! tokio-util's `DelayQueue::peek` must name the entry that expires next, but names another one with that deadline.

use crate::report;
use proofmark_testing::drive;
use proofmark_testing::driver::Driver;
use proofmark_testing::generated::Generate;
use proofmark_testing::stateright::Model;
use proptest::prelude::*;
use std::future::poll_fn;
use std::time::Duration;
use tokio::runtime::Builder;
use tokio_util::time::DelayQueue;

/// The state has the milliseconds that remain for each entry, in ascending order.
struct Delays;

#[derive(Clone, Debug, PartialEq)]
enum Action {
    Insert(u64),
    AwaitNext,
}

impl Model for Delays {
    type State = Vec<u64>;
    type Action = Action;

    fn init_states(&self) -> Vec<Self::State> {
        vec![Vec::new()]
    }

    fn actions(&self, delays: &Self::State, actions: &mut Vec<Action>) {
        if delays.len() < 3 {
            actions.extend([Action::Insert(1), Action::Insert(2)]);
        }
        actions.push(Action::AwaitNext);
    }

    fn next_state(&self, delays: &Self::State, action: Action) -> Option<Self::State> {
        match action {
            Action::Insert(delay) => {
                let mut delays = delays.clone();
                delays.push(delay);
                delays.sort_unstable();
                Some(delays)
            }
            Action::AwaitNext => {
                let (first, others) = delays.split_first()?;
                Some(others.iter().map(|delay| delay - first).collect())
            }
        }
    }
}

fn driver() -> Driver<Delays, DelayQueue<()>> {
    drive!(Delays)
        .runtime(|run| Builder::new_current_thread().enable_time().start_paused(true).build().unwrap().block_on(run))
        .create(|_| Ok(DelayQueue::new()))
        .perform_async(async |queue, action, step| match *action {
            Action::Insert(delay) => Ok(_ = queue.insert((), Duration::from_millis(delay))),
            Action::AwaitNext => {
                let peeked = queue.peek();
                let expired = poll_fn(|context| queue.poll_expired(context)).await;
                step.returns(expired.map(|entry| entry.key()), |_| peeked)
            }
        })
        .agree(|queue, model| model.equals("length", queue.len(), Vec::len))
}

#[test]
fn generated_delays_show_the_bug() {
    let found =
        report(driver().generate(|_| prop_oneof![(0..200_u64).prop_map(Action::Insert), Just(Action::AwaitNext)]));
    assert!(found.contains("the result of AwaitNext disagrees"), "{found}");
}
