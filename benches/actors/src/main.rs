//! Checks Stateright's actor examples with proofmark and with Stateright. Each search runs in a process of its own, so
//! that its peak memory is known.

mod examples;
mod run;

use clap::{Parser, ValueEnum};
use examples::{EXAMPLES, Example};
use proofmark_measurement::{Measurement, json};
use run::{Job, Run, Subject};
use std::process::{Command, Stdio};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[derive(Parser)]
struct Arguments {
    /// Measure only the benchmarks whose names begin like this, such as `actors/paxos`.
    #[arg(default_value = "actors")]
    names: Vec<String>,
    /// The number of runs of each search.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..))]
    runs: u32,
    /// The numbers of threads.
    #[arg(long, value_delimiter = ',', default_value = "1,2")]
    threads: Vec<usize>,
    /// Run one search by this checker in this process, as a profiler needs it.
    #[arg(long)]
    only: Option<Subject>,
}

fn main() {
    let arguments = Arguments::parse();
    for example in &EXAMPLES {
        let bench = format!("actors/{}", example.name);
        if !arguments.names.iter().any(|name| bench.starts_with(name)) {
            continue;
        }
        for &threads in &arguments.threads {
            let Some(subject) = arguments.only else {
                measure(&bench, example, threads, arguments.runs);
                continue;
            };
            let run = (example.run)(&Job { subject, threads, depth: example.depth });
            println!("{}", serde_json::to_string(&run).expect("a run has only numbers"));
        }
    }
}

/// Measures all checkers in turn, so that a change in the machine's load affects them alike.
fn measure(bench: &str, example: &Example, threads: usize, runs: u32) {
    let subjects =
        Subject::value_variants().iter().filter(|&&subject| example.has_history || subject != Subject::History);
    let mut results: Vec<_> = subjects.map(|&subject| (subject, Vec::new())).collect();
    for _ in 0..runs {
        for (subject, runs) in &mut results {
            runs.push(in_own_process(bench, *subject, threads));
        }
    }
    let states = results[0].1[0].states;
    for (subject, runs) in &results {
        // At a depth limit, Stateright misses states: its searches may first reach them by longer paths.
        let may_differ = example.depth.is_some() && matches!(subject, Subject::Bfs | Subject::Dfs);
        assert!(may_differ || runs.iter().all(|run| run.states == states), "{} finds other states", subject.name());
        eprintln!("{bench}, {threads} threads, {}: {} states", subject.name(), runs[0].states);
        let print = |metric, value: fn(&Run) -> f64| {
            let values = runs.iter().map(value).collect();
            Measurement::of(bench, subject.name(), json!({ "threads": threads }), metric, values).print();
        };
        print("states/s", |run| run.states as f64 / run.seconds);
        print("bytes per state", |run| run.peak_bytes as f64 / run.states as f64);
    }
}

fn in_own_process(bench: &str, subject: Subject, threads: usize) -> Run {
    let subject = subject.to_possible_value().expect("each subject has a name");
    let output = Command::new(std::env::current_exe().expect("the program has a path"))
        .args([bench, "--only", subject.get_name(), "--threads", &threads.to_string()])
        .stderr(Stdio::inherit())
        .output()
        .expect("the program can start itself");
    serde_json::from_slice(&output.stdout).expect("a search prints its result")
}
