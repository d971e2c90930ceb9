//! Runs a driver in a `#[test]` function, and turns its verdict into a panic.

use super::progress::RunsProgress;
use super::{Divergence, KIND, Link, Outcome, Replay, Rule, Verdict};
use crate::driver::Coverage;
use crate::internal::environment::Environment;
use crate::internal::page::PIN_ADVICE;
use crate::internal::search::{in_turn, name_in_files, print_reservations};
use crate::internal::steps::{plain, plain_lines};
use crate::internal::{failure, model_failure, reservation};
use crate::slow_build::SlowBuild;
use proofmark_check::text::{count, duration};
use proofmark_check::verdict::Judgement;
use proofmark_check::{AnyModel, Progress, Watch};
use proofmark_child::internal::progress::{Pace, note};
use proofmark_vocabulary::Describe;

/// Tests a link as the environment asks, and returns its coverage.
///
/// # Panics
/// Unless the code conforms.
#[track_caller]
pub(crate) fn assert_ok(mut link: Link) -> Coverage {
    let environment = Environment::of_test();
    link.options.seed = environment.seed.unwrap_or(link.options.seed);
    link.options.timeout = environment.time_limit.or(link.options.timeout);
    link.options.marks_output = true;
    if let Some(coverage) = replay_pin(&link, &environment) {
        return coverage;
    }

    let outcome = run(&link);
    require_conformance_of(Some(&link.model), &link.name, &outcome);
    println!("{} conforms: {}", link.name, plain_lines(&outcome.coverage.to_string()));
    warn(&outcome.weaknesses);
    outcome.coverage
}

/// Replays `PROOFMARK_PIN` if it is a failure of this link's code or model. Returns the coverage if that replaces the
/// search.
#[track_caller]
fn replay_pin(link: &Link, environment: &Environment) -> Option<Coverage> {
    let Link { name, model, config, .. } = link;
    let pin = environment.pin_if(|saved| match saved.kind.as_str() {
        KIND => saved.model == name_in_files(name),
        _ => !config.expected_failures.contains(&saved.property) && model_failure::belongs_to(saved, name, model),
    })?;
    let mut coverage = Coverage { reservations: vec!["only PROOFMARK_PIN was run".to_owned()], ..Coverage::default() };
    if pin.saved.kind != KIND {
        let ends = model_failure::replay(&pin, name, model, model.file().unwrap_or(link.place.file()));
        return if ends { Some(coverage) } else { None };
    }

    let reason = match in_turn(name, || link.replay(&pin.saved, &())) {
        Replay::Fails(divergence) if divergence.failure.rule == Rule::Undecided => divergence.failure.headline,
        Replay::Fails(divergence) => {
            panic!("{name} {}{}", divergence.text(), divergence.page(name).save_for_pin(&pin.file))
        }
        Replay::Passes { disabled: Some(reason), .. } | Replay::Stale(reason) => reason,
        Replay::Passes { was_flaky: true, .. } => "its flaky failure did not recur".to_owned(),
        Replay::Passes { path, .. } => {
            coverage.runs = 1;
            coverage.steps = path.actions.len() as u64;
            return if pin.passes() { Some(coverage) } else { None };
        }
        Replay::Interrupted => unreachable!("nothing interrupts a test"),
    };
    pin.does_not_fit(&reason);
    None
}

/// Runs a link when no other test searches, and prints its progress if it is slow.
#[track_caller]
pub fn run(link: &Link) -> Outcome {
    let name = &link.name;
    let slow_build = SlowBuild { is_optimised: link.config.is_optimised };
    let watch = SlowTest { name, slow_build, pace: Pace::default() };
    in_turn(name, || link.run(&watch))
}

/// Requires that the code conforms, and prints the reservations about the model's own check.
///
/// # Panics
/// With any other verdict.
#[track_caller]
pub fn require_conformance(name: &str, outcome: &Outcome) {
    require_conformance_of(None, name, outcome);
}

#[track_caller]
fn require_conformance_of(model: Option<&AnyModel>, name: &str, outcome: &Outcome) {
    if let Some((judgement, comparison)) = &outcome.model {
        // The coverage has a line about the boundary.
        print_reservations(name, &Judgement { left_boundary: 0, ..judgement.clone() }, comparison);
        if matches!(outcome.verdict, Verdict::WrongModel) {
            let next = format!("This is a fault of the model, so the code was not run.\n{}", failure::ADVICE);
            failure::require_ok_of(model, name, judgement, comparison, &next);
        }
    }

    let coverage = plain_lines(&outcome.coverage.to_string());
    match &outcome.verdict {
        Verdict::Conforms => {}
        Verdict::Diverges(divergence) => panic!("{name} {}{}", divergence.text(), save(name, divergence)),
        Verdict::Incomplete(reason) => panic!("{name} is incomplete: {}\n{coverage}", plain_lines(reason)),
        Verdict::Vacuous(reason) => panic!("{name} is vacuous: {}\n{coverage}", plain_lines(reason)),
        Verdict::WrongModel => unreachable!("the model's verdict has failed the test"),
    }
}

/// Prints one line that `cargo test` shows, if a test has passed with any of these weaknesses.
pub fn warn(weaknesses: &[String]) {
    if !weaknesses.is_empty() {
        reservation::print(&plain(&weaknesses.join("; ")));
    }
}

/// Writes the page of a failure, saves it unless it is pinned, and returns the lines about its files.
pub fn save(name: &str, divergence: &Divergence) -> String {
    let page = divergence.page(name);
    if let Some(file) = &divergence.pinned_in {
        return page.save_for_pin(file);
    }

    let (id, saved) = divergence.saved(name);
    format!("{}\n{PIN_ADVICE}", page.save(&id, &saved))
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
