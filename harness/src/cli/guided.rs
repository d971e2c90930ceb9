//! `mutants --guided`: compares the guided search with consecutive seeds.

use super::session::Session;
use super::{CommandResult, Failure, exit, interrupt, panics};
use proofmark_conform::links::{Link, steps_to_kill};
use proofmark_input::names::InputError;
use proofmark_registry::SystemEntry;
use proofmark_report::format::count;

pub(super) fn run(session: &mut Session<'_>, names: &[String]) -> CommandResult {
    // Only systems that are linked step by step have a guided search, and their traces have a later version.
    let guided = session.registry.systems().iter().filter(|system| system.links.trace_version() > 1);
    let known = guided.clone().map(|system| system.name);
    let find = |name: &String| {
        let found = guided.clone().find(|system| system.name == name);
        found.ok_or_else(|| InputError::unknown("system with a guided search", name, known.clone()))
    };
    let mut systems = names.iter().map(find).collect::<Result<Vec<_>, _>>()?;
    if names.is_empty() {
        systems.extend(guided);
    }
    let mut code = exit::VACUOUS;
    for system in systems {
        for mutant in &system.cluster.mutants {
            let killing = [Link::L2, Link::L5].into_iter().find(|&link| !mutant.evidence(link).is_empty());
            let Some(link) = killing else { continue };
            let steps = measure(session, system, mutant.name, link)?;
            if interrupt::requested() {
                return Ok(exit::stopped());
            }
            code = if code == exit::SURVIVED || steps.contains(&None) { exit::SURVIVED } else { exit::OK };
            let (target, mutant) = (system.name, mutant.name);
            if session.json() {
                let [random, guided] = steps;
                session.json_line(&serde_json::json!({
                    "target": target, "mutant": mutant, "link": link, "random": random, "guided": guided,
                }))?;
            } else {
                let [random, guided] = steps.map(|steps| steps.map_or_else(|| "missed".to_owned(), count));
                session.out.line(format_args!("{random:>9} random  {guided:>9} guided  {link}  {target} {mutant}"));
            }
        }
    }
    if code == exit::VACUOUS {
        super::output::note("vacuous: no mutant names L2 or L5");
    }
    Ok(code)
}

fn measure(session: &Session<'_>, system: &SystemEntry, mutant: &str, link: Link) -> Result<[Option<u64>; 2], Failure> {
    let label = format!("{} with {mutant} planted", system.name);
    let watcher = session.watcher(label.clone());
    match panics::catch(|| steps_to_kill(&*system.links, mutant, link, &watcher)) {
        Ok(steps) => Ok(steps?),
        Err(panicked) => Err(Failure::Internal(format!("while checking {label}: {panicked}"))),
    }
}
