//! The view that a campaign or a command line has of a run in progress, and its ways to influence it.

use proofmark_history::Limits;

/// An observer of a run, which can end it early. `()` does neither.
pub trait Watch {
    /// Returns whether the run must end. It is called every few milliseconds.
    fn is_interrupted(&self) -> bool {
        false
    }

    /// Takes a text that says what the run is doing. It may quote logs.
    fn progress(&self, _text: &str) {}

    /// Takes the limits of the history's check, for example to stop it if memory runs short. It is called every few
    /// milliseconds during the check.
    fn checking(&self, _limits: &Limits) {}

    /// Notes that the cluster has started, and that the faults begin.
    fn faults_begin(&self) {}

    /// Returns whether the rest of the plan must be skipped. The run then recovers, and is judged as usual.
    fn must_end_faults(&self) -> bool {
        false
    }

    /// Returns whether a cluster that has missed the limit of this rule gets more time. The run polls it.
    fn ask_for_second_chance(&self, _rule: &'static str) -> SecondChance {
        SecondChance::Denied
    }

    /// Notes that the cluster no longer needs its second chance.
    fn note_late_recovery(&self) {}
}

/// The answer to a cluster that has missed the limit of `progress` or `recovery`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecondChance {
    /// The cluster gets no further time.
    Denied,
    /// The cluster stays up while the others end.
    Pending,
    /// The cluster is alone, and gets its whole time again.
    Granted,
}

impl Watch for () {}
