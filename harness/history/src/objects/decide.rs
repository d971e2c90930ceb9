//! Decides one key by searching, and reduces a violation to a few operations.

use super::sweep::{Role, Swept, sweep};
use super::{Step, Verdict, explain, returned};
use crate::linearizability::{minimise_while, searching};
use crate::{Anomaly, Event, History, Limits, RecordedHistory, Sequential, Stuck};
use foldhash::fast::FixedState;
use proofmark_shrink::{Attempt, Schedule, shrink};
use std::collections::HashMap;
use std::hash::Hash;

/// The operations of one key. A *step* is an index among them.
pub(super) struct Key<'a, A> {
    history: &'a RecordedHistory,
    /// The index of each step in `history`.
    indices: Vec<usize>,
    searched: History<A, ()>,
    limits: &'a Limits,
}

/// A model with finitely many states, however often operations are repeated.
pub(super) trait Finite: Sequential<Response = (), Operation: Clone + Eq + Hash> {
    /// Returns the state that an operation writes, if that is always the same.
    fn written(operation: &Self::Operation) -> Option<&Self::State>;

    /// Returns the state that an operation needs, if there is only one.
    fn needed(operation: &Self::Operation) -> Option<&Self::State>;
}

/// The role of each step.
type Relaxation = Vec<Role>;

impl<'a, A: Clone> Key<'a, A> {
    pub(super) fn new(history: &'a RecordedHistory, steps: &[Step<A>], limits: &'a Limits) -> Self {
        let indices: Vec<_> = steps.iter().map(|step| step.0).collect();
        let mut events: Vec<_> = indices.iter().map(|&index| history.operations()[index].invoked()).zip(0..).collect();
        events.extend(indices.iter().zip(0..).filter_map(|(&index, step)| Some((returned(history, index)?, step))));
        events.sort_unstable();
        let (mut searched, mut ids) = (History::new(), Vec::with_capacity(steps.len()));
        for (_, step) in events {
            match ids.get(step) {
                Some(&id) => _ = searched.respond(id, ()),
                None => ids.push(searched.invoke(steps[step].1.clone())),
            }
        }
        Self { history, indices, searched, limits }
    }

    /// Decides any model with the depth-first search.
    pub(super) fn check(&self, spec: &impl Sequential<Operation = A, Response = ()>) -> Verdict {
        let mut search = searching(spec, &self.searched);
        let stuck = loop {
            match search(SHORT_SLICE) {
                Some(Ok(())) => return Ok(None),
                Some(Err(stuck)) => break stuck,
                None => self.limits.advance(SHORT_SLICE)?,
            }
        };
        let may_continue = || self.limits.advance(1).is_ok();
        let is_short = self.indices.len() <= MINIMISED_OPERATIONS;
        let small = is_short.then(|| minimise_while(spec, &self.searched, MINIMISING_BUDGET, &may_continue)).flatten();
        Ok(Some(match small.filter(|small| small.operations.len() <= SHOWN) {
            Some(small) => {
                let shown: Vec<_> = small.operations.iter().map(|id| self.indices[id.index()]).collect();
                explain::reduced(self.history, &shown, shown[small.stuck.overdue.index()])
            }
            None => self.unreduced(&stuck),
        }))
    }

