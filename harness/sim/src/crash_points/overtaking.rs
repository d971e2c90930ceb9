//! Lets the other threads overtake one that is changing or syncing a file.
//!
//! Each chance gets a run of its own, as with a bound of one preemption (Musuvathi and Qadeer, PLDI 2007). Code whose
//! other threads wait for the one that writes has no such chance, and costs nothing here.

use super::failure::Next;
use super::host::{Recording, Trial};
use super::passes::Target;
use super::recorder::{Chance, FIRST_ACTION, Place};
use super::search::{Search, Stop};
use super::states::Effort;
use crate::kernel::fs::call::Delay;
use crate::util::hash;
use proofmark_scenario::FaultKind;

impl Search<'_> {
    /// Repeats a run of the tour until shortly after one of its chances, takes that, and crashes at each later point.
    pub(super) fn overtake(&self, run: &Recording, index: usize, prefixes: &[u64]) -> Result<(), Stop> {
        let chance = &run.log.chances[index];
        let last_stage = (chance.stage + LATER_STAGES).min(prefixes.len() - 1);
        let key = hash(("overtaking", prefixes[last_stage], index));
        if self.has_passed(key) {
            return Ok(());
        }

        let mut trial = run.trial.clone();
        trial.incarnation.actions = run.actions_until(last_stage);
        self.take_chance(trial, index, chance, key)
    }

    /// Repeats a recovery for each of its chances before the first action, and lets further steps follow. A thread that
    /// cleans up after a restart has no work in a run of the tour.
    pub(super) fn overtake_recovery(&self, recovery: &Recording) -> Result<(), Stop> {
        let chances = recovery.log.chances.iter().take_while(|chance| chance.stage < FIRST_ACTION);
        for (index, chance) in chances.enumerate() {
            let mut trial = recovery.trial.clone();
            trial.incarnation.keeps_working = true;
            let key = hash(("overtaking in a recovery", trial.incarnation.seed, index));
            self.take_chance(trial, index, chance, key)?;
        }
        Ok(())
    }

    /// Runs a trial in which a thread is overtaken at the chance with this index, and crashes at each later point.
    fn take_chance(&self, mut trial: Trial, index: usize, chance: &Chance, key: u64) -> Result<(), Stop> {
        if chance.delay == Delay::Slow && !self.options.faults.includes(FaultKind::SlowDisk) {
            return Ok(());
        }
        trial.options.overtaking = Some(index);
        let overtaken = match self.record(&trial) {
            Err(stop) if self.skips_as_known(key, &stop) => return Ok(()),
            result => result?,
        };

        for (point, moment) in overtaken.log.points.iter().enumerate().skip(chance.points) {
            let effort = match moment.place {
                Place::BeforeReturn => continue,
                Place::BeforeChange => Effort::NONE,
                Place::BeforeSync | Place::Idle => Effort { limit: 0, has_single_losses: true, sample: 1 },
            };
            self.try_point(&overtaken, point, effort, Next::Compare)?;
        }
        self.note_passed(key, |tally| tally.coverage.overtaken_calls += usize::from(overtaken.overtaking().is_some()));
        Ok(())
    }
}

/// Returns the chances of a run whose overtaking lasts until a stage, or begins later.
pub(super) fn targets(run: &Recording, first_stage: usize) -> Vec<Target> {
    let chances = &run.log.chances;
    let is_late = |&chance: &usize| chances[chance].stage + LATER_STAGES >= first_stage;
    (0..chances.len()).filter(is_late).map(Target::Chance).collect()
}

/// Two actions with their comparisons: one overtakes the thread, and one follows after that has caught up.
const LATER_STAGES: usize = 4;
