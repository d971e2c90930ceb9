//! The faults that the code was tested with.

use proofmark_check::text::plural;
use std::fmt::{self, Display};

/// The faults that the code was tested with. Equal states of the disk count once, if the model allows the same for them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Coverage {
    /// The coverage of the model by the runs without faults.
    pub tour: proofmark_engine::driver::Coverage,
    /// Number of crash points in those runs.
    pub points: usize,
    /// Number of those points that had too many states to try them all.
    pub sampled_points: usize,
    /// Number of states from which the code has recovered after a crash at one of the points.
    pub states: usize,
    /// Number of states from which it has recovered after a second crash, in the steps that followed its recovery.
    pub later_crash_states: usize,
    /// Number of states from which it has recovered after a second crash, in its recovery.
    pub second_crash_states: usize,
    /// Number of runs in which a thread was overtaken at a change or a sync.
    pub overtaken_calls: usize,
    /// Number of runs in which one call has failed.
    pub failed_calls: usize,
    /// Number of states from which the code has recovered after those.
    pub failed_call_states: usize,
    /// Number of pauses of the caller in which the code has changed its files.
    pub pauses: usize,
    /// Sentences about the limits of the search, and about the failures and gaps that the test accepts.
    pub reservations: Vec<String>,
}

impl Display for Coverage {
    /// Writes the first crashes on one line, and an indented line for each other count and each reservation.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let states = |number| plural(number, "state", "states");
        write!(
            f,
            "it recovered from {} at {}",
            states(self.states),
            plural(self.points, "crash point", "crash points")
        )?;
        for (number, place) in [(self.later_crash_states, "a further step"), (self.second_crash_states, "the recovery")]
        {
            if number > 0 {
                write!(f, "\n  and from a sample of {} after a second crash, in {place}", states(number))?;
            }
        }
        if self.overtaken_calls > 0 {
            write!(
                f,
                "\n  and after a thread was overtaken at each of {}",
                plural(self.overtaken_calls, "call", "calls")
            )?;
        }
        if self.failed_calls > 0 {
            let calls = plural(self.failed_calls, "failed call", "failed calls");
            write!(f, "\n  and from {} after {calls}", states(self.failed_call_states))?;
        }
        if self.pauses > 0 {
            write!(f, "\n  and in {} in which a timer changed files", plural(self.pauses, "pause", "pauses"))?;
        }

        for reservation in &self.reservations {
            write!(f, "\n  {reservation}")?;
        }
        Ok(())
    }
}
