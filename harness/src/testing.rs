//! Checks for `#[test]` functions.
//!
//! To check a model that is a value, use [`check!`](proofmark_engine::check) of the much smaller crate
//! `proofmark-testing`.
//!
//! | function | checks |
//! | --- | --- |
//! | [`check_bounds`] | a [`Catalogued`] model, at all bounds of the profile `ci` |
//! | [`check_bound`] | the same, at one bound |
//! | [`conform_protocol`] | code against its model |
//! | [`conform`] | the same, for code that implements [`Linked`] |
//! | [`drive!`] | ordinary code against a model; [`Registry::driver`] takes the same value |
//! | [`trace`] | what any program has recorded against a model |
//! | [`trace_without_assumed_steps`] | the same, for a program that records every step |
//!
//! Each function panics unless the verdict is *ok*: a violation, a vacuous and an incomplete check fail the test. The
//! message of a violation has the steps that lead there, as the command line shows them. A liveness property
//! that the boundary leaves partly tested fails the test too, unless [`Checks::accept`] names that gap.
//!
//! Searches of one process take turns, since each uses all processors. They end as *incomplete* before the process takes
//! more than 80 % of the memory that is available.

pub use proofmark_engine::{drive, driver};

use crate::cli::human;
use crate::cli::trace::MOST_STATES;
use crate::report::format::{self, link_option};
use proofmark_check::verdict::Judgement;
use proofmark_check::{Options, SearchStrategy, counterexample_file};
use proofmark_conform::external_trace::TraceOptions;
use proofmark_conform::gaps::{self, Accepted, Gap};
use proofmark_conform::links::{Link, LinkResult, Linked, Plan};
use proofmark_conform::outcome::{ConformVerdict, Conformance};
use proofmark_conform::steps::Protocol;
use proofmark_engine::internal::failure::{behaviour, require_ok};
use proofmark_engine::internal::search::{self, in_turn};
use proofmark_engine::internal::steps::plain_lines;
use proofmark_engine::internal::verdict;
use proofmark_export::write_trace_page;
use proofmark_registry::trace::{case_for, follow, open};
use proofmark_registry::{ModelEntry, Registry, SystemEntry};
use proofmark_vocabulary::{Catalogued, Describe, Profile};
use std::fmt::Write as _;
use std::path::Path;

/// The checks of models, code and traces, for a test that accepts gaps.
#[derive(Clone, Debug, Default)]
#[must_use = "call one of its checks"]
pub struct Checks {
    accepted: Accepted,
}

impl Checks {
    /// Returns checks that accept no gap.
    pub fn new() -> Self {
        Self::default()
    }

    /// Accepts gaps by the names that a failed test prints, such as `partly-tested:PROPERTY`.
    pub fn accept<'a>(mut self, names: impl IntoIterator<Item = &'a str>) -> Self {
        self.accepted.extend(names);
        self
    }

    /// Runs [`check_bounds`].
    ///
    /// # Panics
    /// Like that function.
    #[track_caller]
    pub fn check_bounds<M: Catalogued>(&self) {
        let bounds: Vec<_> = M::bounds().into_iter().filter(|bound| bound.profile == Profile::Ci).collect();
        assert!(!bounds.is_empty(), "{} has no bound of the profile `ci`", M::NAME);
        for bound in bounds {
            self.check_bound::<M>(bound.name);
        }
    }

    /// Runs [`check_bound`].
    ///
    /// # Panics
    /// Like that function.
    #[track_caller]
    pub fn check_bound<M: Catalogued>(&self, bound: &str) {
        let registry = Registry::new().model::<M>();
        let entry = &registry.models()[0];
        let judgement = judge(entry, bound, Options { strategy: SearchStrategy::Both, ..Options::default() });
        let next = in_a_program("model", &format!("check {} --bound {bound}", M::NAME));
        self.require_ok(entry, bound, &judgement, &next);
    }

    /// Runs [`conform_protocol`].
    ///
    /// # Panics
    /// Like that function.
    #[track_caller]
    pub fn conform_protocol<P: Protocol>(&self) {
        conform_system(self, &SystemEntry::of_protocol::<P>());
    }

    /// Runs [`conform`].
    ///
    /// # Panics
    /// Like that function.
    #[track_caller]
    pub fn conform<S: Linked>(&self) {
        conform_system(self, &SystemEntry::of::<S>());
    }

    /// Runs [`trace`].
    ///
    /// # Panics
    /// Like that function.
    #[track_caller]
    pub fn trace(&self, registry: &Registry, model: &str, files: &[impl AsRef<Path>]) {
        check_trace(self, registry, model, files, &TraceOptions::new(MOST_STATES));
    }

    /// Runs [`trace_without_assumed_steps`].
    ///
    /// # Panics
    /// Like that function.
    #[track_caller]
    pub fn trace_without_assumed_steps(&self, registry: &Registry, model: &str, files: &[impl AsRef<Path>]) {
        let mut options = TraceOptions::new(MOST_STATES);
        options.assume_steps = false;
        check_trace(self, registry, model, files, &options);
    }

    /// Panics unless the verdict is *ok*, and all gaps are accepted. `next` is what to do about a violation.
    #[track_caller]
    fn require_ok(&self, entry: &ModelEntry, bound: &str, judgement: &Judgement, next: &str) {
        let title = human::title(judgement);
        require_ok(&title, judgement, next);

        let case = || entry.case(Some(bound), &[], None);
        let is_trusted = |property: &str| case().is_ok_and(|case| case.subject.model().trusts_boundary(property));
        self.require_accepted(&title, &verdict::gaps(judgement, &is_trusted));
    }

    /// Panics unless all these gaps are accepted. `title` names what was checked.
    #[track_caller]
    fn require_accepted(&self, title: &str, gaps: &[Gap]) {
        if let Err(refusal) = self.accepted.check(gaps) {
            panic!("{title} is {}: {}\n{METHODS}", refusal.verdict.name(), plain_lines(&refusal.text));
        }
    }
}

