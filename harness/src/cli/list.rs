//! `list`: prints the models, drivers, systems and services.

use super::output::{FAINT, Output, STRONG};
use super::session::Session;
use super::{CommandResult, Failure, conform, exit, panics, services};
use crate::report::format::{count, plural};
use proofmark_base::text::abridge;
use proofmark_conform::external_trace::value;
use proofmark_conform::interleave::{Case, Explorer};
use proofmark_conform::links::Link;
use proofmark_registry::internal::driver;
use proofmark_registry::{InputError, ModelEntry, MutantEntry, Registry, SystemEntry};
use proofmark_vocabulary::{Bound, Describe, Domain, Model, Profile, Value};
use serde_json::{Value as Json, json};
use std::collections::BTreeMap;

/// Lists everything in a line each. What is named, or `all`, is shown in full. JSON has everything.
pub(super) fn run(session: &mut Session<'_>, names: &[String], all: bool) -> CommandResult {
    session.refuse_outputs("list")?;
    let registry = session.registry;
    for name in names {
        let known = known(registry);
        if known.clone().all(|known| known != name) {
            return Err(InputError::unknown("model or system", name, known).into());
        }
    }
    let is_asked = |name: &str| names.is_empty() || names.iter().any(|args| args == name);
    let in_full = all || !names.is_empty();
    let of_drivers = driver::all(registry).iter().map(|entry| entry.name.len() + DRIVER.len());
    let width = known(registry).map(str::len).chain(of_drivers).max().unwrap_or(0);
    let (rows, systems) = (registry.models(), registry.systems());
    for row in rows.iter().filter(|row| is_asked(row.name)) {
        if driver::find(registry, row.name).is_some() {
            show_driver(session, row, in_full, width)?;
        } else if session.json() {
            session.json_line(&object(row))?;
        } else if session.global.quiet {
            session.out.line(row.name);
        } else if in_full {
            session.out.line(format_args!("{STRONG}{}{STRONG:#}", row.name));
            for system in conform::systems_of(registry, row.name) {
                session.out.line(format_args!("  linked code: the system {}", system.name));
            }
            details_of(session, row);
            session.out.line("");
        } else {
            brief(session, row.name, row.about, width);
        }
    }
    for system in systems.iter().filter(|system| is_asked(system.name) || is_asked(system.cluster.name)) {
        show_system(session, system, in_full, width)?;
    }
    for service in registry.services().iter().filter(|service| service.names().any(is_asked)) {
        if session.json() {
            // Scripts rely on each line of the plain list having the fields of a model.
            if !names.is_empty() {
                session.json_line(&services::object(service))?;
            }
        } else if session.global.quiet {
            session.out.line(service.name);
        } else if in_full {
            services::describe(session, service);
        } else {
            brief(session, &format!("{} (service)", service.name), service.about, width);
        }
    }
    if !in_full && session.is_verbose() {
        let program = session.program.clone();
        session.out.line("");
        session.out.line(format_args!("{program} list NAME shows constants, actions, variables, bounds and mutants"));
    }
    Ok(exit::OK)
}

/// Prints a system, with the name of its model.
fn show_system(session: &mut Session<'_>, system: &SystemEntry, in_full: bool, width: usize) -> Result<(), Failure> {
    let model = system.links.model();
    if session.json() {
        let mut object = object(&system.cluster);
        object["system"] = system.name.into();
        if system.interleavings.is_some() {
            object["cases"] = system.cases().iter().map(case).collect();
        }
        object["links"] = json!(system.own_links());
        session.json_line(&object)?;
    } else if session.global.quiet {
        session.out.line(system.name);
    } else if in_full {
        let links: Vec<_> = system.own_links().into_iter().map(Link::name).collect();
        session.out.line(format_args!("{STRONG}{}{STRONG:#}, code linked to the model {model}", system.name));
        session.out.line(format_args!("  links: {}", links.join(", ")));
        details_of(session, &system.cluster);
        cases_of(session, system);
        session.out.line("");
    } else {
        brief(session, &format!("{} (code)", system.name), system.cluster.about, width);
        if model != system.name {
            session.out.line(format_args!("{:width$}  `conform` compares it with the model {model}", ""));
        }
    }
    Ok(())
}

