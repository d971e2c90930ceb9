//! `mutants`: the kill matrix.

use super::args::defaults;
use super::depth::Depth;
use super::output::{BAD, DOUBT, FAINT, GOOD, STRONG, note};
use super::session::Session;
use super::{CommandResult, Failure, cases, exit, interrupt, services};
use crate::report::format::{count, duration, mutant as word, plural};
use proofmark_check::Options;
use proofmark_conform::links::{GuardMutation, Link};
use proofmark_conform::steps::REFINES;
use proofmark_registry::internal::mutant::counterexample;
use proofmark_registry::mutants::{self, MutantResult, MutantVerdict};
use proofmark_registry::service::Suite;
use proofmark_registry::{Case, InputError, ModelEntry, MutantEntry, Registry, SystemEntry};
use std::collections::BTreeSet;
use std::fmt::{Display, Write as _};

pub(super) fn run(session: &mut Session<'_>, targets: &[String]) -> CommandResult {
    session.refuse_outputs("mutants")?;
    let registry = session.registry;
    let plan = Plan::new(registry, targets, Effort::Measure)?;
    session.refuse_unwritable()?;
    let (code, all) = plant(session, &plan, &defaults(), Shown::Each)?;
    if !all {
        session.stopped("not all mutants were planted".to_owned());
    }
    // No mutant tells as much as no model: nothing was tried, and the properties are worth what they were before.
    let code = if plan.planted() == 0 { exit::VACUOUS } else { code };
    if plan.planted() == 0 {
        note("vacuous: there is no mutant to plant");
    } else if !session.json() {
        let (killed, tried) = (killed(&session.report.mutants), tried(&session.report.mutants).min(plan.planted()));
        let of = match plan.planted() - tried {
            0 => plural(tried, "mutant", "mutants"),
            missing => format!("{}; {missing} not planted", plural(tried, "mutant", "mutants")),
        };
        let style = if killed == plan.planted() { GOOD } else { BAD };
        session.out.line("");
        session.out.line(format_args!("{style}{killed} killed{style:#} of {of}"));
    }
    session.write_reports(None);
    Ok(exit::ended(code, all))
}

/// Identity of a mutant: its target, its name, and whether the model or the code has the bug.
pub(super) fn name(result: &MutantResult) -> (String, String, bool) {
    (result.target.clone(), result.mutant.clone(), result.link == Link::Model)
}

/// Number of mutants that were planted so far.
pub(super) fn tried(results: &[MutantResult]) -> usize {
    results.iter().map(name).collect::<BTreeSet<_>>().len()
}

/// Returns the number of mutants that a link killed and whose other results were as expected.
pub(super) fn killed(results: &[MutantResult]) -> usize {
    let unforeseen: BTreeSet<_> = results.iter().filter(|result| !result.foreseen).map(name).collect();
    let killed = results.iter().filter(|result| result.verdict == MutantVerdict::Killed).map(name);
    killed.filter(|name| !unforeseen.contains(name)).collect::<BTreeSet<_>>().len()
}

/// Selection of the mutants to print.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shown {
    /// All.
    Each,
    /// Only mutants with an unexpected result.
    Odd,
}

/// The mutants to plant, with their models and systems.
pub(super) struct Plan<'a> {
    /// Models, and clusters for refinement.
    cases: Vec<(&'a ModelEntry, &'a MutantEntry, Case)>,
    systems: Vec<&'a SystemEntry>,
    suites: Vec<&'a dyn Suite>,
    registry: &'a Registry,
    effort: Effort,
    /// Whether the guards of the systems' models are mutated too.
    has_guards: bool,
}

/// Effort spent on each mutant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effort {
    /// Whether the links that it names catch it.
    Kill,
    /// Also whether the other links miss it.
    Check,
    /// Also measures events and seeds, and runs the links that need not catch it.
    Measure,
}

