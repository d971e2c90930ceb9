//! Our detector and foca in one simulator, with the same network, pauses and crashes.

mod contender;
mod foca;
mod outcome;
mod proofmark;
mod report;
mod scenario;
mod simulator;

use anyhow::{Context, Result, ensure};
use outcome::Outcome;
use proofmark_impl::failure_detector::Settings;
use scenario::{Scenario, Size};
use std::time::{Duration, Instant};

#[derive(clap::Args)]
pub struct Options {
    /// Simulate only the cluster of this size: 3 or 1000
    #[arg(long)]
    nodes: Option<u16>,
    /// Multiply the number of seeds
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=1_000))]
    scale: u64,
}

/// A detector with its settings.
#[derive(Clone, Copy)]
enum Row {
    Proofmark,
    ProofmarkPlain,
    Foca,
    FocaEqual,
}

pub fn run(options: &Options) -> Result<()> {
    let sizes: Vec<_> = SIZES.iter().filter(|size| options.nodes.is_none_or(|nodes| nodes == size.nodes)).collect();
    ensure!(!sizes.is_empty(), "--nodes must be 3 or 1000");
    for row in ROWS {
        row.check().with_context(|| format!("the simulation of {} is wrong", row.name()))?;
    }
    for size in sizes {
        let scenarios: Vec<_> = (0..size.seeds * options.scale).map(|seed| Scenario::new(size, seed)).collect();
        eprintln!("{} nodes, {} seeds of {} s", size.nodes, scenarios.len(), size.end.as_secs());
        for row in ROWS {
            report::print(row.name(), size.nodes, scenarios.len(), &row.measure(&scenarios)?);
        }
    }
    Ok(())
}

impl Row {
    fn name(self) -> &'static str {
        match self {
            Self::Proofmark => "proofmark",
            Self::ProofmarkPlain => "proofmark, plain SWIM",
            Self::Foca => "foca",
            Self::FocaEqual => "foca, equal settings",
        }
    }

    fn simulate(self, scenario: &Scenario) -> Outcome {
        let mut plain = Settings::default();
        (plain.slowdown, plain.confirmations, plain.phi) = (1, 0, None);
        match self {
            Self::Proofmark => simulator::run::<proofmark::Node>(&Settings::default(), scenario),
            Self::ProofmarkPlain => simulator::run::<proofmark::Node>(&plain, scenario),
            Self::Foca => simulator::run::<foca::Node>(&foca::recommended(scenario.nodes), scenario),
            Self::FocaEqual => simulator::run::<foca::Node>(&foca::equal_to(&plain, scenario.nodes), scenario),
        }
    }

    fn measure(self, scenarios: &[Scenario]) -> Result<Outcome> {
        let (start, mut total) = (Instant::now(), Outcome::default());
        for scenario in scenarios {
            let outcome = self.simulate(scenario);
            let detects_all = outcome.detections.iter().all(|detection| detection.first.is_finite());
            ensure!(detects_all, "{} never detected a crash with seed {}", self.name(), scenario.seed);
            total.add(outcome);
        }
        eprintln!("{}: {:.1?}", self.name(), start.elapsed());
        Ok(total)
    }

    /// Tests the simulator and the adapter with scenarios whose results are known.
    fn check(self) -> Result<()> {
        let mut calm = Scenario::new(&CHECKED, 0);
        calm.loss = 0.0;
        calm.pauses.iter_mut().for_each(Vec::clear);
        let outcome = self.simulate(&calm);
        ensure!(outcome.mistakes == [0; 4], "a live member was accused without loss and pauses");
        ensure!(outcome.detections.iter().all(|detection| detection.all.is_finite()), "a node has missed a crash");
        ensure!(outcome == self.simulate(&calm), "the same seed gave another result");

        calm.crashes.clear();
        calm.pauses[0].push(seconds(40)..seconds(80));
        ensure!(self.simulate(&calm).mistakes == [1, 0, 1, 0], "a long pause was not one suspicion and one death");
        Ok(())
    }
}

const fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

const ROWS: [Row; 4] = [Row::Proofmark, Row::ProofmarkPlain, Row::Foca, Row::FocaEqual];

/// The small cluster crashes late, so that it has three nodes for most of a run.
const SIZES: [Size; 2] = [
    Size { nodes: 3, seeds: 100, crashes: 1, crash_times: seconds(1_650)..seconds(1_680), end: seconds(1_800) },
    Size { nodes: 1_000, seeds: 2, crashes: 10, crash_times: seconds(30)..seconds(50), end: seconds(120) },
];

/// The cluster of [`Row::check`].
const CHECKED: Size = Size { nodes: 5, seeds: 1, crashes: 1, crash_times: seconds(60)..seconds(70), end: seconds(150) };
