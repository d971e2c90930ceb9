//! Finds the first response of a key that no order explains: the end of its shortest prefix that is not linearizable.
//!
//! Every extension of such a prefix is not linearizable either, so a binary search finds it. Most algorithms already
//! blame the right operation, so the search tries the prefixes around that one first.

use super::{Completion, Refutation, Verdict, explain};
use crate::{Limits, RecordedHistory};
use std::cell::Cell;
use std::ops::Deref;

/// The events of a history up to a position. An operation that completes later is pending in it.
#[derive(Clone, Copy)]
pub(super) struct Prefix<'a> {
    history: &'a RecordedHistory,
    /// The position of its last event, or `None` for the whole history.
    end: Option<usize>,
}

impl<'a> Prefix<'a> {
    pub(super) fn whole(history: &'a RecordedHistory) -> Self {
        Self { history, end: None }
    }

    fn through(history: &'a RecordedHistory, last: Completion) -> Self {
        Self { history, end: Some(last.position) }
    }

    pub(super) fn is_whole(&self) -> bool {
        self.end.is_none()
    }

    pub(super) fn contains(&self, position: usize) -> bool {
        self.end.is_none_or(|end| position <= end)
    }

    /// Returns whether an operation has a completion, but only after the prefix.
    pub(super) fn completes_later(&self, index: usize) -> bool {
        self.operations()[index].completed().is_some_and(|position| !self.contains(position))
    }

    /// Returns those of the ascending indices whose operations were invoked within the prefix.
    fn invoked<'b>(&self, indices: &'b [usize]) -> &'b [usize] {
        &indices[..indices.partition_point(|&index| self.contains(self.operations()[index].invoked()))]
    }
}

/// Operations keep their indices and labels in a prefix.
impl Deref for Prefix<'_> {
    type Target = RecordedHistory;

    fn deref(&self) -> &RecordedHistory {
        self.history
    }
}

/// The work that one check of a prefix may do.
pub(super) struct Effort<'a> {
    pub(super) limits: &'a Limits,
    /// Whether a violation is reduced to a few operations, which takes longer than to find it.
    pub(super) reduces: bool,
    /// Largest number of configurations that the search may visit. Sweeps get their steps in proportion.
    budget: u64,
    spent: Cell<u64>,
}

impl<'a> Effort<'a> {
    /// Returns an effort that only the limits end.
    pub(super) fn full(limits: &'a Limits) -> Self {
        Self { limits, reduces: true, budget: u64::MAX, spent: Cell::new(0) }
    }

    /// Counts configurations of the search. The error says why the check must end.
    pub(super) fn advance(&self, configurations: u64) -> Result<(), String> {
        self.limits.advance(configurations)?;
        self.spent.set(self.spent.get() + configurations);
        if self.spent.get() > self.budget { Err("The budget of the search was spent.".to_owned()) } else { Ok(()) }
    }
}

/// Decides the operations with these indices, all of which were invoked within the prefix.
pub(super) type Decide<'a> = dyn Fn(&Prefix, &[usize], &Effort) -> Verdict + 'a;

/// Checks the operations of a key. A refutation blames the first response that no order explains, or says that it may
/// not.
pub(super) fn first_violation(
    history: &RecordedHistory,
    indices: &[usize],
    limits: &Limits,
    decide: &Decide<'_>,
) -> Verdict {
    let whole = Prefix::whole(history);
    let effort = Effort::full(limits);
    let Some(found) = decide(&whole, indices, &effort)? else { return Ok(None) };
    let mut responses: Vec<_> = indices.iter().filter_map(|&index| Completion::of(&whole, index)).collect();
    responses.sort_unstable();
    let budget = 4 * effort.spent.get() + BUDGET_PER_OPERATION * indices.len() as u64 + LEAST_BUDGET;
    let prefixes = Prefixes { whole, indices, responses, limits, budget, decide };
    let bounds = prefixes.narrow(prefixes.length_through(found.blamed));
    Ok(Some(prefixes.explain(found, bounds)))
}

/// The prefixes of a key that is not linearizable. The *length* of one is the number of its responses.
struct Prefixes<'a> {
    whole: Prefix<'a>,
    indices: &'a [usize],
    /// In the order of real time.
    responses: Vec<Completion>,
    limits: &'a Limits,
    /// The budget for each prefix. It can be much harder to decide than the whole key, whose verdict must not wait.
    budget: u64,
    decide: &'a Decide<'a>,
}

/// The knowledge about the lengths of prefixes.
#[derive(Clone, Copy)]
struct Bounds {
    /// The longest that is known to be linearizable.
    valid: usize,
    /// The shortest that is known not to be.
    refuted: usize,
    /// The one that ends with the response which the latest refutation blames.
    guess: usize,
}

impl Prefixes<'_> {
    /// Narrows the bounds until they are adjacent, or a prefix cannot be decided.
    fn narrow(&self, guess: usize) -> Bounds {
        let mut bounds = Bounds { valid: 0, refuted: self.responses.len(), guess };
        let mut trusts_guess = true;
        while bounds.valid + 1 < bounds.refuted && self.limits.advance(0).is_ok() {
            let middle = usize::midpoint(bounds.valid, bounds.refuted);
            let is_guess_ahead = bounds.valid + 1 < bounds.guess;
            let length = match (is_guess_ahead, trusts_guess) {
                (true, true) => bounds.guess - 1,
                (true, false) => middle,
                // The end is the guess or shortly after it, so the distance from the guess doubles.
                (false, _) => middle.min(2 * (bounds.valid + 1) - bounds.guess),
            };
            // Guesses alternate with halving, since each may be only one response better than the last.
            trusts_guess = !(is_guess_ahead && trusts_guess);
            match self.check(length, &Effort { reduces: false, budget: self.budget, ..Effort::full(self.limits) }) {
                Ok(None) => bounds.valid = length,
                Ok(Some(refutation)) => {
                    bounds.refuted = length;
                    bounds.guess = self.length_through(refutation.blamed).min(length);
                }
                Err(_) => break,
            }
        }
        bounds
    }

    /// Returns the explanation of the earliest violation that is known. `found` is that of the whole key.
    fn explain(&self, found: Refutation, Bounds { valid, refuted, guess }: Bounds) -> Refutation {
        let first = self.responses[refuted - 1].index;
        let is_exact = valid + 1 == refuted;
        let keeps_found = if is_exact { found.blamed == first } else { self.length_through(found.blamed) <= guess };
        let shorter = if keeps_found { None } else { self.check(refuted, &Effort::full(self.limits)).ok().flatten() };
        let refutation = shorter.unwrap_or(found);
        if is_exact && refutation.blamed != first {
            explain::first_unexplained(&self.whole, refutation, first)
        } else if valid + 1 < self.length_through(refutation.blamed) {
            explain::perhaps_not_first(&self.whole, refutation)
        } else {
            refutation
        }
    }

    fn check(&self, length: usize, effort: &Effort) -> Verdict {
        let prefix = Prefix::through(&self.whole, self.responses[length - 1]);
        (self.decide)(&prefix, prefix.invoked(self.indices), effort)
    }

    /// Returns the length of the prefix that ends with the response of an operation, or of the longest if it has none.
    fn length_through(&self, index: usize) -> usize {
        let through = |last| self.responses.partition_point(|&response| response <= last);
        Completion::of(&self.whole, index).map_or(self.responses.len(), through)
    }
}

/// Numbers of configurations that the search of a prefix gets, beyond four times those of the whole key.
const LEAST_BUDGET: u64 = 50_000;
const BUDGET_PER_OPERATION: u64 = 16;