impl Effort {
    /// Returns the number of repetitions of simulated links, each with other seeds.
    const fn repetitions(self) -> u64 {
        match self {
            Effort::Kill | Effort::Check => 1,
            Effort::Measure => 10,
        }
    }

    /// Returns the links that judge a mutant of code. One that names no link of its system is judged by all.
    fn links(self, system: &SystemEntry, mutant: &MutantEntry) -> Vec<Link> {
        let all = system.own_links();
        let named: Vec<_> = all.iter().copied().filter(|&link| !mutant.evidence(link).is_empty()).collect();
        if self == Effort::Kill && !named.is_empty() { named } else { all }
    }
}

impl<'a> Plan<'a> {
    /// Every mutant of the models and systems of those names; of all where none is named.
    pub(super) fn new(registry: &'a Registry, targets: &[String], effort: Effort) -> Result<Self, InputError> {
        let all = || registry.models_and_clusters();
        for name in targets {
            let names = all().map(|row| row.target.0).chain(services::names(registry));
            if names.clone().all(|known| known != name) {
                return Err(InputError::unknown("model or system", name, names));
            }
        }
        let is_asked = |name: &str| targets.is_empty() || targets.iter().any(|target| target == name);
        let mut cases = Vec::new();
        for row in all().filter(|row| is_asked(row.target.0)) {
            for mutant in &row.mutants {
                cases.push((row, mutant, mutants::case(row, mutant)?));
            }
        }
        let systems = registry.systems().iter().filter(|system| is_asked(system.name)).collect();
        Ok(Self { cases, systems, suites: services::select(registry, targets), registry, effort, has_guards: true })
    }

    /// Keeps only the mutants of these names.
    pub(super) fn keep_named(&mut self, names: &[String]) -> Result<(), InputError> {
        let known = self.cases.iter().map(|(_, mutant, _)| mutant.name);
        if let Some(name) = names.iter().find(|name| known.clone().all(|known| known != *name)) {
            return Err(InputError::unknown(
                "mutant of the selected models and systems",
                name,
                known.collect::<BTreeSet<_>>().into_iter(),
            ));
        }
        self.cases.retain(|(_, mutant, _)| names.iter().any(|name| name == mutant.name));
        self.has_guards = false;
        Ok(())
    }

    /// Keeps only the mutants whose bounds the profile `quick` checks.
    pub(super) fn keep_quick(&mut self) {
        self.cases.retain(|(row, mutant, _)| Depth::Quick.bounds(row).any(|bound| bound.name == mutant.bound));
        self.has_guards = false;
    }

    /// Returns the number of mutants, including the wrong guards of systems' models.
    pub(super) fn planted(&self) -> usize {
        let of_services: usize = self.suites.iter().map(|suite| suite.mutants().len()).sum();
        let of_guards: usize = self.systems.iter().map(|system| 2 * system.links.guards().len()).sum();
        self.cases.len() + of_services + if self.has_guards { of_guards } else { 0 }
    }
}

/// Plants each mutant and prints its result. Returns the worst exit code, and whether all were planted.
pub(super) fn plant(
    session: &mut Session<'_>,
    plan: &Plan<'_>,
    options: &Options,
    shown: Shown,
) -> Result<(u8, bool), Failure> {
    let mut code = plant_in_models(session, plan, options, shown)?;
    for system in &plan.systems {
        let judged = plant_in_system(session, plan, system, options, shown);
        code = exit::worse(code, session.attempt(judged).unwrap_or(exit::OK));
    }
    for suite in plan.suites.iter().take_while(|_| !interrupt::requested()) {
        code = exit::worse(code, services::plant(session, *suite)?);
    }
    Ok((session.with_failures(code), !interrupt::requested()))
}

