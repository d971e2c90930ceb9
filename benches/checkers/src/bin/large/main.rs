//! Checks two-phase commit at large sizes with proofmark, Stateright and TLC.
//!
//! Each contender runs in a child process on all cores. Times are wall-clock times of the whole process. All contenders
//! check the same invariants; only proofmark also checks step properties and a refinement. Needs Linux.

mod child;
mod measurement;
mod proofmark;
mod report;
mod stateright;
mod tlc;

use crate::stateright::Order;
use anyhow::{Result, ensure};
use clap::{Parser, ValueEnum, value_parser};
use measurement::{Measurement, Outcome};
use proofmark::Mode;
use proofmark_bench_runner::options::Scratch;
use proofmark_input::units::parse_positive_duration;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Check two-phase commit with proofmark, Stateright and TLC in turn
///
/// TLC runs if `java` is installed and the environment variable TLA2TOOLS is the path of tla2tools.jar.
#[derive(Parser)]
struct Options {
    /// Numbers of participants
    #[arg(long, value_name = "N", value_delimiter = ',', default_value = "9")]
    #[arg(value_parser = value_parser!(u32).range(1..=16))]
    participants: Vec<u32>,
    /// The proofmark program (default: target/release/proofmark of this checkout)
    #[arg(long, value_name = "PATH")]
    program: Option<PathBuf>,
    /// Rows to run (default: all). `spill` and `checkpoint` also run `memory`, which sets their memory limit
    #[arg(long, value_name = "ROWS", value_delimiter = ',')]
    only: Vec<Contender>,
    /// Time after which a peer is stopped
    #[arg(long, value_name = "DUR", default_value = "10m", value_parser = parse_positive_duration)]
    peer_limit: Duration,
    #[command(flatten)]
    scratch: Scratch,
    /// Run Stateright's search in this process
    #[arg(long, value_name = "N", hide = true)]
    stateright_search: Option<u32>,
    /// The order of that search
    #[arg(long, value_name = "ORDER", default_value = "breadth-first", hide = true)]
    stateright_order: Order,
}

/// A checker with its settings.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Contender {
    /// proofmark in memory
    Memory,
    /// proofmark with a quarter of that memory and --spill
    Spill,
    /// proofmark with a quarter of that memory and --checkpoint
    Checkpoint,
    /// proofmark on 2 processes
    Processes,
    /// Stateright's breadth-first search
    Stateright,
    /// Stateright's depth-first search
    StaterightDfs,
    /// TLC
    Tlc,
}

impl Contender {
    fn label(self) -> &'static str {
        match self {
            Self::Memory => "proofmark, in memory",
            Self::Spill => "proofmark, 1/4 of the memory, --spill",
            Self::Checkpoint => "proofmark, 1/4 of the memory, --checkpoint",
            Self::Processes => "proofmark, 2 processes",
            Self::Stateright => "Stateright 0.31, breadth first",
            Self::StaterightDfs => "Stateright 0.31, depth first",
            Self::Tlc => "TLC",
        }
    }
}

impl Options {
    fn includes(&self, contender: Contender) -> bool {
        let needs_baseline = self.only.iter().any(|row| matches!(row, Contender::Spill | Contender::Checkpoint));
        self.only.is_empty() || self.only.contains(&contender) || (contender == Contender::Memory && needs_baseline)
    }
}

fn main() -> ExitCode {
    let options = Options::parse();
    let result = match options.stateright_search {
        Some(participants) => stateright::search(participants, options.stateright_order),
        None => compare(&options),
    };
    if let Err(error) = result {
        eprintln!("error: {error:#}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

/// Prints the measurements. A failed row does not stop the others, but fails the run at its end.
fn compare(options: &Options) -> Result<()> {
    let program = proofmark::find(options.program.as_deref())?;
    child::catch_signals()?;
    let mut failures = Vec::new();
    for &participants in &options.participants {
        let mut baseline = None;
        for &contender in Contender::value_variants().iter().filter(|&&contender| options.includes(contender)) {
            let directory = options.scratch.create()?;
            let outcome = measure(contender, participants, baseline, &program, options.peer_limit, directory.path());
            child::check_signals()?;
            if let (Contender::Memory, Ok(Outcome::Finished(measurement))) = (contender, &outcome) {
                baseline = Some(*measurement);
            }
            match outcome {
                Ok(outcome) => report::print(contender.label(), participants, &outcome),
                Err(error) => {
                    let row = format!("{} ({participants} participants)", contender.label());
                    eprintln!("error: {row}: {error:#}");
                    failures.push(row);
                }
            }
        }
    }
    ensure!(failures.is_empty(), "these rows failed: {}", failures.join("; "));
    Ok(())
}

/// Runs one contender in `directory`. Fails if it finishes with a wrong number of distinct states.
fn measure(
    contender: Contender,
    participants: u32,
    baseline: Option<Measurement>,
    program: &Path,
    peer_limit: Duration,
    directory: &Path,
) -> Result<Outcome> {
    let ours = |mode| proofmark::measure(program, participants, mode, directory);
    let quarter = baseline.map(|baseline| baseline.memory_bytes / 4);
    let outcome = match (contender, quarter) {
        (Contender::Memory, _) => ours(Mode::InMemory)?,
        (Contender::Spill, Some(memory_bytes)) => ours(Mode::Spill { memory_bytes })?,
        (Contender::Checkpoint, Some(memory_bytes)) => ours(Mode::Checkpoint { memory_bytes })?,
        (Contender::Spill | Contender::Checkpoint, None) => Outcome::Skipped("the search in memory failed"),
        (Contender::Processes, _) => ours(Mode::TwoProcesses)?,
        (Contender::Stateright, _) => stateright::measure(participants, Order::BreadthFirst, peer_limit, directory)?,
        (Contender::StaterightDfs, _) => stateright::measure(participants, Order::DepthFirst, peer_limit, directory)?,
        (Contender::Tlc, _) => tlc::measure(participants, peer_limit, directory)?,
    };
    if let Outcome::Finished(measurement) = &outcome {
        let (found, expected) = (measurement.counts.distinct, distinct_states(participants));
        ensure!(found == expected, "found {found} distinct states, but the model has {expected}");
    }
    Ok(outcome)
}

/// Returns the size of the state space. A participant has 4 states before the decision (working, aborted, prepared,
/// counted), 6 after an abort (the last two may also have aborted), and 2 after a commit.
fn distinct_states(participants: u32) -> u64 {
    4_u64.pow(participants) + 6_u64.pow(participants) + 2_u64.pow(participants)
}

#[test]
fn the_formula_gives_the_known_counts() {
    assert_eq!([3, 5, 9, 10].map(distinct_states), [288, 8_832, 10_340_352, 61_515_776]);
}
