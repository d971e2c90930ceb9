//! Walks with generated actions, and models of proptest-state-machine.

use super::log::{fails_with, steps};
use super::reference::ReferenceStateMachine;
use crate::machine::Machine;
use proofmark_test_support::reports::file_in;
use proofmark_testing::driver::Driver;
use proofmark_testing::generated::{Generate, StateMachine};
use proofmark_testing::{drive, drive_state_machine};
use proptest::prelude::*;
use std::collections::HashMap;
use std::fs;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};

#[derive(Clone, Debug, PartialEq)]
enum Action {
    Push(u64),
    Pop,
    /// Removes the item with this index.
    Remove(usize),
}

type Stack = Machine<Vec<u64>, Action>;

/// Returns a model with up to two items. It cannot pop an empty stack, and panics at an index that is out of range.
fn model() -> Stack {
    let next = |items: &Vec<u64>, action| {
        let mut items = items.clone();
        apply(&mut items, &action)?;
        Some(items)
    };
    Machine::new(|_| vec![Action::Push(0), Action::Push(1), Action::Pop], next).within(|items| items.len() <= 2)
}

fn apply(items: &mut Vec<u64>, action: &Action) -> Option<()> {
    match *action {
        Action::Push(item) => items.push(item),
        Action::Pop => _ = items.pop()?,
        Action::Remove(index) => _ = items.remove(index),
    }
    Some(())
}

/// Returns the driver of a stack that loses its items if `is_lost` holds after an action.
fn listed(model: Stack, is_lost: fn(&[u64], &Action) -> bool) -> Driver<Stack, Vec<u64>> {
    drive!(model)
        .create(|_| Ok(Vec::new()))
        .perform(move |items, action, _| {
            apply(items, action).ok_or("empty")?;
            if is_lost(items, action) {
                items.clear();
            }
            Ok(())
        })
        .agree(|items, model| model.equals("items", items.clone(), Vec::clone))
        .walk_steps(1_000)
}

fn driver(is_lost: fn(&[u64], &Action) -> bool) -> Driver<Stack, Vec<u64>> {
    listed(model(), is_lost).generate(|_| prop_oneof![any::<u64>().prop_map(Action::Push), Just(Action::Pop)])
}

fn never(_: &[u64], _: &Action) -> bool {
    false
}

fn has_huge_fourth_item(items: &[u64], _: &Action) -> bool {
    items.get(3).is_some_and(|&item| item >= 5_000_000_000)
}

#[test]
fn one_test_tours_the_model_and_walks_beyond_it() {
    let coverage = driver(never).threads(1).assert_ok();
    assert!(coverage.is_complete && coverage.generated > 400, "{coverage}");
    assert!(coverage.to_string().starts_with("the code took 12 of 12 transitions"), "{coverage}");
    assert!(coverage.to_string().contains(&format!("steps ({} generated) and", coverage.generated)), "{coverage}");
    assert_eq!(coverage.actions.values().sum::<u64>(), coverage.steps);
    assert_eq!(driver(never).threads(3).assert_ok(), coverage);
}

#[test]
fn steps_and_arguments_are_shrunk() {
    listed(model(), has_huge_fourth_item).assert_ok();
    let message = fails_with(driver(has_huge_fourth_item), "Machine diverges: `items` disagrees");
    assert_eq!(steps(&message), ["Push(0)", "Push(0)", "Push(0)", "Push(5000000000)"]);
}

/// With the strategy's own mix, a stack reaches this size once in 2⁴⁰ attempts.
#[test]
fn some_walks_fill_and_drain() {
    let strategy = |_: &_| prop_oneof![1 => Just(Action::Push(7)), 2 => Just(Action::Pop)];
    let (sender, receiver) = std::sync::mpsc::channel();
    drive!(model())
        .generate(strategy)
        .create(|_| Ok(0))
        .perform(move |largest, _, step| {
            *largest = step.before().len().max(*largest);
            if *largest >= 40 && step.before().is_empty() {
                sender.send(())?;
            }
            step.returns(true, |_| true)
        })
        .walk_steps(12_000)
        .assert_ok();
    assert!(receiver.try_recv().is_ok());
}

