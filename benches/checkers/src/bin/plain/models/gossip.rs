//! Replicas of a map with last-writer-wins entries, which merge each other's copies. Most steps lead to a known state.

use stateright::{Model, Property};
use std::collections::BTreeMap;

pub struct Gossip {
    pub replicas: usize,
    pub keys: usize,
    /// The number of writes on all replicas together.
    pub writes: usize,
}

/// A Lamport timestamp.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Version {
    counter: u64,
    replica: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    replicas: Vec<BTreeMap<String, Version>>,
    written: Vec<(String, Version)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    Write { replica: usize, key: usize },
    Merge { from: usize, to: usize },
}

impl Model for Gossip {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State { replicas: vec![BTreeMap::new(); self.replicas], written: Vec::new() }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        for replica in 0..self.replicas {
            if state.written.len() < self.writes {
                actions.extend((0..self.keys).map(|key| Action::Write { replica, key }));
            }
            let others = (0..self.replicas).filter(|&other| other != replica);
            actions.extend(others.map(|to| Action::Merge { from: replica, to }));
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Write { replica, key } => {
                let latest = state.replicas[replica].values().map(|version| version.counter).max();
                let version = Version { counter: latest.unwrap_or(0) + 1, replica };
                let key = format!("key-{key}");
                next.replicas[replica].insert(key.clone(), version);
                next.written.push((key, version));
            }
            Action::Merge { from, to } => {
                for (key, &version) in &state.replicas[from] {
                    let entry = next.replicas[to].entry(key.clone()).or_insert(version);
                    *entry = version.max(*entry);
                }
            }
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("no write is lost to an older one", |_, state: &State| {
            state.written.iter().all(|(key, version)| state.replicas[version.replica].get(key) >= Some(version))
        })]
    }
}