/// Prints a driver, which shares its entry with its model.
fn show_driver(session: &mut Session<'_>, row: &ModelEntry, in_full: bool, width: usize) -> Result<(), Failure> {
    if session.json() {
        let mut object = object(row);
        object["system"] = row.name.into();
        object["links"] = json!([Link::ModelDrivenTests]);
        session.json_line(&object)?;
    } else if session.global.quiet {
        session.out.line(row.name);
    } else if in_full {
        session.out.line(format_args!("{STRONG}{}{STRONG:#}, a model and the code that it drives", row.name));
        session.out.line(format_args!("  links: {}", Link::ModelDrivenTests.name()));
        details_of(session, row);
        session.out.line("");
    } else {
        brief(session, &format!("{}{DRIVER}", row.name), row.about, width);
    }
    Ok(())
}

/// The suffix of a driver's name in the short list.
const DRIVER: &str = " (driver)";

/// Names of the models, the systems, their clusters and the services.
fn known(registry: &Registry) -> impl Iterator<Item = &str> + Clone {
    registry
        .models_and_clusters()
        .map(|row| row.name)
        .chain(registry.systems().iter().map(|system| system.name))
        .chain(services::names(registry))
}

/// Prints a line for a model or a system, with the first sentence of its description.
fn brief(session: &mut Session<'_>, name: &str, about: &str, width: usize) {
    let about = about.split_once(". ").map_or(about, |(first, _)| first);
    let about = about.lines().map(str::trim).collect::<Vec<_>>().join(" ");
    session.out.line(format_args!("{STRONG}{name:width$}{STRONG:#}  {}", about.trim_end_matches('.')));
}

fn details_of(session: &mut Session<'_>, row: &ModelEntry) {
    let out = &mut session.out;
    for line in row.about.lines() {
        out.line(format_args!("  {}", line.trim()));
    }
    if !row.constants.is_empty() {
        out.line("  constants");
        for constant in &row.constants {
            out.line(format_args!("    {constant}"));
        }
    }
    let Names { actions, variables } = names_of(row);
    if !actions.is_empty() {
        out.line(format_args!("  actions: {}", actions.join(", ")));
    }
    if !variables.is_empty() {
        out.line("  variables, with their initial values");
        let width = variables.keys().map(String::len).max().unwrap_or(0);
        for (name, value) in &variables {
            out.line(format_args!("    {name:width$}  {}", abridge(&value.to_string(), MAX_VALUE_CHARACTERS)));
        }
    }
    out.line("  bounds");
    let width = row.bounds.iter().map(|bound| bound.name.len()).max().unwrap_or(0);
    for bound in &row.bounds {
        out.line(format_args!("    {:width$}  {}", bound.name, bound.about));
        for line in details(bound) {
            out.line(format_args!("    {:width$}  {FAINT}{line}{FAINT:#}", ""));
        }
    }
    mutants_of(out, &row.mutants);
}

pub(super) fn mutants_of(out: &mut Output, mutants: &[MutantEntry]) {
    if !mutants.is_empty() {
        out.line("  mutants");
        let width = mutants.iter().map(|mutant| mutant.name.len()).max().unwrap_or(0);
        for mutant in mutants {
            let message = mutant.expected.iter().map(|(link, evidence)| match link {
                Link::Model => format!("{evidence} at {}", mutant.bound),
                Link::Refinement => format!("{link}: {evidence} at {}", mutant.bound),
                link => format!("{link}: {evidence}"),
            });
            let message = match message.collect::<Vec<_>>().join("; ") {
                nothing if nothing.is_empty() => "no link catches it".to_owned(),
                message => format!("killed by {message}"),
            };
            out.line(format_args!("    {:width$}  {message}", mutant.name));
        }
    }
}

/// The names that a trace can use: the kinds of action, and the variables with their initial values.
#[derive(Default)]
struct Names {
    actions: &'static [&'static str],
    variables: BTreeMap<String, Value>,
}

/// Returns the names that a trace of a model can use; none if the model cannot be made.
fn names_of(row: &ModelEntry) -> Names {
    let names = panics::catch(|| {
        let model = row.case(None, &[], None).ok()?.subject.model();
        let initial = model.init_states().first().map(|state| value(&model, state));
        let variables = if let Some(Value::Record(fields)) = initial { fields } else { BTreeMap::new() };
        Some(Names { actions: model.action_kinds(), variables })
    });
    names.ok().flatten().unwrap_or_default()
}

