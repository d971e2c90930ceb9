//! Reports to the application of the outcome of each transaction that it has begun.
//!
//! An application retries a transaction that is reported as aborted, so a wrong report of an abort would apply its
//! writes twice. Databases therefore distinguish a third outcome: `CockroachDB` reports an ambiguous commit by the
//! SQLSTATE 40003, *statement completion unknown*.

use super::{Bug, State, Transactions};
use proofmark_model_parts::mutate;

/// The outcome of a transaction that is reported to the application. There is at most one report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Report {
    /// The transaction has committed.
    Committed,
    /// The transaction has aborted.
    Aborted,
    /// The outcome is unknown.
    Unknown,
}

impl State {
    /// Returns the state after a leader's report, which has no effect unless the application awaits it.
    #[must_use]
    pub(super) fn reported(&self, r: usize, t: usize, report: Report) -> Self {
        if self.awaits_report(r, t) { self.with_report(t, report) } else { *self }
    }

    /// Returns whether the application awaits a report from this replica. It is connected only to the leader that began
    /// the transaction, and only for that reign.
    pub(super) fn awaits_report(&self, r: usize, t: usize) -> bool {
        self.leads(r) && self.begun.get(t) == self.reign.get(r) && self.report(t).is_none()
    }
}

impl Transactions {
    /// Closes the application's connection to a leader. The outcomes that it still awaits are then unknown.
    pub(super) fn disconnect(&self, s: &State, r: usize) -> State {
        let mut report = Report::Unknown;
        mutate!(self, LostConnectionIsAbort => report = Report::Aborted);

        (0..self.transactions).fold(*s, |s, t| s.reported(r, t, report))
    }

    /// Reports a commit that is in the leader's log.
    pub(super) fn report_commit(&self, s: &State, r: usize, t: usize) -> State {
        mutate!(self, CommitUnreported => return *s);
        s.reported(r, t, Report::Committed)
    }
}
