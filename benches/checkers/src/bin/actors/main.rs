//! Checks Stateright's actor examples with proofmark and with Stateright. Each search runs in a process of its own, so
//! that its peak memory is known.

mod examples;
mod run;

use anyhow::Result;
use clap::{Parser, ValueEnum};
use examples::{EXAMPLES, Example};
use proofmark_bench_checkers::cost::Cost;
use proofmark_bench_checkers::in_own_process;
use proofmark_bench_runner::options::{Parts, Runs};
use proofmark_bench_runner::{Measurement, json, print_line};
use run::{Job, Subject};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[derive(Parser)]
struct Options {
    #[command(flatten)]
    parts: Parts,
    #[command(flatten)]
    runs: Runs,
    /// The numbers of threads.
    #[arg(long, value_delimiter = ',', default_value = "1,2")]
    threads: Vec<usize>,
    /// Run one search by this checker in this process, as a profiler needs it.
    #[arg(long)]
    only: Option<Subject>,
}

fn main() -> Result<()> {
    let options = Options::parse();
    for example in options.parts.choose(&EXAMPLES, bench_name) {
        for &threads in &options.threads {
            match options.only {
                Some(subject) => print_line(&(example.run)(&Job { subject, threads, depth: example.depth })),
                None => measure(example, threads, options.runs)?,
            }
        }
    }
    Ok(())
}

fn bench_name(example: &Example) -> String {
    format!("actors/{}", example.name)
}

/// Measures all checkers in turn, so that a change in the machine's load affects them alike.
fn measure(example: &Example, threads: usize, runs: Runs) -> Result<()> {
    let bench = &bench_name(example);
    let subjects = Subject::value_variants().iter().filter(|subject| match subject {
        Subject::History => example.has_history,
        Subject::DepthFirst => example.depth.is_none(),
        _ => true,
    });
    let subjects: Vec<_> = subjects.copied().collect();
    let results = runs.alternate(&subjects, |subject| in_own_process::<Cost>(bench, subject, threads))?;
    let states = results[0][0].count;
    for (subject, runs) in subjects.iter().zip(&results) {
        // At a depth limit, Stateright misses states: its searches may first reach them by longer paths.
        let may_differ = example.depth.is_some() && matches!(subject, Subject::Bfs | Subject::Dfs);
        assert!(may_differ || runs.iter().all(|run| run.count == states), "{} finds other states", subject.name());
        eprintln!("{bench}, {threads} threads, {}: {} states", subject.name(), runs[0].count);
        let print = |metric, value: fn(&Cost) -> f64| {
            let values = runs.iter().map(value).collect();
            Measurement::of(bench, subject.name(), json!({ "threads": threads }), metric, values).print();
        };
        print("states/s", |run| run.count as f64 / run.seconds);
        print("bytes per state", |run| run.peak_bytes as f64 / run.count as f64);
    }
    Ok(())
}
