//! `conform`: checks code against its model.

mod refinement;

use super::args::Conform;
use super::depth::Depth;
use super::output::{BAD, DOUBT, FAINT, GOOD, Output, STRONG, plain_lines};
use super::session::Session;
use super::{CommandResult, Failure, cases, drivers, exit, gaps, guarded, guided, interrupt, services};
use crate::report::format::link_option;
use crate::report::format::{self, count, duration, plural};
use crate::report::write_atomically;
use anstyle::Style;
use proofmark_conform::gaps::{Accepted, Refusal, link};
use proofmark_conform::interleave::limits;
use proofmark_conform::links::{Link, Links, Plan};
use proofmark_conform::outcome::{ConformVerdict, Conformance, FoundDivergence};
use proofmark_conform::trace;
use proofmark_input as input;
use proofmark_registry::internal::{driver, has_trace_format};
use proofmark_registry::{Case, InputError, Registry, SystemEntry};
use std::path::Path;

pub(super) fn run(session: &mut Session<'_>, args: &Conform) -> CommandResult {
    if !args.trace.is_empty() {
        return traces(session, args);
    }
    if let Some(time) = args.timeout {
        interrupt::limit(time);
    }
    session.comparison = args.comparison;
    let registry = session.registry;
    let mut systems: Vec<&SystemEntry> = Vec::new();
    let others = services::names(registry).chain(driver::all(registry).iter().map(|entry| entry.name));
    for name in args.systems.iter().filter(|name| others.clone().all(|known| known != *name)) {
        let system = named(registry, name)?;
        if systems.iter().all(|known| known.name != system.name) {
            systems.push(system);
        }
    }
    if args.all {
        systems.extend(registry.systems());
    }
    let suites = services::plan(registry, args)?;
    let has_others = !systems.is_empty() || !suites.is_empty();
    let drivers = drivers::Plan::of_conform(registry, args, has_others)?;
    if !has_others && drivers.entries.is_empty() {
        return Err(Failure::Usage(format!("name a system, or use --all\n  {}", available(registry))));
    }
    let mut links: Vec<Link> = args.link.clone();
    if links.contains(&Link::Interleavings) {
        refuse_without_cases(&systems, args.all)?;
    }
    if !args.all || drivers.entries.is_empty() {
        refuse_without_links(&systems, &links, args.all)?;
    }
    if links.is_empty() {
        links = if args.seed.is_some() {
            vec![Link::TraceValidation, Link::ClientHistories]
        } else {
            Link::OF_CODE.to_vec()
        };
    }
    let seeds = args.seed.map_or(0..args.seed_count(), |seed| seed..seed + 1);
    let (mutant, set) = (args.mutant.as_deref(), args.set.as_slice());
    let plan = Plan { mutant, set, seeds, shrink: true, ..Plan::default() };
    let planned = systems.iter().map(|system| Planned::new(system, Depth::Ci, &links, plan.clone()));
    let planned = planned.map(|planned| Ok(Planned { is_guided: args.guided, ..planned? }));
    let planned = planned.collect::<Result<Vec<_>, InputError>>()?;
    session.refuse_unwritable()?;
    if let (Some(file), Some(seed)) = (&args.record, args.seed) {
        record(session, &planned, seed, file)?;
    }
    let accepted = args.gaps.accepted();
    let (code, _) = conform(session, &planned, Shown::Each, &accepted);
    let code = exit::worse(code, drivers::conform(session, &drivers, Shown::Each, &accepted));
    let code = exit::worse(code, services::conform(session, &suites)?);
    let all = !interrupt::requested();
    if !all {
        session.stopped("not all links were run".to_owned());
    }
    session.write_reports(None);
    Ok(exit::ended(code, all))
}

