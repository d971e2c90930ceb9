//! A cluster of real processes with real clients. It runs in rounds, each with a new cluster, to bound its memory.

mod child;
mod cluster;
mod nemesis;
mod proxy;
mod round;

pub use child::run_if_child;

use crate::mutants;
use crate::recording::{PAUSE, POWER_LOSS, REPLACEMENT};
use crate::tally::{Checked, Tally};
use proofmark_conform::links::Link;
use proofmark_conform::outcome::Conformance;
use proofmark_conform::sim::Fault;
use proofmark_registry::MutantRow;
use proofmark_registry::service::{Plan, Suite, Watch};
use std::time::{Duration, Instant};

pub(crate) struct Processes;

impl Suite for Processes {
    fn name(&self) -> &'static str {
        "kv.processes"
    }

    fn about(&self) -> &'static str {
        "A cluster of processes on this machine, whose nodes are killed, paused, partitioned and replaced."
    }

    fn links(&self) -> &'static [Link] {
        &[Link::L2, Link::L5]
    }

    fn mutants(&self) -> Vec<MutantRow> {
        mutants::rows(mutants::OF_DRIVER, "the time limit")
    }

    fn is_timed(&self) -> bool {
        true
    }

    fn run(&self, plan: &Plan<'_>, watch: &dyn Watch) -> Result<Vec<Conformance>, String> {
        let duration = plan.duration.unwrap_or(if plan.mutant.is_some() { MUTANT_DURATION } else { DURATION });
        let faults = [Fault::Crash, Fault::Partition, Fault::OneWayPartition];
        let disruptions = [PAUSE, POWER_LOSS, REPLACEMENT, nemesis::RESET, nemesis::SHUTDOWN];
        let (started, mut tally) = (Instant::now(), Tally::new(self.name(), plan, &faults, &disruptions));
        let (mut seed, needs_coverage) = (plan.seeds.start, plan.mutant.is_none());
        loop {
            let recording = round::run(seed, plan, watch).map_err(|error| format!("seed {seed}: {error}"))?;
            tally.add(Checked::new(seed, recording, &plan.links)?);
            let overtime = if needs_coverage && tally.is_vacuous() { OVERTIME } else { Duration::ZERO };
            let is_cut_short = tally.has_failed() || watch.interrupted();
            if is_cut_short || started.elapsed() >= duration.saturating_add(overtime) {
                return Ok(tally.finish(is_cut_short, needs_coverage));
            }
            seed = seed.wrapping_add(1);
        }
    }
}

const DURATION: Duration = Duration::from_secs(20);
/// The time after which a mutant has survived. The first round normally kills it.
const MUTANT_DURATION: Duration = Duration::from_mins(3);
/// The additional time for a run that would be vacuous, as it can be on a busy machine.
const OVERTIME: Duration = Duration::from_mins(2);