/// The filters of a walk reject far more values in all than those of one draw may.
#[test]
fn a_strict_filter_does_not_end_a_walk() {
    static LONGEST: AtomicUsize = AtomicUsize::new(0);
    let measure = |items: &[u64], _: &Action| {
        LONGEST.fetch_max(items.len(), Relaxed);
        false
    };
    let rare = |_: &_| (0..100_u64).prop_filter("is rare", |&item| item == 7).prop_map(Action::Push);
    listed(model(), measure).generate(rare).walk_steps(200).assert_ok();
    assert_eq!(LONGEST.load(Relaxed), 32);
}

#[test]
fn shrinking_requests_only_what_the_strategy_generates_in_that_state() {
    let strategy = |items: &Vec<u64>| match items.len() {
        0 => (0..1_000_u64).prop_map(Action::Push).boxed(),
        length => {
            prop_oneof![3 => (0..1_000_u64).prop_map(Action::Push), 1 => (0..length).prop_map(Action::Remove)].boxed()
        }
    };
    let driver = || listed(model(), |_, action| matches!(action, Action::Remove(3..))).generate(strategy);
    let message = fails_with(driver(), "Machine diverges");
    assert_eq!(steps(&message), ["Push(0)", "Push(0)", "Push(0)", "Push(0)", "Remove(3)"]);
    assert!(fails_with(driver().pin_file(file_in(&message)), "Machine diverges").contains("pinned in"));
}

/// Never edit this file: it stands for the pins that users have stored.
const STORED_PIN: &str = "../../tests/data/driver-pins/58a30962/huge-item.json";

#[test]
fn a_pin_keeps_its_values_when_the_strategy_changes() {
    let other = |_: &_| prop_oneof![5 => Just(Action::Pop), 1 => (0..1_u64 << 40).prop_map(Action::Push)];
    for driver in [driver(has_huge_fourth_item), listed(model(), has_huge_fourth_item).generate(other)] {
        let message = fails_with(driver.pin_file(STORED_PIN), "Machine diverges");
        assert!(message.contains("pinned in"), "{message}");
        assert_eq!(steps(&message)[3], "Push(5000000000)");
    }
    driver(never).pin_file(STORED_PIN).assert_ok();
}

#[test]
fn a_pin_keeps_values_that_no_search_would_find() {
    let scrambled = |_: &_| any::<u64>().no_shrink().prop_map(Action::Push);
    let driver = || listed(model(), has_huge_fourth_item).generate(scrambled);
    let found = fails_with(driver(), "Machine diverges");
    let pinned = fails_with(driver().seed(1).pin_file(file_in(&found)), "Machine diverges");
    assert!(pinned.contains("pinned in"), "{pinned}");
    assert_eq!(steps(&pinned), steps(&found));

    let stored = "../../tests/data/driver-pins/4ea0f633/scrambled-item.json";
    let message = fails_with(driver().seed(1).pin_file(stored), "Machine diverges");
    assert!(message.contains("pinned in"), "{message}");
}

#[test]
fn a_pin_that_cannot_be_generated_says_why() {
    let message = fails_with(listed(model(), never).pin_file(STORED_PIN), "Machine is vacuous: the pin");
    assert!(message.contains("the driver has no `generate`"), "{message}");

    let small = listed(model(), never).generate(|_| (0..9_u64).prop_map(Action::Push));
    let message = fails_with(small.pin_file(STORED_PIN), "Machine is vacuous: the pin");
    assert!(message.contains("its step 4, Push(5000000000), is no longer among the actions"), "{message}");

    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("pin.json");
    for (damage, cause) in [("version 2:", "its generated actions have version 2"), ("version 1: x", "are damaged")] {
        fs::write(&file, fs::read_to_string(STORED_PIN).unwrap().replace("version 1:", damage)).unwrap();
        let message = fails_with(driver(never).pin_file(&file), "cannot use the pin");
        assert!(message.contains(cause), "{message}");
    }
}