/// Returns the system of that name, or else the only system that is linked to the model of that name.
fn named<'a>(registry: &'a Registry, name: &str) -> Result<&'a SystemEntry, InputError> {
    let unknown = match registry.find_system(name) {
        Ok(system) => return Ok(system),
        Err(unknown) => unknown,
    };
    let is_model = registry.models().iter().any(|row| row.name == name) && driver::find(registry, name).is_none();
    if !is_model {
        return Err(unknown);
    }

    match systems_of(registry, name).as_slice() {
        [system] => Ok(system),
        [] => {
            let systems = available(registry);
            let advice = if has_trace_format(registry, name) {
                format!("; `trace {name} FILE` checks a recorded trace against it")
            } else {
                String::new()
            };
            Err(InputError::new(format!("{name} is a model, and no code is linked to it{advice}")).with([systems]))
        }
        several => {
            let names: Vec<_> = several.iter().map(|system| system.name).collect();
            Err(InputError::new(format!("{name} is the model of several systems; name one of {}", names.join(", "))))
        }
    }
}

/// Lists the names that `conform` takes.
fn available(registry: &Registry) -> String {
    let systems = registry.systems().iter().map(|system| system.name).chain(services::names(registry));
    let names: Vec<_> = systems.chain(driver::all(registry).iter().map(|entry| entry.name)).collect();
    if names.is_empty() { "there are none".to_owned() } else { format!("available: {}", names.join(", ")) }
}

/// Returns the systems that are linked to a model.
pub(super) fn systems_of<'a>(registry: &'a Registry, model: &str) -> Vec<&'a SystemEntry> {
    registry.systems().iter().filter(|system| system.links.model() == model).collect()
}

/// Prints the name of a system's model, if it differs from the name of the system.
fn show_model(session: &mut Session<'_>, system: &SystemEntry) {
    let model = system.links.model();
    if model != system.name && session.is_verbose() {
        session.out.line(format_args!("{:12}the code of {} with the model {model}", "comparing", system.name));
    }
}

/// With `--link interleavings`, each named system must have cases. If none is named, some system must.
fn refuse_without_cases(systems: &[&SystemEntry], all: bool) -> Result<(), InputError> {
    let mut without = systems.iter().filter(|system| system.interleavings.is_none());
    match without.next() {
        Some(system) if !all => Err(cases::none(system)),
        Some(_) if systems.iter().all(|system| system.interleavings.is_none()) => {
            Err(InputError::new("no system has concurrent code, so there are no interleavings to check"))
        }
        _ => Ok(()),
    }
}

/// A system that is named must have one of the links that are asked for. Of all systems, one must.
fn refuse_without_links(systems: &[&SystemEntry], links: &[Link], all: bool) -> Result<(), InputError> {
    let lacks = |system: &&&SystemEntry| !links.is_empty() && !system.own_links().iter().any(|own| links.contains(own));
    let names = || links.iter().copied().map(Link::name).collect::<Vec<_>>().join(" or ");
    match systems.iter().find(lacks) {
        Some(system) if !all => Err(InputError::new(format!("{} has no {}", system.name, names()))),
        Some(_) if systems.iter().all(|system| lacks(&system)) => {
            Err(InputError::new(format!("no system has {}", names())))
        }
        _ => Ok(()),
    }
}

/// Level of detail for a link that finds nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shown {
    /// Each bound, and the coverage.
    Each,
    /// A line a link.
    Brief,
}

/// A system, and the links to run on it.
pub(super) struct Planned<'a> {
    pub(super) system: &'a SystemEntry,
    links: Vec<Link>,
    pub(super) plan: Plan<'a>,
    pub(super) depth: Depth,
    /// Whether coverage guides the simulated runs.
    is_guided: bool,
    /// The cases that refinement explores.
    cases: Vec<Case>,
}

impl<'a> Planned<'a> {
    /// By those of these links that the system has; refinement explores the bounds of a profile or, with a bug planted,
    /// the mutant's alone.
    pub(super) fn new(
        system: &'a SystemEntry,
        depth: Depth,
        links: &[Link],
        plan: Plan<'a>,
    ) -> Result<Self, InputError> {
        let cluster = &system.cluster;
        let cases = if plan.mutant.is_some() {
            vec![cluster.case(None, plan.set, plan.mutant)?]
        } else {
            let bounds = depth.bounds(cluster);
            bounds.map(|bound| cluster.case(Some(bound.name), plan.set, None)).collect::<Result<_, _>>()?
        };
        let links = system.own_links().into_iter().filter(|link| links.contains(link)).collect();
        Ok(Self { system, links, plan, depth, is_guided: false, cases })
    }
}

