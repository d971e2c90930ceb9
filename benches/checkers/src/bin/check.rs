//! The suite `check`: two-phase commit and planted bugs, checked by proofmark and by Stateright.

use anyhow::{Result, bail};
use clap::{Parser, ValueEnum};
use proofmark_bench_checkers::check::first_bug::Bug;
use proofmark_bench_checkers::check::sample::Measure;
use proofmark_bench_checkers::check::subjects::{Checked, Contender, Subject};
use proofmark_bench_checkers::cost::Cost;
use proofmark_bench_runner::child::{self, Allocator};
use proofmark_bench_runner::options::{Parts, Runs, name};
use proofmark_bench_runner::{Measurement, json};
use std::time::{Duration, Instant};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Check two-phase commit and planted bugs with proofmark and Stateright in turn
#[derive(Parser)]
struct Options {
    #[command(flatten)]
    parts: Parts,
    #[command(flatten)]
    runs: Runs,
    /// Number of participants in the models
    #[arg(long, default_value_t = 9, value_parser = clap::value_parser!(u16).range(2..=12))]
    participants: u16,
    /// Leave out the small searches of two-phase commit
    #[arg(long)]
    large: bool,
}

/// A part of the suite.
#[derive(Clone, Copy)]
enum Part {
    Search(Subject),
    FirstBug(Bug),
}

fn main() -> Result<()> {
    let options = Options::parse();
    let searches = Subject::value_variants().iter().copied().map(Part::Search);
    let parts: Vec<_> = searches.chain(Bug::ALL.map(Part::FirstBug)).collect();
    let name_of = |part: &Part| match part {
        Part::Search(subject) => name(subject),
        Part::FirstBug(bug) => bug.name().to_owned(),
    };
    for &part in options.parts.choose(&parts, name_of) {
        match part {
            Part::Search(subject) => measure_search(subject, &options)?,
            Part::FirstBug(bug) => measure_first_bug(bug, options.runs),
        }
    }
    Ok(())
}

fn measure_search(subject: Subject, options: &Options) -> Result<()> {
    for threads in [1, 2] {
        measure_large(subject, threads, options)?;
    }
    if !options.large {
        for participants in [5, 6] {
            measure_small(subject, participants, options.runs);
        }
    }
    Ok(())
}

/// Measures the time to the first counterexample. The checkers take turns in this process, so both use mimalloc.
fn measure_first_bug(bug: Bug, runs: Runs) {
    let mut ours = Vec::new();
    let mut theirs = Vec::new();
    for _ in 0..runs.get() {
        ours.push(bug.seconds_of_test());
        theirs.push(bug.seconds_of_peer());
    }
    for (subject, seconds) in [("proofmark", ours), (bug.peer(), theirs)] {
        Measurement::of(bug.name(), subject, json!({ "threads": 1 }), "seconds to a counterexample", seconds).print();
    }
}

/// Measures each search in a new process. The checkers take turns, so that a change in the load affects them alike.
fn measure_large(subject: Subject, threads: u16, options: &Options) -> Result<()> {
    let participants = options.participants;
    let samples = options.runs.alternate(&Contender::ALL, |contender| {
        let measure = Measure { subject, by: contender.by, threads, participants };
        child::run::<(u64, Cost)>(child::helper(contender.program())?.args(measure.arguments()), &[])
    })?;

    let (generated, Cost { count: distinct, .. }) = samples[0][0];
    if let Some(other) = samples.iter().flatten().find(|(other, cost)| (*other, cost.count) != (generated, distinct)) {
        bail!("the checkers explored different states, so nothing is compared: {:?} and {other:?}", samples[0][0]);
    }

    for (contender, samples) in Contender::ALL.into_iter().zip(&samples) {
        let print = |metric, figure: &dyn Fn(&Cost) -> f64| {
            let params = json!({ "participants": participants, "threads": threads });
            let values = samples.iter().map(|(_, cost)| figure(cost)).collect();
            Measurement::of(&name(&subject), &contender.name(), params, metric, values).print();
        };
        print("distinct states/s", &|cost| distinct as f64 / cost.seconds);
        print(GENERATED, &|cost| generated as f64 / cost.seconds);
        print("peak bytes/distinct state", &|cost| cost.peak_bytes as f64 / distinct as f64);
    }
    Ok(())
}

/// Measures searches that take milliseconds. Each run repeats the search in this process, after a warm-up.
fn measure_small(subject: Subject, participants: usize, runs: Runs) {
    let threads = 2;
    for &by in Checked::value_variants() {
        let rate = || {
            let start = Instant::now();
            let mut generated = 0;
            while start.elapsed() < SMALL_RUN {
                generated += subject.explore(by, participants, threads).generated;
            }
            generated as f64 / start.elapsed().as_secs_f64()
        };
        rate();
        let rates = (0..runs.get()).map(|_| rate()).collect();
        let contender = Contender { by, allocator: Allocator::Mimalloc };
        let params = json!({ "participants": participants, "threads": threads });
        Measurement::of(&name(&subject), &contender.name(), params, GENERATED, rates).print();
    }
}

const GENERATED: &str = "generated states/s";
const SMALL_RUN: Duration = Duration::from_secs(1);
