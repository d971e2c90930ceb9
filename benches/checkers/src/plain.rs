//! The suite `plain`: checks plain Stateright models with proofmark, with Stateright and with a bare loop. Each search
//! runs in a process of its own, so that its peak memory is known.
//!
//! In Cargo's profile `dev`, the same program is the suite `unoptimised`.
//!
//! To measure other models in the same way, write a program like `bin/plain/main.rs`, which sets the allocator and
//! passes them to [`main`].

mod bare;
mod run;

use crate::in_own_process;
use anyhow::{Result, ensure};
use clap::Parser;
use proofmark_bench_runner::options::{Parts, Runs, chosen};
use proofmark_bench_runner::{Measurement, json, print_line};
use proofmark_vocabulary::Checkable;
use run::{Run, Subject};

/// Whether this is the suite `plain`, and not `unoptimised`.
pub const IS_OPTIMISED: bool = !cfg!(debug_assertions);

/// A model with its constants.
pub struct Case {
    name: String,
    run: Box<dyn Fn(Subject, usize) -> Run>,
}

/// Check plain models with each checker in turn
#[derive(Parser)]
struct Options {
    #[command(flatten)]
    parts: Parts,
    #[command(flatten)]
    runs: Runs,
    /// Numbers of threads
    #[arg(long, value_delimiter = ',', default_value = "1,2")]
    threads: Vec<usize>,
    /// Checkers to measure (default: all)
    #[arg(long, value_delimiter = ',')]
    by: Vec<Subject>,
    /// Run one search by this checker in this process, as a profiler needs it
    #[arg(long, conflicts_with = "by")]
    only: Option<Subject>,
}

impl Case {
    /// Returns a case whose model has no violation, so that all checkers explore all its states. No name may begin with
    /// another.
    pub fn new<M: Checkable>(name: &str, make: fn() -> M) -> Self {
        let suite = if IS_OPTIMISED { "plain" } else { "unoptimised" };
        Self { name: format!("{suite}/{name}"), run: Box::new(move |subject, threads| subject.run(make(), threads)) }
    }
}

/// Measures the cases that the command line chooses.
///
/// # Errors
/// If a search fails, or the checkers find different states.
pub fn main(cases: &[Case]) -> Result<()> {
    let options = Options::parse();
    for case in options.parts.choose(cases, |case| case.name.clone()) {
        for &threads in &options.threads {
            match options.only {
                Some(subject) => print_line(&(case.run)(subject, threads)),
                None => measure(&case.name, threads, &options)?,
            }
        }
    }
    Ok(())
}

/// Measures the checkers in turn, so that a change in the machine's load affects them alike.
fn measure(bench: &str, threads: usize, options: &Options) -> Result<()> {
    let subjects = chosen(&options.by).into_iter().filter(|&subject| threads == 1 || subject != Subject::Bare);
    let mut results: Vec<(Subject, Vec<Run>)> = subjects.map(|subject| (subject, Vec::new())).collect();
    for _ in 0..options.runs.get() {
        for (subject, runs) in &mut results {
            // The host of a virtual machine may take back free memory. A checker that needs more than its predecessor
            // would then pay for its return, so the first of two runs does not count.
            let _: Run = in_own_process(bench, subject, threads)?;
            runs.push(in_own_process(bench, subject, threads)?);
        }
    }
    for (subject, runs) in &results {
        let states = results[0].1[0].states;
        ensure!(runs.iter().all(|run| run.states == states), "{bench}: {} finds other states", subject.name());
        let print = |metric, value: &dyn Fn(&Run) -> f64| {
            let params = json!({ "threads": threads, "states": states });
            Measurement::of(bench, subject.name(), params, metric, runs.iter().map(value).collect()).print();
        };
        print("states/s", &|run| states as f64 / if threads == 1 { run.processor_seconds } else { run.seconds });
        print("bytes per state", &|run| run.peak_bytes as f64 / states as f64);
    }
    Ok(())
}
