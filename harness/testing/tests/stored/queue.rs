//! The model of a bounded queue. Stored failures contain its name, actions and states, so those cannot change.

use stateright::{Model, Property};

/// A queue that takes up to `limit` items, and claims to have at most two.
pub(super) struct Queue {
    pub(super) limit: usize,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Action {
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
        vec![Property::<Self>::always("within capacity", |_, items| items.len() <= 2)]
    }
}