/// Runs the links of each system and prints their results. Returns the worst exit code, and whether all were run.
pub(super) fn conform(
    session: &mut Session<'_>,
    planned: &[Planned<'_>],
    shown: Shown,
    accepted: &Accepted,
) -> (u8, bool) {
    let mut code = exit::OK;
    for planned in planned {
        if !planned.links.is_empty() && !interrupt::requested() {
            show_model(session, planned.system);
        }
        let judged = by_links(session, planned, shown, accepted);
        code = exit::worse(code, session.attempt(judged).unwrap_or(exit::OK));
    }
    (session.with_failures(code), !interrupt::requested())
}

/// Judges one system by its links.
fn by_links(
    session: &mut Session<'_>,
    planned: &Planned<'_>,
    shown: Shown,
    accepted: &Accepted,
) -> Result<u8, Failure> {
    let Planned { system, links, plan, .. } = planned;
    let mut code = exit::OK;
    if links.contains(&Link::Refinement) {
        code = exit::worse(code, refinement::check(session, planned, shown, accepted)?);
    }
    let mut of_runs = links.clone();
    of_runs.retain(|link| matches!(link, Link::TraceValidation | Link::ClientHistories));
    if !of_runs.is_empty() && !interrupt::requested() {
        let simulate = if planned.is_guided { Links::simulate_guided } else { guided::simulate_both_ways };
        let found =
            session.watch(system.name, "running", |watcher| simulate(&*system.links, plan, &of_runs, watcher))??;
        for (mut found, kept) in found {
            excuse_coverage(planned.depth, &mut found);
            let run = if session.json() { Vec::new() } else { failed_run(session, planned, &found)? };
            code = exit::worse(code, store_and_print(session, system, (found, kept), shown, accepted)?);
            for line in run {
                session.out.line(format_args!("{:12}{}", "", plain_lines(&line)));
            }
        }
    }
    if links.contains(&Link::ModelDrivenTests) && !interrupt::requested() {
        let linkage = session.watch(system.name, "running", |watcher| system.links.drive(plan, watcher))??;
        code = exit::worse(code, store_and_print(session, system, linkage, shown, accepted)?);
    }
    if links.contains(&Link::Interleavings)
        && !interrupt::requested()
        && let Some(found) = cases::run(session, planned)?
    {
        code = exit::worse(code, store_and_print(session, system, (found, None), shown, accepted)?);
    }
    Ok(code)
}

/// Returns the events of a failed run that has no stored counterexample, and the command that repeats it.
fn failed_run(session: &Session<'_>, planned: &Planned<'_>, found: &Conformance) -> Result<Vec<String>, Failure> {
    let Planned { system, plan, .. } = planned;
    let unstored = found.divergence.as_ref().filter(|divergence| divergence.id.is_empty());
    let runs = match unstored.map(|divergence| divergence.seed) {
        Some(Some(seed)) => format!("--seed {seed}"),
        Some(None) if planned.is_guided || system.links.gains_from_guidance() => {
            format!("--guided --seeds {}", found.runs)
        }
        _ => return Ok(Vec::new()),
    };
    let mut lines =
        if session.global.quiet { Vec::new() } else { caught(system, || system.links.failed_run(plan, found))? };
    let command = format!("reproduce: {} conform {} {} {runs}", session.program, system.name, link_option(found.link));
    let changes = format::changes(plan.set.iter().cloned(), plan.mutant);
    lines.push(std::iter::once(command).chain(changes).collect::<Vec<_>>().join(" "));
    Ok(lines)
}

/// `quick` has too few bounds and seeds to show every action and fault, and its summary and report say so. A link that
/// has checked no step stays vacuous.
fn excuse_coverage(depth: Depth, found: &mut Conformance) {
    if depth == Depth::Quick && found.verdict == ConformVerdict::Vacuous && found.steps > 0 {
        found.verdict = ConformVerdict::Ok;
    }
}

/// Turns a panic in a user's code into an error that names the system.
fn caught<T>(system: &SystemEntry, judge: impl FnOnce() -> Result<T, InputError>) -> Result<T, Failure> {
    Ok(guarded(&format!("running {}", system.name), judge)??)
}

/// Stores the counterexample of a link, if it has one, and prints the link's result.
fn store_and_print(
    session: &mut Session<'_>,
    system: &SystemEntry,
    (found, kept): proofmark_conform::links::LinkResult,
    shown: Shown,
    accepted: &Accepted,
) -> Result<u8, Failure> {
    if let Some((id, saved)) = kept {
        session.keep_one(&id, &saved);
    }
    let judged = system.check_gaps(link::of_runs(&found).as_slice(), accepted);
    record_with_gaps(session, found, judged, shown)
}

/// Prints the result of a link that has no gaps, and keeps it for the reports.
pub(super) fn record_link(session: &mut Session<'_>, found: Conformance, shown: Shown) -> Result<(), Failure> {
    record_with_gaps(session, found, Ok(Vec::new()), shown).map(drop)
}

/// Prints the result of a link with the verdict on its gaps, and keeps both for the reports. Returns the exit code.
fn record_with_gaps(
    session: &mut Session<'_>,
    mut found: Conformance,
    judged: Result<Vec<String>, Refusal>,
    shown: Shown,
) -> Result<u8, Failure> {
    #[derive(serde::Serialize)]
    struct Line<'a> {
        #[serde(flatten)]
        found: &'a Conformance,
        #[serde(skip_serializing_if = "<[_]>::is_empty")]
        reservations: &'a [String],
        #[serde(skip_serializing_if = "Option::is_none")]
        reason: Option<&'a str>,
    }
    if judged.is_err() {
        found.verdict = ConformVerdict::Incomplete;
    }
    if session.json() {
        let reason = judged.as_ref().err().map(|refusal| refusal.text.as_str());
        session.json_line(&Line { found: &found, reservations: judged.as_deref().unwrap_or_default(), reason })?;
    } else {
        print_link(session, &found, shown);
    }
    match judged {
        Ok(lines) => gaps::report_accepted(session, &found, &lines),
        Err(refusal) => gaps::report_refusal(session, &found, refusal),
    }

    if shown == Shown::Each {
        let title = format!("{}, {}", found.system, found.link.name());
        let limits = limits(&found.cases).into_iter().map(|limit| format!("limit of {limit}"));
        for clause in format::link_reservations(&found).into_iter().chain(limits) {
            session.report.add_reservation_about(&found.system, format!("in {title}: {clause}"));
        }
    }
    let code = code_of(found.verdict);
    session.report.conformances.push(found);
    Ok(code)
}

