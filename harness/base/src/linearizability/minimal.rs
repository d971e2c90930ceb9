//! Reduces a non-linearizable history to the operations that show the violation.

use super::search::{Search, SearchOp};
use super::{Event, History, Linearizability, OperationId, Sequential, Stuck, linearize, parts};
use crate::shrink::{Schedule, shrink};
use std::collections::BTreeSet;

/// A non-linearizable subset of a longer history.
#[derive(Clone, Debug)]
pub struct Violation<O, R> {
    /// The operations that are left, in the order of their invocation and each with its answer.
    pub history: History<O, R>,
    /// IDs of these operations in the original history.
    pub operations: Vec<OperationId>,
    /// Evidence of the violation, with the IDs of the reduced history.
    pub stuck: Stuck,
}

/// Removes operations from a non-linearizable history as long as the rest shows the cause. Returns `None` if the
/// history is linearizable, or if the budget does not suffice to show that it is not. Beyond that, a smaller budget
/// only leaves more operations. The result is deterministic.
///
/// It is not enough that the rest is not linearizable: that is trivially true of a read without the write that it saw.
/// So the *culprit* is the operation whose response first makes the history non-linearizable, and three properties are
/// preserved:
///
/// - *The removal does not cause it.* The rest is not linearizable, even if each removed operation may either take
///   effect with its response or be omitted.
/// - *All else is explained.* Without the culprit's response, the rest is linearizable.
/// - *The source of the response is shown*, if one more operation would explain it apart from its time. For example, a
///   stale value is shown with its write.
pub fn minimise<S: Sequential>(
    spec: &S,
    history: &History<S::Operation, S::Response>,
    budget: u64,
) -> Option<Violation<S::Operation, S::Response>>
where
    S::Operation: Clone,
    S::Response: Clone,
{
    minimise_while(spec, history, budget, &|| true)
}

/// Like [`minimise`], but removes nothing more once `may_continue` returns false.
pub fn minimise_while<S: Sequential<Operation: Clone, Response: Clone>>(
    spec: &S,
    history: &History<S::Operation, S::Response>,
    budget: u64,
    may_continue: &dyn Fn() -> bool,
) -> Option<Violation<S::Operation, S::Response>> {
    let Linearizability::NotLinearizable { stuck } = linearize(spec, history, budget) else { return None };
    let part = parts(spec, history).into_iter().find(|part| part.contains(&stuck.overdue.index()))?;
    let ops: Vec<_> = part.iter().map(|&operation| SearchOp::of(history, operation)).collect();
    let search = &|ops, budget: &mut u64| may_continue().then(|| Search::new(spec, history, ops).run(budget))?;
    let operations = minimal_operations(Checker { search, budget }, &ops);
    let history = history.only(&operations);
    // The reduction ignored the responses after the culprit's. They only rule out more orders, so the violation stays.
    match linearize(spec, &history, budget) {
        Linearizability::NotLinearizable { stuck } => Some(Violation { history, operations, stuck }),
        _ => None,
    }
}

/// Returns the operations that show why `ops` have no valid order.
fn minimal_operations(mut checker: Checker<'_>, ops: &[SearchOp]) -> Vec<OperationId> {
    match shortest_failing_prefix(&mut checker, ops) {
        Some((ops, culprit)) => {
            FailingHistory { checker, ops, culprit }.minimal_operations().into_iter().map(OperationId).collect()
        }
        None => ops.iter().map(|op| OperationId(op.operation)).collect(),
    }
}

/// Checks subsets of a history with one shared budget.
struct Checker<'a> {
    search: &'a dyn Fn(Vec<SearchOp>, &mut u64) -> Option<bool>,
    budget: u64,
}

impl Checker<'_> {
    /// Returns whether the operations have a valid order, or `None` if the search was cut short.
    fn is_linearizable(&mut self, ops: Vec<SearchOp>) -> Option<bool> {
        (self.search)(ops, &mut self.budget)
    }
}

