//! The outcomes of past transactions.

use super::Record;
use crate::two_phase::TransactionId;

/// The known commits, whether or not they have ended.
///
/// Transactions have consecutive numbers, so the commits form ranges, and only an abort or a restart begins a new one.
/// A decided transaction outside the ranges has aborted if the history is complete there, and is unknown otherwise.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct History {
    /// Invariant: the ranges are in order, and neither overlap nor touch.
    commits: Vec<Range>,
    /// The ID from which `commits` lacks no commit, unless it lacks none at all.
    complete_from: Option<TransactionId>,
}

/// Transactions of one incarnation, from `start` up to but not including `end`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Range {
    start: TransactionId,
    end: TransactionId,
}

impl History {
    pub(super) fn of(records: &[Record]) -> Self {
        let mut history = Self::default();
        for record in records {
            match *record {
                Record::Committed { transaction, .. } => history.add_commit(transaction),
                Record::Commits { first, count } => history.add(Range::new(first, count)),
                Record::Incomplete { before } => drop(history.doubt_before(before)),
                Record::Started { .. } | Record::Ended { .. } => {}
            }
        }
        history
    }

    /// Returns the fewest records that have this history.
    pub(super) fn records(&self) -> impl Iterator<Item = Record> {
        let commits = self.commits.iter();
        let commits =
            commits.map(|&Range { start, end }| Record::Commits { first: start, count: end.number - start.number });
        commits.chain(self.complete_from.map(|before| Record::Incomplete { before }))
    }

    pub(super) fn has_commit(&self, transaction: TransactionId) -> bool {
        let index = self.commits.partition_point(|range| range.end <= transaction);
        self.commits.get(index).is_some_and(|range| range.start <= transaction)
    }

    /// Returns whether the history would have a commit of this transaction, if there were one.
    pub(super) fn is_complete_at(&self, transaction: TransactionId) -> bool {
        self.complete_from.is_none_or(|first| first <= transaction)
    }

    pub(super) fn add_commit(&mut self, transaction: TransactionId) {
        match self.commits.last_mut() {
            Some(last) if last.end == transaction => last.end.number += 1,
            _ => self.add(Range::new(transaction, 1)),
        }
    }

    /// Notes that the history may lack commits before an ID, and returns whether that is new.
    pub(super) fn doubt_before(&mut self, id: TransactionId) -> bool {
        let is_new = self.complete_from < Some(id);
        if is_new {
            self.complete_from = Some(id);
        }
        is_new
    }

    /// Drops all but the latest `kept` ranges, and returns the end of the last one that it has dropped.
    pub(super) fn drop_oldest(&mut self, kept: usize) -> Option<TransactionId> {
        let excess = self.commits.len().saturating_sub(kept);
        self.commits.drain(..excess).next_back().map(|range| range.end)
    }

    /// Adds a range, and merges it with those that it overlaps or touches.
    fn add(&mut self, mut new: Range) {
        let first = self.commits.partition_point(|range| range.end < new.start);
        let merged = first..self.commits.partition_point(|range| range.start <= new.end);
        for range in &self.commits[merged.clone()] {
            new = Range { start: new.start.min(range.start), end: new.end.max(range.end) };
        }
        self.commits.splice(merged, [new]);
    }
}

impl Range {
    fn new(start: TransactionId, count: u64) -> Self {
        Self { start, end: TransactionId { number: start.number.saturating_add(count), ..start } }
    }
}
