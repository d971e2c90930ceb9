//! Runs a driver in child processes, and explains a call that ends one.
//!
//! The first child searches. If it dies, a second one repeats the fatal run. A third one then fails that run just before
//! the fatal call, and so shrinks and reports it like any other failure. Each shorter run that is fatal too costs
//! another child, which goes on from there.

use super::conditions::SHORT_WAIT;
use super::context::Invariants;
use super::divergence::Divergence;
use super::graph::Graph;
use super::job::{Job, Mode};
use super::journal::FatalCall;
use super::plan::Plan;
use super::record::{Call, Fatal};
use super::starts::Starts;
use super::{Link, shrink, test};
use crate::report::environment::Environment;
use crate::report::steps::plain_lines;
use crate::runs::coverage::Coverage;
use crate::runs::isolation::{self, Death, in_children};
use proofmark_base::process::is_killed;
use proofmark_check::text::plural;
use serde::{Deserialize, Serialize};
use std::time::Instant;

/// Returns the result of `search` in a child process.
///
/// # Panics
/// If `search` panics, or the code ends the process.
#[track_caller]
pub(super) fn run(link: &Link, search: &dyn Fn() -> Coverage) -> Coverage {
    let work = |task: Option<Task>| {
        let Some(task) = task else { return search() };
        let mut link = link.clone();
        test::prepare(&mut link, &Environment::of_test());
        panic!("{} {}", link.name, explain(&link, &task))
    };

    let mut task = None;
    let mut first_death = None;
    let after_death = |death: Death| {
        let is_late = first_death.get_or_insert_with(Instant::now).elapsed() > shrink::MAX_TIME;
        let next = next_task(task.take(), &death, is_late);
        task = next.clone().ok();
        next.map_err(|text| format!("{} {}", link.name, plain_lines(&text)))
    };
    in_children(&link.name, work, after_death)
}

/// The task of a child after the first.
#[derive(Clone, Serialize, Deserialize)]
struct Task {
    phase: Phase,
    shortest: FatalCall,
    /// Number of steps of the first fatal run.
    found_steps: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
enum Phase {
    Repeat,
    Shrink,
    Describe,
}

/// Returns the task that follows a death, or the verdict.
fn next_task(previous: Option<Task>, death: &Death, is_late: bool) -> Result<Task, String> {
    let found = FatalCall::of(death);
    let Some(previous) = previous else {
        let Death { status, last_output, .. } = death;
        return match found {
            None => Err(format!("is incomplete: its process ended between two runs ({status})\n{last_output}")),
            Some(found) if is_killed(*status) => Err(format!(
                "is incomplete: its process was killed, perhaps for lack of memory ({status})\n{}",
                requests(&found)
            )),
            Some(shortest) => Ok(Task { phase: Phase::Repeat, found_steps: shortest.script.len(), shortest }),
        };
    };

    let phase = if is_late { Phase::Describe } else { Phase::Shrink };
    match (previous.phase, found) {
        (Phase::Describe, _) => Err(without_model(&previous.shortest)),
        (Phase::Repeat, Some(shortest)) => Ok(Task { phase, shortest, ..previous }),
        (Phase::Shrink, Some(shortest)) if is_simpler(&shortest, &previous.shortest) => {
            Ok(Task { phase, shortest, ..previous })
        }
        // A run that avoided the fatal call may die in its drop instead. Shrinking is repeated once without that drop.
        (Phase::Shrink, Some(found)) if found.call == Call::Drop && !previous.shortest.skips_drop => {
            Ok(Task { phase, shortest: FatalCall { skips_drop: true, ..previous.shortest }, ..previous })
        }
        _ => Ok(Task { phase: Phase::Describe, ..previous }),
    }
}

/// Returns whether shrinking has made progress. It also simplifies generated actions, which keeps their number.
fn is_simpler(found: &FatalCall, previous: &FatalCall) -> bool {
    if found.origins.is_empty() || found.script.len() != previous.script.len() {
        return found.script.len() < previous.script.len();
    }
    found.script != previous.script || found.initial != previous.initial
}

/// Does a task, and returns the verdict if the process survives.
fn explain(link: &Link, task: &Task) -> String {
    let FatalCall { initial, pace, ref script, ref origins, call, .. } = task.shortest;
    let mut graph = Graph::new(&link.model, &link.roles).unwrap_or_else(|error| panic!("{error}"));
    // The graph serves only for shortcuts, and each child computes it again.
    graph.explore(link.options.graph_limit().min(MAX_TRANSITIONS), &link.max_memory(), &());
    if graph.allows_tour() {
        graph.look_for_omitted_variables(graph.edges.iter().map(|edge| edge.id).collect(), usize::MAX);
    }
    let context = link.context(graph, Invariants::InGeneratedRuns);
    let job = Job { initial, plan: Plan::of_script(script, origins), seed: 0, mode: Mode::Detailed, pace };
    let repeat = || shrink::run_alone(&context, job.clone(), link.options.step_timeout, &());

    if task.phase == Phase::Repeat {
        for _ in 0..shrink::REPETITIONS {
            repeat();
        }
    }
    if call == Call::Background {
        context.conditions().wait_for_threads = SHORT_WAIT;
    }
    context.fatal_call.get_or_init(|| task.shortest.clone());
    // Shrinking ends with a marked run of its own.
    let record = if task.phase == Phase::Shrink { repeat() } else { isolation::marked(repeat) };
    let Some(record) = record.filter(|record| record.cause.is_some()) else {
        return plain_lines(&without_model(&task.shortest));
    };

    let mut divergence = match task.phase {
        Phase::Shrink => shrink::explain(&context, record, &Starts::default(), &()),
        Phase::Repeat | Phase::Describe => Divergence::new(&context.graph, &context.code, &record),
    };
    if script.len() < task.found_steps {
        divergence.remarks.push(format!("The run was shrunk from {}.", plural(task.found_steps, "step", "steps")));
    }
    match task.phase {
        Phase::Repeat => divergence.note_flakiness("these steps did not end a new process."),
        Phase::Describe => divergence.remarks.push(shrink::CUT_SHORT.to_owned()),
        Phase::Shrink => {}
    }
    divergence.text() + &test::save(&link.name, &divergence)
}

/// Returns the verdict for a run that no child could repeat up to its fatal call.
fn without_model(found: &FatalCall) -> String {
    let Fatal { kind, message, .. } = &found.fatal;
    format!("diverges: the code {kind}\n  {}\n{}", message.trim_end().replace('\n', "\n  "), requests(found))
}

fn requests(found: &FatalCall) -> String {
    let mut lines = vec!["The requests of the run:".to_owned(), "  0  `create`".to_owned()];
    lines.extend(found.script.iter().zip(1..).map(|(text, number)| format!("  {number}  {text}")));
    lines.join("\n")
}

const MAX_TRANSITIONS: u64 = 10_000;
