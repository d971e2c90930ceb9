//! Decides one key by searching, and reduces a violation to a few operations.

use super::prefix::{Effort, Prefix};
use super::sweep::{Sweeper, Swept};
use super::usage::{Classes, Pending, Precision};
use super::{Refutation, Step, Verdict, explain, returned};
use crate::{Event, History, OperationId, Sequential, Stuck, Value};
use foldhash::fast::FixedState;
use proofmark_base::linearizability::internal::{minimise_while, resumable_search};
use proofmark_base::shrink::{Attempt, Schedule, shrink};
use std::collections::HashMap;
use std::hash::Hash;

/// The operations of one key. A *step* is an index among them.
pub(super) struct Key<'a, A> {
    history: &'a Prefix<'a>,
    /// The index of each step in `history`.
    indices: Vec<usize>,
    searched: History<A, ()>,
    /// Number of steps without a response.
    pending: usize,
    /// The cost of the largest operation, relative to an ordinary one. The limits are polled that much more often.
    weight: u64,
    effort: &'a Effort<'a>,
}

struct Invocation<'a, A> {
    step: usize,
    action: &'a A,
    /// Whether the operation has a response anywhere in the history.
    is_answered: bool,
}

/// A model with finitely many states, however often operations are repeated.
pub(super) trait Finite: Sequential<Response = (), Operation: Clone + Eq + Hash> {
    /// Returns the state that an operation writes, if that is always the same. Unless the operation
    /// [needs](Self::needed) a state, it is allowed in every one.
    fn written(operation: &Self::Operation) -> Option<&Self::State>;

    /// Returns the state that an operation needs, if there is only one.
    fn needed(operation: &Self::Operation) -> Option<&Self::State>;

    /// Returns whether an operation is an `acquire` that returned a fencing token.
    fn has_token(_operation: &Self::Operation) -> bool {
        false
    }

    /// Returns the value of a state, if the model is a single register.
    fn value(&self, _state: &Self::State) -> Option<Value> {
        None
    }
}

impl<'a, A: Clone> Key<'a, A> {
    pub(super) fn new(history: &'a Prefix<'a>, steps: &[Step<A>], effort: &'a Effort<'a>) -> Self {
        Self::with_deadlines(history, steps, &|_| None, effort)
    }

    /// Treats an unanswered operation as completed if `deadline` returns a position for its index in the history. Its
    /// response follows the event at that position.
    pub(super) fn with_deadlines(
        history: &'a Prefix<'a>,
        steps: &[Step<A>],
        deadline: &dyn Fn(usize) -> Option<usize>,
        effort: &'a Effort<'a>,
    ) -> Self {
        let indices: Vec<_> = steps.iter().map(|step| step.index).collect();
        // The time and the step of each event. Positions are doubled, so that a deadline fits between two of them.
        let mut events = Vec::with_capacity(2 * steps.len());
        for (step, &index) in indices.iter().enumerate() {
            events.push((2 * history.operations()[index].invoked(), step));
            let end = returned(history, index).map(|position| 2 * position).or_else(|| Some(2 * deadline(index)? + 1));
            if let Some(end) = end {
                events.push((end, step));
            }
        }
        events.sort_unstable();
        let pending = 2 * steps.len() - events.len();
        let mut searched = History::new();
        let mut ids = Vec::with_capacity(steps.len());
        for (_, step) in events {
            match ids.get(step) {
                Some(&id) => _ = searched.respond(id, ()),
                None => ids.push(searched.invoke(steps[step].action.clone())),
            }
        }
        let largest = indices.iter().map(|&index| history.operations()[index].value().size()).max();
        let weight = 1 + largest.unwrap_or(0) as u64 / ORDINARY_SIZE;
        Self { history, indices, searched, pending, weight, effort }
    }

