//! Runs a driver in a `#[test]` function, and turns its verdict into a panic.

use super::progress::RunsProgress;
use super::{Divergence, KIND, Link, Outcome, Replay, Rule, child};
use crate::model::search::{in_turn, name_in_files, print_reservations};
use crate::model::{failure, model_failure};
use crate::report::environment::{Environment, Pin, unusable_pin};
use crate::report::page::with_pin_advice;
use crate::report::steps::plain_lines;
use crate::runs::coverage::Coverage;
use crate::runs::isolation::Journal;
use crate::slow_build::SlowBuild;
use proofmark_base::Verdict;
use proofmark_base::progress::{Pace, note};
use proofmark_check::text::{count, duration};
use proofmark_check::verdict::Judgement;
use proofmark_check::{Progress, Watch};
use proofmark_vocabulary::Describe;

/// Tests a link as the environment asks, and returns its coverage.
///
/// # Panics
/// Unless the code conforms.
#[track_caller]
pub(crate) fn assert_ok(mut link: Link) -> Coverage {
    // The child gets here a second time, and then has a journal.
    if link.options.child_process && Journal::get().is_none() {
        return child::run(&link, &|| assert_ok(link.clone()));
    }

    let environment = Environment::of_test();
    let own_limit = link.options.timeout;
    prepare(&mut link, &environment);
    if let Some(coverage) = replay_pin(&link, &environment) {
        return coverage;
    }

    let mut outcome = run(&link);
    require_conformance(&link, &outcome);
    if let Some(limit) = environment.time_limit.filter(|&limit| outcome.time >= limit)
        && let Some(sample) = link.options.sample.filter(|&sample| outcome.coverage.steps < sample)
    {
        let ended = format!("PROOFMARK_TIME_LIMIT ended the sample after {} steps", count(outcome.coverage.steps));
        // An endless sample asks only for a time. Any other may not get less than the test has stated.
        let is_shortened = sample != u64::MAX && own_limit.is_none_or(|own| limit < own);
        assert!(
            !is_shortened,
            "{} is incomplete: {ended}, but the test asks for {}\nRaise the limit, or unset the variable.",
            link.name,
            count(sample)
        );
        outcome.coverage.reservations.push(ended);
    }

    println!("{} conforms: {}", link.name, plain_lines(&outcome.coverage.to_string()));
    outcome.coverage
}

/// Gives a link the seed and the time that the environment asks for, and lets it mark the output of a failure.
pub fn prepare(link: &mut Link, environment: &Environment) {
    link.options.seed = environment.seed.unwrap_or(link.options.seed);
    if let Some(limit) = environment.time_limit {
        link.options.limit_time(limit);
    }
    link.options.marks_output = true;

    // Without such a check, the limit would be reported as an option that has no effect.
    if link.checks_model() {
        let timeout = &mut link.config.options.timeout;
        *timeout = environment.time_limit.or(*timeout);
    }
}

/// The use that a test has for `PROOFMARK_PIN`.
pub enum GivenPin {
    /// The test runs as usual.
    Unused,
    /// The pin is a counterexample of the model that passes now, and the test ends.
    EndsTest,
    /// The pin is a failure of the code, which the test must repeat.
    OfCode(Box<Pin>),
}

/// Finds out whether `PROOFMARK_PIN` concerns this link, and replays it if it is a counterexample of the model.
///
/// # Panics
/// If the model still violates that property.
#[track_caller]
pub fn given_pin(link: &Link, environment: &Environment) -> GivenPin {
    let Link { name, model, config, .. } = link;
    let pin = environment.pin_of_model_if(model, |saved| match saved.kind.as_str() {
        KIND => saved.model == name_in_files(name),
        _ => !config.expected_failures.contains(&saved.property) && model_failure::belongs_to(saved, name, model),
    });
    let Some(pin) = pin else { return GivenPin::Unused };
    if pin.saved.kind == KIND {
        return GivenPin::OfCode(Box::new(pin));
    }

    let file = model.file().unwrap_or(link.place.file());
    if model_failure::replay(&pin, name, model, file) { GivenPin::EndsTest } else { GivenPin::Unused }
}

/// Returns the reason why a replay has not tested all steps of its pin, if there is one.
pub fn misfit(replay: &Replay) -> Option<&str> {
    match replay {
        Replay::Fails(divergence) if divergence.failure.rule == Rule::Undecided => Some(&divergence.failure.headline),
        Replay::Passes { disabled: Some(reason), .. } | Replay::Stale(reason) => Some(reason),
        _ => None,
    }
}