pub(super) fn print_link(session: &mut Session<'_>, found: &Conformance, shown: Shown) {
    let has_details = shown == Shown::Each && !session.global.quiet;
    show(&mut session.out, &session.program, found, has_details);
    // The details show these as zeros, and the summary of `verify` has its own remark.
    if shown == Shown::Each && !has_details {
        for clause in format::link_reservations(found) {
            session.out.line(format_args!("{:12}{clause}", ""));
        }
    }
}

/// Judges recorded traces.
fn traces(session: &mut Session<'_>, args: &Conform) -> CommandResult {
    session.refuse_unwritable()?;
    let mut code = exit::OK;
    for path in &args.trace {
        let text = input::read(path)?;
        let system = proofmark_registry::trace::system_of(session.registry, &text).map_err(|wrong| {
            // Whoever names a model may believe that it judges the traces of other programs.
            let without = args.systems.iter().filter_map(|name| named(session.registry, name).err());
            let hints = without.map(|error| error.to_string().replace('\n', "\n  "));
            wrong.with(hints).show(&path.display().to_string(), &text)
        })?;
        let selects_it = |name: &String| named(session.registry, name).is_ok_and(|named| named.name == system.name);
        if !args.systems.is_empty() && !args.systems.iter().any(selects_it) {
            return Err(Failure::Usage(format!(
                "{} is a trace of {}, not of {}",
                path.display(),
                system.name,
                args.systems.join(", ")
            )));
        }
        show_model(session, system);
        code = exit::worse(code, judge_trace(session, system, path, &text, &args.gaps.accepted())?);
    }
    session.write_reports(None);
    Ok(code)
}

