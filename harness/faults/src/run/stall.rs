//! Tells a stuck cluster from a slow one, when other clusters run beside it.
//!
//! Repeating the plan would seldom repeat a rare failure. So the same cluster stays up until the others have ended, and
//! then gets its whole time again.

use super::{Runner, Stop, tick};
use crate::campaign::SecondChance;
use crate::lock;
use crate::verdict::seconds;
use proofmark_scenario::run::{Failure, Rule};
use std::time::Instant;

impl Runner<'_> {
    /// Ends a run that has missed the limit of its recovery. A late recovery does not undo that failure.
    pub(super) fn confirm_stall(&mut self, failure: Failure) -> Stop {
        // A request that has never worked makes the run vacuous.
        if matches!(failure.rule, Rule::Recovery { has_worked: false }) {
            return Stop::Unrecovered(failure);
        }
        match self.take_second_chance() {
            Ok(Some(confirmed)) => {
                self.has_stalled_alone = true;
                Stop::Unrecovered(confirmed)
            }
            Err(Stop::Failed(error)) => Stop::Failed(error),
            Ok(None) | Err(_) => Stop::Unrecovered(failure),
        }
    }

    /// Returns the failure of the cluster while it was alone, if there is one.
    fn take_second_chance(&mut self) -> Result<Option<Failure>, Stop> {
        lock(self.clients).session.start_over();
        let mut last = Instant::now();
        loop {
            let chance = self.watch.ask_for_second_chance();
            if chance == SecondChance::Denied {
                return Ok(None);
            }
            self.supervise()?;

            let time = tick(&mut last);
            let mut clients = lock(self.clients);
            if chance == SecondChance::Granted {
                clients.session.pass(time);
            }
            match clients.session.next_phase() {
                Ok(None) => {}
                Ok(Some(_)) => {
                    self.notes.push(format!("The system recovered late, at {}.", seconds(self.site.started.elapsed())));
                    return Ok(None);
                }
                Err(failure) => {
                    let limit = self.test.recovery;
                    let note = format!("After the other clusters had ended, this one was stuck for another {limit:?}.");
                    self.notes.push(note);
                    return Ok(Some(failure));
                }
            }
        }
    }
}
