//! `verify`: checks models, code, mutants and the corpus in one run.

mod summary;

pub(super) use summary::compared;

use super::args::{Verify, defaults};
use super::conform::Planned;
use super::depth::Depth;
use super::mutants::{Effort, Shown};
use super::output::{BAD, DOUBT, GOOD, plain_lines};
use super::session::Session;
use super::{CommandResult, Failure, conform, drivers, exit, gaps, guarded, human, interrupt, mutants, panics};
use proofmark_check::verdict::{Verdict, violation_code};
use proofmark_conform::gaps::Accepted;
use proofmark_conform::links::{Link, Plan};
use proofmark_registry::corpus::{self, CORPUS};
use proofmark_registry::internal::pin::{self, Pin};
use proofmark_registry::internal::unchecked::failure_of_test;
use proofmark_registry::internal::{Status, driver};
use proofmark_registry::replay::load;
use proofmark_registry::{Case, InputError, ModelEntry, Registry};
use serde_json::json;
use std::path::{Path, PathBuf};

pub(super) fn run(session: &mut Session<'_>, args: &Verify) -> CommandResult {
    if let Some(time) = args.timeout {
        interrupt::limit(time);
    }
    session.comparison = args.comparison;
    let registry = session.registry;
    let work = Work::plan(session, registry, args)?;
    session.refuse_unwritable()?;
    session.report.left_out = summary::left_out(args, &work);

    let accepted = args.gaps.accepted();
    let (mut code, checked) = check(session, &work.cases, args.profile, &accepted)?;
    code = exit::worse(code, drivers::conform(session, &work.drivers, conform::Shown::Brief, &accepted));
    let (of_code, conformed) = conform::conform(session, &work.systems, conform::Shown::Brief, &accepted);
    code = exit::worse(code, of_code);
    let (of_mutants, killed) = mutants::plant(session, &work.mutants, &defaults(), Shown::Odd)?;
    code = exit::worse(code, of_mutants);
    code = exit::worse(code, replay_corpus(session, &work.pinned, &accepted)?);
    if args.check_counts && session.has_other_counts() {
        code = exit::worse(code, exit::OTHER_COUNTS);
        session.leave_undone("the recorded counts could not be confirmed".to_owned());
    }
    let all = checked == work.cases.len() && conformed && killed;
    if !all {
        let bounds = work.cases.len();
        let has_links = !work.systems.is_empty() || !work.drivers.entries.is_empty();
        let parts = [
            (checked < bounds).then(|| format!("{} of {bounds} bounds", bounds - checked)),
            (!conformed && has_links).then(|| "some links".to_owned()),
            (!killed).then(|| "some mutants".to_owned()),
        ];
        session.stopped(format!("not checked: {}", parts.into_iter().flatten().collect::<Vec<_>>().join(", ")));
    }
    let code = exit::ended(session.with_failures(code), all);
    if !session.json() {
        summary::show(session, args, &work, code);
    }
    session.write_reports(Some(Path::new(DEFAULT_REPORT)));
    let code = session.ended(code);
    if !session.json() {
        let style = match code {
            exit::OK => GOOD,
            exit::INCOMPLETE | exit::INTERRUPTED | exit::VACUOUS => DOUBT,
            _ => BAD,
        };
        let verdict = if code == exit::OK { "ok".to_owned() } else { format!("exit code {code}") };
        let meaning = if code == exit::OK && session.has_sample {
            "no check failed, but a driver has tested only a sample"
        } else {
            exit::meaning(code)
        };
        session.out.line(format_args!("{style}{verdict}{style:#}: {meaning}"));
    }
    Ok(code)
}

/// Everything that a run checks.
struct Work<'a> {
    /// The bounds of each model follow each other.
    cases: Vec<(&'a ModelEntry, Case)>,
    systems: Vec<Planned<'a>>,
    drivers: drivers::Plan<'a>,
    mutants: mutants::Plan<'a>,
    /// Number of mutants of these models and systems that are not planted.
    other_mutants: usize,
    pinned: Vec<PathBuf>,
    /// Number of pinned counterexamples of other models and systems.
    other_pinned: usize,
}

