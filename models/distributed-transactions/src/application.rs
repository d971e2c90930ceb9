//! Reports to the application of the outcome of each transaction that it has begun.
//!
//! An application runs a transaction again that is reported as aborted, so one that has committed would be carried out
//! twice. Databases therefore distinguish a third outcome: `CockroachDB` reports an ambiguous commit by the SQLSTATE
//! 40003, *statement completion unknown*.

use super::{Bug, Guard, KINDS, Kind, MOST, State, Transactions};

/// The outcome of a transaction as the application is told it, once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Report {
    /// The transaction has committed.
    Committed,
    /// The transaction has aborted.
    Aborted,
    /// The outcome is unknown.
    Unknown,
}

/// The first report among the messages, behind those of the protocol.
pub(super) const FIRST_REPORT: usize = KINDS * MOST;

impl State {
    /// The report about a transaction, if there was one. It takes two places among the messages.
    pub fn report(&self, t: usize) -> Option<Report> {
        let place = FIRST_REPORT + 2 * t;
        match [place, place + 1].map(|bit| self.msgs.contains(bit)) {
            [false, false] => None,
            [true, false] => Some(Report::Committed),
            [false, true] => Some(Report::Aborted),
            [true, true] => Some(Report::Unknown),
        }
    }

    /// The state after a leader's report. The application hears the leader that began the transaction, in that reign,
    /// and only once.
    pub(super) fn reported(&self, r: usize, t: usize, report: Report) -> Self {
        let mut after = *self;
        if self.is_awaited(t, self.reign.get(r)) {
            let place = FIRST_REPORT + 2 * t;
            if report != Report::Aborted {
                after.msgs.insert(place);
            }
            if report != Report::Committed {
                after.msgs.insert(place + 1);
            }
        }
        after
    }

    /// Whether the application waits for the report of the leader of that reign.
    fn is_awaited(&self, t: usize, reign: u8) -> bool {
        reign > 0 && self.begun.get(t) == reign && self.report(t).is_none()
    }
}

impl Transactions {
    /// The application loses its connection to a leader, and learns that the outcomes that it awaits are unknown.
    pub(super) fn disconnected(&self, s: &State, r: usize) -> State {
        let report = match self.bug {
            Some(Bug::LostConnectionIsAbort) => Report::Aborted,
            _ => Report::Unknown,
        };
        (0..self.transactions).fold(*s, |s, t| s.reported(r, t, report))
    }

    /// The state after a leader's report of a commit.
    pub(super) fn commit_reported(&self, s: &State, r: usize, t: usize) -> State {
        if self.bug == Some(Bug::CommitUnreported) { *s } else { s.reported(r, t, Report::Committed) }
    }

    /// Whether the leader waits for the participant that was left the decision, to report it.
    pub(super) fn require_awaited(&self, s: &State, r: usize, t: usize) -> Result<(), Guard> {
        self.require(s.leads(r), Guard::Leads)?;
        self.require(s.is_awaited(t, s.reign.get(r)), Guard::Open)
    }

    /// Whether the participant that was left the decision has said that it committed.
    pub(super) fn has_committed_alone(s: &State, t: usize) -> bool {
        s.alone.get(t).is_some_and(|p| s.was_sent(t, Kind::Yes(p.into())))
    }
}