/// Plants the mutants of a system's code, then makes its model's guards wrong.
fn plant_in_system(
    session: &mut Session<'_>,
    plan: &Plan<'_>,
    system: &SystemEntry,
    options: &Options,
    shown: Shown,
) -> Result<u8, Failure> {
    let mut code = exit::OK;
    let of_system = |(row, ..): &&(&ModelEntry, &MutantEntry, Case)| row.target == (system.name, Link::Refinement);
    let width = plan.cases.iter().filter(of_system).map(|(_, mutant, _)| mutant.name.len()).max().unwrap_or(0);
    let columns: Vec<_> = system.own_links().into_iter().map(Link::name).collect();
    heading(session, shown, &format!("mutants of {}'s code", system.name), width, &columns);
    for (row, mutant, case) in plan.cases.iter().filter(of_system) {
        let Some(results) = plant_in_code(session, system, (row, mutant, case), plan.effort, options)? else {
            return Ok(code);
        };
        for result in &results {
            keep_wrong_evidence(session, case, result, options);
        }
        code = exit::worse(code, row_of(session, shown, width, &results)?);
        if results.iter().all(|result| result.verdict == MutantVerdict::Survived) {
            code = exit::worse(code, exit::SURVIVED);
        }
    }
    Ok(exit::worse(code, plant_in_guards(session, plan, system, shown)?))
}

/// Judges one mutant of a system's code by its links; `None` when the user has stopped that.
fn plant_in_code(
    session: &Session<'_>,
    system: &SystemEntry,
    (row, mutant, case): (&ModelEntry, &MutantEntry, &Case),
    effort: Effort,
    options: &Options,
) -> Result<Option<Vec<MutantResult>>, Failure> {
    let (links, mut results) = (effort.links(system, mutant), Vec::new());
    if links.contains(&Link::Refinement) {
        let Some(result) = planted(session, row, mutant, case, options)? else { return Ok(None) };
        results.push(result);
    }
    let label = format!("{} with {} planted", system.name, mutant.name);
    let (repetitions, shrink) = (effort.repetitions(), effort == Effort::Measure);
    let judged = session.watch(&label, "checking", |watcher| {
        mutants::judge_by_some_links(&links, system, mutant, repetitions, shrink, watcher)
    });
    let Some(of_runs) = outcome(&label, judged)? else { return Ok(None) };
    results.extend(of_runs);
    if links.contains(&Link::Interleavings) {
        let runner = cases::runner()?;
        let judged =
            session.watch(&label, "checking", |watcher| mutants::judge_by_cases(system, mutant, &runner, watcher))?;
        let Some(result) = judged.map_err(Failure::Internal)? else { return Ok(None) };
        results.push(result);
    }
    Ok(Some(results))
}

/// Plants the mutants of models, each judged by the model's own check.
fn plant_in_models(session: &mut Session<'_>, plan: &Plan<'_>, options: &Options, shown: Shown) -> Result<u8, Failure> {
    let of_models: Vec<_> = plan.cases.iter().filter(|(row, ..)| row.target.1 == Link::Model).collect();
    let names = of_models.iter().map(|(_, mutant, _)| mutant.name.chars().count());
    let evidence = of_models.iter().map(|(_, mutant, _)| mutant.evidence(Link::Model).join(" or "));
    let evidence = evidence.map(|evidence| evidence.chars().count());
    let widths = (names.max().unwrap_or(0), "by ".len() + evidence.max().unwrap_or(0));
    let (mut code, mut target) = (exit::OK, "");
    for (row, mutant, case) in of_models {
        let tried = planted(session, row, mutant, case, options);
        let Some(tried) = session.attempt(tried) else { continue };
        let Some(result) = tried else { break };
        keep_wrong_evidence(session, case, &result, options);
        code = exit::worse(code, code_of(&result));
        if session.json() {
            session.json_line(&result)?;
        } else if (shown == Shown::Each && !session.global.quiet) || !result.foreseen {
            if target != row.name {
                if !target.is_empty() {
                    session.out.line("");
                }
                session.out.line(format_args!("{STRONG}mutants of {}{STRONG:#}", row.name));
                target = row.name;
            }
            show(session, &result, widths);
        }
        session.report.mutants.push(result);
    }
    Ok(code)
}

