//! A model of 65,536 hashes whose `Hash` omits a flag that few states can set.

use super::large::spilled;
use super::{counts, searched, threads};
use proofmark_check::Options;
use proofmark_vocabulary::{Model, Plain, Property};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

/// Four counters below 16.
struct LateHash {
    /// Whether a step from these counters may set the flag.
    may_set_flag: fn(&[u8]) -> bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct State {
    counters: Vec<u8>,
    stale: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Advance {
    counter: usize,
    sets_flag: bool,
}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.counters.hash(hasher);
    }
}

impl Model for LateHash {
    type State = State;
    type Action = Advance;

    fn init_states(&self) -> Vec<State> {
        vec![State { counters: vec![0; 4], stale: false }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Advance>) {
        actions.extend((0..4).map(|counter| Advance { counter, sets_flag: false }));
        if (self.may_set_flag)(&state.counters) {
            actions.push(Advance { counter: 0, sets_flag: true });
        }
    }

    fn next_state(&self, state: &State, action: Advance) -> Option<State> {
        if state.counters[action.counter] == 15 {
            return None;
        }
        let mut next = state.clone();
        next.counters[action.counter] += 1;
        next.stale |= action.sets_flag;
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("never stale", |_, state: &State| !state.stale)]
    }
}

/// Selects one in a hundred states of the level that has the 5,000th state.
fn few_of_one_level(counters: &[u8]) -> bool {
    let mix = |mixed: u32, &counter: &u8| (mixed.rotate_left(13) ^ u32::from(counter)).wrapping_mul(2_654_435_761);
    counters.iter().sum::<u8>() == 17 && (counters.iter().fold(7, mix) >> 8).is_multiple_of(100)
}

#[test]
fn a_few_collisions_in_one_level_are_noticed() {
    let model = Arc::new(Plain(LateHash { may_set_flag: few_of_one_level }));
    assert_eq!(counts(&searched(&model, threads(2), true)).1, Some(18));

    let shallow = searched(&model, Options { max_depth: Some(20), ..threads(2) }, true);
    assert!(shallow.properties[0].counterexample().is_some());
}

#[test]
fn a_single_collision_is_noticed_by_each_search() {
    let model = Arc::new(Plain(LateHash { may_set_flag: |counters| counters == [14, 15, 3, 2] }));
    let expected = (65_536 + 13 * 14, Some(35));
    assert_eq!(counts(&searched(&model, threads(1), true)), expected);
    assert_eq!(counts(&crate::depth_first::search(&model, threads(2))), expected);
    assert_eq!(counts(&spilled(&model, 1).outcome), expected);
}
