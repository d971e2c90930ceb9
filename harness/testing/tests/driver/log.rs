//! A model of a log with a buffer, correct code for it, and their driver.

use proofmark_engine::internal::link::{Link, test};
use proofmark_test_support::reports::{failure, failure_starts};
use proofmark_testing::drive;
use proofmark_testing::driver::{Driver, Result};
use proofmark_testing::stateright::{Model, Property};
use std::marker::PhantomData;

/// A log of up to three records, of which two can be in the buffer. It has 9 states and 28 transitions: 5 appends,
/// 5 syncs, and a crash and a truncation in each state.
pub(crate) struct Log;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Records {
    pub(crate) buffered: u8,
    pub(crate) durable: u8,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Action {
    Append,
    Sync,
    Crash,
    Truncate,
}

impl Model for Log {
    type State = Records;
    type Action = Action;

    fn init_states(&self) -> Vec<Records> {
        vec![Records::default()]
    }

    fn actions(&self, _: &Records, actions: &mut Vec<Action>) {
        actions.extend([Action::Append, Action::Sync, Action::Crash, Action::Truncate]);
    }

    fn next_state(&self, &Records { buffered, durable }: &Records, action: Action) -> Option<Records> {
        match action {
            Action::Append if buffered < 2 && buffered + durable < 3 => {
                Some(Records { buffered: buffered + 1, durable })
            }
            Action::Sync if buffered > 0 => Some(Records { buffered: 0, durable: durable + buffered }),
            Action::Crash => Some(Records { buffered: 0, durable }),
            Action::Truncate => Some(Records { buffered, durable: 0 }),
            _ => None,
        }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("fits", |_, records: &Records| records.buffered + records.durable <= 3)]
    }
}

/// The code. It is neither `Clone` nor `Send`.
#[derive(Default)]
pub(crate) struct Code {
    pub(crate) records: Records,
    /// State that the model lacks.
    pub(super) crashes: usize,
    not_send: PhantomData<*const ()>,
}

impl Code {
    pub(super) fn apply(&mut self, action: Action) {
        let records = &mut self.records;
        match action {
            Action::Append => records.buffered += 1,
            Action::Sync => records.durable += std::mem::take(&mut records.buffered),
            Action::Crash => {
                records.buffered = 0;
                self.crashes += 1;
            }
            Action::Truncate => records.durable = 0,
        }
    }
}

pub(crate) fn correct() -> Driver<Log, Code> {
    with_effect(|_, _| {})
}

/// Returns a driver whose code has a further effect after each action.
pub(crate) fn with_effect(effect: impl Fn(&mut Code, Action) + Send + Sync + 'static) -> Driver<Log, Code> {
    performing(move |code, action| {
        code.apply(action);
        effect(code, action);
        Ok(())
    })
}

pub(super) fn performing(perform: impl Fn(&mut Code, Action) -> Result + Send + Sync + 'static) -> Driver<Log, Code> {
    by_equality(uncompared(perform))
}

pub(crate) fn by_equality(driver: Driver<Log, Code>) -> Driver<Log, Code> {
    driver.agree(|code, model| model.equals("records", code.records, |records| *records))
}

/// Returns a driver without `agree`.
pub(super) fn uncompared(perform: impl Fn(&mut Code, Action) -> Result + Send + Sync + 'static) -> Driver<Log, Code> {
    drive!(Log).create(|_| Ok(Code::default())).perform(move |code, &action, _| perform(code, action)).walk_steps(500)
}

pub(super) fn without_perform() -> Driver<Log, Code> {
    by_equality(drive!(Log).create(|_| Ok(Code::default())).walk_steps(500))
}

pub(super) fn without_create() -> Driver<Log, Code> {
    let driver = drive!(Log).walk_steps(500).perform(|code: &mut Code, &action, _| {
        code.apply(action);
        Ok(())
    });
    by_equality(driver)
}

/// Returns a driver whose code loses a durable record in a crash.
pub(crate) fn lossy() -> Driver<Log, Code> {
    by_equality(uncompared_lossy())
}

pub(crate) fn uncompared_lossy() -> Driver<Log, Code> {
    uncompared(|code, action| {
        code.apply(action);
        if action == Action::Crash && code.records.durable == 2 {
            code.records.durable = 1;
        }
        Ok(())
    })
}

/// Requires that a driver fails with a message that starts with this text, and returns the message.
#[track_caller]
pub(super) fn fails_with<M, C>(driver: Driver<M, C>, start: &str) -> String {
    failure_starts(|| driver.assert_ok(), start)
}

/// Requires that a driver fails only by its gaps, if it has any, and passes with the call that its report prints.
/// Returns their reasons.
#[track_caller]
pub(super) fn gaps<M, C>(driver: Driver<M, C>) -> Vec<String> {
    let mut link = Link::of(driver);
    let mut outcome = test::run(&link);
    if !outcome.gaps.is_empty() {
        let report = failure(|| test::require_conformance(&link, &outcome));
        let (_, call) = report.split_once("`.accept(").expect("the report has the call");
        let names: Vec<String> = serde_json::from_str(call.split_once(")`.").unwrap().0).unwrap();
        link = link.configure(|config, _| config.accept(names.iter().map(String::as_str)));
        outcome = test::run(&link);
    }
    test::require_conformance(&link, &outcome);
    outcome.gaps.into_iter().map(|gap| gap.reason).collect()
}

/// Returns the numbered steps in the message of a failure, without the initial state.
pub(super) fn steps(message: &str) -> Vec<&str> {
    let numbered = message.lines().filter_map(|line| line.trim_start().split_once("  "));
    numbered.filter(|(number, _)| number.parse::<usize>().is_ok()).map(|(_, action)| action).skip(1).collect()
}