/// Validates a trace and prints the result.
pub(super) fn judge_trace(
    session: &mut Session<'_>,
    system: &SystemEntry,
    path: &Path,
    text: &str,
    accepted: &Accepted,
) -> Result<u8, Failure> {
    let shown = path.display().to_string();
    let found = guarded(&format!("judging {shown}"), || system.links.validate(&shown, text))??;
    let judged = system.check_gaps(link::of_trace(&found).as_slice(), accepted);
    record_with_gaps(session, found, judged, Shown::Each)
}

/// Writes the trace of a seed's run.
fn record(session: &mut Session<'_>, planned: &[Planned<'_>], seed: u64, file: &Path) -> Result<(), Failure> {
    let [Planned { system, plan, .. }] = planned else {
        return Err(Failure::Usage("--record: name one system, whose run is recorded".to_owned()));
    };
    // Later versions hold no state: they are judged by running the code again, and cannot name a planted bug.
    if plan.mutant.is_some() && system.links.trace_version() != trace::SCHEMA {
        super::output::note(format_args!(
            "warning: traces of {} are replayed on the code without the bug, so this one will not show it\n  \
             to repeat this run, use --seed and --mutant without --record",
            system.name
        ));
    }
    refuse_to_replace(file)?;
    let text = caught(system, || system.links.record(plan, seed))?;
    write_atomically(file, text.as_bytes()).map_err(|error| Failure::Usage(format!("--record: {error}")))?;
    if session.is_verbose() {
        session.out.line(format_args!(
            "recorded    {} events of seed {seed}: {}",
            text.lines().count() - 2,
            file.display()
        ));
    }
    Ok(())
}

/// A trace may take the place of an older one, and of nothing else that a user has.
fn refuse_to_replace(file: &Path) -> Result<(), Failure> {
    let is_trace = |text: String| text.trim().is_empty() || trace::header(&text).is_ok();
    if file.is_file() && !input::read(file).is_ok_and(is_trace) {
        let file = file.display();
        return Err(Failure::Usage(format!("--record: {file} exists and is not a trace; name another file")));
    }
    Ok(())
}

fn show(out: &mut Output, program: &str, found: &Conformance, has_details: bool) {
    let style = style_of(found.verdict);
    let Conformance { system, link, runs, steps, seconds, .. } = found;
    let (word, runs) = (format::conformance(found.verdict), format::runs(*link, *runs));
    let steps = format::judged(*link, *steps);
    out.line(format_args!(
        "{style}{word:10}{style:#}  {system}, {}: {steps}, {runs}, {}",
        link.name(),
        duration(*seconds)
    ));
    if *link == Link::Interleavings {
        return cases::show(out, found, has_details);
    }
    // The coverage of a run that ended early says little. JSON and the report have it.
    if let Some(divergence) = &found.divergence {
        return show_divergence(out, program, found, divergence);
    }
    if has_details {
        details(out, found);
    }
    if !found.unwitnessed.is_empty() && found.verdict != ConformVerdict::Ok {
        let kinds = found.unwitnessed.join(", ");
        out.line(format_args!("{:12}never witnessed: {kinds}", ""));
    }
    let silent: Vec<_> = found.fired.iter().filter(|(_, times)| **times == 0).map(|(f, _)| f.to_string()).collect();
    if !silent.is_empty() && found.verdict == ConformVerdict::Vacuous {
        out.line(format_args!("{:12}fault never injected: {}", "", silent.join(", ")));
    }
    if found.verdict == ConformVerdict::Vacuous && found.witnessed.is_empty() && silent.is_empty() {
        out.line(format_args!("{:12}no step of the model was witnessed, so nothing was checked", ""));
    }
}