/// Replays `PROOFMARK_PIN` if it is a failure of this link's code or model. Returns the coverage if that replaces the
/// search.
#[track_caller]
fn replay_pin(link: &Link, environment: &Environment) -> Option<Coverage> {
    let coverage = Coverage { reservations: vec![ONLY_PIN.to_owned()], ..Coverage::default() };
    let pin = match given_pin(link, environment) {
        GivenPin::Unused => return None,
        GivenPin::EndsTest => return Some(coverage),
        GivenPin::OfCode(pin) => pin,
    };

    let name = &link.name;
    let replay = in_turn(name, || link.replay(&pin.saved, &()).map_err(|reason| unusable_pin(&pin.file, &reason)));
    if let Some(reason) = misfit(&replay) {
        pin.does_not_fit(reason);
        return None;
    }
    match replay {
        Replay::Fails(divergence) => {
            panic!("{name} {}{}", divergence.text(), divergence.page(name).save_for_pin(&pin.file).lines)
        }
        Replay::Passes { was_flaky: true, .. } => {
            pin.did_not_recur();
            None
        }
        Replay::Passes { path, .. } => {
            if pin.passes() {
                Some(Coverage { runs: 1, steps: path.actions.len() as u64, ..coverage })
            } else {
                None
            }
        }
        Replay::Stale(_) | Replay::Interrupted => unreachable!("the pin fits, and nothing interrupts a test"),
    }
}

/// Runs a link when no other test searches, and prints its progress if it is slow.
#[track_caller]
pub fn run(link: &Link) -> Outcome {
    run_with(link, Link::run)
}

/// Like [`run`], with this way to run the link.
#[track_caller]
pub(super) fn run_with(link: &Link, run: fn(&Link, &dyn Watch) -> Result<Outcome, String>) -> Outcome {
    let name = &link.name;
    let slow_build = SlowBuild { is_optimised: link.config.is_optimised };
    let watch = SlowTest { name, slow_build, pace: Pace::default() };
    in_turn(name, || run(link, &watch))
}

/// Requires that the code conforms, and prints the reservations about the model's own check.
///
/// # Panics
/// With any other verdict.
#[track_caller]
pub fn require_conformance(link: &Link, outcome: &Outcome) {
    let name = &link.name;
    if let Some(judgement) = &outcome.model {
        // The coverage has a line about the boundary.
        print_reservations(name, &Judgement { left_boundary: 0, ..judgement.clone() });
    }
    if let Some(judgement) = outcome.wrong_model() {
        let next = "The model itself is wrong, so the code was not run.";
        failure::require_ok_of(Some(&link.model), name, judgement, next);
    }
    if let Some(divergence) = &outcome.divergence {
        panic!("{name} {}{}", divergence.text(), save(name, divergence));
    }

    let Outcome { verdict, reason, coverage, .. } = outcome;
    assert!(
        *verdict == Verdict::Ok,
        "{name} is {}: {}\n{}",
        verdict.name(),
        plain_lines(reason),
        plain_lines(&coverage.to_string())
    );
}

/// Writes the page of a failure, saves it unless it is pinned, and returns the lines about its files.
pub(super) fn save(name: &str, divergence: &Divergence) -> String {
    let page = divergence.page(name);
    if let Some(file) = &divergence.pinned_in {
        return page.save_for_pin(file).lines;
    }

    let (id, saved) = divergence.saved(name);
    let files = page.save(&id, &saved);
    with_pin_advice(files.lines, files.written)
}

/// An observer that prints the progress of a slow test, at growing intervals.
struct SlowTest<'a> {
    name: &'a str,
    slow_build: SlowBuild,
    pace: Pace,
}

impl Watch for SlowTest<'_> {
    fn progress(&self, progress: &Progress) {
        // The time of runs may well go to a disk, so only a slow search of the model gets the advice to optimise.
        let Some(RunsProgress { steps, remaining_steps, elapsed, .. }) = RunsProgress::of(progress) else {
            return self.slow_build.progress(progress);
        };
        if self.pace.is_due(elapsed) {
            let done = format!("{} steps in {}", count(steps), duration(elapsed.as_secs_f64()));
            let advice = "smaller constants, `walk_steps` or `sample` shorten it";
            note(self.name, &format!("{done}, and at least {} to go; {advice}", count(remaining_steps)));
        }
    }

    fn interrupted(&self) -> bool {
        false
    }
}

/// The reservation of a test that has ended after its pin.
pub const ONLY_PIN: &str = "only PROOFMARK_PIN was run";
