//! `conform`, `mutants` and `list` for services.

use super::args::Conform;
use super::conform::{Shown, code_of, record_link};
use super::output::{FAINT, STRONG, note};
use super::session::Session;
use super::{CommandResult, Failure, exit, interrupt, list, mutants};
use crate::report::format::{self, link_option};
use proofmark_conform::links::Link;
use proofmark_registry::service::{Plan, ServiceEntry, Suite, Watch, judge_mutant};
use proofmark_registry::{InputError, Registry};
use serde_json::json;
use std::hash::{BuildHasher, RandomState};

/// A suite and the settings of its run.
pub(super) type Planned<'a> = (&'a dyn Suite, Plan<'a>);

/// Returns the names of all services and their suites.
pub(super) fn names(registry: &Registry) -> impl Iterator<Item = &str> + Clone {
    registry.services().iter().flat_map(ServiceEntry::names).map(|name| -> &str { name })
}

/// Returns the suites that some names select.
pub(super) fn select<'a>(registry: &'a Registry, names: &[String]) -> Vec<&'a dyn Suite> {
    let is_named = |name: &str| names.iter().any(|named| named == name);
    let of_service = |service: &'a ServiceEntry| {
        service.suites.iter().map(Box::as_ref).filter(move |suite| is_named(service.name) || is_named(suite.name()))
    };
    registry.services().iter().flat_map(of_service).collect()
}

/// Plans the suites that `conform` names, and refuses options that they cannot honour.
pub(super) fn plan<'a>(registry: &'a Registry, args: &'a Conform) -> Result<Vec<Planned<'a>>, InputError> {
    let (mut suites, named) = (select(registry, &args.systems), args.systems.join(", "));
    if !suites.is_empty() {
        if !args.set.is_empty() || args.record.is_some() {
            return Err(InputError::new("a service takes neither --set nor --record"));
        }
        if args.guided {
            return Err(InputError::new("a service does not take --guided"));
        }
        if let Some(name) = &args.mutant {
            let known: Vec<_> = suites.iter().flat_map(|suite| suite.mutants()).map(|mutant| mutant.name).collect();
            suites.retain(|suite| suite.mutants().iter().any(|mutant| mutant.name == name));
            if suites.is_empty() {
                return Err(InputError::unknown(&format!("mutant of {named}"), name, known.into_iter()));
            }
        }
        let mut links = args.link.iter().copied();
        if let Some(link) = links.find(|link| suites.iter().all(|suite| !suite.links().contains(link))) {
            return Err(InputError::new(format!("{named} has no {link}; `list` shows its links")));
        }
    }
    if args.duration.is_some() && !suites.iter().any(|suite| suite.is_timed()) {
        return Err(InputError::new("--duration applies only to services that run as real processes"));
    }
    let planned = suites.into_iter().map(|suite| (suite, plan_of(suite, args)));
    Ok(planned.filter(|(_, plan)| !plan.links.is_empty()).collect())
}

fn plan_of<'a>(suite: &dyn Suite, args: &'a Conform) -> Plan<'a> {
    let is_asked = |link: &Link| args.link.is_empty() || args.link.contains(link);
    let seed = args.seed.or_else(|| suite.is_timed().then(|| RandomState::new().hash_one(()) % 1_000_000_000));
    let seeds = seed.map_or(0..args.seed_count(), |seed| seed..seed + 1);
    let mut plan = Plan::new(suite.links().iter().copied().filter(is_asked).collect(), seeds);
    (plan.duration, plan.mutant, plan.keeps_recordings) = (args.duration, args.mutant.as_deref(), true);
    plan
}

