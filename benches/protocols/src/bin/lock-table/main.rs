//! The suite `lock-table`: our lock table and its peers.

mod contention;

use anyhow::{Error, Result};
use clap::Parser;
use contention::Load;
use proofmark_bench_protocols::lock_table::contender::{Calls, Contender};
use proofmark_bench_protocols::lock_table::crowd::{Crowd, Done, Locks, Pass};
use proofmark_bench_protocols::lock_table::hand_over;
use proofmark_bench_protocols::lock_table::held::{Held, Hold};
use proofmark_bench_protocols::lock_table::hot_key::Shape;
use proofmark_bench_protocols::lock_table::keys::Keys;
use proofmark_bench_runner::options::{Parts, Runs, TimedRuns};
use proofmark_bench_runner::{Measurement, child, json};
use proofmark_protocols::locks::table::Policy;
use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;
use std::{process, thread};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Measure our lock table and its peers in turn
#[derive(Parser)]
#[command(mut_arg("runs", |runs| runs.default_value("7")))]
#[command(mut_arg("milliseconds", |length| length.default_value("100")))]
struct Options {
    #[command(flatten)]
    parts: Parts,
    #[command(flatten)]
    timed: TimedRuns,
    /// Leave out lock-table/cycle
    #[arg(long)]
    large: bool,
}

/// A part of the suite.
#[derive(Clone, Copy)]
enum Part {
    /// The rate of one thread, without contention.
    Cycle,
    /// Throughput and latencies of workers that draw their keys from this distribution.
    Crowds(Keys),
    /// Throughput, longest wait and least share of threads that contend for few keys.
    Contention(Load),
    /// The rate of transactions that all need one key, with deadlock detection and with wound-wait.
    HotKey,
    /// The latency of handing a key to a parked thread.
    HandOver,
    /// The evenness with which workers get one key.
    Fairness,
    /// The memory that held locks take.
    Memory,
}

fn main() -> Result<()> {
    let Options { parts, timed, large } = Options::parse();
    let parts = parts.choose(&Part::ALL, |part| part.name().to_owned());
    eprintln!("lock-table: checking that the locks of each table exclude each other");
    for contender in Contender::all() {
        exit_if_stuck(contender, || contender.excludes()).map_err(Error::msg)?;
    }
    for &part in parts {
        match part {
            Part::Cycle if large => {}
            Part::Cycle => cycles(timed),
            Part::Crowds(keys) => crowds(keys, timed)?,
            Part::Contention(load) => contention::measure(load, timed)?,
            Part::HotKey => hot_key(timed)?,
            Part::HandOver => hand_overs(timed),
            Part::Fairness => fairness(timed)?,
            Part::Memory => memory()?,
        }
    }
    Ok(())
}

impl Part {
    const ALL: [Self; 10] = [
        Self::Cycle,
        Self::Crowds(Keys::Uniform),
        Self::Crowds(Keys::Zipf16),
        Self::Crowds(Keys::One),
        Self::Contention(Load::Idle),
        Self::Contention(Load::Busy),
        Self::HotKey,
        Self::HandOver,
        Self::Fairness,
        Self::Memory,
    ];

    fn name(self) -> &'static str {
        match self {
            Self::Cycle => "lock-table/cycle",
            Self::Crowds(keys) => keys.suite(),
            Self::Contention(load) => load.suite(),
            Self::HotKey => "lock-table/hot-key",
            Self::HandOver => "lock-table/hand-over",
            Self::Fairness => "lock-table/fairness",
            Self::Memory => "lock-table/memory",
        }
    }
}

/// A contender and its table, which it keeps for all its runs.
struct Entrant {
    contender: Contender,
    table: Box<dyn Locks>,
}

impl Entrant {
    fn all() -> Vec<Self> {
        Contender::all().into_iter().map(|contender| Self { contender, table: contender.table() }).collect()
    }

    fn run(&self, crowd: &Arc<Crowd>, pass: Pass, duration: Duration) -> Done {
        exit_if_stuck(self.contender, || self.table.run(crowd, pass, duration))
    }
}

fn cycles(timed: TimedRuns) {
    for (distribution, keys) in [("uniform", Keys::Uniform.draw(0)), ("one", Keys::One.draw(0))] {
        for Entrant { contender, table } in Entrant::all() {
            let rate = || {
                let mut elapsed = Duration::ZERO;
                let mut cycles = 0;
                while elapsed < timed.duration() {
                    elapsed += table.alone(&keys, keys.len());
                    cycles += keys.len();
                }
                cycles as f64 / elapsed.as_secs_f64()
            };
            // The first run only warms up the table.
            rate();
            let rates = (0..timed.runs.get()).map(|_| rate()).collect();
            let params = json!({ "calls": contender.calls.name(), "keys": distribution, "threads": 1 });
            Measurement::of(Part::Cycle.name(), contender.name, params, "cycles/s", rates).print();
        }
    }
}