#[test]
fn generated_actions_have_their_roles() {
    let without_walks = || driver(never).try_forbidden(|_| [Action::Pop]).refuses_with("empty").walk_steps(0);
    fails_with(without_walks(), "Machine is vacuous: `generate` has no effect");
    let refusing = without_walks().accept(["unused-option:generate"]).assert_ok().refused;
    let only_pops = listed(model(), never).try_forbidden(|_| [Action::Pop]).refuses_with("empty");
    let only_pops = only_pops.generate(|_| Just(Action::Pop)).assert_ok();
    assert!(only_pops.refused >= refusing + only_pops.generated, "{only_pops}");

    let is_huge = |action: &Action| matches!(action, Action::Push(5_000_000_000..));
    let small_or_huge = |_: &_| (0..10_000_000_000_u64).prop_map(Action::Push);
    listed(model(), has_huge_fourth_item).generate(small_or_huge).exclude(is_huge).walk_steps(200).assert_ok();

    // The code pops the fifth item by itself.
    let dropping = || {
        drive!(model())
            .generate(|_| any::<u64>().prop_map(Action::Push))
            .create(|_| Ok(Vec::new()))
            .perform(|items, action, _| {
                apply(items, action);
                items.truncate(4);
                Ok(())
            })
            .agree(|items, model| model.equals("items", items.clone(), Vec::clone))
            .walk_steps(100)
    };
    fails_with(dropping(), "Machine diverges");
    dropping().internal_or_requested(|action| *action == Action::Pop).assert_ok();
}

#[test]
fn a_strategy_without_an_enabled_action_is_vacuous() {
    let driver = listed(model(), never).generate(|_| Just(Action::Pop)).walk_steps(40);
    fails_with(driver, "Machine is vacuous: no generated action was requested");
}

#[test]
fn a_step_shows_only_its_first_changes() {
    let fill = |items: &Vec<u64>, count: u64| Some(items.iter().copied().chain(0..count).collect());
    let driver = drive!(Machine::new(|_| Vec::new(), fill))
        .generate(|_| Just(1_000))
        .create(|_| Ok(()))
        .perform(|(), _, step| step.returns(false, |_| true));
    let report = fails_with(driver, "Machine diverges");
    assert!(report.contains("\n       and 976 more\n") && report.lines().count() < 40, "{report}");
}

#[test]
fn a_pass_names_the_generated_actions_that_are_excluded() {
    let with_removals = |items: &Vec<u64>| {
        let removals = (0..items.len()).map(Action::Remove);
        proptest::sample::select(removals.chain([Action::Push(2)]).collect::<Vec<_>>())
    };
    let driver = listed(model(), never).generate(with_removals).exclude(|action| matches!(action, Action::Remove(_)));
    let coverage = driver.assert_ok().to_string();
    assert!(coverage.contains("excluded: the generated actions of `Remove`"), "{coverage}");
}

#[test]
fn invariants_hold_beyond_the_boundary_too() {
    let driver = drive!(model().always("invariant", |_, items| items.iter().all(|&item| item < 70)))
        .generate(|_| any::<u64>().prop_map(Action::Push))
        .create(|_| Ok(()))
        .perform(|(), _, step| step.returns(true, |_| true));
    assert_eq!(steps(&fails_with(driver, "Machine violates `invariant`")), ["Push(70); the code returns true"]);
}

#[test]
fn an_invariant_that_only_the_early_walks_break_is_reported() {
    static IS_EARLY: AtomicBool = AtomicBool::new(true);
    let actions = |&sum: &u64| {
        // The first part of the graph does not reach this state.
        IS_EARLY.fetch_and(sum != 1_500, Relaxed);
        vec![1]
    };
    let model = Machine::new(actions, |sum, addend| Some(sum + addend))
        .within(|&sum| sum <= 2_000)
        .always("invariant", |_, &sum| sum < 10_000 || !IS_EARLY.load(Relaxed));
    let driver = drive!(model)
        .generate(|_| Just(10_000))
        .create(|_| Ok(()))
        .perform(|(), _, step| step.returns(true, |_| true))
        .walk_steps(400);
    fails_with(driver, "Machine violates `invariant`");
    assert!(!IS_EARLY.load(Relaxed));
}

