//! Runs a simulation in a `#[test]` function: reads the environment, saves a failure, and turns it into a panic.

use crate::campaign::cluster::Error;
use crate::campaign::report::Report;
use crate::campaign::simulation::{DEFAULT_RUNS, Simulation};
use proofmark_base::Verdict;
use proofmark_base::output;
use proofmark_base::repeat::Repeat;
use proofmark_base::terminal::plain;
use proofmark_base::variables::{self, Variables};
use proofmark_scenario::Plan;
use proofmark_scenario::run::Rule;
use proofmark_scenario::saved::{self, Requested};
use std::env;
use std::path::Path;

#[track_caller]
pub(super) fn assert_ok(simulation: &Simulation) {
    let report = run_as_requested(simulation).unwrap_or_else(|error| panic!("{error}"));
    if let Some(plan) = report.repeatable_failure() {
        output::marked(|| simulation.run_for_output(plan));
    }

    let message = report.text_with(save_run);
    assert!(report.verdict() == Verdict::Ok, "{message}");
    println!("{message}");
}

fn run_as_requested(simulation: &Simulation) -> Result<Report, String> {
    let variables = Variables::read()?;
    if let Some(file) = &variables.pin_file {
        if is_set("PROOFMARK_PLAN") {
            return Err("PROOFMARK_PIN and PROOFMARK_PLAN are both set; unset one of them".to_owned());
        }
        if let Some(report) = run_given_pin(simulation, file)? {
            return Ok(report);
        }
    }

    let mut simulation = simulation.clone();
    simulation.time_limit = variables.time_limit.or(simulation.time_limit);
    let own_seeds = simulation.seeds.unwrap_or(DEFAULT_RUNS);
    let is_alone = variables::is_selected_alone();
    let parts = Requested::from_env(own_seeds, !simulation.pinned.is_empty(), is_alone)?;

    let mut single = None;
    for part in &parts {
        match *part {
            Requested::Plan(ref file) => single = run_given_plan(&simulation, file, is_alone)?,
            Requested::Seed(seed) if is_alone => single = Some(simulation.run_only_seed(seed)),
            Requested::Seed(seed) => simulation = simulation.seed(seed),
            // Without a number of seeds, a cluster with observers gets variations.
            Requested::Seeds(seeds) if seeds != own_seeds || is_alone && is_set("PROOFMARK_SEEDS") => {
                simulation = simulation.seeds(seeds);
            }
            Requested::Seeds(_) => {}
        }
    }

    let report = single.unwrap_or_else(|| simulation.run());
    if let (Verdict::Ok, Some(clause)) = (report.verdict(), Requested::describe_shortening(&parts, own_seeds)) {
        variables::note(&clause);
    }
    Ok(report)
}

/// Runs the plan in `PROOFMARK_PLAN`, and returns its report unless the test must go on as usual.
fn run_given_plan(simulation: &Simulation, file: &Path, is_alone: bool) -> Result<Option<Report>, String> {
    let replay = || {
        let plan = Plan::from_json(&saved::read(file)?)?;
        // The plan may be that of another test, which has other hosts or must survive more.
        if !is_alone && (simulation.validate(&plan).is_err() || !simulation.injects_faults_of(&plan)) {
            return Ok(None);
        }
        let report = simulation.replay(&plan)?;
        Ok(Some(report).filter(|report| is_alone || !matches!(report.verdict(), Verdict::Ok | Verdict::Vacuous)))
    };
    replay().map_err(|error: Error| format!("cannot replay {}: {error}", file.display()))
}

/// Runs the plan in `PROOFMARK_PIN`, and returns its report unless the test must go on as usual.
fn run_given_pin(simulation: &Simulation, file: &Path) -> Result<Option<Report>, String> {
    let text = saved::read(file).map_err(|reason| variables::unusable_pin(file, &reason))?;
    if variables::is_counterexample(&text) {
        variables::note_unused(file, "it belongs to another tool");
        return Ok(None);
    }
    let plan = Plan::from_json(&text).map_err(|error| variables::unusable_pin(file, &error.to_string()))?;
    if let Err(error) = simulation.validate(&plan) {
        variables::note_unused(file, &error.to_string());
        return Ok(None);
    }
    // The plan may be that of another test, whose program must survive more than this one.
    if !variables::is_selected_alone() && !simulation.injects_faults_of(&plan) {
        return Ok(None);
    }

    let mut alone = simulation.clone().seeds(0);
    alone.pinned = vec![plan];
    let report = alone.run();
    let ends = match report.verdict() {
        Verdict::Ok => variables::ends_after_pin(file),
        // The plan may be that of another test, and have no effect here.
        Verdict::Vacuous => variables::is_selected_alone(),
        _ => true,
    };
    Ok(if ends { Some(report) } else { None })
}

fn is_set(variable: &str) -> bool {
    env::var_os(variable).is_some_and(|value| !value.is_empty())
}

/// Saves the run of a report if it has one, and returns the lines that tell what to do with it.
fn save_run(report: &Report) -> String {
    let Some(plan) = report.plan() else { return String::new() };
    // A run that passes after a fix must not replace the saved failure.
    let file = saved::file_for(plan, if report.rule().is_some() { "" } else { "-other" });
    if let Err(error) = report.save(&file) {
        return format!("\ncannot save {}: {error}\nThe plan:\n{}", file.display(), plan.to_json());
    }

    let mut lines = vec![format!("page: {}", file.with_extension("html").display())];
    if report.broken_rule() == Some(&Rule::Trace) {
        lines.push(format!("trace: {}", file.with_extension("trace.html").display()));
    }
    lines.push(format!("repeat: {}", Repeat::default().pin(&file)));
    lines.push(format!("saved as: {}", file.display()));
    lines.push("To keep it as a test, copy the saved file and add `.pin_file(FILE)`.".to_owned());
    lines.iter().flat_map(|line| ["\n".to_owned(), plain(line)]).collect()
}