/// Plants one mutant and checks its model; `None` if the user interrupted that.
fn planted(
    session: &Session<'_>,
    row: &ModelEntry,
    mutant: &MutantEntry,
    case: &Case,
    options: &Options,
) -> Result<Option<MutantResult>, Failure> {
    if interrupt::requested() {
        return Ok(None);
    }
    let label = format!("{} with {} planted", row.name, mutant.name);
    let judged = session.watch(&label, "checking", |watcher| mutants::judge(row, mutant, case, options, watcher));
    outcome(&label, judged)
}

/// Stores the counterexample of a mutant that has failed in another way than it names, for the report.
fn keep_wrong_evidence(session: &mut Session<'_>, case: &Case, result: &MutantResult, options: &Options) {
    if result.verdict != MutantVerdict::WrongEvidence {
        return;
    }

    let label = format!("{} with {} planted", result.target, result.mutant);
    let found =
        session.watch(&label, "checking", |watcher| counterexample(session.registry, case, result, options, watcher));
    if let Some(Some((id, saved))) = session.attempt(outcome(&label, found)) {
        session.keep_one(&id, &saved);
        session.report.files.add_mutant(result, id);
    }
}

/// Makes every guard of a system's model wrong, both ways, and asks the links.
fn plant_in_guards(
    session: &mut Session<'_>,
    plan: &Plan<'_>,
    system: &SystemEntry,
    shown: Shown,
) -> Result<u8, Failure> {
    let all = [Link::Refinement, Link::TraceValidation, Link::ModelDrivenTests];
    let guards = system.links.guards();
    if guards.is_empty() || !plan.has_guards {
        return Ok(exit::OK);
    }
    let width = guards.iter().map(|guard| guard.len() + "tightened-".len()).max().unwrap_or(0);
    let title = format!("mutated guards in the model {}", system.links.model());
    heading(session, shown, &title, width, &all.map(Link::name));
    let own = plan.registry.find(system.links.model()).map_or_default(|row| row.mutants.as_slice());
    let mut code = exit::OK;
    for wrong in [GuardMutation::Loosened, GuardMutation::Tightened] {
        let links = match plan.effort {
            Effort::Kill | Effort::Check => &[mutants::detecting_link(wrong)][..],
            Effort::Measure => &all,
        };
        for (place, &guard) in guards.iter().enumerate() {
            let label = format!("{} with {guard} of its model {wrong:?}", system.name);
            let noticed = own.iter().any(|mutant| mutant.name == format!("drop-{guard}"));
            let judged = session.watch(&label, "checking", |watcher| {
                mutants::judge_guard(links, system, (place, guard), wrong, noticed, watcher)
            });
            let Some(results) = outcome(&label, judged)? else { return Ok(code) };
            code = exit::worse(code, row_of(session, shown, width, &results)?);
        }
    }
    Ok(code)
}

/// Returns the result of a mutant; `None` if the run was stopped meanwhile.
fn outcome<T>(label: &str, judged: Result<Result<Option<T>, impl Display>, Failure>) -> Result<Option<T>, Failure> {
    let result = judged?.map_err(|refused| Failure::Usage(format!("{label}: {refused}")))?;
    Ok(result.filter(|_| !interrupt::requested()))
}

fn heading(session: &mut Session<'_>, shown: Shown, title: &str, width: usize, columns: &[&str]) {
    if shown == Shown::Each && session.is_verbose() {
        let columns: Vec<_> = columns.iter().map(|name| format!("{name:CELL$}")).collect();
        session.out.line("");
        session.out.line(format_args!("{STRONG}{title}{STRONG:#}"));
        session.out.line(format!("  {:width$}  {}", "", columns.join("  ")).trim_end().to_owned());
    }
}

