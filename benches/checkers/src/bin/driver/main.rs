//! The suite `driver`: the cost of a step of `drive!`, and of proptest-state-machine. Each test runs in a process of its
//! own, so that its peak memory is known. Both have the system's allocator, as a user's test does.

mod cases;
mod counters;
mod ours;
mod peer;

use anyhow::{Result, ensure};
use cases::{CASES, Case};
use clap::{Parser, ValueEnum};
use ours::Run;
use proofmark_bench_checkers::cost::Cost;
use proofmark_bench_checkers::in_own_process;
use proofmark_bench_runner::options::{Parts, Runs, name};
use proofmark_bench_runner::{Better, Measurement, Skipped, json, print_line};
use std::num::NonZeroUsize;

/// Test trivial code against a model with each tool in turn
#[derive(Parser)]
struct Options {
    #[command(flatten)]
    parts: Parts,
    #[command(flatten)]
    runs: Runs,
    /// Numbers of our threads; the peer always has one
    #[arg(long, value_delimiter = ',', default_value = "1,2")]
    threads: Vec<NonZeroUsize>,
    /// Also measure large models with choices, internal steps and unusual shapes
    #[arg(long)]
    slow: bool,
    /// Run the first case once with this tool in this process, as a profiler needs it
    #[arg(long)]
    only: Option<Subject>,
}

#[derive(Clone, Copy, ValueEnum)]
enum Subject {
    Proofmark,
    ProptestStateMachine,
}

fn main() -> Result<()> {
    let options = Options::parse();
    let mut cases = options.parts.choose(CASES, Case::bench);
    match options.only {
        Some(Subject::Proofmark) => print_line(&ours::run(cases[0], options.threads[0].get())),
        Some(Subject::ProptestStateMachine) => print_line(&peer::run(cases[0])),
        None => {
            cases.retain(|case| options.slow || !case.is_slow);
            if cases.is_empty() {
                Skipped::new("driver", "these parts need --slow").print();
            }
            for case in cases {
                measure(case, &options)?;
            }
        }
    }
    Ok(())
}

/// Measures the tools in turn, so that a change in the machine's load affects them alike.
fn measure(case: &Case, options: &Options) -> Result<()> {
    let bench = case.bench();
    let mut first_counts = None;
    for &threads in &options.threads {
        let mut ours = Vec::new();
        let mut peer = Vec::new();
        for _ in 0..options.runs.get() {
            let run: Run = in_own_process(&bench, &Subject::Proofmark, threads.get())?;
            let counts = (run.cost.count, run.taken);
            ensure!(*first_counts.get_or_insert(counts) == counts, "{bench}: the runs differ in their coverage");
            ours.push(run);

            if case.has_peer() {
                peer.push(in_own_process(&bench, &Subject::ProptestStateMachine, threads.get())?);
            }
        }
        report(&bench, threads, &ours, &peer);
    }
    Ok(())
}

fn report(bench: &str, threads: NonZeroUsize, ours: &[Run], peer: &[Cost]) {
    let measurement = |subject: Subject, metric: &str, values| {
        Measurement::of(bench, &name(&subject), json!({ "threads": threads }), metric, values)
    };
    let of_ours = |metric: &str, value: &dyn Fn(&Run) -> f64| {
        measurement(Subject::Proofmark, metric, ours.iter().map(value).collect())
    };
    let print_both = |metric: &str, value: fn(&Cost) -> f64| {
        of_ours(metric, &|run| value(&run.cost)).print();
        if !peer.is_empty() {
            measurement(Subject::ProptestStateMachine, metric, peer.iter().map(value).collect()).print();
        }
    };

    print_both("µs per step", |cost| 1e6 * cost.seconds / cost.count as f64);
    print_both("processor µs per step", |cost| 1e6 * cost.processor_seconds / cost.count as f64);
    print_both("peak MiB", |cost| cost.peak_bytes as f64 / f64::from(1 << 20));
    // Generated actions are no transitions, and their model lists nothing.
    if ours.iter().any(|run| run.taken == 0) {
        return;
    }
    of_ours("steps per transition taken", &|run| run.cost.count as f64 / run.taken as f64).print();
    let share = |run: &Run| 100.0 * run.model_seconds / run.cost.processor_seconds;
    of_ours("% of time in the model", &share).better(Better::Higher).print();
}