impl<'a> Work<'a> {
    /// Selects the work, and refuses wrong names before anything runs.
    fn plan(session: &mut Session<'_>, registry: &'a Registry, args: &Verify) -> Result<Self, InputError> {
        refuse_unknown(registry, &args.names)?;
        refuse_nothing(registry, args)?;
        let mut cases = Vec::new();
        // A driver checks its own model, with limits that end the search of an infinite one.
        let drivers = drivers::Plan::new(registry, |name| args.includes(name));
        for row in
            registry.models().iter().filter(|row| args.includes(row.name) && driver::find(registry, row.name).is_none())
        {
            for bound in args.profile.bounds(row) {
                cases.extend(session.case(row, Some(bound.name), &[], None)?.map(|case| (row, case)));
            }
        }
        let plan = || Plan { seeds: 0..args.profile.seeds(), shrink: true, ..Plan::default() };
        let systems = registry.systems().iter().filter(|system| args.includes(system.name));
        let systems = systems.map(|system| Planned::new(system, args.profile, &Link::OF_CODE, plan()));
        let systems = systems.collect::<Result<_, _>>()?;

        let effort = if args.skips_misses() { Effort::Kill } else { Effort::Check };
        let mut mutants = mutants::Plan::new(registry, &args.names, effort)?;
        let all_mutants = mutants.planted();
        if !args.mutant.is_empty() {
            mutants.keep_named(&args.mutant)?;
        } else if args.profile == Depth::Quick {
            mutants.keep_quick();
        }
        let other_mutants = all_mutants - mutants.planted();
        let (pinned, others) = pinned(registry, args)?;
        Ok(Self { cases, systems, drivers, mutants, other_mutants, pinned, other_pinned: others.len() })
    }
}

impl Verify {
    /// Returns whether the model or system of that name is checked.
    fn includes(&self, name: &str) -> bool {
        self.names.is_empty() || self.names.iter().any(|named| named == name)
    }

    fn skips_misses(&self) -> bool {
        self.skip_misses || self.profile == Depth::Quick
    }
}

fn refuse_unknown(registry: &Registry, names: &[String]) -> Result<(), InputError> {
    let mut known: Vec<_> = registry.models().iter().map(|row| row.name).collect();
    for system in registry.systems() {
        if !known.contains(&system.name) {
            known.push(system.name);
        }
    }
    match names.iter().find(|name| !known.contains(&name.as_str())) {
        None => Ok(()),
        Some(name) if super::services::names(registry).any(|service| service == name) => {
            Err(InputError::new(format!("{name} is a service: check it with `conform {name}` and `mutants {name}`")))
        }
        Some(name) => Err(InputError::unknown("model or system", name, known.into_iter())),
    }
}

/// Refuses a selection in which a name, or the whole run, has nothing to check.
fn refuse_nothing(registry: &Registry, args: &Verify) -> Result<(), InputError> {
    let has_work = |name: &str| {
        let mut models = registry.models().iter().filter(|row| row.name == name);
        models.any(|row| args.profile.bounds(row).next().is_some()) || registry.find_system(name).is_ok()
    };
    if let Some(name) = args.names.iter().find(|name| !has_work(name)) {
        return Err(InputError::new(format!("{name} has no bound in this profile; use --profile deep")));
    }
    if registry.systems().is_empty() && !registry.models().iter().any(|row| has_work(row.name)) {
        return Err(InputError::new(
            "there is nothing to verify: this program has no system, and no bound in this profile",
        ));
    }
    Ok(())
}

/// Returns the pinned counterexamples of the models and systems that are checked, with those that cannot be read, and
/// then the others.
fn pinned(registry: &Registry, args: &Verify) -> Result<(Vec<PathBuf>, Vec<PathBuf>), InputError> {
    let files = corpus::files(args.corpus.as_deref().unwrap_or(Path::new(CORPUS)));
    if let Some(directory) = args.corpus.as_ref().filter(|_| files.is_empty()) {
        let why = if directory.is_dir() { "it has no pinned counterexamples" } else { "this is not a directory" };
        return Err(InputError::new(format!("--corpus {}: {why}", directory.display())));
    }
    let target = |file: &Path| {
        let (saved, _) = panics::catch(|| load(registry, file)).ok()?.ok()?;
        Some(registry.find(&saved.model).ok()?.target.0)
    };
    Ok(files.into_iter().partition(|file| args.names.is_empty() || target(file).is_none_or(|name| args.includes(name))))
}

