//! Client histories of a register. Each checker gets the same history, in a process of its own.

mod generate;
mod judge;

pub use judge::Checker;

use anyhow::{Result, ensure};
use clap::ValueEnum;
use generate::Case;
use judge::Judged;
use proofmark_bench_runner::child::{self, Allocator};
use proofmark_bench_runner::options::{Parts, Runs, name};
use proofmark_bench_runner::{Measurement, json};
use serde::{Deserialize, Serialize};
use std::env;
use std::process::Command;

#[derive(clap::Args)]
pub struct Options {
    #[command(flatten)]
    parts: Parts,
    #[command(flatten)]
    runs: Runs,
}

/// An event of a history.
#[derive(Clone, Copy, Serialize, Deserialize)]
struct Line {
    client: usize,
    message: Message,
}

/// An invocation or a response. A number is the value that is written or read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Message {
    Read,
    Write(u32),
    /// The response to a read.
    Value(u32),
    /// The response to a write.
    Written,
}

/// A checker with an allocator, and its runs so far.
struct Contender {
    checker: Checker,
    allocator: Allocator,
    samples: Vec<Judged>,
}

/// Runs the suite and prints its measurements.
pub fn run(options: &Options) -> Result<()> {
    options.parts.choose(Case::value_variants(), name).into_iter().try_for_each(|&case| measure(case, options.runs))
}

fn measure(case: Case, runs: Runs) -> Result<()> {
    let lines = case.generate(CLIENTS, OPERATIONS_PER_CLIENT);
    let input = serde_json::to_vec(&lines)?;
    let mut contenders = Contender::all(case);
    for _ in 0..runs.get() {
        for contender in &mut contenders {
            if contender.samples.iter().all(|sample| sample.seconds < LONG_SECONDS) {
                contender.judge(&input)?;
            }
        }
    }
    let mut verdicts = contenders.iter().flat_map(|it| &it.samples).filter_map(|sample| sample.linearizable);
    let first = verdicts.next();
    ensure!(verdicts.all(|verdict| Some(verdict) == first), "the checkers disagree on {}", name(&case));
    for contender in &contenders {
        contender.print(case, lines.len() / 2);
    }
    Ok(())
}

impl Contender {
    /// Returns the contenders of a case. The peers take long, so some are measured in only one.
    fn all(case: Case) -> Vec<Self> {
        let new = |checker, allocator| Self { checker, allocator, samples: Vec::new() };
        let mut all = vec![
            new(Checker::Proofmark, Allocator::Mimalloc),
            new(Checker::Proofmark, Allocator::System),
            new(Checker::Todc, Allocator::System),
        ];
        match case {
            Case::Overlapping => all.push(new(Checker::Stateright, Allocator::System)),
            Case::InTurn => all.push(new(Checker::Todc, Allocator::Mimalloc)),
            Case::Violated | Case::Pending | Case::Threads => {}
        }
        all
    }

    fn judge(&mut self, input: &[u8]) -> Result<()> {
        let mut command = match self.allocator {
            Allocator::Mimalloc => child::helper("history-with-mimalloc")?,
            Allocator::System => Command::new(env::current_exe()?),
        };
        self.samples.push(child::run(command.args(["judge", &name(&self.checker)]), input)?);
        Ok(())
    }

    fn print(&self, case: Case, operations: usize) {
        let subject = name(&self.checker) + self.allocator.suffix(self.checker == Checker::Proofmark);
        let is_stopped = self.samples.iter().any(|sample| sample.linearizable.is_none());
        let print = |metric, figure: &dyn Fn(&Judged) -> f64| {
            let params = json!({ "clients": CLIENTS, "operations": operations });
            let line =
                Measurement::of(&name(&case), &subject, params, metric, self.samples.iter().map(figure).collect());
            line.stopped(is_stopped.then_some("stopped without a verdict")).print();
        };
        print("seconds", &|sample| sample.seconds);
        print("peak bytes/operation", &|sample| sample.peak_memory_bytes as f64 / operations as f64);
    }
}

const CLIENTS: usize = 8;
const OPERATIONS_PER_CLIENT: usize = 5_000;
/// The duration above which a checker is measured only once.
const LONG_SECONDS: f64 = 10.0;
