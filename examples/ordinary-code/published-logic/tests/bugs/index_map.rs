//! Issue 360 of heapless: an insertion through `entry` that displaces a colliding key returns another entry's value.

use crate::report;
use proofmark_testing::drive;
use proofmark_testing::generated::Generate;
use proofmark_testing::stateright::Model;
use proptest::prelude::*;
use std::collections::BTreeMap;

pub const CAPACITY: usize = 16;

struct Map;

#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    Insert(u8, u8),
    InsertIfVacant(u8, u8),
    Remove(u8),
}

impl Action {
    pub fn any() -> impl Strategy<Value = Self> {
        prop_oneof![
            (0..32_u8, any::<u8>()).prop_map(|(key, value)| Self::Insert(key, value)),
            (0..32_u8, any::<u8>()).prop_map(|(key, value)| Self::InsertIfVacant(key, value)),
            (0..32_u8).prop_map(Self::Remove),
        ]
    }

    pub fn apply(&self, entries: &mut BTreeMap<u8, u8>) {
        match *self {
            Self::Insert(key, value) => _ = entries.insert(key, value),
            Self::InsertIfVacant(key, value) => _ = entries.entry(key).or_insert(value),
            Self::Remove(key) => _ = entries.remove(&key),
        }
    }

    /// Returns false for an insertion into a full map.
    pub fn fits(&self, entries: &BTreeMap<u8, u8>) -> bool {
        entries.len() < CAPACITY || matches!(self, Self::Remove(_))
    }
}

impl Model for Map {
    type State = BTreeMap<u8, u8>;
    type Action = Action;

    fn init_states(&self) -> Vec<Self::State> {
        vec![BTreeMap::new()]
    }

    fn actions(&self, _: &Self::State, actions: &mut Vec<Action>) {
        for key in 0..2 {
            actions.extend([Action::Insert(key, 0), Action::InsertIfVacant(key, 1), Action::Remove(key)]);
        }
    }

    fn next_state(&self, entries: &Self::State, action: Action) -> Option<Self::State> {
        if !action.fits(entries) {
            return None;
        }
        let mut entries = entries.clone();
        action.apply(&mut entries);
        Some(entries)
    }
}

/// Adds a version of the crate to a driver.
macro_rules! with_code {
    ($driver:expr, $version:ident) => {{
        use $crate::index_map::{Action, CAPACITY};
        use $version::{Entry, FnvIndexMap};
        $driver
            .create(|_| Ok(FnvIndexMap::<u8, u8, CAPACITY>::new()))
            .perform(|map, action, step| match *action {
                Action::Insert(key, value) => {
                    step.returns(map.insert(key, value)?, |model| model.before.get(&key).copied())
                }
                Action::InsertIfVacant(key, value) => {
                    let stored = match map.entry(key) {
                        Entry::Occupied(entry) => *entry.get(),
                        Entry::Vacant(entry) => *entry.insert(value)?,
                    };
                    step.returns(stored, |model| model.after[&key])
                }
                Action::Remove(key) => step.returns(map.remove(&key), |model| model.before.get(&key).copied()),
            })
            .agree(|map, model| model.equals("length", map.len(), |entries| entries.len()))
    }};
}
pub(crate) use with_code;

#[test]
fn the_tour_alone_misses_the_bug() {
    assert!(with_code!(drive!(Map), heapless).assert_ok().is_complete);
}

#[test]
fn generated_actions_find_it_and_the_fixed_version_passes() {
    let found = report(with_code!(drive!(Map).generate(|_| Action::any()), heapless));
    assert!(found.contains("InsertIfVacant("), "{found}");

    with_code!(drive!(Map).generate(|_| Action::any()), heapless_fixed).assert_ok();
}
