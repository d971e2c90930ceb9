//! Issue 28 of priority-queue: `remove` never moves the item that fills the gap upwards.

use crate::{pin_of, report};
use proofmark_testing::drive;
use proofmark_testing::generated::Generate;
use proofmark_testing::stateright::Model;
use proptest::prelude::*;
use std::collections::BTreeMap;

/// The state has the priority of each item.
struct Queue;

#[derive(Clone, Debug, PartialEq)]
enum Action {
    Push(u8, u32),
    Remove(u8),
    Pop,
}

impl Model for Queue {
    type State = BTreeMap<u8, u32>;
    type Action = Action;

    fn init_states(&self) -> Vec<Self::State> {
        vec![BTreeMap::new()]
    }

    fn actions(&self, _: &Self::State, actions: &mut Vec<Action>) {
        for item in 0..3 {
            actions.extend([Action::Push(item, 0), Action::Push(item, 1), Action::Remove(item)]);
        }
        actions.push(Action::Pop);
    }

    fn next_state(&self, items: &Self::State, action: Action) -> Option<Self::State> {
        let mut items = items.clone();
        match action {
            Action::Push(item, priority) => items.insert(item, priority),
            Action::Remove(item) => items.remove(&item),
            Action::Pop => first(&items).and_then(|item| items.remove(&item)),
        };
        Some(items)
    }
}

/// Returns the item with the highest priority. The larger item wins a tie.
fn first(items: &BTreeMap<u8, u32>) -> Option<u8> {
    items.iter().max_by_key(|&(item, priority)| (priority, item)).map(|(&item, _)| item)
}

fn any_action() -> impl Strategy<Value = Action> {
    prop_oneof![
        (0..32_u8, any::<u32>()).prop_map(|(item, priority)| Action::Push(item, priority)),
        (0..32_u8).prop_map(Action::Remove),
        Just(Action::Pop),
    ]
}

/// Returns the driver for a version of the crate, without generated actions.
macro_rules! driver {
    ($version:ident) => {{
        use $version::PriorityQueue;
        drive!(Queue)
            .create(|_| Ok(PriorityQueue::new()))
            .perform(|queue, action, step| match *action {
                Action::Push(item, priority) => Ok(_ = queue.push(item, (priority, item))),
                Action::Remove(item) => Ok(_ = queue.remove(&item)),
                Action::Pop => step.returns(queue.pop().map(|(item, _)| item), |model| first(model.before)),
            })
            .agree(|queue, model| model.equals("length", queue.len(), BTreeMap::len))
    }};
}

#[test]
fn the_tour_alone_misses_the_bug() {
    assert!(driver!(priority_queue).assert_ok().is_complete);
}

#[test]
fn generated_actions_find_it_and_the_fixed_version_passes() {
    let found = report(driver!(priority_queue).generate(|_state| any_action()));
    assert!(found.contains("the result of Pop disagrees") && found.contains("Remove("), "{found}");

    let pin = pin_of(&found);
    assert!(report(driver!(priority_queue).generate(|_state| any_action()).pin_file(pin)).contains("pinned in"));
    driver!(priority_queue_fixed).generate(|_state| any_action()).pin_file(pin).assert_ok();
}
