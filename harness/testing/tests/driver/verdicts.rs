//! A test passes only if it has tested what it claims.

use super::log::{Code, Log, correct, fails_with, gaps, steps, uncompared_lossy};
use crate::machine::Machine;
use crate::models::{Lamps, Lit, counting};
use proofmark_test_support::reports::{failure, this_test};
use proofmark_testing::driver::Driver;
use proofmark_testing::stateright::Property;
use proofmark_testing::{Adapted, Config, drive};
use std::env;
use std::time::Duration;

#[test]
fn correct_code_takes_every_transition() {
    let coverage = correct().threads(1).assert_ok();
    assert!(coverage.is_complete && coverage.reservations.is_empty());
    assert!(coverage.to_string().starts_with("the code took 28 of 28 transitions, in "), "{coverage}");
    assert_eq!(coverage.actions.values().sum::<u64>(), coverage.steps);

    assert_eq!(correct().threads(5).assert_ok(), coverage);
    assert_ne!(correct().seed(1).assert_ok().actions, coverage.actions);
}

#[test]
fn a_link_that_accepts_everything_is_vacuous() {
    let start = "Log is vacuous: it checks no result, and accepts every state";
    fails_with(drive!(Log).create(|_| Ok(())).perform(|(), _, _| Ok(())).walk_steps(0), start);
    fails_with(drive!(Log).create(|_| Ok(())).perform(|(), _, step| step.returns((), |_| ())).walk_steps(0), start);
    fails_with(uncompared_lossy().agree(|code, model| model.equals("itself", code.records, |_| code.records)), start);
}

#[test]
fn a_link_without_steps_is_vacuous() {
    fails_with(correct().exclude(|_| true), "Log is vacuous: no action was requested");
    fails_with(correct().sample(0), "Log is vacuous: the code never took `Append`");
}

fn lamps(driver: Driver<Lamps, [bool; 4]>) -> Driver<Lamps, [bool; 4]> {
    let driver = driver.create(|initial| Ok(initial.0)).walk_steps(200);
    driver.perform(|lamps, &lamp, step| {
        step.returns(std::mem::replace(&mut lamps[lamp], true), |model| model.before.0[lamp])
    })
}

#[test]
fn code_that_follows_a_wrong_model_fails() {
    let wrong = || Lamps::new().with(Property::always("one is off", |_, lit: &Lit| lit.count() < 4));
    fails_with(lamps(drive!(wrong())), "Lamps violates `one is off` (always):\n");
    assert_eq!(lamps(drive!(wrong(), Config::new().expect_failure("one is off"))).assert_ok().taken, 64);

    // The model's own check ends before that state, but a walk reaches it.
    let sampled = lamps(drive!(wrong())).max_transitions(2).sample(200);
    let message = fails_with(sampled, "Lamps violates `one is off` (always): the model's own invariant");
    assert_eq!(steps(&message).len(), 4);

    let unmet = Lamps::new().with(Property::sometimes("five are on", |_, lit: &Lit| lit.count() == 5));
    fails_with(lamps(drive!(unmet)), "Lamps is vacuous: no state satisfies `five are on`");
}

#[test]
fn the_model_keeps_its_fairness() {
    let model = || Lamps::new().with(Property::eventually("ends bright", |_, lit: &Lit| lit.count() == 4));
    fails_with(lamps(drive!(model())), "Lamps violates `ends bright` (eventually)");

    let fair = drive!(Adapted::new(model()).weakly_fair_per("each lamp", |&lamp| Some(lamp)));
    let driver = fair.create(|_| Ok(())).perform(|(), &lamp, step| step.returns(true, |model| model.after.0[lamp]));
    assert_eq!(driver.walk_steps(0).assert_ok().taken, 64);
}

fn counter(boundary: u64, increment: u64) -> Driver<Machine<u64, ()>, u64> {
    drive!(counting(boundary))
        .create(|&initial| Ok(initial))
        .perform(move |count, (), _| {
            *count += increment;
            Ok(())
        })
        .agree(|count, model| model.equals("count", *count, |count| *count))
}

#[test]
fn a_model_without_an_end_passes_only_as_a_sample() {
    let endless = || counter(u64::MAX, 1).max_transitions(1_000);
    fails_with(endless().walk_steps(100), "Machine is incomplete: the model exceeds `max_transitions` (1,000)");

    let coverage = endless().sample(500).assert_ok();
    assert!(coverage.steps >= 500);
    assert_eq!((coverage.transitions, coverage.is_complete), (None, false));
    assert_eq!(coverage.reservations[0], "this is a sample, not a complete tour");
    assert!(coverage.to_string().contains("the check of the model's own properties was cut short"), "{coverage}");
}

#[test]
fn a_limit_makes_the_result_incomplete() {
    fails_with(correct().time_limit(Duration::ZERO), "Log is incomplete: the runs reached their `time_limit`");
    fails_with(correct().max_transitions(27), "Log is incomplete: the model exceeds `max_transitions` (27)");
    assert!(correct().max_transitions(28).assert_ok().is_complete);

    let partly_checked = lamps(drive!(Lamps::new(), Config::new().max_depth(2)));
    fails_with(partly_checked, "Lamps is incomplete: the check of the model's own properties was cut short");
}

