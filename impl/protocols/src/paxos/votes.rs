//! Votes by slot. They share their values with the records and messages that carry them, so a batch is never copied.

use super::{Ballot, Value};
use crate::replicated::Suffix;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

/// The values of consecutive slots. Make them with `[value].into()`, `vec.into()` or `collect()`.
pub type Values<C> = Arc<[Value<C>]>;

/// The votes for the slots after one. Comparisons and hashes ignore the batches in which they came.
#[derive(Clone)]
pub(super) struct Votes<C> {
    start: u64,
    /// Invariant: the first begins after `start`, each other one where the one before it ends, and none is empty.
    runs: Suffix<Run<C>>,
}

/// The slots of a batch that are neither replaced nor trimmed.
#[derive(Clone)]
struct Run<C> {
    after: u64,
    last: u64,
    ballot: Ballot,
    /// The slot before the first of `values`.
    base: u64,
    values: Values<C>,
}

impl<C> Votes<C> {
    pub(super) fn new() -> Self {
        Self { start: 0, runs: Suffix::new() }
    }

    pub(super) fn start(&self) -> u64 {
        self.start
    }

    #[inline]
    pub(super) fn last(&self) -> u64 {
        self.runs.last().map_or(self.start, |run| run.last)
    }

    /// Returns the ballot of the vote for a slot, which must have one.
    pub(super) fn ballot(&self, slot: u64) -> Ballot {
        self.runs[self.position(slot - 1)].ballot
    }

    /// Returns the votes after a slot and up to another, in groups of one ballot.
    #[inline]
    pub(super) fn slices(&self, after: u64, last: u64) -> impl Iterator<Item = (Ballot, &[Value<C>])> {
        self.runs[self.position(after)..].iter().map_while(move |run| {
            let (after, last) = (after.max(run.after), last.min(run.last));
            (after < last).then(|| (run.ballot, &run.values[(after - run.base) as usize..(last - run.base) as usize]))
        })
    }

    /// Returns each vote after a slot.
    #[inline]
    pub(super) fn after(&self, slot: u64) -> impl Iterator<Item = (Ballot, &Value<C>)> {
        self.slices(slot, u64::MAX).flat_map(|(ballot, values)| values.iter().map(move |value| (ballot, value)))
    }

    /// Returns the index of the first run that ends after a slot. Nearly all calls are about the last few runs.
    #[inline]
    fn position(&self, slot: u64) -> usize {
        match self.runs.iter().rev().take(4).position(|run| run.last <= slot) {
            Some(later) => self.runs.len() - later,
            None => self.runs.partition_point(|run| run.last <= slot),
        }
    }
}

impl<C: Clone> Votes<C> {
    /// Returns the values after a slot and up to another.
    #[inline]
    pub(super) fn values(&self, after: u64, last: u64) -> Values<C> {
        if after == last {
            return Values::default();
        }
        match &self.runs[self.position(after)] {
            run if (run.after, run.last, run.values.len() as u64) == (after, last, last - after) => run.values.clone(),
            _ => self.slices(after, last).flat_map(|(_, values)| values).cloned().collect(),
        }
    }

    /// Sets the votes for the slots after one. A gap before them gets no-ops of [`Ballot::NONE`].
    #[inline]
    pub(super) fn set(&mut self, ballot: Ballot, after: u64, values: Values<C>) {
        let end = self.last();
        if after > end {
            self.push(Run::new(Ballot::NONE, end, (end..after).map(|_| Value::NoOp).collect()));
        }
        if values.is_empty() {
            return;
        }
        let run = Run::new(ballot, after, values);
        if after >= end {
            return self.push(run);
        }
        let replaced = self.split(after)..self.split(run.last);
        self.runs.splice(replaced, run);
    }

    #[inline]
    fn push(&mut self, run: Run<C>) {
        self.runs.grow(1, |run| run.values = Values::default()).push(run);
    }

    /// Removes the votes up to a slot.
    pub(super) fn trim(&mut self, slot: u64)
    where
        C: Send + Sync + 'static,
    {
        self.runs.remove_first(self.position(slot));
        // A split would move all later runs.
        if let Some(first) = self.runs.first_mut() {
            first.after = first.after.max(slot);
        }
        self.start = slot;
    }

    pub(super) fn free_trimmed(&mut self) {
        self.runs.free_removed();
    }

    /// Removes the votes after a slot.
    pub(super) fn truncate(&mut self, slot: u64) {
        let count = self.split(slot);
        self.runs.truncate(count);
    }

    /// Ends a run at a slot, and returns the number of runs up to it.
    fn split(&mut self, slot: u64) -> usize {
        let position = self.position(slot);
        let Some(run) = self.runs.get_mut(position).filter(|run| run.after < slot) else { return position };
        let rest = Run { after: slot, ..run.clone() };
        run.last = slot;
        self.runs.splice(position + 1..position + 1, rest);
        position + 1
    }
}

impl<C> Run<C> {
    fn new(ballot: Ballot, after: u64, values: Values<C>) -> Self {
        Self { after, last: after + values.len() as u64, ballot, base: after, values }
    }
}

impl<C: PartialEq> PartialEq for Votes<C> {
    fn eq(&self, other: &Self) -> bool {
        self.start == other.start && self.after(0).eq(other.after(0))
    }
}

impl<C: Eq> Eq for Votes<C> {}

impl<C: Hash> Hash for Votes<C> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.last().hash(state);
        self.after(0).for_each(|vote| vote.hash(state));
    }
}

impl<C: fmt::Debug> fmt::Debug for Votes<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.after(0)).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proofmark_core::NodeId;
    use std::hash::{BuildHasher, RandomState};

    #[test]
    fn any_three_batches_and_a_trim_give_the_votes_of_a_plain_list() {
        let hasher = RandomState::new();
        // Each batch has one of 5 places and one of 4 lengths.
        for case in 0..20_u64.pow(3) * 5 {
            let (mut votes, mut plain) = (Votes::new(), Vec::new());
            for (round, batch) in (1..).zip([case, case / 20, case / 400]) {
                let (ballot, slots) = (Ballot::new(round, NodeId(0)), batch % 5..batch % 5 + batch % 4);
                votes.set(ballot, slots.start, slots.clone().map(|slot| Value::Command((round, slot))).collect());
                plain.resize(plain.len().max(slots.end as usize), (Ballot::NONE, Value::NoOp));
                slots.for_each(|slot| plain[slot as usize] = (ballot, Value::Command((round, slot))));
            }
            let (start, end, mut single) = (case / 8_000, plain.len() as u64, Votes::new());
            votes.trim(start);
            single.trim(start);
            for after in start..end {
                let (ballot, value) = plain[after as usize].clone();
                single.set(ballot, after, [value].into());
                for last in after..=end {
                    let expected = plain[after as usize..last as usize].iter().map(|(_, value)| value);
                    assert!(votes.values(after, last).iter().eq(expected), "case {case}");
                }
            }
            assert_eq!((&votes, hasher.hash_one(&votes)), (&single, hasher.hash_one(&single)));
        }
    }
}