/// Returns the shortest non-linearizable prefix of the history, and the operation whose response ends it.
fn shortest_failing_prefix(checker: &mut Checker<'_>, ops: &[SearchOp]) -> Option<(Vec<SearchOp>, usize)> {
    let until = |end: usize| -> Vec<SearchOp> {
        let begun = ops.iter().filter(|op| op.invoked <= end);
        begun.map(|op| SearchOp { answered: op.answered.filter(|&at| at <= end), ..*op }).collect()
    };
    let mut responses: Vec<usize> = ops.iter().filter_map(|op| op.answered).collect();
    responses.sort_unstable();
    // Every extension of a non-linearizable prefix is non-linearizable, so a binary search finds the shortest.
    let (mut least, mut most) = (0, responses.len() - 1);
    while least < most {
        let middle = usize::midpoint(least, most);
        if checker.is_linearizable(until(responses[middle]))? { least = middle + 1 } else { most = middle }
    }
    let end = *responses.get(least)?;
    let culprit = ops.iter().find(|op| op.answered == Some(end))?.operation;
    Some((until(end), culprit))
}

/// A history whose last response makes it non-linearizable.
struct FailingHistory<'a> {
    checker: Checker<'a>,
    ops: Vec<SearchOp>,
    culprit: usize,
}

impl FailingHistory<'_> {
    /// Returns the culprit and the operations that show the violation.
    fn minimal_operations(&mut self) -> BTreeSet<usize> {
        let all = self.ops.iter().map(|op| op.operation);
        let others: Vec<_> = all.filter(|&operation| operation != self.culprit).collect();
        let kept = self.needed(others.clone()).into_iter().chain([self.culprit]).collect();
        if self.explains_response(&kept) == Some(false) {
            // Prefer the latest source of the response, which is closest to the violation.
            for other in others.into_iter().rev() {
                let with_source = kept.iter().copied().chain([other]).collect();
                if self.explains_response(&with_source) == Some(true) && self.is_explained(&with_source) == Some(true) {
                    return with_source;
                }
            }
        }
        kept
    }

    /// Returns those of the operations without which there would be an order, or another unexplained response.
    fn needed(&mut self, mut operations: Vec<usize>) -> Vec<usize> {
        shrink(&mut operations, Schedule::FromWhole, |rest| {
            let with_culprit = rest.iter().copied().chain([self.culprit]).collect();
            let still_fails = self.is_explained(&with_culprit) == Some(true)
                && self.is_orderable_with_the_rest(&with_culprit) == Some(false);
            still_fails.then_some(rest).into()
        });
        operations
    }

    /// Returns whether these operations are linearizable without the culprit's response, or `None` if the budget is
    /// spent.
    fn is_explained(&mut self, kept: &BTreeSet<usize>) -> Option<bool> {
        let culprit = self.culprit;
        self.check_subset(kept, |op| if op.operation == culprit { SearchOp { answered: None, ..op } } else { op })
    }

    /// Returns whether some of these operations explain the culprit's response if their times and responses are
    /// ignored.
    fn explains_response(&mut self, kept: &BTreeSet<usize>) -> Option<bool> {
        let culprit = self.culprit;
        self.check_subset(kept, |op| SearchOp {
            invoked: 0,
            answered: if op.operation == culprit { op.answered } else { None },
            ..op
        })
    }

    fn check_subset(&mut self, kept: &BTreeSet<usize>, changed: impl Fn(SearchOp) -> SearchOp) -> Option<bool> {
        let ops = self.ops.iter().copied().filter(|op| kept.contains(&op.operation));
        self.checker.is_linearizable(ops.map(changed).collect())
    }

    /// Returns whether the kept operations are linearizable if each other operation may or may not have happened.
    fn is_orderable_with_the_rest(&mut self, kept: &BTreeSet<usize>) -> Option<bool> {
        let is_spare = |op: &SearchOp| op.answered.is_some() && !kept.contains(&op.operation);
        let with_the_rest = |op: &SearchOp| SearchOp { optional: is_spare(op), ..*op };
        self.checker.is_linearizable(self.ops.iter().map(with_the_rest).collect())
    }
}

impl<O: Clone, R: Clone> History<O, R> {
    /// Returns the history that consists of only these operations.
    pub(super) fn only(&self, operations: &[OperationId]) -> Self {
        let mut is_kept = vec![false; self.len()];
        for id in operations {
            is_kept[id.0] = true;
        }
        let mut only = Self::new();
        let mut new_ids = vec![None; self.len()];
        for event in self.events() {
            match event {
                Event::Invoked(id) if is_kept[id.0] => {
                    let entry = &self.operations[id.0];
                    new_ids[id.0] = Some(only.push_invocation(entry.client, entry.input.clone()));
                }
                Event::Invoked(_) => {}
                Event::Answered(id) => {
                    if let Some((new_id, response)) = new_ids[id.0].zip(self.response(id)) {
                        let _ = only.respond(new_id, response.clone());
                    }
                }
            }
        }
        only
    }
}