    /// Decides any model with the depth-first search.
    pub(super) fn check(&self, spec: &impl Sequential<Operation = A, Response = ()>) -> Verdict {
        let mut search = resumable_search(spec, &self.searched);
        let slice = SHORT_SLICE.div_ceil(self.weight);
        let stuck = loop {
            match search(slice) {
                Some(Ok(())) => return Ok(None),
                Some(Err(stuck)) => break stuck,
                None => self.effort.advance(slice)?,
            }
        };
        let may_continue = || self.effort.limits.advance(1).is_ok();
        let reduces = self.effort.reduces && self.indices.len() <= MINIMISED_OPERATIONS;
        let small = if reduces { minimise_while(spec, &self.searched, MINIMISING_BUDGET, &may_continue) } else { None };
        Ok(Some(match small.filter(|small| small.operations.len() <= SHOWN) {
            Some(small) => {
                let shown: Vec<_> = small.operations.iter().map(|id| self.indices[id.index()]).collect();
                explain::reduced(self.history, &shown, shown[small.stuck.overdue.index()])
            }
            None => self.explain_unreduced(&stuck),
        }))
    }

    /// Lets the depth-first search, which is quick to find an order, take turns with sweeps, which are quick to refute.
    /// `pruned` allows the same complete orders as `spec`, but may refuse a wrong one earlier.
    pub(super) fn check_finite<S: Finite<Operation = A>>(&self, spec: &S, pruned: &S) -> Verdict
    where
        A: Eq + Hash,
    {
        let mut search = resumable_search(pruned, &self.searched);
        let mut configurations = 2 * self.indices.len() as u64 + 64;
        let mut sweeps = None;
        let slice = SLICE.div_ceil(self.weight);
        loop {
            let mut stuck = None;
            let turn = if sweeps.is_none() && self.pending > MANY_PENDING {
                configurations.min(FIRST_TURN)
            } else {
                configurations
            };
            for _ in 0..turn.div_ceil(slice) {
                match search(turn.min(slice)) {
                    Some(Ok(())) => return Ok(None),
                    Some(Err(found)) => {
                        stuck = Some(found);
                        break;
                    }
                    None => self.effort.advance(turn.min(slice))?,
                }
            }
            if let Some(refutation) = stuck.as_ref().and_then(|stuck| self.explain_lock::<S>(stuck.overdue)) {
                return Ok(Some(refutation));
            }
            let events = self.searched.events();
            let (sweeper, precisions) = sweeps.get_or_insert_with(|| self.sweeper(spec, &events));
            let budget = (configurations * STEPS_PER_CONFIGURATION)
                .max(stuck.as_ref().map_or(0, |_| explaining_budget(&events)));
            let mut at = 0;
            let mut share = budget;
            while let Some(precision) = precisions.get_mut(at) {
                match sweeper.sweep(&events, precision, &|_| true, &mut |_, _| (), &mut share) {
                    Swept::Refuted(end) => return Ok(Some(self.explain(sweeper, &events[..=end], precision))),
                    Swept::Possible if precision.counted.len() == sweeper.classes.is_last.len() => return Ok(None),
                    Swept::Possible => _ = precisions.remove(at),
                    Swept::TooNarrow => {
                        precision.width *= 2;
                        continue;
                    }
                    Swept::Unknown => at += 1,
                }
                share = budget / precisions.len().div_ceil(4) as u64;
            }
            if let Some(stuck) = stuck {
                return Ok(Some(self.explain_unreduced(&stuck)));
            }
            configurations *= 2;
        }
    }

