//! Checks a counter: the bounds of each read and, if it must be linearizable, one order for all of them.
//!
//! Finding that order includes the subset sum problem. A search with all reads finds it for most valid histories, and
//! otherwise stalls near the first read that does not fit. Leaving out reads only adds orders, so a few reads around
//! that place can then refute the history, and explain the violation.

mod covers;
mod search;

use super::{Checker, Indexed, acknowledged_at, sums_before};
use crate::result::Halt;
use crate::{Anomaly, Limits};
use proofmark_base::shrink::{Attempt, Schedule, shrink};
use search::{Adds, Answered, Effort, Searched};
use std::cmp::Reverse;
use std::collections::BTreeSet;

impl Checker<'_> {
    pub(super) fn check_counter(&mut self, reads: &[Indexed<'_>], adds: &[Indexed<'_>]) -> Result<(), Halt> {
        let mut invoked = Vec::new();
        let mut answered = Vec::new();
        let mut unanswered = Vec::new();
        for &Indexed { index, operation: add } in adds {
            let amount = add.input().as_int().ok_or_else(|| self.refuse(index, "an add takes an integer"))?;
            invoked.push((add.invoked(), amount));
            match acknowledged_at(add) {
                Some(completed) => answered.push(Answered { index, invoked: add.invoked(), completed, number: amount }),
                None => unanswered.push((add.invoked(), amount)),
            }
        }
        let mut completed: Vec<_> = answered.iter().map(|add| (add.completed, add.number)).collect();
        completed.sort_unstable();
        let (possible, certain) = (sums_before(&invoked), sums_before(&completed));
        let mut results = Vec::new();
        for &Indexed { index, operation: read } in reads {
            self.poller.poll()?;
            let value = self.counter_value(index)?;
            let completed = acknowledged_at(read).unwrap_or(usize::MAX);
            let [low, high] = certain(read.invoked()).bounds(possible(completed));
            if !(low..=high).contains(&value.into()) {
                let output = read.output();
                self.report("counter-out-of-range", [index], |[read]| {
                    format!("The read at {read} returns {output}, but the adds allow only {low} to {high}.")
                });
            }
            results.push(Answered { index, invoked: read.invoked(), completed, number: value });
        }
        if self.options.linearizable && self.result.anomalies.is_empty() {
            match find_conflict(&Adds::new(answered, &unanswered), &results, self.limits) {
                Ok(None) => {}
                Ok(Some(conflict)) => self.report_conflict(conflict, adds),
                Err(reason) => self.result.undecided = Some(reason),
            }
        }
        Ok(())
    }

    /// Returns the result of a read. Many stores have no key for a counter before its first add, so `nil` is 0.
    pub(super) fn counter_value(&self, read: usize) -> Result<i64, Halt> {
        let output = self.history.operations()[read].output();
        if output.is_nil() {
            return Ok(0);
        }
        output.as_int().ok_or_else(|| self.refuse(read, "a read returns an integer, or `nil` for 0"))
    }

    /// Explains reads that fit no order of the adds.
    fn report_conflict(&mut self, mut reads: Vec<Answered>, adds: &[Indexed<'_>]) {
        reads.sort_by_key(|read| read.completed);
        let start = reads.iter().map(|read| read.invoked).min();
        let end = reads.last().map(|read| read.completed);
        let mut anomaly = Anomaly::new("not-linearizable");
        let omitted = reads.len().saturating_sub(super::SHOWN);
        for read in &reads[omitted..] {
            let text = format!("The read at {} returns {}.", self.history.label(read.index), read.number);
            anomaly = anomaly.sentence(text, &[read.index]);
        }
        let text = match (reads.len(), omitted) {
            (1, _) => "No subset of the adds that may precede it has this sum.".to_owned(),
            (_, 0) => "No order of the adds that agrees with real time gives all these results.".to_owned(),
            _ => format!("No order of the adds gives all these results and those of {omitted} earlier reads."),
        };
        anomaly = anomaly.sentence(text, &[]);
        let is_near = |add: &&Indexed<'_>| {
            Some(add.operation.invoked()) < end && acknowledged_at(add.operation).is_some_and(|at| Some(at) > start)
        };
        let near: Vec<_> = adds.iter().filter(is_near).collect();
        if (1..=super::SHOWN).contains(&near.len()) {
            let list = near.iter().map(|add| format!("{} at {}", add.operation.input(), self.history.label(add.index)));
            let list = list.collect::<Vec<_>>().join(", ");
            let text = format!("The acknowledged adds that overlap these reads are {list}.");
            anomaly = anomaly.sentence(text, &near.iter().map(|add| add.index).collect::<Vec<_>>());
        }
        self.result.anomalies.push(anomaly);
        self.extents.push(BTreeSet::new());
    }
}

/// Returns some reads that fit no order, or `None` if all fit one. The error is the reason why a limit ended this.
fn find_conflict(adds: &Adds, reads: &[Answered], limits: &Limits) -> Result<Option<Vec<Answered>>, String> {
    let mut effort = Effort::FIRST;
    loop {
        if matches!(adds.search(reads, effort.looking_ahead(), limits)?, Searched::Fits) {
            return Ok(None);
        }
        let (position, is_refuted) = match adds.search(reads, effort, limits)? {
            Searched::Fits => return Ok(None),
            Searched::Refuted(position) => (position, true),
            Searched::GaveUp(position) => (position, false),
        };
        let mut suspects: Vec<_> = reads.iter().copied().filter(|read| read.invoked < position).collect();
        suspects.sort_by_key(|read| Reverse(read.completed));
        let mut count = 0;
        while count < suspects.len() {
            count = (2 * count + 1).min(suspects.len());
            match are_in_conflict(adds, &suspects[..count], effort, limits) {
                Ok(false) => {}
                Ok(true) => return Ok(Some(minimise(adds, suspects[..count].to_vec(), effort, limits))),
                Err(_) if is_refuted => break,
                Err(reason) => return Err(reason),
            }
        }
        if is_refuted {
            return Ok(Some(suspects));
        }
        effort = effort.increased();
    }
}

/// Returns whether a search with this effort proves that the reads fit no order.
fn are_in_conflict(adds: &Adds, reads: &[Answered], effort: Effort, limits: &Limits) -> Result<bool, String> {
    Ok(match adds.search(reads, effort.relaxed(), limits)? {
        Searched::Refuted(_) => true,
        Searched::GaveUp(_) => false,
        Searched::Fits => matches!(adds.search(reads, effort, limits)?, Searched::Refuted(_)),
    })
}

/// Leaves out the reads that a conflict does not need, as far as the limits allow.
fn minimise(adds: &Adds, mut reads: Vec<Answered>, effort: Effort, limits: &Limits) -> Vec<Answered> {
    shrink(&mut reads, Schedule::FromHalves, |fewer| match are_in_conflict(adds, &fewer, effort, limits) {
        Ok(true) => Attempt::Fails(fewer),
        Ok(false) => Attempt::Passes,
        Err(_) => Attempt::Stop,
    });
    reads
}