#[test]
fn internal_steps_need_another_bound_than_the_boundary() {
    // The requests add 1, and the internal steps 2.
    let driver = |actions: fn(&u32) -> Vec<u32>| {
        let model = Machine::new(actions, |sum: &u32, addend: u32| Some(sum + addend)).within(|&sum| sum <= 4);
        drive!(model)
            .create(|_| Ok(0))
            .perform(|sum, addend, _| {
                *sum += if *sum == 0 { addend + 2 } else { *addend };
                Ok(())
            })
            .agree(|sum, model| model.equals("sum", *sum, |sum| *sum))
            .internal(|&addend| addend == 2)
            .sample(200)
    };
    driver(|_| vec![1, 2]).assert_ok();
    let message = fails_with(driver(|_| vec![1, 2]).generate(|_| Just(1)), "Machine is incomplete: more than 10,000");
    assert!(message.contains("Bound the internal steps in `actions` or `next_state` instead"), "{message}");
    driver(|&sum| if sum <= 4 { vec![1, 2] } else { vec![1] }).generate(|_| Just(1)).assert_ok();
}

#[test]
fn code_that_aborts_is_shrunk_in_a_child() {
    let aborts = |_: &[u64], action: &Action| matches!(action, Action::Push(2..)) && std::process::exit(3);
    let driver = listed(model(), aborts).generate(|_| (0..16_u64).prop_map(Action::Push)).child_process();
    assert_eq!(steps(&fails_with(driver, "Machine diverges: the code exits")), ["Push(2)"]);
}

/// A cache with a random capacity.
#[derive(Clone, Debug, PartialEq)]
struct Cache {
    capacity: usize,
    entries: HashMap<u8, u8>,
}

impl Cache {
    /// Has the name of the trait's function, and so must not be taken for it.
    fn apply(&mut self, key: u8, value: u8) {
        self.entries.insert(key, value);
    }
}

impl ReferenceStateMachine for Cache {
    type State = Self;
    type Transition = (u8, u8);

    fn init_state() -> BoxedStrategy<Self> {
        (1..8_usize).prop_map(|capacity| Self { capacity, entries: HashMap::new() }).boxed()
    }

    fn transitions(_: &Self) -> BoxedStrategy<(u8, u8)> {
        (0..8_u8, any::<u8>()).boxed()
    }

    fn preconditions(cache: &Self, &(key, _): &(u8, u8)) -> bool {
        cache.entries.len() < cache.capacity || cache.entries.contains_key(&key)
    }

    fn apply(mut cache: Self, &(key, value): &(u8, u8)) -> Self {
        cache.apply(key, value);
        cache
    }
}

fn cache(real_capacity: usize) -> Driver<StateMachine<Cache, (u8, u8)>, HashMap<u8, u8>> {
    drive_state_machine!(Cache)
        .create(|_| Ok(HashMap::new()))
        .perform(move |entries, &(key, value), _| {
            entries.insert(key, value);
            if entries.len() > real_capacity { Err("full".into()) } else { Ok(()) }
        })
        .agree(|entries, model| model.equals("entries", &*entries, |cache| &cache.entries))
        .walk_steps(500)
}

#[test]
fn a_state_machine_serves_as_the_model() {
    let coverage = cache(7).assert_ok();
    assert!(coverage.to_string().starts_with("the code took generated actions, in "), "{coverage}");
    assert_eq!((coverage.generated, coverage.transitions, coverage.is_complete), (coverage.steps, None, false));

    let message = fails_with(cache(2), "Cache diverges: the code returns an error");
    let mut shrunk = steps(&message);
    shrunk.sort_unstable();
    assert_eq!(shrunk, ["(0, 0)", "(1, 0)", "(2, 0)"]);
    assert!(fails_with(cache(2).pin_file(file_in(&message)), "Cache diverges").contains("pinned in"));
    cache(7).pin_file(file_in(&message)).assert_ok();
}

#[test]
fn a_state_machine_has_no_internal_actions_or_choices() {
    let start = "an internal action needs a model that lists its actions";
    fails_with(cache(7).internal(|&(key, _)| key == 0), start);
    fails_with(cache(7).internal_or_requested(|&(key, _)| key == 0), start);
    fails_with(cache(7).may_choose(|_, _| true), "`may_choose` needs a model that lists its actions");
}