    /// Lets the depth-first search, which is quick to find an order, take turns with sweeps, which are quick to refute.
    /// `pruned` allows the same complete orders as `spec`, but may refuse a wrong one earlier.
    pub(super) fn check_finite<S: Finite<Operation = A>>(&self, spec: &S, pruned: &S) -> Verdict
    where
        A: Eq + Hash,
    {
        let mut search = searching(pruned, &self.searched);
        let (mut configurations, mut relaxations) = (2 * self.indices.len() as u64 + 64, None);
        loop {
            let mut stuck = None;
            for _ in 0..configurations.div_ceil(SLICE) {
                match search(configurations.min(SLICE)) {
                    Some(Ok(())) => return Ok(None),
                    Some(Err(found)) => {
                        stuck = Some(found);
                        break;
                    }
                    None => self.limits.advance(configurations.min(SLICE))?,
                }
            }
            if let Some(anomaly) = stuck.as_ref().and_then(|stuck| self.surplus(stuck.overdue.index())) {
                return Ok(Some(anomaly));
            }
            let events = self.searched.events();
            let relaxations = relaxations.get_or_insert_with(|| self.relaxations::<S>(&events));
            let budget =
                (configurations * STEPS_PER_CONFIGURATION).max(stuck.as_ref().map_or(0, |_| EXPLAINING_BUDGET));
            let (mut at, count) = (0, relaxations.len() as u64);
            while let Some(roles) = relaxations.get(at) {
                let share = &mut if at == 0 { budget } else { budget / count };
                match sweep(spec, &self.searched, &events, |step| roles[step], share, self.limits) {
                    Swept::Refuted(end) => return Ok(Some(self.explain(spec, &events[..=end], roles))),
                    // The last one is exact.
                    Swept::Possible if at + 1 == relaxations.len() => return Ok(None),
                    Swept::Possible => _ = relaxations.remove(at),
                    Swept::Unknown => at += 1,
                }
            }
            if let Some(stuck) = stuck {
                return Ok(Some(self.unreduced(&stuck)));
            }
            configurations *= 2;
        }
    }

    /// Returns relaxations that count no pending operations, those that write one state, and all. The last is exact.
    fn relaxations<S: Finite<Operation = A>>(&self, events: &[Event]) -> Vec<Relaxation>
    where
        A: Eq + Hash,
    {
        let pending: Vec<_> = self.operations(events).filter(|&(_, _, is_answered)| !is_answered).collect();
        let counting = |is_counted: &dyn Fn(&A) -> bool| {
            let mut roles = vec![Role::Required; self.indices.len()];
            let mut classes: HashMap<&A, usize, FixedState> = HashMap::default();
            for &(step, action, _) in &pending {
                let fresh = classes.len();
                let class = is_counted(action).then(|| *classes.entry(action).or_insert(fresh));
                roles[step] = class.map_or(Role::Relaxed, Role::Counted);
            }
            roles
        };
        let mut states = Vec::new();
        for state in pending.iter().filter_map(|&(_, action, _)| S::written(action)) {
            if states.len() < COUNTED_STATES && !states.contains(&state) {
                states.push(state);
            }
        }
        let mut relaxations = vec![counting(&|_| false)];
        relaxations.extend(states.into_iter().map(|state| counting(&|action| S::written(action) == Some(state))));
        relaxations.push(counting(&|_| true));
        relaxations.dedup();
        relaxations
    }

