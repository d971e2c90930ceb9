//! Combines the guided search with consecutive seeds, and compares the two for `mutants --guided`.

use super::session::Session;
use super::{CommandResult, exit, interrupt};
use crate::report::format::count;
use proofmark_check::Watch;
use proofmark_conform::links::{Link, LinkResult, Links, Plan, steps_to_kill};
use proofmark_conform::outcome::ConformVerdict;
use proofmark_input::names::InputError;

/// Checks the runs of a plan's seeds. If the system gains from guidance, a guided search by trace validation
/// replaces the last quarter of the seeds.
pub(super) fn simulate_both_ways(
    system: &(dyn Links + 'static),
    plan: &Plan<'_>,
    links: &[Link],
    watch: &dyn Watch,
) -> Result<Vec<LinkResult>, InputError> {
    let (first, seeds) = (plan.seeds.start, plan.seeds.end - plan.seeds.start);
    if !system.gains_from_guidance() || !links.contains(&Link::TraceValidation) || seeds < LEAST_SEEDS {
        return system.simulate(plan, links, watch);
    }
    let with_runs = |runs| Plan { seeds: first..first + runs, ..plan.clone() };
    let mut results = system.simulate(&with_runs(seeds - seeds / 4), links, watch)?;
    let is_open = |(found, _): &&mut LinkResult| found.link == Link::TraceValidation && found.divergence.is_none();
    let Some(result) = results.iter_mut().find(is_open).filter(|_| !interrupt::requested()) else { return Ok(results) };
    for (guided, kept) in system.simulate_guided(&with_runs(seeds / 4), &[Link::TraceValidation], watch)? {
        // A divergence keeps its own number of runs, with which `--guided` repeats it.
        if guided.divergence.is_some() {
            *result = (guided, kept);
            continue;
        }
        let (found, _) = result;
        found.runs += guided.runs;
        found.steps += guided.steps;
        found.seconds += guided.seconds;
        if guided.verdict == ConformVerdict::Incomplete {
            found.verdict = ConformVerdict::Incomplete;
        }
    }
    Ok(results)
}

pub(super) fn run(session: &mut Session<'_>, names: &[String]) -> CommandResult {
    session.refuse_outputs("mutants")?;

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
            let killing = [Link::TraceValidation, Link::ClientHistories]
                .into_iter()
                .find(|&link| !mutant.evidence(link).is_empty());
            let Some(link) = killing else { continue };
            let label = format!("{} with {} planted", system.name, mutant.name);
            let steps = session
                .watch(&label, "checking", |watcher| steps_to_kill(&*system.links, mutant.name, link, watcher))??;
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
        super::output::note("vacuous: no mutant must be killed by trace validation or client histories");
    }
    Ok(code)
}

/// The number of seeds below which all runs are consecutive. A short guided search has nothing to build on.
const LEAST_SEEDS: u64 = 200;
