//! A model that was written for proptest-state-machine finds the bug of heapless too.

use crate::index_map::{Action, with_code};
use crate::{pin_of, report};
use proofmark_testing::drive_state_machine;
use proptest::prelude::*;
use proptest_state_machine::ReferenceStateMachine;
use std::collections::BTreeMap;

struct Reference;

impl ReferenceStateMachine for Reference {
    type State = BTreeMap<u8, u8>;
    type Transition = Action;

    fn init_state() -> BoxedStrategy<Self::State> {
        Just(BTreeMap::new()).boxed()
    }

    fn transitions(_: &Self::State) -> BoxedStrategy<Action> {
        Action::any().boxed()
    }

    fn preconditions(entries: &Self::State, action: &Action) -> bool {
        action.fits(entries)
    }

    fn apply(mut entries: Self::State, action: &Action) -> Self::State {
        action.apply(&mut entries);
        entries
    }
}

#[test]
fn it_finds_the_bug_and_the_fixed_version_passes() {
    let found = report(with_code!(drive_state_machine!(Reference), heapless));
    assert!(found.starts_with("Reference diverges") && found.contains("InsertIfVacant("), "{found}");

    let pin = pin_of(&found);
    assert!(report(with_code!(drive_state_machine!(Reference), heapless).pin_file(pin)).contains("pinned in"));
    with_code!(drive_state_machine!(Reference), heapless_fixed).pin_file(pin).assert_ok();
}