#[test]
fn the_boundary_is_not_crossed_and_blames_no_code() {
    let coverage = counter(5, 1).walk_steps(100).assert_ok();
    assert_eq!(coverage.taken, 5);
    assert_eq!(coverage.reservations, ["not requested: 1 step that leaves the boundary"]);

    let racing = counter(5, 10).internal_or_requested(|()| true).walk_steps(100);
    let message = fails_with(racing, "Machine is incomplete: `count` disagrees with the model");
    assert!(message.contains("unless the code has left the boundary"), "{message}");
}

#[test]
fn endless_internal_steps_are_incomplete() {
    let endless = counter(u64::MAX, 1).internal_or_requested(|()| true).max_transitions(100).sample(100);
    fails_with(endless, "Machine is incomplete: more than 10,000 states may explain `create`");
}

#[test]
fn an_option_without_effect_is_a_gap() {
    assert_eq!(gaps(correct().sample(500)), ["`walk_steps` has no effect, since `sample` sets the number of steps"]);
    // The command line and this helper run the link themselves.
    assert!(gaps(correct().child_process()).concat().starts_with("`child_process` has no effect"));

    let unchecked = Machine::new(|_| vec![()], |&is_on: &bool, ()| Some(!is_on));
    let limited = drive!(unchecked, Config::new().time_limit(Duration::from_secs(1)))
        .create(|_| Ok(false))
        .perform(|is_on, (), step| step.returns(std::mem::replace(is_on, !*is_on), |model| *model.before));
    assert!(gaps(limited.walk_steps(10)).concat().starts_with("`Config::time_limit` has no effect"));
}

/// Returns a sample of a model that is larger than the graph of that sample.
fn sample_of(model: Machine<u32, u32>, config: Config) -> Driver<Machine<u32, u32>, u32> {
    drive!(model, config).create(|_| Ok(0)).sample(50).perform(|sum, addend, step| {
        *sum += addend;
        step.returns(*sum, |model| *model.after)
    })
}

#[test]
fn a_sample_checks_more_of_the_model_for_a_goal() {
    let model =
        || Machine::new(|&sum| if sum < 600 { (1..=20).collect() } else { Vec::new() }, |sum, by| Some(sum + by));
    assert!(gaps(sample_of(model().eventually("goal", |_, &sum| sum >= 600), Config::new())).is_empty());
    fails_with(sample_of(model().eventually("goal", |_, &sum| sum > 600), Config::new()), "Machine violates `goal`");
}

#[test]
fn a_property_that_a_sample_leaves_undecided_is_a_gap() {
    let endless = || Machine::new(|_| vec![1], |sum: &u32, by: u32| Some(sum + by)).always("invariant", |_, _| true);
    let reasons = |model, config| gaps(sample_of(model, config).max_transitions(200)).concat();
    assert_eq!(reasons(endless(), Config::new()), "");

    let of_goal = reasons(endless().eventually("goal", |_, &sum| sum == u32::MAX), Config::new());
    assert!(of_goal.starts_with("the check of the model has not decided `goal`"), "{of_goal}");
    let of_time = reasons(endless(), Config::new().time_limit(Duration::ZERO));
    assert!(of_time.starts_with("the check of the model has not decided `invariant`"), "{of_time}");
}

#[test]
fn the_variable_for_the_time_cannot_shorten_a_sample() {
    const VARIABLE: &str = "PROOFMARK_TIME_LIMIT";
    if env::var_os(VARIABLE).is_none() {
        let output = this_test().env(VARIABLE, "200ms").output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
        return;
    }
    let toggle = Machine::new(|_| vec![()], |&is_on: &bool, ()| Some(!is_on));
    let driver = drive!(toggle).create(|_| Ok(())).perform(|(), (), step| step.returns(true, |_| true));
    let message = failure(|| driver.sample(1 << 60).assert_ok());
    // On a busy machine, the time may be over before the sample has tested anything.
    let is_cut = message.starts_with("Machine is incomplete: PROOFMARK_TIME_LIMIT ended the sample after");
    assert!(is_cut || message.starts_with("Machine is vacuous"), "{message}");
}

#[test]
fn a_second_closure_is_refused() {
    let message = |second: fn(Driver<Log, Code>) -> Driver<Log, Code>| failure(|| second(correct()).assert_ok());
    assert_eq!(message(|driver| driver.create(|_| Ok(Code::default()))), "a test can have only one `create`");
    assert_eq!(message(|driver| driver.perform_async(async |_, _, _| Ok(()))), "a test can have only one `perform`");
    assert_eq!(message(|driver| driver.runtime(|_| {}).runtime(|_| {})), "a test can have only one `runtime`");
}

#[test]
fn a_driver_that_cannot_run_says_why() {
    fails_with(drive!(Log).create(|_| Ok(())), "the driver cannot perform an action");
    fails_with(drive!(Log).perform(|_: &mut Code, _, _| Ok(())), "the driver cannot create the code");
    fails_with(correct().runtime(|_| {}), "while checking Log: outside the code under test: the closure of `runtime`");
    fails_with(correct().may_choose(|_, _| panic!("oops")), "while checking Log: outside the code under test: oops");
}

#[test]
#[should_panic(expected = "end it with `.assert_ok()`")]
fn a_driver_that_is_never_run_fails_its_test() {
    drop(correct());
}
