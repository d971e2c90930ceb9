//! A cluster of real processes with real clients. It runs in rounds, each with a new cluster, to bound its memory.

mod child;
mod cluster;
mod faults;
mod lockers;
mod round;

pub use child::run_if_child;

use crate::recording::{PAUSE, POWER_LOSS, REMOVAL};
use crate::tally::{Checked, Part, Tally};
use crate::{Load, mutants};
use proofmark_check::Watch;
use proofmark_conform::internal::{Plan, Suite};
use proofmark_conform::links::Link;
use proofmark_conform::outcome::Conformance;
use proofmark_conform::sim::Fault;
use proofmark_impl::kv::Protocol;
use proofmark_row::MutantEntry;
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

pub(crate) struct Processes(pub(crate) Load);

impl Suite for Processes {
    fn name(&self) -> &'static str {
        if self.0 == Load::Store { "kv.processes" } else { "lock-cluster.processes" }
    }

    fn about(&self) -> &'static str {
        "A cluster of processes on this machine, whose nodes are killed, paused, partitioned and replaced."
    }

    fn links(&self) -> &'static [Link] {
        &[Link::TraceValidation, Link::ClientHistories]
    }

    fn mutants(&self) -> Vec<MutantEntry> {
        match self.0 {
            Load::Store => mutants::rows(mutants::OF_DRIVER, "the time limit"),
            Load::Locks => mutants::rows(mutants::OF_LOCK_CLIENT, "the time limit"),
            Load::Shards => Vec::new(),
        }
    }

    fn is_timed(&self) -> bool {
        true
    }

    /// A round mostly waits, so the protocols run at the same time.
    fn run(&self, plan: &Plan<'_>, watch: &dyn Watch) -> Result<Vec<Conformance>, String> {
        let (parts, has_failed) = (Part::all(self.name(), self.0, plan), AtomicBool::new(false));
        let run = |part| run_part(part, watch, &has_failed).inspect_err(|_| has_failed.store(true, Ordering::Relaxed));
        std::thread::scope(|scope| {
            let threads: Vec<_> = parts.iter().map(|part| scope.spawn(move || run(part))).collect();
            let mut results = Vec::new();
            for thread in threads {
                results.extend(thread.join().unwrap_or_else(|panic| resume_unwind(panic))?);
            }
            Ok(results)
        })
    }
}

/// Runs rounds until the time is over, or any part has failed.
fn run_part(part: &Part<'_>, watch: &dyn Watch, has_failed: &AtomicBool) -> Result<Vec<Conformance>, String> {
    let Part { protocol, plan, .. } = part;
    let duration = plan.duration.unwrap_or(if plan.mutant.is_some() { MUTANT_DURATION } else { DURATION });
    let faults = [Fault::Crash, Fault::Partition, Fault::OneWayPartition];
    let disruptions = [PAUSE, POWER_LOSS, REMOVAL, faults::RESET, faults::SHUTDOWN];
    let (started, mut tally) = (Instant::now(), Tally::new(part, &faults, &disruptions));
    let (mut seed, needs_coverage) = (plan.seeds.start, plan.mutant.is_none());
    loop {
        let round_started = Instant::now();
        let recording = round::run(seed, part, watch).map_err(|error| format!("seed {seed} on {protocol}: {error}"))?;
        tally.add(Checked::new(seed, recording, part)?);
        let overtime = if needs_coverage && tally.is_vacuous() { OVERTIME } else { Duration::ZERO };
        has_failed.fetch_or(tally.has_failed(), Ordering::Relaxed);
        let is_cut_short = has_failed.load(Ordering::Relaxed) || watch.interrupted();
        // Only Raft begins a round that would end late, so that the others do not lengthen the run.
        let next_round = if *protocol == Protocol::Raft { Duration::ZERO } else { round_started.elapsed() };
        if is_cut_short || started.elapsed() + next_round >= duration.saturating_add(overtime) {
            return Ok(tally.finish(is_cut_short, needs_coverage));
        }
        seed = seed.wrapping_add(1);
    }
}

const DURATION: Duration = Duration::from_secs(20);
/// The time after which a mutant has survived. The first round normally kills it.
const MUTANT_DURATION: Duration = Duration::from_mins(3);
/// The additional time for a run that would be vacuous, as it can be on a busy machine.
const OVERTIME: Duration = Duration::from_mins(2);