/// Prints a divergence: the broken rule first, then the event, its place, and the state.
fn show_divergence(out: &mut Output, program: &str, found: &Conformance, divergence: &FoundDivergence) {
    let FoundDivergence { at, property, id, event, explanation, events, .. } = divergence;
    let mut field = |name: &str, text: &str| show_field(out, name, text);
    let explanation = explanation.as_deref().map(format::reason_and_state);
    let is_undecided = found.verdict == ConformVerdict::Incomplete;
    if !is_undecided {
        field("violated", property);
    }
    match &explanation {
        Some((reason, _)) if is_undecided => field("undecided", reason),
        Some((reason, _)) if found.link == Link::ClientHistories => field("reason", reason),
        Some((reason, _)) => field("the model", reason),
        None if is_undecided => field("undecided", property),
        None => {}
    }
    if !divergence.is_of_whole_run {
        field("the code", event.as_deref().unwrap_or("the start"));
    }
    field("where", &format!("{at}, after {}", plural(*events, "event", "events")));
    if let Some((_, Some(state))) = explanation {
        field("state of the model", state);
    }
    show_commands(out, program, id);
}

/// Prints a named part of a divergence, and indents each of its lines.
pub(super) fn show_field(out: &mut Output, name: &str, text: &str) {
    let text = plain_lines(text).replace('\n', &format!("\n{:12}", ""));
    out.line(format_args!("{:12}{STRONG}{name}:{STRONG:#} {text}", ""));
}

/// Prints the commands for a counterexample, if it is stored.
pub(super) fn show_commands(out: &mut Output, program: &str, id: &str) {
    if !id.is_empty() {
        let (replay, pin) = (format!("{program} replay {id}"), format!("{program} pin {id}"));
        out.line(format_args!("{:12}{FAINT}replay: {replay}; keep as a test: {pin}{FAINT:#}", ""));
        out.line(format_args!("{:12}{FAINT}explore: {program} explore --at {id} --open{FAINT:#}", ""));
    }
}

/// The colour of a verdict.
pub(super) fn style_of(verdict: ConformVerdict) -> Style {
    match verdict {
        ConformVerdict::Ok => GOOD,
        ConformVerdict::Vacuous | ConformVerdict::Incomplete => DOUBT,
        _ => BAD,
    }
}

/// Prints the coverage of actions, fields and faults.
pub(super) fn details(out: &mut Output, found: &Conformance) {
    let list = |what: &str, counts: &mut dyn Iterator<Item = (String, u64)>| {
        let parts: Vec<_> = counts.map(|(name, times)| format!("{name} {}", count(times))).collect();
        (!parts.is_empty()).then(|| format!("{what}: {}", parts.join(", ")))
    };
    let lines = [
        list("witnessed", &mut found.witnessed.iter().map(|(kind, times)| ((*kind).to_owned(), *times))),
        list("compared", &mut found.compared.iter().map(|(field, times)| ((*field).to_owned(), *times))),
        list("faults", &mut found.fired.iter().map(|(fault, times)| (fault.to_string(), *times))),
    ];
    let left_out = found.left_out.iter().map(|(why, times)| format!("left out ({}): {why}", count(*times)));
    for line in lines.into_iter().flatten().chain(left_out) {
        out.line(format_args!("{:12}{FAINT}{line}{FAINT:#}", ""));
    }
}

pub(super) fn code_of(verdict: ConformVerdict) -> u8 {
    match verdict {
        ConformVerdict::Incomplete if interrupt::requested() => exit::stopped(),
        verdict => verdict.exit_code(),
    }
}
