//! The model of a bounded queue, and a driver that the tests share with the command line.

use proofmark_testing::driver::Driver;
use proofmark_testing::stateright::{Model, Property};
use proofmark_testing::{Config, drive};
use std::collections::VecDeque;
use std::time::Duration;

pub const CAPACITY: usize = 2;
/// A time limit that even a busy machine does not reach.
pub const PATIENCE: Duration = Duration::from_secs(600);

/// A queue that takes up to `limit` items.
pub struct Queue {
    pub limit: usize,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Action {
    Push(u8),
    Pop,
    Flush,
    Restart,
}

impl Model for Queue {
    type State = Vec<u8>;
    type Action = Action;

    fn init_states(&self) -> Vec<Vec<u8>> {
        vec![Vec::new()]
    }

    fn actions(&self, _: &Vec<u8>, actions: &mut Vec<Action>) {
        actions.extend([Action::Push(1), Action::Push(2), Action::Pop, Action::Flush, Action::Restart]);
    }

    fn next_state(&self, items: &Vec<u8>, action: Action) -> Option<Vec<u8>> {
        match action {
            Action::Push(_) if items.len() == self.limit => None,
            Action::Push(item) => Some([items, &[item][..]].concat()),
            Action::Pop => Some(items.get(1..)?.to_vec()),
            Action::Flush | Action::Restart => Some(items.clone()),
        }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::<Self>::always("within capacity", |_, items| items.len() <= CAPACITY),
            Property::<Self>::sometimes("full", |queue, items| items.len() == queue.limit),
        ]
    }
}

pub fn driver(pops_newest: bool) -> Driver<Queue, VecDeque<u8>> {
    drive!(Queue { limit: CAPACITY }, Config::new().name(if pops_newest { "lifo" } else { "fifo" }))
        .create(|initial| Ok(VecDeque::from(initial.clone())))
        .perform(move |queue, action, step| match *action {
            Action::Push(_) if queue.len() == CAPACITY => Err("the queue is full".into()),
            Action::Push(item) => {
                queue.push_back(item);
                step.allows(queue.len(), |&length, model| length == model.after.len())
            }
            Action::Pop => {
                let item = if pops_newest { queue.pop_back() } else { queue.pop_front() };
                step.returns(item, |model| model.before.first().copied())
            }
            Action::Flush | Action::Restart => unreachable!(),
        })
        .agree(|queue, model| {
            model.equals("length", queue.len(), Vec::len)?;
            model.allows("newest", queue.back(), |&newest, items| newest == items.last())
        })
        .exclude(|action| matches!(action, Action::Flush | Action::Restart))
        .try_forbidden(|_| [Action::Push(1)])
        .try_ignored(|action| *action == Action::Pop)
        .walk_steps(100)
        .step_timeout(PATIENCE)
}