fn crowds(keys: Keys, timed: TimedRuns) -> Result<()> {
    let duration = timed.duration();
    for threads in THREADS {
        eprintln!("{}: {threads} at a time, {} runs of {duration:?} each", keys.suite(), timed.runs.get());
        let crowd = Crowd::of(threads, keys);
        let entrants = Entrant::all();

        // The first run only warms up the tables.
        for entrant in &entrants {
            entrant.run(&crowd, Pass::Count, duration);
        }
        let rates = timed.runs.alternate(&entrants, |entrant| Ok(entrant.run(&crowd, Pass::Count, duration).rate()))?;
        let latencies =
            TIMED_RUNS.alternate(&entrants, |entrant| Ok(entrant.run(&crowd, Pass::Time, duration).latencies))?;

        for ((entrant, rates), latencies) in entrants.iter().zip(rates).zip(latencies) {
            let print = |metric, values| print(keys.suite(), entrant.contender, threads, metric, values);
            print("cycles/s", rates);
            for (metric, quantile) in QUANTILES {
                print(metric, latencies.iter().map(|run| run.value_at_quantile(quantile) as f64).collect());
            }
        }
    }
    Ok(())
}

fn hot_key(timed: TimedRuns) -> Result<()> {
    let suite = Part::HotKey.name();
    for shape in Shape::ALL {
        for tasks in TASKS {
            eprintln!("{suite}: {tasks} {}, {} runs of {:?} each", shape.name(), timed.runs.get(), timed.duration());
            let rates = timed.runs.alternate(&POLICIES, |&(_, policy)| {
                let run = shape.run(policy, tasks, timed.duration());
                assert!(policy != Policy::Detect || run.refusals == 0, "detection refused without a deadlock");
                Ok(run.rate)
            })?;
            for ((subject, _), rates) in POLICIES.into_iter().zip(rates) {
                let params = json!({ "shape": shape.name(), "tasks": tasks });
                Measurement::of(suite, subject, params, "transactions/s", rates).print();
            }
        }
    }
    Ok(())
}

fn fairness(timed: TimedRuns) -> Result<()> {
    let suite = Part::Fairness.name();
    let duration = 3 * timed.duration();
    eprintln!("{suite}: 8 at a time, {} runs of {duration:?} each", timed.runs.get());
    let crowd = Crowd::of(8, Keys::One);
    let entrants = Entrant::all();
    let spreads = timed.runs.alternate(&entrants, |entrant| Ok(entrant.run(&crowd, Pass::Count, duration).spread()))?;
    for (entrant, spreads) in entrants.iter().zip(spreads) {
        print(suite, entrant.contender, 8, "max/min acquisitions", spreads);
    }
    Ok(())
}

fn hand_overs(timed: TimedRuns) {
    let suite = Part::HandOver.name();
    eprintln!("{suite}: {} runs of {HAND_OVERS} times each", timed.runs.get());
    let mut medians: BTreeMap<&str, Vec<f64>> = BTreeMap::new();
    for _ in 0..timed.runs.get() {
        for (subject, median) in hand_over::medians(HAND_OVERS) {
            medians.entry(subject).or_default().push(median);
        }
    }
    for (subject, values) in medians {
        Measurement::of(suite, subject, json!({ "calls": Calls::Blocking.name() }), "median nanoseconds", values)
            .print();
    }
}

fn memory() -> Result<()> {
    let suite = Part::Memory.name();
    eprintln!("{suite}: {HELD} locks of each subject");
    for table in 0..Hold::TABLES {
        let held: Held = child::run(child::helper("held-locks")?.args(Hold { table, locks: HELD }.arguments()), &[])?;
        let each = |bytes: usize| vec![bytes as f64 / HELD as f64];
        for (metric, values) in [
            ("bytes/held lock", each(held.allocated)),
            ("bytes/held lock at the most, while it grew", each(held.peak)),
            ("bytes of a guard", vec![held.guard as f64]),
        ] {
            Measurement::of(suite, &held.subject, json!({ "locks": HELD }), metric, values).print();
        }
    }
    Ok(())
}

/// Runs a contender's work, and ends this process if that hangs, since a blocked worker cannot be stopped.
fn exit_if_stuck<T>(contender: Contender, work: impl FnOnce() -> T) -> T {
    let (ended, end) = mpsc::channel::<()>();
    thread::scope(|scope| {
        scope.spawn(move || {
            if end.recv_timeout(PATIENCE) == Err(RecvTimeoutError::Timeout) {
                let Contender { name, calls, .. } = contender;
                eprintln!("error: {name} ({}) has not ended after {PATIENCE:?}", calls.name());
                process::exit(1);
            }
        });
        let done = work();
        drop(ended);
        done
    })
}

fn print(suite: &str, contender: Contender, threads: usize, metric: &str, values: Vec<f64>) {
    let params = json!({ "calls": contender.calls.name(), "threads": threads });
    Measurement::of(suite, contender.name, params, metric, values).print();
}

/// The numbers of workers.
const THREADS: [usize; 4] = [1, 2, 4, 8];

/// The numbers of tasks at a hot key.
const TASKS: [u32; 3] = [256, 1_000, 10_000];

/// The policies that are compared at a hot key, with their names as subjects.
const POLICIES: [(&str, Policy); 2] = [("proofmark", Policy::Detect), ("proofmark, wound-wait", Policy::WoundWait)];

/// Time limit for one run of a table, which should take at most ten seconds.
const PATIENCE: Duration = Duration::from_secs(90);

/// The quantiles of latency that are reported.
const QUANTILES: [(&str, f64); 3] = [("p50 nanoseconds", 0.5), ("p99 nanoseconds", 0.99), ("p99.9 nanoseconds", 0.999)];

/// Number of runs that measure latency.
const TIMED_RUNS: Runs = Runs { runs: NonZeroUsize::new(3).unwrap() };

/// Number of hand-overs in a run.
const HAND_OVERS: u64 = 200;

/// Number of locks that are held when memory is measured.
const HELD: u64 = 1_000_000;
