//! Tells a stuck cluster from a slow one, when other clusters run beside it.
//!
//! Repeating the plan would seldom repeat a rare failure. So the same cluster stays up until the others have ended, and
//! then gets its whole time again.

use super::{Runner, SecondChance, Stop, Stopwatch};
use crate::record::seconds;
use proofmark_base::lock;
use proofmark_scenario::run::{Failure, Phase};
use std::time::Duration;

impl Runner<'_> {
    /// Ends a run that has missed the limit of its recovery. A late recovery does not undo that failure.
    pub(super) fn confirm_stall(&mut self, failure: Failure) -> Stop {
        // A request that has never worked makes the run vacuous.
        if failure.rule.has_never_worked() {
            return Stop::Unrecovered(failure);
        }
        match self.take_second_chance() {
            Err(stop @ (Stop::Unrecovered(_) | Stop::Starved(_) | Stop::Failed(_))) => return stop,
            Err(Stop::Truncated(sentence)) => self.notes.push(sentence),
            // The record has any death or interruption.
            Ok(()) | Err(_) => {}
        }
        Stop::Unrecovered(failure)
    }

    fn take_second_chance(&mut self) -> Result<(), Stop> {
        let mut is_alone = false;
        // The other clusters may keep the machine busy for any time.
        let mut stopwatch = Stopwatch::start(Duration::MAX, &self.load.delays);
        loop {
            match self.watch.ask_for_second_chance("recovery") {
                SecondChance::Denied => return Ok(()),
                SecondChance::Granted if !is_alone => {
                    is_alone = true;
                    stopwatch = Stopwatch::start(self.test.recovery, &self.load.delays);
                    lock(self.clients).session.start_over();
                }
                SecondChance::Granted | SecondChance::Pending => {}
            }
            self.supervise()?;

            self.pass_time(&mut stopwatch)?;
            let begun = lock(self.clients).session.next_phase();
            match begun {
                Ok(None) => {}
                Ok(Some(phase)) => return self.conclude_late(phase),
                Err(failure) if is_alone => {
                    self.note_stall_alone(self.test.recovery);
                    return Err(Stop::Unrecovered(failure));
                }
                Err(_) => lock(self.clients).session.start_over(),
            }
        }
    }

    /// Makes the final reads after a late recovery, since the system may have lost data too.
    fn conclude_late(&mut self, begun: Phase) -> Result<(), Stop> {
        self.note_late_recovery();
        if begun == Phase::Over { Ok(()) } else { self.conclude() }
    }

    /// Leaves the faults in place under which the cluster has broken the rule of progress, for its second chance.
    pub(super) fn confirm_lack_of_progress(&mut self, limit: Duration) -> Result<(), Stop> {
        let (watch, clients) = (self.watch, self.clients);
        let updates = lock(clients).updates;
        let has_served = || lock(clients).updates > updates;
        let chance = || watch.ask_for_second_chance("progress");

        self.wait(Duration::MAX, |_| has_served() || chance() != SecondChance::Pending)?;
        if chance() == SecondChance::Denied {
            return Ok(());
        }
        if self.wait(limit, |_| has_served())? {
            self.note_late_recovery();
        } else {
            self.note_stall_alone(limit);
        }
        Ok(())
    }

    fn note_late_recovery(&mut self) {
        self.watch.note_late_recovery();
        self.notes.push(format!("The system recovered late, at {}.", seconds(self.site.started.elapsed())));
    }

    fn note_stall_alone(&mut self, limit: Duration) {
        self.has_stalled_alone = true;
        self.notes.push(format!("After the other clusters had ended, this one was stuck for another {limit:?}."));
    }
}