/// Prints a mutant's row of the matrix, with the result of each link.
fn row_of(session: &mut Session<'_>, shown: Shown, width: usize, results: &[MutantResult]) -> Result<u8, Failure> {
    let odd = results.iter().any(|result| !result.foreseen);
    if session.json() {
        results.iter().try_for_each(|result| session.json_line(result))?;
    } else if odd || (shown == Shown::Each && !session.global.quiet) {
        let mut line = format!("  {:width$}", results[0].mutant);
        for result in results {
            let (style, text) = cell(result);
            // Without a heading, a cell names its link.
            let name = if shown == Shown::Each { String::new() } else { format!("{}: ", result.link.name()) };
            let _ = write!(line, "  {style}{name}{text:CELL$}{style:#}");
        }
        session.out.line(line.trim_end());
    }
    let code = results.iter().map(code_of).reduce(exit::worse).unwrap_or(exit::OK);
    session.report.mutants.extend_from_slice(results);
    Ok(code)
}

/// Returns the style and text of a link's result for a mutant.
fn cell(result: &MutantResult) -> (anstyle::Style, String) {
    let by = result.by.as_deref().unwrap_or_default();
    // Where the evidence is a property, the list of mutants has it in full.
    let field = if matches!(result.link, Link::TraceValidation | Link::ModelDrivenTests) && by != REFINES {
        format!("{by} ")
    } else {
        String::new()
    };
    let events = result.events.filter(|&events| events > 0);
    let length = match (events, result.interleavings) {
        (Some(events), _) => format!("in {}, ", plural(events, "event", "events")),
        (None, Some(number)) => format!("{}, interleaving {}, ", result.bound, count(number)),
        (None, None) if result.link == Link::Interleavings => format!("{}, ", result.bound),
        (None, None) => String::new(),
    };
    // This counts runs, and must not look like a value for `--seed`.
    let seeds = median(&result.seeds).map_or_default(|median| format!(", run {median}"));
    let time = duration(result.seconds);
    match (result.verdict, result.foreseen) {
        (MutantVerdict::Killed, true) => (GOOD, format!("{field}{length}{time}{seeds}")),
        (MutantVerdict::Survived, true) => (FAINT, "-".to_owned()),
        (MutantVerdict::Incomplete, _) => (DOUBT, "incomplete".to_owned()),
        (MutantVerdict::Survived, false) => (BAD, "SURVIVED".to_owned()),
        (MutantVerdict::Killed | MutantVerdict::WrongEvidence, _) => (BAD, format!("UNEXPECTED {by}")),
    }
}

/// Returns the median number of seeds up to the first kill, over the repetitions that killed.
fn median(seeds: &[u64]) -> Option<u64> {
    let mut seeds = seeds.to_vec();
    seeds.sort_unstable();
    seeds.get(seeds.len() / 2).copied()
}

pub(super) fn show(session: &mut Session<'_>, result: &MutantResult, (name, by_whom): (usize, usize)) {
    let style = match result.verdict {
        MutantVerdict::Killed => GOOD,
        MutantVerdict::Incomplete => DOUBT,
        MutantVerdict::WrongEvidence | MutantVerdict::Survived => BAD,
    };
    let MutantResult { mutant, property, by, bound, .. } = result;
    let by = by.as_deref();
    let evidence = match (result.verdict, by) {
        (MutantVerdict::Killed, _) => format!("by {property}"),
        (_, Some(by)) => format!("by {by}, not by {property}"),
        (_, None) => format!("{property} did not fail"),
    };
    let link = if result.link == Link::Model { String::new() } else { format!("{} ", result.link.name()) };
    session.out.line(format_args!(
        "  {style}{:14}{style:#}  {mutant:name$}  {evidence:by_whom$}  {FAINT}{link}at {bound}, {}{FAINT:#}",
        word(result.verdict),
        duration(result.seconds)
    ));
}

pub(super) fn code_of(result: &MutantResult) -> u8 {
    match result.verdict {
        MutantVerdict::Incomplete => exit::INCOMPLETE,
        _ if result.foreseen => exit::OK,
        _ => exit::SURVIVED,
    }
}

/// Width of a cell of the matrix.
const CELL: usize = 38;