/// The cases of concurrent code.
fn cases_of(session: &mut Session<'_>, system: &SystemEntry) {
    let cases = system.cases();
    let width = cases.iter().map(|case| case.name.len()).max().unwrap_or(0);
    for (at, case) in cases.iter().enumerate() {
        if at == 0 {
            session.out.line("  cases of concurrent code");
        }
        let how = match case.explorer {
            Explorer::Loom { preemptions: None } => "every interleaving".to_owned(),
            Explorer::Loom { preemptions: Some(bound) } => {
                format!("every interleaving with at most {}", plural(bound, "preemption", "preemptions"))
            }
            Explorer::Shuttle { schedules } => format!("{} random interleavings", count(schedules)),
        };
        let recorded = case.recorded.map_or_default(|recorded| format!(", recorded: {}", count(recorded)));
        let deep = if case.profile == Profile::Deep { ", run with --profile deep" } else { "" };
        let threads = plural(case.threads, "thread", "threads");
        session.out.line(format_args!("    {:width$}  {}", case.name, case.about));
        session.out.line(format_args!("    {:width$}  {FAINT}{threads}, {how}{recorded}{deep}{FAINT:#}", ""));
    }
}

fn case(case: &Case) -> Json {
    let (preemptions, runs) = match case.explorer {
        Explorer::Loom { preemptions } => (preemptions, None),
        Explorer::Shuttle { schedules } => (None, Some(schedules)),
    };
    json!({
        "name": case.name,
        "about": case.about,
        "threads": case.threads,
        "explorer": case.explorer.name(),
        "preemptions": preemptions,
        "runs": runs,
        "profile": if case.profile == Profile::Ci { "ci" } else { "deep" },
        "recorded": case.recorded,
    })
}

fn details(bound: &Bound) -> Vec<String> {
    let mut details = Vec::new();
    let constants: Vec<_> = bound.constants.iter().map(|(name, value)| format!("{name} = {value}")).collect();
    if !constants.is_empty() {
        details.push(constants.join(", "));
    }
    if let Some(counts) = bound.counts {
        let (distinct, generated) = (count(counts.distinct), count(counts.generated));
        details.push(format!("{distinct} distinct states, {generated} generated, depth {}", counts.depth));
    }
    if !bound.expected.is_empty() {
        details.push(format!("fails, as expected: {}", bound.expected.join(", ")));
    }
    if bound.profile == Profile::Deep {
        details.push("checked with --profile deep".to_owned());
    }
    details
}

fn object(row: &ModelEntry) -> Json {
    let constants = row.constants.iter().map(|constant| {
        let domain = match constant.domain {
            Domain::Integer(least, most) => json!({ "integer": [least, most] }),
            Domain::Choice(words) => json!({ "choice": words }),
            Domain::Boolean => json!("boolean"),
        };
        json!({ "name": constant.name, "domain": domain, "about": constant.about })
    });
    let bounds = row.bounds.iter().map(|bound| {
        let constants: BTreeMap<&str, &Value> = bound.constants.iter().map(|(name, value)| (*name, value)).collect();
        let counts = bound
            .counts
            .map(|counts| json!({ "generated": counts.generated, "distinct": counts.distinct, "depth": counts.depth }));
        json!({
            "name": bound.name,
            "about": bound.about,
            "profile": if bound.profile == Profile::Ci { "ci" } else { "deep" },
            "constants": constants,
            "expected": bound.expected,
            "counts": counts,
        })
    });
    let mutants = row.mutants.iter().map(|mutant| mutant_object(mutant, row.target.1));
    let Names { actions, variables } = names_of(row);
    json!({
        "model": row.name,
        "about": row.about,
        "constants": constants.collect::<Vec<_>>(),
        "actions": actions,
        "variables": variables,
        "bounds": bounds.collect::<Vec<_>>(),
        "mutants": mutants.collect::<Vec<_>>(),
    })
}

pub(super) fn mutant_object(mutant: &MutantEntry, link: Link) -> Json {
    let property = mutant.evidence(link).join(" or ");
    let expected = mutant.expected.iter().map(|(link, evidence)| json!({ "link": link, "evidence": evidence }));
    json!({
        "name": mutant.name,
        "bound": mutant.bound,
        "property": property,
        "expected": expected.collect::<Vec<_>>(),
        "lesson": mutant.lesson,
    })
}

const MAX_VALUE_CHARACTERS: usize = 80;
