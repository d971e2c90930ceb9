//! Finds the promises of a simulation that its runs have not checked.

use super::plans::{CRASH, CRASH_IN_CALL};
use proofmark_base::gaps::Gap;
use std::collections::BTreeSet;

proofmark_base::gap_kinds! {
    NO_POWER_LOSS = "no-power-loss", Incomplete,
        "Call `synced(path)` after each sync of a file or directory. Or discard the unsynced writes in \
         `Store::crash`, and set `Store::LOSES_UNSYNCED_WRITES`. See docs/how-to/raft-libraries.md.";

    INEFFECTIVE_FAULT = "ineffective-fault", Vacuous,
        "Let the faults last longer, or exclude this one with `without`.";
    MOSTLY_VACUOUS = "mostly-vacuous", Vacuous,
        "Let the faults last longer, and check that the `Config` lets a cluster elect a leader in that time.";
    VACUOUS_PIN = "vacuous-pin", Vacuous,
        "The plan no longer meets a call of the storage. Plant its bug again and save a new plan, or remove it.";
}

/// The parts of a test that one run has reached.
#[derive(Clone, Debug, Default)]
pub struct Coverage {
    /// The names of the faults that had an effect.
    pub effects: BTreeSet<&'static str>,
    /// Whether a client was answered before the faults ended.
    pub has_answered: bool,
    /// Whether a crash can lose the unsynced writes of the storage.
    pub can_lose_unsynced: bool,
    /// Whether a crash has rebuilt a node's directory from its synced parts.
    pub has_rebuilt_directory: bool,
}

/// The coverage of all runs of a test.
#[derive(Default)]
pub(super) struct Tally {
    has_crashed: bool,
    can_lose_unsynced: bool,
    /// The faults that had an effect in the run of a seed.
    effects: BTreeSet<&'static str>,
    /// Number of runs of seeds.
    searched: u64,
    /// Number of those in which a client was answered before the faults ended.
    tested: u64,
    /// The seeds of the saved plans that should have interrupted a call, but have not.
    pub(super) vacuous_pins: BTreeSet<u64>,
}

impl Tally {
    /// Adds the run of a saved plan.
    pub(super) fn add_plan(&mut self, run: &Coverage) {
        self.has_crashed |= run.effects.contains(CRASH) || run.effects.contains(CRASH_IN_CALL);
        self.can_lose_unsynced |= run.can_lose_unsynced;
    }

    /// Adds the run of a seed.
    pub(super) fn add_seed(&mut self, run: &Coverage) {
        self.add_plan(run);
        self.effects.extend(&run.effects);
        self.searched += 1;
        self.tested += u64::from(run.has_answered);
    }

    /// Returns the gaps that further seeds cannot close.
    pub(super) fn gaps_of_runs(&self) -> Vec<Gap> {
        let mut gaps = Vec::new();
        if self.has_crashed && !self.can_lose_unsynced {
            gaps.push(NO_POWER_LOSS.gap("each crash kept the unsynced writes, so a missing sync would go unnoticed"));
        }
        for seed in &self.vacuous_pins {
            let reason = format!("the saved plan of seed {seed} interrupted no call");
            gaps.push(VACUOUS_PIN.gap_of(&seed.to_string(), reason));
        }
        gaps
    }

    /// Returns the gaps of a search that has asked for so many seeds, with these faults.
    pub(super) fn gaps_of_search(&self, seeds: u64, faults: &[&str]) -> Vec<Gap> {
        let Self { searched, tested, .. } = self;
        let idle = faults.iter().filter(|name| !self.effects.contains(*name));
        let gap_of = |name: &&str| INEFFECTIVE_FAULT.gap_of(name, format!("no `{name}` had an effect"));
        let mut gaps: Vec<_> = idle.map(gap_of).collect();
        if *tested < seeds.div_ceil(2) {
            let reason = format!("only {tested} of {searched} runs answered a client before the faults ended");
            gaps.push(MOSTLY_VACUOUS.gap(reason));
        }
        gaps
    }
}