/// Checks a model at all its bounds of the profile `ci`.
///
/// # Panics
/// Unless the verdict is *ok* at each bound, or if there is no such bound.
#[track_caller]
pub fn check_bounds<M: Catalogued>() {
    Checks::new().check_bounds::<M>();
}

/// Checks a model at the bound of that name.
///
/// # Panics
/// Unless the verdict is *ok*, or if there is no such bound.
#[track_caller]
pub fn check_bound<M: Catalogued>(bound: &str) {
    Checks::new().check_bound::<M>(bound);
}

/// Checks a protocol's code against its model, as `proofmark conform` does: refinement at all bounds of the profile
/// `ci`, trace validation, model-driven tests, and client histories if it has [`Protocol::RUN_PROPERTIES`].
///
/// The invariants of a plain model are checked at the same bounds. Use `check!` or [`check_bounds`] for the model's
/// other properties.
///
/// # Panics
/// Unless the code conforms by each of these links.
#[track_caller]
pub fn conform_protocol<P: Protocol>() {
    Checks::new().conform_protocol::<P>();
}

/// Checks code against its model by refinement, trace validation, model-driven tests and client histories, as
/// `proofmark conform` does.
///
/// The interleavings of concurrent code are not checked. They need a process each, which a test executable cannot
/// start: run `proofmark conform --link interleavings`.
///
/// # Panics
/// Unless the code conforms by each of these links.
#[track_caller]
pub fn conform<S: Linked>() {
    Checks::new().conform::<S>();
}

#[track_caller]
fn conform_system(checks: &Checks, system: &SystemEntry) {
    let name = system.name;
    let checks = checks.clone().accept(system.accepted_gaps.iter().map(|(gap, _)| *gap));
    let next = in_a_program("system", &format!("conform {name}"));
    let bounds = system.cluster.bounds.iter().filter(|bound| bound.profile == Profile::Ci);
    let mut explored = Vec::new();
    for bound in bounds {
        let judgement = judge(&system.cluster, bound.name, Options::default());
        let missing =
            counterexample_file::counterexamples(&judgement).find_map(|(_, saved)| system.links.missing_step(&saved));
        let advice = missing.map_or_else(|| next.clone(), |missing| format!("{missing}\n{next}"));
        checks.require_ok(&system.cluster, bound.name, &judgement, &advice);
        explored.push(judgement);
    }
    let mut refinement = Conformance::of_clusters(name, &explored);
    in_turn(name, || system.links.check_model(&explored, &mut refinement, &()));
    accept_link(&(refinement, None), &next);

    let plan = Plan { seeds: 0..SEEDS, shrink: true, ..Plan::default() };
    let mut links = system.links.offered();
    links.retain(|link| matches!(link, Link::TraceValidation | Link::ClientHistories));
    let of_runs = in_turn(name, || system.links.simulate(&plan, &links, &()));
    for result in &of_runs {
        let (found, _) = result;
        let mut report = in_turn(name, || system.links.failed_run(&plan, found));
        report.push(match found.divergence.as_ref().and_then(|divergence| divergence.seed) {
            Some(seed) => in_a_program("system", &format!("conform {name} {} --seed {seed}", link_option(found.link))),
            None => next.clone(),
        });
        accept_link(result, &report.join("\n"));
    }
    accept_link(&in_turn(name, || system.links.drive(&plan, &())), &next);

    let unjudged: Vec<_> = of_runs.iter().filter_map(|(found, _)| gaps::link::of_runs(found)).collect();
    checks.require_accepted(name, &unjudged);
}

/// Checks a recorded trace as `proofmark trace` does, in the same formats. The events may be spread over several files.
///
/// If the trace is explained only with steps that it does not record, the test fails and names the gap. Use
/// [`Checks::accept`] for steps that the program cannot record.
///
/// If the trace fails, a page that shows it beside the model is written next to the first file, such as
/// `queue.jsonl.html`. Any browser opens it.
///
/// # Panics
/// Unless the trace is a behaviour of the model and has no gaps, or if there is no such model or file.
#[track_caller]
pub fn trace(registry: &Registry, model: &str, files: &[impl AsRef<Path>]) {
    Checks::new().trace(registry, model, files);
}

