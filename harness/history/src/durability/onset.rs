//! Finds the first read that shows a loss. A final read proves the loss, but its cause precedes that first read.
//!
//! The search never decides a verdict. It takes about linear time in the size of the reads of an object. At a
//! limit it finds nothing, so that the explanation cites only the final read.

use super::{Balance, Objects, Update, number, replaced_from, seen_by};
use crate::invariants::sums_before;
use crate::limits::Poller;
use crate::{Limits, Operation, Outcome, Value};
use foldhash::fast::FixedState;
use std::collections::{BTreeSet, HashMap};

/// The successful reads of a history.
pub(crate) struct Reads<'a> {
    objects: Objects,
    operations: &'a [Operation],
    /// The reads of each object, in the order of their invocations.
    by_object: HashMap<[Value; 2], Vec<Read<'a>>, FixedState>,
    poller: Poller,
}

/// The value that an operation has read from one object.
pub(crate) struct Read<'a> {
    pub(crate) index: usize,
    operation: &'a Operation,
    pub(super) value: Value,
}

/// The earliest read from which on one of several lost updates is lacking.
pub(crate) struct Onset<'a> {
    pub(crate) read: &'a Read<'a>,
    /// The position of that update among the lost ones.
    pub(crate) lost: usize,
}

impl<'a> Reads<'a> {
    pub(crate) fn of(objects: Objects, operations: &'a [Operation], limits: &Limits) -> Self {
        let poller = limits.poller();
        let mut by_object = HashMap::<_, Vec<_>, _>::default();
        for (index, operation) in operations.iter().enumerate().filter(|(_, it)| it.outcome() == Outcome::Ok) {
            for (object, value) in seen_by(objects, operation) {
                if poller.poll().is_err() {
                    return Self { objects, operations, by_object: HashMap::default(), poller };
                }
                by_object.entry([operation.key().clone(), object]).or_default().push(Read { index, operation, value });
            }
        }
        Self { objects, operations, by_object, poller }
    }

    /// Searches the reads of a set or a list before `proof`, which lacks some elements. Each of these comes with the
    /// position from which it is known to have been added.
    pub(crate) fn first_without_element(
        &self,
        proof: usize,
        object: &Value,
        lost: &[(&Value, usize)],
    ) -> Option<Onset<'_>> {
        let onsets = self.series(proof, object).filter_map(|reads| {
            // For each element, the number of reads up to the last that has it.
            let mut seen: HashMap<&Value, usize, FixedState> = lost.iter().map(|&(element, _)| (element, 0)).collect();
            for (before, read) in reads.iter().enumerate() {
                for item in read.value.items().into_iter().flatten() {
                    self.poller.poll().ok()?;
                    if let Some(seen) = seen.get_mut(&item) {
                        *seen = before + 1;
                    }
                }
            }
            earliest(lost.iter().map(|&(element, known)| first_after(&reads[seen[element]..], known)))
        });
        onsets.min_by_key(|onset| onset.read.index)
    }

    /// Searches the reads of a register before `proof`, which lacks some of its `writes`.
    pub(super) fn first_without_write(
        &self,
        proof: usize,
        object: &Value,
        initial: &Value,
        writes: &[Update],
        lost: &[&Update],
    ) -> Option<Onset<'_>> {
        let by_value: HashMap<&Value, &Update, FixedState> = writes.iter().rev().map(|it| (&it.value, it)).collect();
        let onsets = self.series(proof, object).filter_map(|reads| {
            // For each read, the position from which any write replaces its value and those of all later reads.
            let mut replaced = vec![0; reads.len() + 1];
            for (at, read) in reads.iter().enumerate().rev() {
                let own = replaced_from(&read.value, initial, by_value.get(&read.value).copied());
                replaced[at] = replaced[at + 1].max(own.unwrap_or(usize::MAX));
            }
            earliest(lost.iter().map(|write| {
                let seen = replaced.partition_point(|&position| position > write.invoked);
                first_after(&reads[seen..], write.acknowledged?)
            }))
        });
        onsets.min_by_key(|onset| onset.read.index)
    }

    /// Searches the reads of an account before `proof`, which finds the balance `last`.
    ///
    /// Concurrent transfers can hide an error. So the search passes over a balance that is allowed, unless that
    /// balance rules out the error of the next wrong one.
    pub(super) fn first_wrong_balance(
        &self,
        proof: usize,
        account: &Value,
        transfers: &[Update],
        last: Balance,
    ) -> Option<(usize, Balance)> {
        let amount = |transfer: &Update| transfer.value.as_int().unwrap_or(0);
        let invoked: Vec<_> = transfers.iter().map(|it| (it.invoked, amount(it))).collect();
        let mut completed: Vec<_> = transfers.iter().filter_map(|it| Some((it.acknowledged?, amount(it)))).collect();
        completed.sort_unstable();
        let (possible, certain) = (sums_before(&invoked), sums_before(&completed));
        let onsets = self.series(proof, account).filter_map(|reads| {
            let mut first = None;
            for read in reads.iter().rev() {
                let possible = possible(read.operation.completed().unwrap_or(usize::MAX));
                let allowed = certain(read.operation.invoked()).bounds(possible).map(|sum| last.initial + sum);
                let balance = Balance { found: number(&read.value), allowed, ..last };
                if balance.is_wrong() {
                    first = Some((read.index, balance));
                } else if !balance.can_have_error_of(first.map_or(last, |(_, next)| next)) {
                    break;
                }
            }
            first
        });
        onsets.min_by_key(|&(index, _)| index)
    }

    /// Returns the reads of an object before `proof`. If the final reads disagree, some replicas may have kept the
    /// update to the end, so this also returns a second series with only the reads of the process of `proof`.
    fn series(&self, proof: usize, object: &Value) -> impl Iterator<Item = Vec<&Read<'a>>> {
        let operation = &self.operations[proof];
        let all = self.by_object.get(&[operation.key().clone(), object.clone()]).map_or(&[][..], |it| it);
        let finals: Vec<_> = all.iter().filter(|read| read.operation.is_final()).map(|read| &read.value).collect();
        let elements = |set: &Value| {
            let mut elements = BTreeSet::new();
            for element in set.items().into_iter().flatten() {
                self.poller.poll().ok()?;
                elements.insert(element);
            }
            Some(elements)
        };
        let differ = |pair: &[&Value]| match self.objects {
            Objects::Sets => elements(pair[0]) != elements(pair[1]),
            _ => pair[0] != pair[1],
        };
        let earlier = || all.iter().take_while(|read| read.index < proof);
        let is_own = |read: &&Read<'_>| read.operation.process() == operation.process();
        let own = finals.windows(2).any(differ).then(|| earlier().filter(is_own).collect());
        [Some(earlier().collect()), own].into_iter().flatten().take_while(|_| self.poller.poll().is_ok())
    }
}

/// Returns the first of some reads that was invoked after a position.
fn first_after<'a>(reads: &[&'a Read<'a>], position: usize) -> Option<&'a Read<'a>> {
    reads.get(reads.partition_point(|read| read.operation.invoked() <= position)).copied()
}

/// Takes the first read of each lost update, if it has one, and returns the earliest.
fn earliest<'a>(reads: impl Iterator<Item = Option<&'a Read<'a>>>) -> Option<Onset<'a>> {
    reads.enumerate().filter_map(|(lost, read)| Some(Onset { read: read?, lost })).min_by_key(|it| it.read.index)
}