    /// Returns a sweeper with the precisions to try: they count no pending operations, all, and those that write one
    /// state.
    pub(super) fn sweeper<'b, S: Finite<Operation = A>>(
        &'b self,
        spec: &'b S,
        events: &[Event],
    ) -> (Sweeper<'b, S>, Vec<Precision>)
    where
        A: Eq + Hash,
    {
        let mut kinds: HashMap<&A, usize, FixedState> = HashMap::default();
        let mut states: HashMap<&S::State, usize, FixedState> = HashMap::default();
        let mut pending = Vec::new();
        for Invocation { step, action, .. } in self.invocations(events).filter(|it| !it.is_answered) {
            let kind = *kinds.entry(action).or_insert(step);
            let written = S::written(action).map(|state| *states.entry(state).or_insert(step));
            pending.push(Pending { step, kind, written, is_unconditional: S::needed(action).is_none() });
        }
        let classes = Classes::new(self.indices.len(), pending);
        let precisions = classes.precisions();
        (
            Sweeper { spec, history: &self.searched, classes, limits: self.effort.limits, weight: self.weight },
            precisions,
        )
    }

    /// Explains why the last of `events` is impossible, as a sweep with this precision found.
    fn explain<S: Finite<Operation = A>>(
        &self,
        sweeper: &Sweeper<S>,
        events: &[Event],
        precision: &Precision,
    ) -> Refutation {
        let answered = |event: &Event| if let Event::Answered(id) = event { Some(id.index()) } else { None };
        let mut earlier: Vec<_> = events.iter().rev().filter_map(answered).collect();
        let culprit = earlier.remove(0);
        if let Some(&Event::Answered(id)) = events.last()
            && let Some(refutation) = self.explain_lock::<S>(id)
        {
            return refutation;
        }
        let last: Vec<_> = earlier.iter().copied().take(3).collect();
        if !self.effort.reduces {
            return self.explain_steps(last.into_iter(), culprit, explain::unreduced);
        }
        // Operations that are still in progress rarely matter, and are costly to keep.
        let mut is_open = vec![false; self.indices.len()];
        for invocation in self.invocations(events) {
            is_open[invocation.step] = invocation.is_answered;
        }
        for step in events.iter().filter_map(answered) {
            is_open[step] = false;
        }
        earlier.splice(last.len()..last.len(), (0..is_open.len()).filter(|&step| is_open[step]));
        let mut budget = explaining_budget(events);
        let kept = shrink_steps(earlier, &mut |kept| {
            let mut is_required = vec![false; self.indices.len()];
            for &step in kept.iter().chain([&culprit]) {
                is_required[step] = true;
            }
            match sweeper.sweep(events, precision, &|step| is_required[step], &mut |_, _| (), &mut budget) {
                Swept::Refuted(end) if end + 1 == events.len() => Attempt::Fails(kept),
                Swept::Unknown => Attempt::Stop,
                _ => Attempt::Passes,
            }
        });
        let needed = self.invocations(events).find(|it| it.step == culprit).and_then(|it| S::needed(it.action));
        let refutation = if kept.len() >= SHOWN {
            self.explain_steps(last.into_iter(), culprit, explain::unreduced)
        } else {
            // The last operation that wrote what the culprit saw is no part of the proof, but helps the reader.
            let sources = self.invocations(events).filter(|it| needed.is_some() && S::written(it.action) == needed);
            let is_counted = !precision.counted.is_empty();
            let explain = if is_counted { explain::exhausted } else { explain::reduced };
            self.explain_steps(kept.into_iter().chain(sources.last().map(|source| source.step)), culprit, explain)
        };
        match needed.and_then(|needed| Self::alternatives(sweeper, events, precision, needed)) {
            Some(values) => explain::alternatives(self.history, refutation, &values),
            None => refutation,
        }
    }

    /// Returns the values that a register can have held during the operation that ends `events`, if they are few and
    /// differ from the one that it needs.
    fn alternatives<S: Finite<Operation = A>>(
        sweeper: &Sweeper<S>,
        events: &[Event],
        precision: &Precision,
        needed: &S::State,
    ) -> Option<Vec<Value>> {
        let needed = sweeper.spec.value(needed)?;
        let &Event::Answered(id) = events.last()? else { return None };
        let start = events.iter().rposition(|&event| event == Event::Invoked(id))?;
        let mut values = Vec::new();
        let mut observe = |position, state: &S::State| {
            if position >= start
                && values.len() <= SHOWN_ALTERNATIVES
                && let Some(value) = sweeper.spec.value(state)
                && !values.contains(&value)
            {
                values.push(value);
            }
        };
        let swept = sweeper.sweep(events, precision, &|_| true, &mut observe, &mut explaining_budget(events));
        values.sort_unstable();
        (swept != Swept::Unknown && values.len() <= SHOWN_ALTERNATIVES && !values.contains(&needed)).then_some(values)
    }

    /// Returns the invocations among the events.
    fn invocations(&self, events: &[Event]) -> impl Iterator<Item = Invocation<'_, A>> {
        events.iter().filter_map(|&event| {
            let Event::Invoked(id) = event else { return None };
            let is_answered = self.searched.response(id).is_some();
            Some(Invocation { step: id.index(), action: self.searched.operation(id)?, is_answered })
        })
    }

    /// Explains a violation of a lock without a search, if that is possible.
    fn explain_lock<S: Finite<Operation = A>>(&self, overdue: OperationId) -> Option<Refutation> {
        let index = self.indices[overdue.index()];
        if self.searched.operation(overdue).is_some_and(S::has_token)
            && let Some(refutation) = explain::old_token(self.history, &self.indices, index)
        {
            return Some(refutation);
        }
        explain::surplus(self.history, &self.indices, index)
    }

    /// Shows the end of the longest order, and the operation that cannot follow it.
    fn explain_unreduced(&self, stuck: &Stuck) -> Refutation {
        let last = stuck.prefix.iter().rev().take(3).map(|id| id.index());
        self.explain_steps(last, stuck.overdue.index(), explain::unreduced)
    }

    fn explain_steps(
        &self,
        steps: impl Iterator<Item = usize>,
        culprit: usize,
        explain: fn(&Prefix, &[usize], usize) -> Refutation,
    ) -> Refutation {
        let shown: Vec<_> = steps.chain([culprit]).map(|step| self.indices[step]).collect();
        explain(self.history, &shown, self.indices[culprit])
    }

    #[cfg(test)]
    pub(super) fn searched(&self) -> &History<A, ()> {
        &self.searched
    }
}