/// Runs suites and prints their results.
pub(super) fn conform(session: &mut Session<'_>, planned: &[Planned<'_>]) -> CommandResult {
    let mut code = exit::OK;
    for (suite, plan) in planned.iter().take_while(|_| !interrupt::requested()) {
        if suite.is_timed() {
            note(format_args!("{}: running with --seed {}", suite.name(), plan.seeds.start));
        }
        for found in attempt(session, suite.name(), |watch| suite.run(plan, watch)) {
            code = exit::worse(code, code_of(found.verdict));
            let (link, seed) = (found.link, found.divergence.as_ref().and_then(|divergence| divergence.seed));
            session.report.suites.insert(found.system.clone(), suite.name().to_owned());
            record_link(session, found, Shown::Each)?;
            // A seed does not determine a run in real time.
            if let Some(seed) = seed.filter(|_| !suite.is_timed() && !session.json()) {
                let mut words =
                    vec![format!("{} conform {} {} --seed {seed}", session.program, suite.name(), link_option(link))];
                words.extend(format::changes::<&str, &str>([], plan.mutant));
                session.out.line(format_args!("{:12}{FAINT}reproduce: {}{FAINT:#}", "", words.join(" ")));
            }
        }
    }
    Ok(session.with_failures(code))
}

/// Plants the mutants of a suite and prints the results.
pub(super) fn plant(session: &mut Session<'_>, suite: &dyn Suite) -> CommandResult {
    let (mut code, rows) = (exit::OK, suite.mutants());
    let evidence = rows.iter().flat_map(|row| &row.expected).map(|(_, evidence)| "by ".len() + evidence.len());
    let widths = (rows.iter().map(|row| row.name.len()).max().unwrap_or(0), evidence.max().unwrap_or(0));
    if session.is_verbose() {
        session.out.line(format_args!("\n{STRONG}mutants of {}{STRONG:#}", suite.name()));
    }
    for row in &rows {
        let label = format!("{} with {} planted", suite.name(), row.name);
        let results = attempt(session, &label, |watch| judge_mutant(suite, row, watch));
        if interrupt::requested() {
            break;
        }
        for result in results {
            code = exit::worse(code, mutants::code_of(&result));
            if session.json() {
                session.json_line(&result)?;
            } else if !session.global.quiet || !result.foreseen {
                mutants::show(session, &result, widths);
            }
            session.report.mutants.push(result);
        }
    }
    Ok(code)
}

/// Runs a suite. An error or a panic is reported as an internal error, and gives no results.
fn attempt<T>(
    session: &mut Session<'_>,
    label: &str,
    run: impl FnOnce(&dyn Watch) -> Result<Vec<T>, String>,
) -> Vec<T> {
    let failed = |error| Failure::Internal(format!("while running {label}: {error}"));
    let results = session.watch(label, "running", |watcher| run(watcher).map_err(failed)).flatten();
    session.attempt(results).unwrap_or_default()
}

/// Prints the suites of a service with their links and mutants.
pub(super) fn describe(session: &mut Session<'_>, service: &ServiceEntry) {
    session.out.line(format_args!("{STRONG}{}{STRONG:#}, a service\n  {}\n", service.name, service.about));
    for suite in &service.suites {
        let links: Vec<_> = suite.links().iter().copied().map(Link::name).collect();
        session.out.line(format_args!("{STRONG}{}{STRONG:#}\n  {}", suite.name(), suite.about()));
        session.out.line(format_args!("  links: {}", links.join(", ")));
        list::mutants_of(&mut session.out, &suite.mutants());
        session.out.line("");
    }
}

/// Returns a service as `list --format json` prints it.
pub(super) fn object(service: &ServiceEntry) -> serde_json::Value {
    let suites = service.suites.iter().map(|suite| {
        let mutants = suite.mutants().into_iter().map(|mutant| {
            list::mutant_object(&mutant, mutant.expected.first().map_or(Link::ClientHistories, |(link, _)| *link))
        });
        let mutants: Vec<_> = mutants.collect();
        json!({ "name": suite.name(), "about": suite.about(), "links": suite.links(), "mutants": mutants })
    });
    json!({ "service": service.name, "about": service.about, "suites": suites.collect::<Vec<_>>() })
}
