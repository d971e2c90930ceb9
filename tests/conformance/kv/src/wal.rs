//! The crash test of the write-ahead log, as a suite.

use crate::mutants;
use crate::recording::violation;
use crate::tally::located;
use proofmark_check::Watch;
use proofmark_conform::internal::{Plan, Suite};
use proofmark_conform::links::Link;
use proofmark_conform::outcome::{ConformVerdict, Conformance};
use proofmark_conform::sim::Fault;
use proofmark_impl::wal::testing::{Counts, check};
use proofmark_row::MutantEntry;
use std::time::Instant;

pub(crate) struct CrashPoints;

impl Suite for CrashPoints {
    fn name(&self) -> &'static str {
        "kv.wal"
    }

    fn about(&self) -> &'static str {
        "The write-ahead log on a simulated disk, with a crash at every operation and damage to every byte."
    }

    fn links(&self) -> &'static [Link] {
        &[Link::ClientHistories]
    }

    fn mutants(&self) -> Vec<MutantEntry> {
        mutants::rows(mutants::OF_WAL, "every crash point")
    }

    fn run(&self, plan: &Plan<'_>, watch: &dyn Watch) -> Result<Vec<Conformance>, String> {
        let (started, mut found) = (Instant::now(), Conformance::new(self.name(), Link::ClientHistories, 0, 0));
        found.mutant = plan.mutant.map(ToOwned::to_owned);
        for seed in plan.seeds.clone().step_by(SEED_STEP) {
            if watch.interrupted() {
                found.verdict = ConformVerdict::Incomplete;
                break;
            }
            found.runs += 1;
            match check(seed, mutants::planted(mutants::OF_WAL, plan.mutant)) {
                Ok(counts) => add(&mut found, &counts),
                Err(failure) => {
                    let failure = violation(&failure.property.to_string(), failure.explanation);
                    found.divergence = Some(located(failure, seed, None));
                    found.verdict = ConformVerdict::Violated;
                    break;
                }
            }
        }
        let mut counts = found.fired.values().chain(found.witnessed.values());
        if found.verdict == ConformVerdict::Ok && counts.any(|&times| times == 0) {
            found.verdict = ConformVerdict::Vacuous;
        }
        found.seconds = started.elapsed().as_secs_f64();
        Ok(vec![found])
    }
}

fn add(found: &mut Conformance, counts: &Counts) {
    found.steps += counts.recoveries;
    for (fault, times) in [
        (Fault::Crash, counts.crash_points),
        (Fault::TornWrite, counts.torn_tails),
        (Fault::FullDisk, counts.full_disks),
        (Fault::FailingDisk, counts.io_errors),
    ] {
        *found.fired.entry(fault).or_default() += times;
    }
    *found.witnessed.entry("interrupted recovery").or_default() += counts.interrupted_recoveries;
    *found.witnessed.entry("reported corruption").or_default() += counts.corruptions_reported;
}

/// The distance between the seeds that are used. One of them takes as long as many runs of the simulator.
const SEED_STEP: usize = 50;