/// Returns the number of steps of sweeps that may be spent on making a violation smaller. Each attempt passes over all
/// events.
fn explaining_budget(events: &[Event]) -> u64 {
    4_000_000 + 256 * events.len() as u64
}

/// Returns few of the steps for which `test` fails: the fewest from the front, and then a minimal subset of those.
fn shrink_steps(mut steps: Vec<usize>, test: &mut dyn FnMut(Vec<usize>) -> Attempt<Vec<usize>>) -> Vec<usize> {
    let mut lengths = [0, 1, 3, 8, 16, 32, 64].into_iter().filter(|&length| length < steps.len());
    if let Some(length) = lengths.find(|&length| matches!(test(steps[..length].to_vec()), Attempt::Fails(_))) {
        steps.truncate(length);
    }
    if steps.len() <= MINIMISED_OPERATIONS {
        shrink(&mut steps, Schedule::Backward, test);
    }
    steps
}

/// Number of configurations that the search visits between two looks at the limits.
const SLICE: u64 = 4096;
/// The same for models whose states can be large: each configuration of a queue has a copy of it.
const SHORT_SLICE: u64 = 32;
/// Size of a value up to which its operation counts as ordinary.
const ORDINARY_SIZE: u64 = 256;
/// Number of pending operations above which the search's first turn is short. Its memory grows with their square.
const MANY_PENDING: usize = 4096;
/// Number of configurations in that turn.
const FIRST_TURN: u64 = 1 << 15;
/// Number of steps that sweeps get for each configuration of the search.
const STEPS_PER_CONFIGURATION: u64 = 128;
/// Number of configurations of the search that may be spent on making a violation smaller.
const MINIMISING_BUDGET: u64 = 20_000;
/// Largest number of operations from which single ones are removed.
const MINIMISED_OPERATIONS: usize = 2_000;
/// Largest number of operations in an explanation.
const SHOWN: usize = 24;
/// Largest number of values that an explanation names as possible.
const SHOWN_ALTERNATIVES: usize = 8;
