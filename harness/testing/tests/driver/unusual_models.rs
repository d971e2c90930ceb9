//! Models that are random, iterate hash tables, or omit a variable from `==`.

use super::log::{fails_with, steps};
use crate::machine::Machine;
use proofmark_testing::drive;
use proofmark_testing::driver::Driver;
use std::collections::HashSet;
use std::hash::{BuildHasher, Hash, Hasher, RandomState};

/// A state or an action whose `==` and `Hash` omit a variable.
#[derive(Clone, Debug, Default)]
struct Partial<T> {
    value: u8,
    omitted: T,
}

impl<T> PartialEq for Partial<T> {
    fn eq(&self, other: &Self) -> bool {
        self.value == other.value
    }
}

impl<T> Hash for Partial<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.value.hash(hasher);
    }
}

fn random() -> u64 {
    RandomState::new().hash_one(0)
}

#[test]
fn a_random_model_is_refused() {
    let test = |model: Machine<u64, u64>| drive!(model).create(|_| Ok(())).perform(|(), _, _| Ok(()));
    let count_up = |&count: &u64, _: u64| Some(50.min(count + 1));

    let start = "the model is not deterministic: its actions are random";
    fails_with(test(Machine::new(|_| vec![random()], count_up)), start);
    fails_with(test(Machine::new(|&count| vec![if count == 40 { random() } else { 0 }], count_up)), start);

    let start = "the model is not deterministic: two calls of `next_state` gave unequal results for 7";
    fails_with(test(Machine::new(|_| vec![7], |_, _| Some(random()))), start);
}

#[test]
fn the_tour_has_the_transitions_of_equal_actions_that_differ() {
    let with_version = |&version: &u8| vec![Partial { value: 0, omitted: version }];
    let write = |&version: &u8, action: Partial<u8>| (action.omitted == version).then_some((version + 1) % 3);
    let coverage = drive!(Machine::new(with_version, write))
        .create(|_| Ok(0))
        .perform(|version, _, _| {
            *version = (*version + 1) % 3;
            Ok(())
        })
        .agree(|version, model| model.equals("version", *version, |version| *version))
        .walk_steps(0)
        .assert_ok();
    assert_eq!((coverage.taken, coverage.transitions), (3, Some(3)));
}

#[test]
fn a_seed_repeats_although_the_model_iterates_a_hash_table() {
    type State = Partial<HashSet<u8>>;
    let of_new_table: fn(&State) -> Vec<u8> = |_| (0..9).collect::<HashSet<_>>().into_iter().collect();
    let of_state: fn(&State) -> Vec<u8> = |state| state.omitted.iter().copied().chain([9]).collect();
    let next = |state: &State, _| {
        let mut omitted = state.omitted.clone();
        omitted.extend(0..9);
        Some(Partial { value: 3.min(state.value + 1), omitted })
    };

    for actions in [of_new_table, of_state] {
        let failure = |_| {
            let driver = drive!(Machine::new(actions, next)).create(|_| Ok(()));
            let message = fails_with(
                driver.perform(|(), _, step| step.returns(0, |model| model.after.value / 3)),
                "Machine diverges",
            );
            steps(&message).join(", ")
        };
        assert_eq!((0..4).map(failure).collect::<HashSet<_>>().len(), 1);
    }
}

/// Returns the driver of a register whose model remembers the previous value, but does not compare it.
fn register() -> Driver<Machine<Partial<u8>, u8>, Partial<u8>> {
    let model = Machine::new(|_| vec![0, 1], |old: &Partial<u8>, value| Some(Partial { value, omitted: old.value }));
    drive!(model).create(|initial| Ok(initial.clone())).walk_steps(100)
}

#[test]
fn comparisons_see_the_variable_that_equality_omits() {
    let correct = || {
        register()
            .perform(|code, &value, step| {
                assert_eq!(code.omitted, step.before().omitted);
                *code = Partial { value, omitted: code.value };
                step.returns(code.omitted, |model| model.after.omitted)
            })
            .agree(|code, model| model.equals("previous", code.omitted, |state| state.omitted))
    };
    assert_eq!(correct().assert_ok().taken, 4);
    assert!(!correct().max_transitions(1).sample(100).accept(["unused-option:walk_steps"]).assert_ok().is_complete);

    // The first of all equal states has a 0 there.
    let constant = register().perform(|_, _, step| step.returns(0, |model| model.after.omitted));
    fails_with(constant, "Machine diverges: the result of ");
}

#[test]
fn an_omitted_variable_that_rarely_differs_blames_no_code() {
    // The states are so large that only a few are compared before the runs.
    let model = Machine::new(
        |_| (0..100).collect(),
        |_, action: u8| Some(Partial { value: 1, omitted: (action == 77, "x".repeat(50_000)) }),
    );
    let driver = drive!(model).create(|_| Ok(())).walk_steps(0);
    let coverage =
        driver.perform(|(), &action, step| step.returns(action == 77, |model| model.after.omitted.0)).assert_ok();
    assert_eq!(coverage.taken, 200);
}

#[test]
fn an_omitted_counter_may_overflow() {
    let count = |old: &Partial<u8>, value| Some(Partial { value, omitted: old.omitted.checked_add(20).unwrap() });
    let driver = drive!(Machine::new(|_| vec![0, 1], count)).create(|_| Ok(())).walk_steps(48);
    assert_eq!(driver.perform(|(), &value, step| step.returns(value, |model| model.after.value)).assert_ok().taken, 4);
}

#[test]
fn a_model_without_a_tour_may_panic_only_through_an_omitted_counter() {
    let walks = |next: fn(&Partial<u8>, u8) -> Option<Partial<u8>>| {
        drive!(Machine::new(|_| vec![0, 1], next))
            .create(|_| Ok(()))
            .perform(|(), _, step| step.returns(true, |_| true))
            .max_transitions(1)
            .sample(200)
    };
    let omitted =
        walks(|old: &Partial<u8>, value| Some(Partial { value, omitted: old.omitted.checked_add(20).unwrap() }));
    assert_eq!(omitted.assert_ok().steps, 200);

    let compared = walks(|old, _| Some(Partial { value: old.value.checked_add(20).expect("too large"), omitted: 0 }));
    let message = fails_with(compared, "while checking Machine");
    assert!(message.contains("too large"), "{message}");
}

#[test]
fn choices_that_differ_only_in_an_omitted_variable_are_named() {
    let model = Machine::new(|_| vec![0, 1], |_, omitted: u8| Some(Partial { value: 0, omitted }));
    let driver = drive!(model)
        .create(|_| Ok(()))
        .perform(|(), _, _| Ok(()))
        .agree(|(), model| model.equals("choice", 0, |state| state.omitted))
        .may_choose(|_, _| true);
    let message = fails_with(driver, "Machine diverges");
    assert!(message.contains("add it to `PartialEq` and `Hash`"), "{message}");
}
