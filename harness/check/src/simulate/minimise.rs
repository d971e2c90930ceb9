//! Shortens a counterexample. Each candidate is replayed on the model and judged before it is accepted.

use super::lasso::MAX_LOOP;
use super::trace::{MAX_SEARCHED, Trace};
use super::walker::formula;
use crate::collections::distinct::equal;
use crate::identity::fingerprint;
use crate::model::{AnyAction, AnyModel, AnyState, Claims, Order};
use crate::runtime::panics::isolate;
use proofmark_base::shrink::{Attempt, Schedule, delete_chunks};
use proofmark_vocabulary::{Formula, Model};
use std::collections::HashMap;

/// Work for one counterexample, in steps of the model.
const BUDGET: usize = 500_000;

/// Number of states that can be copied in the time of one step.
const COPIES_PER_STEP: usize = 64;

/// Returns a counterexample to the claim of that index that is no longer than `found`. Returns the best one so far when
/// the budget is spent, `must_stop` returns true, or the model panics on a candidate.
pub(crate) fn minimise(
    (model, order): (&AnyModel, Order),
    claims: &Claims<AnyModel>,
    claim: usize,
    found: Trace,
    must_stop: &mut dyn FnMut() -> bool,
) -> Trace {
    let mut minimiser = Minimiser { model, order, claims, claim, best: found, budget: BUDGET, must_stop };
    // The violation is real even if the model panics elsewhere.
    let _ = isolate(|| minimiser.run());
    minimiser.best
}

struct Minimiser<'a> {
    model: &'a AnyModel,
    order: Order,
    claims: &'a Claims<AnyModel>,
    claim: usize,
    /// The shortest counterexample so far.
    best: Trace,
    /// Remaining work.
    budget: usize,
    must_stop: &'a mut dyn FnMut() -> bool,
}

impl Minimiser<'_> {
    fn run(&mut self) {
        let mut before = usize::MAX;
        while self.steps() < before && self.spend(1) {
            before = self.steps();
            self.cut_cycles();
            self.delete_chunks();
            self.take_shortcuts();
        }
    }

    fn steps(&self) -> usize {
        self.best.actions.len()
    }

    /// Takes `work` from the budget, and returns whether to continue.
    fn spend(&mut self, work: usize) -> bool {
        self.budget = if (self.must_stop)() { 0 } else { self.budget.saturating_sub(work) };
        self.budget > 0
    }

    /// Returns the index of the last visit of each of the first `states` states, by fingerprint.
    fn last_visits(&self, states: usize) -> HashMap<u64, usize> {
        self.best.states[..states].iter().map(fingerprint).zip(0..).collect()
    }

    /// Removes all cycles before the loop of a lasso, or before the last step of a path.
    fn cut_cycles(&mut self) {
        let end = self.best.back_to.unwrap_or(self.steps().saturating_sub(1));
        let last_visits = self.last_visits(end + 1);
        let last_visit =
            |at: usize| last_visits.get(&fingerprint(&self.best.states[at])).map_or(at, |&last| last.max(at));
        let (mut actions, mut at) = (Vec::new(), last_visit(0));
        while at < end {
            actions.push(self.best.actions[at].clone());
            at = last_visit(at + 1);
        }
        actions.extend_from_slice(&self.best.actions[end..]);
        if actions.len() < self.steps() {
            self.attempt(0, &actions, self.steps());
        }
    }

    /// Deletes runs of actions, from the whole trace down to single ones.
    fn delete_chunks(&mut self) {
        delete_chunks(self.steps(), Schedule::SingleRound, &mut |chunk| match self.budget {
            0 => Attempt::Stop,
            _ => self.attempt(chunk.start, &[], chunk.end).then(|| self.steps()).into(),
        });
    }

    /// Replaces several steps by one that leads to the same state.
    fn take_shortcuts(&mut self) {
        let mut last_visits = self.last_visits(self.steps() + 1);
        let mut at = 0;
        while at + 1 < self.steps() && self.spend(1) {
            let state = self.best.states[at].clone();
            let mut actions = Vec::new();
            self.order.list(self.model, &state, &mut actions);
            for action in actions {
                if !self.spend(1) {
                    return;
                }
                let next = self.model.next_state(&state, action.clone());
                let later = next.and_then(|next| last_visits.get(&fingerprint(&next)).copied());
                if later.is_some_and(|later| later > at + 1 && self.attempt(at, &[action], later)) {
                    last_visits = self.last_visits(self.steps() + 1);
                }
            }
            at += 1;
        }
    }

    /// Replaces the actions `start..end` by fewer ones. Keeps the result and returns true if it is a counterexample.
    fn attempt(&mut self, start: usize, replacement: &[AnyAction], end: usize) -> bool {
        if !self.spend(1 + self.steps() / COPIES_PER_STEP) {
            return false;
        }
        let actions = [replacement, &self.best.actions[end..]].concat();
        let Some(shorter) = self.replay(self.best.prefix(start), actions) else { return false };
        self.best = shorter;
        true
    }

    /// Extends `trace` by those of the actions that are enabled in turn. Returns it if it violates the claim. A safety
    /// property ends it at the first violation.
    fn replay(&mut self, mut trace: Trace, actions: Vec<AnyAction>) -> Option<Trace> {
        let is_safety = !formula(self.claims, self.claim).is_some_and(Formula::needs_graph);
        for action in actions {
            if !self.spend(1) {
                return None;
            }
            let Some(next) = self.successor(trace.current(), &action) else { continue };
            trace.push(action, next);
            if is_safety && trace.violates(self.model, self.claims, self.claim) {
                return Some(trace);
            }
        }
        if is_safety { None } else { self.close(trace) }
    }

    /// Returns the state that an action leads to, if the model lists the action and the state is within the boundary.
    fn successor(&self, state: &AnyState, action: &AnyAction) -> Option<AnyState> {
        let mut listed = Vec::new();
        self.model.actions(state, &mut listed);
        let action = listed.into_iter().find(|listed| listed == action)?;
        self.model.next_state(state, action).filter(|next| self.model.within_boundary(next))
    }

    /// Returns `trace` if it violates a liveness property. If that needs a lasso, tries stuttering in the last state,
    /// the shortest loop and the longest one.
    fn close(&mut self, mut trace: Trace) -> Option<Trace> {
        let last = trace.actions.len();
        let mut ends = vec![self.best.back_to.map(|_| last)];
        if self.best.back_to.is_some() {
            let mut visits =
                (last.saturating_sub(MAX_LOOP)..last).filter(|&at| equal(&trace.states[at], trace.current()));
            ends.extend([visits.next_back(), visits.next()].into_iter().flatten().map(Some));
        }
        for back_to in ends {
            trace.back_to = back_to;
            let work = back_to.map_or(MAX_SEARCHED, |start| 1 + last - start);
            if self.spend(work) && trace.violates(self.model, self.claims, self.claim) {
                return Some(trace);
            }
        }
        None
    }
}
