//! Crash points with generated actions.

use super::log::{Action, Bug, Log, counting_compactions, endless};
use super::reference::ReferenceStateMachine;
use super::report::fails;
use crate::{BEYOND_CRASHES, BEYOND_TORN_WRITES, comparing, without_perform};
use proofmark_test_support::reports::line_of;
use proofmark_testing::crash_points::Reopen;
use proofmark_testing::generated::Generate;
use proofmark_testing::sim::FaultKind;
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
    let test = drive!(counting_compactions(u32::MAX).within(|&(_, compactions)| compactions <= 1))
        .generate(|_| Just(Action::Set(200)))
        .create(|_| Ok(Log::open(None)?))
        .perform(|log, action, _| Ok(log.perform(action)?))
        .agree(|log, model| model.equals("state", (log.value, 0), |state| *state))
        .internal(|action| *action == Action::Compact)
        .walk_steps(0)
        .reopen(|| Ok(Log::open(None)?));
    fails(test, &["Machine is incomplete", "With `generate`, runs ignore `within_boundary`"]);
}

#[test]
fn recovered_code_gets_generated_actions_too() {
    let has_happened = Arc::new(AtomicBool::new(false));
    let flag = Arc::clone(&has_happened);
    without_perform(None)
        .generate(|_| Just(Action::Set(200)))
        .perform(move |log, action, _| {
            flag.fetch_or(log.mark == 1 && *action == Action::Set(200), Relaxed);
            Ok(log.perform(action)?)
        })
        .reopen(|| Ok(Log::recovered(None)?))
        .without(BEYOND_CRASHES)
        .assert_ok();
    assert!(has_happened.load(Relaxed));
}

#[test]
fn a_long_walk_has_generated_actions_and_its_failure_can_be_pinned() {
    // The log empties its file before it writes the fortieth large value.
    let driver = || {
        comparing(endless(), None)
            .generate(|_| (100..=u8::MAX).prop_map(Action::Set))
            .perform(|log, action, _| {
                if matches!(action, Action::Set(100..)) {
                    log.mark += 1;
                    if log.mark == 40 {
                        std::fs::write("/log", [])?;
                    }
                }
                Ok(log.perform(action)?)
            })
            .sample(8)
    };
    let reopen = || Ok(Log::open(None)?);
    let others = [FaultKind::TornWrite, FaultKind::FailingDisk, FaultKind::FullDisk, FaultKind::Kill];
    let report = fails(driver().reopen(reopen).without(others), &["diverges", "truncate /log"]);

    let pin = line_of(&report, "saved as: ");
    fails(driver().pin_file(pin).walk_steps(0).reopen(reopen).without(others), &["diverges", "truncate /log"]);
}
