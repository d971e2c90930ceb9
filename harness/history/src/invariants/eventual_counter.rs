//! Checks the eventually consistent counters of Maelstrom, in which only the final reads must be right.

use super::{Checker, Indexed, SHOWN, acknowledged_at, is_final};
use crate::limits::{LimitReached, Poller};
use crate::result::Halt;
use crate::{Operation, Outcome};
use std::collections::BTreeMap;

/// The adds that a read may have seen.
#[derive(Default, PartialEq, Eq)]
struct Adds {
    /// The sum of those that were acknowledged before it.
    certain: i128,
    /// For each amount, the number of unanswered or concurrent adds.
    optional: BTreeMap<i64, i128>,
}

/// A pass over the adds of a counter, for its final reads in the order of their invocations.
struct Sweep<'a> {
    /// The adds that no read has reached so far.
    ahead: &'a [Indexed<'a>],
    /// The other adds that were not acknowledged before the last read, each with its amount.
    open: Vec<(&'a Operation, i64)>,
    /// The sum of the rest.
    certain: i128,
}

/// The least and the greatest of some consecutive sums.
type Range = [i128; 2];

impl Checker<'_> {
    pub(super) fn check_g_counter(&mut self, reads: &[Indexed<'_>], adds: &[Indexed<'_>]) -> Result<(), Halt> {
        if let Some(add) = adds.iter().find(|add| add.operation.input().as_int().is_some_and(i64::is_negative)) {
            return Err(self.refuse(add.index, "a `g-counter` only grows; check `pn-counter`"));
        }
        self.check_pn_counter(reads, adds)
    }

    pub(super) fn check_pn_counter(&mut self, reads: &[Indexed<'_>], adds: &[Indexed<'_>]) -> Result<(), Halt> {
        let mut finals = reads.iter().filter(|read| is_final(read.operation));
        // The final reads usually follow all adds, and so share their sums.
        let mut known = Adds::default();
        let mut sums = known.sums(&self.poller)?;
        if finals.clone().next().is_some()
            && let Some(add) = adds.iter().find(|add| add.operation.input().as_int().is_none())
        {
            return Err(self.refuse(add.index, "an add takes an integer"));
        }
        let mut sweep = Sweep { ahead: adds, open: Vec::new(), certain: 0 };
        for &read in finals.clone() {
            let value = self.counter_value(read.index)?;
            let seen = sweep.adds_before(read.operation, &self.poller)?;
            if seen != known {
                sums = seen.sums(&self.poller)?;
                known = seen;
            }
            let Some(sums) = &sums else {
                self.result.undecided = Some("The unanswered adds have too many different sums.".to_owned());
                continue;
            };
            if !sums.iter().any(|&[low, high]| (low..=high).contains(&value.into())) {
                let output = read.operation.output();
                self.report("counter-out-of-range", [read.index], |[at]| {
                    format!("The final read at {at} returns {output}, but the adds allow only {}.", describe(sums))
                });
            }
        }

        if let Some(last) = finals.next_back() {
            let late =
                adds.iter().filter(|add| acknowledged_at(add.operation) > Some(last.operation.invoked())).count();
            if late > 0 {
                let reason = format!("Adds that came too late for the final reads, and may be lost: {late}.");
                self.result.undecided.get_or_insert(reason);
            }
        }
        Ok(())
    }

    /// Makes the verdict undecided if there is no final read, or the last one of a process has no result.
    pub(super) fn require_final_results(&mut self, operations: &[Indexed<'_>]) {
        let finals = operations.iter().filter(|it| it.operation.function() == "read" && is_final(it.operation));
        let last_of_process: BTreeMap<_, _> = finals.map(|read| (read.operation.process(), read)).collect();
        if last_of_process.is_empty() {
            let reason = "A counter has no read with `:final? true`, so it was not checked. Text logs lack that mark.";
            self.result.undecided.get_or_insert(reason.to_owned());
        }
        if let Some(read) = last_of_process.values().find(|read| read.operation.outcome() != Outcome::Ok) {
            let at = self.history.label(read.index);
            let reason = format!("The final read at {at} has no result, so its node may have a wrong sum.");
            self.result.undecided.get_or_insert(reason);
        }
    }
}

impl Sweep<'_> {
    fn adds_before(&mut self, read: &Operation, poller: &Poller) -> Result<Adds, LimitReached> {
        let may_precede = |add: &Operation| Some(add.invoked()) < read.completed();
        let (reached, ahead) = self.ahead.split_at(self.ahead.partition_point(|add| may_precede(add.operation)));
        self.ahead = ahead;
        self.open.extend(reached.iter().map(|add| (add.operation, add.operation.input().as_int().unwrap_or_default())));

        let mut optional = BTreeMap::new();
        for (add, amount) in std::mem::take(&mut self.open) {
            poller.poll()?;
            if acknowledged_at(add).is_some_and(|position| position < read.invoked()) {
                self.certain += i128::from(amount);
                continue;
            }
            if may_precede(add) {
                *optional.entry(amount).or_default() += 1;
            }
            self.open.push((add, amount));
        }
        Ok(Adds { certain: self.certain, optional })
    }
}

impl Adds {
    /// Returns all possible sums in ascending order, or `None` if they need more than [`MAX_RANGES`].
    fn sums(&self, poller: &Poller) -> Result<Option<Vec<Range>>, LimitReached> {
        let mut sums = vec![[self.certain; 2]];
        let mut optional = Vec::from_iter(&self.optional);
        // Small amounts close the gaps between the ranges.
        optional.sort_by_key(|(amount, _)| amount.unsigned_abs());
        for (&amount, &count) in optional {
            // Any number of equal adds is a choice among groups of 1, 2, 4 and so on.
            let mut taken = 0;
            while taken < count {
                let group = (taken + 1).min(count - taken);
                taken += group;
                sums = with_optional(sums, group * i128::from(amount), poller)?;
                if sums.len() > MAX_RANGES {
                    return Ok(None);
                }
            }
        }
        Ok(Some(sums))
    }
}

/// Returns the sums with and without an amount.
fn with_optional(mut sums: Vec<Range>, amount: i128, poller: &Poller) -> Result<Vec<Range>, LimitReached> {
    let shifted: Vec<_> = sums.iter().map(|range| range.map(|sum| sum + amount)).collect();
    sums.extend(shifted);
    sums.sort_by_key(|&[low, _]| low);

    let mut merged: Vec<Range> = Vec::new();
    for [low, high] in sums {
        poller.poll()?;
        match merged.last_mut() {
            Some([_, end]) if low <= *end + 1 => *end = high.max(*end),
            _ => merged.push([low, high]),
        }
    }
    Ok(merged)
}

/// Returns a phrase such as `3, 5 to 6`.
fn describe(sums: &[Range]) -> String {
    if sums.len() > SHOWN {
        return format!("some other sums from {} to {}", sums[0][0], sums[sums.len() - 1][1]);
    }
    let ranges = sums.iter().map(|[low, high]| if low == high { low.to_string() } else { format!("{low} to {high}") });
    ranges.collect::<Vec<_>>().join(", ")
}

/// Largest number of ranges of sums. Each add of a large amount can double it.
const MAX_RANGES: usize = 1 << 18;
