//! The packing of phases, messages, reports and log entries into bits.

use super::{Entry, Kind, MOST, Phase, Report, State};
use proofmark_model_parts::small;
use proofmark_model_problems::replicated_log::Prefix;

impl State {
    pub(super) fn phase(&self, t: usize, p: usize) -> Phase {
        self.phases.get(index(t, p))
    }

    #[must_use]
    pub(super) fn with_phase(&self, t: usize, p: usize, phase: Phase) -> Self {
        State { phases: self.phases.with(index(t, p), phase), ..*self }
    }

    /// Returns how often the participant has applied the transaction's writes. The count stops at 2.
    pub(super) fn times_applied(&self, t: usize, p: usize) -> u8 {
        self.carried_out.get(index(t, p))
    }

    #[must_use]
    pub(super) fn with_writes_applied(&self, t: usize, p: usize) -> Self {
        let times = (self.times_applied(t, p) + 1).min(2);
        State { carried_out: self.carried_out.with(index(t, p), times), ..*self }
    }

    pub(super) fn was_sent(&self, t: usize, kind: Kind) -> bool {
        self.msgs.contains(kind.of(t))
    }

    /// Returns the state in which the message has been sent.
    #[must_use]
    pub(super) fn send(&self, t: usize, kind: Kind) -> Self {
        State { msgs: self.msgs.with(kind.of(t)), ..*self }
    }

    /// Returns the report about a transaction, if the application has got one.
    pub fn report(&self, t: usize) -> Option<Report> {
        match report_bits(t).map(|bit| self.msgs.contains(bit)) {
            [false, false] => None,
            [true, false] => Some(Report::Committed),
            [false, true] => Some(Report::Aborted),
            [true, true] => Some(Report::Unknown),
        }
    }

    /// Returns the state with a report about a transaction that has none yet.
    #[must_use]
    pub(super) fn with_report(&self, t: usize, report: Report) -> Self {
        let [committed, aborted] = report_bits(t);
        let msgs = match report {
            Report::Committed => self.msgs.with(committed),
            Report::Aborted => self.msgs.with(aborted),
            Report::Unknown => self.msgs.with(committed).with(aborted),
        };
        State { msgs, ..*self }
    }
}

impl Entry {
    /// Returns the value that stands for the entry in the log.
    pub const fn value(self) -> u8 {
        (match self {
            Entry::Commit(t) => t,
            Entry::End(t) => MOST + t,
            Entry::Lead(r) => 2 * MOST + r,
        }) as u8
    }

    /// Returns the entry for which a value of the log stands.
    pub const fn of(value: u8) -> Self {
        let number = value as usize % MOST;
        match value as usize / MOST {
            0 => Entry::Commit(number),
            1 => Entry::End(number),
            _ => Entry::Lead(number),
        }
    }
}

impl Kind {
    /// Returns the number of the message of this kind about a transaction.
    pub const fn of(self, t: usize) -> usize {
        let offset = match self {
            Kind::Prepare => 0,
            Kind::OnePhase => 1,
            Kind::Commit => 2,
            Kind::Abort => 3,
            Kind::Yes(p) => 4 + p,
            Kind::No(p) => 4 + MOST + p,
            Kind::Read(p) => 4 + 2 * MOST + p,
            Kind::Acknowledged(p) => 4 + 3 * MOST + p,
            Kind::Inquiry(p) => 4 + 4 * MOST + p,
        };
        MESSAGES_PER_TRANSACTION * t + offset
    }

    /// Returns the transaction and the kind of the message with this number. This is the inverse of [`Kind::of`].
    pub const fn told(message: usize) -> (usize, Self) {
        let t = message / MESSAGES_PER_TRANSACTION;
        let offset = message % MESSAGES_PER_TRANSACTION;
        let Some(reply) = offset.checked_sub(4) else {
            return (t, [Kind::Prepare, Kind::OnePhase, Kind::Commit, Kind::Abort][offset]);
        };

        let p = reply % MOST;
        (t, [Kind::Yes(p), Kind::No(p), Kind::Read(p), Kind::Acknowledged(p), Kind::Inquiry(p)][reply / MOST])
    }
}

small!(Phase, 4 bits: 0 => Working, 1 => Prepared, 2 => ReadOnly, 3 => Committed, _ => Aborted);

/// Returns whether the log contains the entry.
pub(super) fn has(log: Prefix, entry: Entry) -> bool {
    log.iter().any(|value| value == entry.value())
}

/// Returns the index of a transaction and a participant in a map.
const fn index(t: usize, p: usize) -> usize {
    t * MOST + p
}

/// Returns the two bits of `State::msgs` that hold the report about a transaction.
const fn report_bits(t: usize) -> [usize; 2] {
    [FIRST_REPORT + 2 * t, FIRST_REPORT + 2 * t + 1]
}

/// Number of different log entries.
pub(super) const ENTRIES: u8 = 3 * MOST as u8;

const MESSAGES_PER_TRANSACTION: usize = 4 + 5 * MOST;

/// The first bit of the reports in `State::msgs`. They follow the messages of the protocol.
pub(super) const FIRST_REPORT: usize = MESSAGES_PER_TRANSACTION * MOST;
