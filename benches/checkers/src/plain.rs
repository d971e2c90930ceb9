//! The suite `plain`: checks plain Stateright models with proofmark, with Stateright and with a bare loop. Each search
//! runs in a process of its own, so that its peak memory is known.
//!
//! In Cargo's profile `dev`, the same program is the suite `unoptimised`.
//!
//! To measure other models in the same way, write a program like `bin/plain/main.rs`, which sets the allocator and
//! passes them to [`main`].

mod bare;
mod run;
mod summary;

use crate::cost::Cost;
use crate::in_own_process;
use anyhow::{Result, ensure};
use clap::Parser;
use proofmark_bench_runner::options::{Parts, Runs, chosen};
use proofmark_bench_runner::{Measurement, json, print_line};
use proofmark_vocabulary::Checkable;
use run::Subject;
use summary::{Timing, summarise};

/// Whether this is the suite `plain`, and not `unoptimised`.
pub const IS_OPTIMISED: bool = !cfg!(debug_assertions);

const SUITE: &str = if IS_OPTIMISED { "plain" } else { "unoptimised" };

/// A model with its constants.
pub struct Case {
    name: String,
    run: Box<dyn Fn(Subject, usize) -> Cost>,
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
        Self { name: format!("{SUITE}/{name}"), run: Box::new(move |subject, threads| subject.run(make(), threads)) }
    }
}

/// Measures the cases that the command line chooses.
///
/// # Errors
/// If a search fails, or the checkers find different states.
pub fn main(cases: &[Case]) -> Result<()> {
    let options = Options::parse();
    let mut timings = Vec::new();
    for case in options.parts.choose(cases, |case| case.name.clone()) {
        for &threads in &options.threads {
            match options.only {
                Some(subject) => print_line(&(case.run)(subject, threads)),
                None => timings.extend(measure(&case.name, threads, &options)?),
            }
        }
    }
    summarise(&timings, &options.threads).iter().for_each(Measurement::print);
    Ok(())
}

/// Measures the checkers in turn, so that a change in the machine's load affects them alike.
fn measure<'a>(bench: &'a str, threads: usize, options: &Options) -> Result<Vec<Timing<'a>>> {
    let mut subjects = chosen(&options.by);
    subjects.retain(|&subject| threads == 1 || subject != Subject::Bare);
    let results = options.runs.alternate(&subjects, |subject| {
        // The host of a virtual machine may take back free memory. A checker that needs more than its predecessor
        // would then pay for its return, so the first of two runs does not count.
        in_own_process::<Cost>(bench, subject, threads)?;
        in_own_process::<Cost>(bench, subject, threads)
    })?;

    let mut timings = Vec::new();
    for (&subject, runs) in subjects.iter().zip(&results) {
        let states = results[0][0].count;
        ensure!(runs.iter().all(|run| run.count == states), "{bench}: {} finds other states", subject.name());
        let of = |metric, value: &dyn Fn(&Cost) -> f64| {
            let params = json!({ "threads": threads, "states": states });
            Measurement::of(bench, subject.name(), params, metric, runs.iter().map(value).collect())
        };
        of("states/s", &|run| states as f64 / if threads == 1 { run.processor_seconds } else { run.seconds }).print();
        of("bytes per state", &|run| run.peak_bytes as f64 / states as f64).print();
        timings.push(Timing { bench, subject, threads, seconds: of("seconds", &|run| run.seconds).median });
    }
    Ok(timings)
}
