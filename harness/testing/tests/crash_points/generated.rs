//! Crash points with generated actions.

use super::log::{Action, Bug, Endless, Log, Register};
use super::reference::ReferenceStateMachine;
use super::report::fails;
use crate::{BEYOND_CRASHES, BEYOND_TORN_WRITES};
use proofmark_testing::crash_points::Reopen;
use proofmark_testing::generated::Generate;
use proofmark_testing::sim::FaultKind;
use proofmark_testing::stateright::Model;
use proofmark_testing::{drive, drive_state_machine};
use proptest::prelude::*;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// The register as a state machine.
struct Reference;

impl ReferenceStateMachine for Reference {
    type State = u8;
    type Transition = Action;

    fn init_state() -> BoxedStrategy<u8> {
        Just(0).boxed()
    }

    fn transitions(_: &u8) -> BoxedStrategy<Action> {
        (100..=u8::MAX).prop_map(Action::Set).boxed()
    }

    fn preconditions(value: &u8, action: &Action) -> bool {
        *action != Action::Set(*value)
    }

    fn apply(value: u8, action: &Action) -> u8 {
        if let Action::Set(next) = action { *next } else { value }
    }
}

#[test]
fn a_state_machine_gets_crash_points_and_pins() {
    let test = |bug, pin: Option<&str>| {
        let driver = drive_state_machine!(Reference)
            .create(move |_| Ok(Log::open(bug)?))
            .perform(|log, action, _| Ok(log.perform(action)?))
            .agree(|log, model| model.equals("value", log.value, |value| **value));
        let driver = if let Some(file) = pin { driver.pin_file(file) } else { driver };
        driver.walk_steps(3).reopen(move || Ok(Log::open(bug)?)).without(BEYOND_TORN_WRITES)
    };
    let report = fails(test(Some(Bug::NoSync), None), &["Reference diverges", "Set("]);
    let pin = report.lines().find_map(|line| line.strip_prefix("saved as: "));
    assert!(std::fs::read_to_string(pin.unwrap()).unwrap().contains(r#""origins": ["#));

    let coverage = test(None, pin).assert_ok();
    assert!(coverage.tour.generated >= 3 && coverage.states > 3, "{coverage}");
}

#[test]
fn a_state_machine_has_no_restarts() {
    let test = drive_state_machine!(Reference)
        .create(|_| Ok(Log::open(None)?))
        .perform(|log, action, _| Ok(log.perform(action)?))
        .agree(|log, model| model.equals("value", log.value, |value| **value))
        .reopen(|| Ok(Log::open(None)?))
        .restart(|action| *action == Action::Compact);
    fails(test, &["`restart` needs a model that lists its actions", "use `drive!` with `generate`"]);
}

#[test]
fn internal_steps_that_only_the_boundary_limits_get_advice() {
    /// A register that counts its compactions.
    struct Counting;

    impl Model for Counting {
        type State = (u8, u32);
        type Action = Action;

        fn init_states(&self) -> Vec<(u8, u32)> {
            vec![(0, 0)]
        }

        fn actions(&self, (value, _): &(u8, u32), actions: &mut Vec<Action>) {
            Register.actions(value, actions);
        }

        fn next_state(&self, &(value, compactions): &(u8, u32), action: Action) -> Option<(u8, u32)> {
            let compactions = compactions + u32::from(action == Action::Compact);
            Some((Register.next_state(&value, action)?, compactions))
        }

        fn within_boundary(&self, &(_, compactions): &(u8, u32)) -> bool {
            compactions <= 1
        }
    }

    let test = drive!(Counting)
        .generate(|_| Just(Action::Set(200)))
        .create(|_| Ok(Log::open(None)?))
        .perform(|log, action, _| Ok(log.perform(action)?))
        .agree(|log, model| model.equals("state", (log.value, 0), |state| *state))
        .internal(|action| *action == Action::Compact)
        .walk_steps(0)
        .reopen(|| Ok(Log::open(None)?));
    fails(test, &["Counting is incomplete", "With `generate`, runs ignore `within_boundary`"]);
}

#[test]
fn recovered_code_gets_generated_actions_too() {
    let has_happened = Arc::new(AtomicBool::new(false));
    let flag = Arc::clone(&has_happened);
    drive!(Register)
        .generate(|_| Just(Action::Set(200)))
        .create(|_| Ok((Log::open(None)?, false)))
        .perform(move |(log, is_recovered), action, _| {
            flag.fetch_or(*is_recovered && *action == Action::Set(200), Relaxed);
            Ok(log.perform(action)?)
        })
        .agree(|(log, _), model| model.equals("value", log.value, |value| *value))
        .walk_steps(0)
        .reopen(|| Ok((Log::open(None)?, true)))
        .without(BEYOND_CRASHES)
        .assert_ok();
    assert!(has_happened.load(Relaxed));
}

#[test]
fn a_long_walk_has_generated_actions_and_its_failure_can_be_pinned() {
    // The log empties its file before it writes the fortieth large value.
    let driver = || {
        drive!(Endless)
            .generate(|_| (100..=u8::MAX).prop_map(Action::Set))
            .create(|_| Ok((Log::open(None)?, 0)))
            .perform(|(log, large_values), action, _| {
                if matches!(action, Action::Set(100..)) {
                    *large_values += 1;
                    if *large_values == 40 {
                        std::fs::write("/log", [])?;
                    }
                }
                Ok(log.perform(action)?)
            })
            .agree(|(log, _), model| model.equals("value", log.value, |value| *value))
            .sample(8)
    };
    let reopen = || Ok((Log::open(None)?, 0));
    let others = [FaultKind::TornWrite, FaultKind::FailingDisk, FaultKind::FullDisk, FaultKind::Kill];
    let report = fails(driver().reopen(reopen).without(others), &["diverges", "truncate /log"]);

    let pin = report.lines().find_map(|line| line.strip_prefix("saved as: ")).unwrap();
    fails(driver().pin_file(pin).walk_steps(0).reopen(reopen).without(others), &["diverges", "truncate /log"]);
}