/// Checks a trace as [`trace`] does, but assumes no step between its events. If the program omits one, such as a flush,
/// the test then shows the first event that needs it.
///
/// # Panics
/// Like [`trace`], and if the trace has a format whose steps are inferred, such as those of Raft.
#[track_caller]
pub fn trace_without_assumed_steps(registry: &Registry, model: &str, files: &[impl AsRef<Path>]) {
    Checks::new().trace_without_assumed_steps(registry, model, files);
}

#[track_caller]
fn check_trace(checks: &Checks, registry: &Registry, model: &str, files: &[impl AsRef<Path>], options: &TraceOptions) {
    let judged = in_turn(model, || {
        let inputs = open(files).map_err(|error| error.to_string())?;
        let case = registry.find(model).and_then(|row| case_for(&inputs, row, None, &[], None));
        let case = case.map_err(|error| error.to_string())?;
        follow(registry, &case, &inputs, options).map_err(|error| error.to_string())
    });
    checks.require_accepted(&format!("the trace of {model}"), &gaps::trace::of(&judged));
    if let Some(skipped) = &judged.skipped {
        eprintln!("note: {skipped}");
    }
    for clause in judged.assumed() {
        eprintln!("note: {clause}");
    }
    match judged.found.verdict {
        ConformVerdict::Ok if judged.missing.is_empty() => return,
        ConformVerdict::Ok => return eprintln!("note: the trace does not record {}", judged.missing.join(", ")),
        ConformVerdict::Vacuous => panic!("the trace is vacuous: it has no step of {model}, so nothing was checked"),
        _ => {}
    }
    let names: Vec<_> = files.iter().map(|file| file.as_ref().display().to_string()).collect();
    let mut next = String::new();
    for (at, event) in judged.before().into_iter().enumerate() {
        next += if at == 0 { "The events before it:\n" } else { "" };
        let _ = writeln!(next, "  {event}");
    }
    if let (Some(first), Some(beside)) = (files.first(), judged.beside) {
        let _ = match write_trace_page(&judged.found, first.as_ref(), &names.join(", "), beside) {
            Ok(page) => writeln!(next, "To see each event beside the model, open {} in a browser.", page.display()),
            Err(error) => writeln!(next, "There is no page of the trace: {error}"),
        };
    }
    let option = if options.assume_steps { "" } else { " --no-assumed-steps" };
    next += &in_a_program("model", &format!("trace {model} {}{option}", names.join(" ")));
    accept_link(&(judged.found, None), &next);
}

/// Checks a model at a bound, up to its first violation.
#[track_caller]
fn judge(entry: &ModelEntry, bound: &str, options: Options) -> Judgement {
    search::judge(entry.name, Options { fail_fast: true, ..options }, &|options| {
        let case = entry.case(Some(bound), &[], None).map_err(|refused| refused.to_string())?;
        case.check(options, &())
    })
}

/// Panics unless the code conforms by a link. `next` is what to do about a violation.
#[track_caller]
fn accept_link((found, kept): &LinkResult, next: &str) {
    let Conformance { system, link, verdict, unwitnessed, fired, divergence, .. } = found;
    if *verdict == ConformVerdict::Ok {
        return;
    }
    let Some(divergence) = divergence else {
        let mut text = format!("{system} is {} in {link}\n", format::conformance(*verdict));
        if !unwitnessed.is_empty() {
            let _ = writeln!(text, "never witnessed: {}", unwitnessed.join(", "));
        }
        for (fault, _) in fired.iter().filter(|(_, times)| *verdict == ConformVerdict::Vacuous && **times == 0) {
            let _ = writeln!(text, "fault never injected: {fault}");
        }
        for (why, times) in found.left_out.iter().filter(|_| *verdict == ConformVerdict::Incomplete) {
            let _ = writeln!(text, "left out: {why} {times}");
        }
        panic!("{text}Change the bounds, the requests or the mapping so that the code is exercised.");
    };
    let mut text = if *verdict == ConformVerdict::Incomplete {
        format!("{system} is incomplete in {link}, at {}:\n", divergence.at)
    } else {
        format!("{system} violates `{}` in {link}, at {}:\n", divergence.property, divergence.at)
    };
    if let Some(explanation) = &divergence.explanation {
        let _ = writeln!(text, "{}", format::explanation(explanation));
    }
    match kept {
        Some((_, saved)) => text += &behaviour(&saved.steps, saved.back_to),
        None => text.extend(divergence.event.iter().map(|event| format!("  {event}\n"))),
    }
    panic!("{text}{next}");
}

/// Returns how to see more of a violation than a message can show.
fn in_a_program(what: &str, command: &str) -> String {
    format!(
        "To replay this or step through it in a browser, pass the {what} to `proofmark_harness::cli::main` and run \
         `{command}`."
    )
}

/// The advice after a refusal, since a function cannot accept gaps.
const METHODS: &str = "`accept` and this check are methods of `testing::Checks::new()`.";
/// Number of simulated runs, which is the command line's default.
const SEEDS: u64 = 200;