    /// Explains why the last of `events` is impossible. It finds few operations that have no order even if all others
    /// are relaxed: first the latest few that completed, and then a minimal subset of those.
    fn explain<S: Finite<Operation = A>>(&self, spec: &S, events: &[Event], roles: &[Role]) -> Anomaly {
        let answered = |event: &Event| if let Event::Answered(id) = event { Some(id.index()) } else { None };
        let mut earlier: Vec<_> = events.iter().rev().filter_map(answered).collect();
        let culprit = earlier.remove(0);
        if let Some(anomaly) = self.surplus(culprit) {
            return anomaly;
        }
        let last: Vec<_> = earlier.iter().copied().take(3).collect();
        let mut relaxed = roles.to_vec();
        for &step in &earlier {
            relaxed[step] = Role::Relaxed;
        }
        // Operations that are still in progress rarely matter, and are costly to keep.
        let steps = self.operations(events).map(|(step, ..)| step);
        let open: Vec<_> = steps.filter(|&step| step != culprit && relaxed[step] == Role::Required).collect();
        for &step in &open {
            relaxed[step] = Role::Relaxed;
        }
        earlier.splice(last.len()..last.len(), open);
        let mut budget = EXPLAINING_BUDGET;
        let mut test = |kept: Vec<usize>| {
            let mut roles = relaxed.clone();
            for &step in &kept {
                roles[step] = Role::Required;
            }
            match sweep(spec, &self.searched, events, |step| roles[step], &mut budget, self.limits) {
                Swept::Refuted(_) => Attempt::Fails(kept),
                Swept::Possible => Attempt::Passes,
                Swept::Unknown => Attempt::Stop,
            }
        };
        let mut kept = earlier.clone();
        for length in [0, 1, 3, 8, 16, 32, 64].into_iter().filter(|&length| length < earlier.len()) {
            if let Attempt::Fails(latest) = test(earlier[..length].to_vec()) {
                kept = latest;
                break;
            }
        }
        if kept.len() <= MINIMISED_OPERATIONS {
            shrink(&mut kept, Schedule::Backward, test);
        }
        if kept.len() >= SHOWN {
            return self.listing(last.into_iter(), culprit, explain::unreduced);
        }
        // The last operation that wrote what the culprit saw is no part of the proof, but helps the reader.
        let needed = self.operations(events).find(|&(step, ..)| step == culprit).and_then(|found| S::needed(found.1));
        let sources =
            self.operations(events).filter(|&(_, action, _)| needed.is_some() && S::written(action) == needed);
        self.listing(kept.into_iter().chain(sources.last().map(|source| source.0)), culprit, explain::reduced)
    }

    /// Returns the step and the action of each invocation, and whether it is ever answered.
    fn operations(&self, events: &[Event]) -> impl Iterator<Item = (usize, &A, bool)> {
        events.iter().filter_map(|&event| {
            let Event::Invoked(id) = event else { return None };
            Some((id.index(), self.searched.operation(id)?, self.searched.response(id).is_some()))
        })
    }

    fn surplus(&self, overdue: usize) -> Option<Anomaly> {
        explain::surplus(self.history, &self.indices, self.indices[overdue])
    }

    /// Shows the end of the longest order, and the operation that cannot follow it.
    fn unreduced(&self, stuck: &Stuck) -> Anomaly {
        let last = stuck.prefix.iter().rev().take(3).map(|id| id.index());
        self.listing(last, stuck.overdue.index(), explain::unreduced)
    }

    fn listing(
        &self,
        steps: impl Iterator<Item = usize>,
        culprit: usize,
        explain: fn(&RecordedHistory, &[usize], usize) -> Anomaly,
    ) -> Anomaly {
        let shown: Vec<_> = steps.chain([culprit]).map(|step| self.indices[step]).collect();
        explain(self.history, &shown, self.indices[culprit])
    }

    /// Returns the result of the sweep with each relaxation.
    #[cfg(test)]
    pub(super) fn sweeps<S: Finite<Operation = A>>(&self, spec: &S) -> Vec<Swept>
    where
        A: Eq + Hash,
    {
        let events = self.searched.events();
        let swept = |roles: Relaxation| {
            sweep(spec, &self.searched, &events, |step| roles[step], &mut { u64::MAX }, self.limits)
        };
        self.relaxations::<S>(&events).into_iter().map(swept).collect()
    }
}

/// Number of configurations that the search visits between two looks at the limits.
const SLICE: u64 = 4096;
/// The same for models whose states can be large: each configuration of a queue has a copy of it.
const SHORT_SLICE: u64 = 32;
/// Number of steps that sweeps get for each configuration of the search.
const STEPS_PER_CONFIGURATION: u64 = 128;
/// Largest number of states whose pending writes get a relaxation of their own.
const COUNTED_STATES: usize = 8;
/// Number of steps of sweeps that may be spent on making a violation smaller.
const EXPLAINING_BUDGET: u64 = 4_000_000;
/// Number of configurations of the search that may be spent on it.
const MINIMISING_BUDGET: u64 = 20_000;
/// Largest number of operations from which single ones are removed.
const MINIMISED_OPERATIONS: usize = 2_000;
/// Largest number of operations in an explanation.
const SHOWN: usize = 24;