/// Checks the models. Returns their exit code, and the number of bounds that were tried.
fn check(
    session: &mut Session<'_>,
    cases: &[(&ModelEntry, Case)],
    depth: Depth,
    accepted: &Accepted,
) -> Result<(u8, usize), Failure> {
    let width =
        cases.iter().map(|(_, case)| case.model.len() + " at ".len() + case.bound.name.len()).max().unwrap_or(0);
    let (mut code, mut tried) = (exit::OK, 0);
    let is_listed = session.is_verbose();
    for of_model in cases.chunk_by(|(one, _), (other, _)| one.name == other.name) {
        let first = session.report.checks.len();
        for (row, case) in of_model.iter().take_while(|_| !interrupt::requested()) {
            tried += 1;
            let checked = session.check(row, case, &defaults(), Some(accepted));
            let Some((judgement, extra)) = session.attempt(checked) else { continue };
            code = exit::worse(code, judgement.exit_code());
            let is_ok = judgement.verdict == Verdict::Ok;
            if session.json() {
                session.show(&judgement, &extra, None)?;
            } else if is_listed && !(is_ok && depth == Depth::Quick) {
                session.show_briefly(&judgement, width, case);
            } else if !is_ok || !human::partly_tested(&judgement).is_empty() {
                human::quiet(&mut session.out, &judgement, &human::Extra::default());
            }
        }
        if is_listed && depth == Depth::Quick {
            summary::show_model(session, first, of_model.len());
        }
    }
    Ok((code, tried))
}

/// Replays pinned counterexamples, and returns their exit code.
fn replay_corpus(session: &mut Session<'_>, files: &[PathBuf], accepted: &Accepted) -> CommandResult {
    let mut code = exit::OK;
    for file in files {
        let judged = guarded(&format!("replaying {}", file.display()), || judge_pin(session, file, accepted));
        let Some(Some((found, text))) = session.attempt(judged.flatten()) else { continue };
        code = exit::worse(code, found);
        let file = file.display();
        let (field, style) = if found == exit::OK {
            session.report.add_reservation(format!("{file}: {text}"));
            ("reservation", DOUBT)
        } else {
            session.leave_undone(format!("the pinned counterexample {file} did not pass: {text}"));
            ("failure", BAD)
        };
        if session.json() {
            session.json_line(&json!({ "pinned": file.to_string(), field: text }))?;
        } else {
            session.out.line(format_args!("{style}pinned{style:#}      {file}: {}", plain_lines(&text)));
        }
    }
    Ok(code)
}

/// Replays a pinned counterexample. Returns the exit code and the reason, unless it passes without a reservation.
fn judge_pin(session: &Session<'_>, file: &Path, accepted: &Accepted) -> Result<Option<(u8, String)>, Failure> {
    let (saved, case) = match load(session.registry, file) {
        Ok(loaded) => loaded,
        Err(_) if is_pin_of_test(file) => {
            return Ok(Some((exit::OK, "not run, since only its test can repeat it".to_owned())));
        }
        Err(error) => return Err(error.into()),
    };
    if saved.kind == driver::KIND {
        return drivers::replay::judge_pin(session, file, &saved, accepted);
    }
    let judged = pin::judge(session.registry, &saved, &case);
    let mut judged = judged.map_err(|error| Failure::Usage(format!("{}: {error}", file.display())))?;
    if let Pin::Judged(status) = &mut judged {
        gaps::judge_counterexample(status, file, accepted);
    }
    Ok(match judged {
        Pin::Judged(Status::Passes { reservation }) => reservation.map(|clause| (exit::OK, clause)),
        Pin::Judged(Status::Fails(why)) => {
            let why = why.map_or_default(|why| format!(": {why}"));
            Some((violation_code(&saved.kind), format!("{} fails again{why}", saved.property)))
        }
        Pin::Judged(Status::Stale(why)) => Some((exit::VACUOUS, why)),
        Pin::Judged(Status::Undecided(why)) => Some((exit::INCOMPLETE, why)),
        Pin::Blind(why) => Some((exit::SURVIVED, format!("its planted bug is no longer caught: {why}"))),
    })
}

/// Returns whether only a test can run a pinned file.
fn is_pin_of_test(file: &Path) -> bool {
    proofmark_input::read(file).is_ok_and(|text| failure_of_test(&text).is_some())
}

/// Default directory of the report.
pub(super) const DEFAULT_REPORT: &str = ".proofmark/report";
