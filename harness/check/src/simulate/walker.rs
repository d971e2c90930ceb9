//! One random walk, and the judging of its states and steps.

use super::Walks;
use super::choice::{Choices, Taken};
use super::lasso::lassos;
use super::trace::Trace;
use crate::collections::distinct::equal;
use crate::control::Options;
use crate::identity::{Key, Print, Texts, fingerprint};
use crate::model::{AnyAction, AnyModel, AnyState, Claims, Order};
use crate::runtime::panics::{Caught, isolate};
use fastrand::Rng;
use foldhash::quality::FixedState;
use proofmark_vocabulary::{Formula, Model};
use std::hash::BuildHasher;

/// One in this many walks chooses uniformly, so that a rare kind of action cannot starve the others.
const UNIFORM_EVERY: u64 = 4;

/// Inputs of a walk. They are the same for all walks of a batch.
pub(super) struct Plan<'a> {
    pub(super) model: &'a AnyModel,
    pub(super) order: Order,
    pub(super) key: Key<'a>,
    pub(super) claims: &'a Claims<AnyModel>,
    pub(super) options: &'a Options,
    pub(super) walks: &'a Walks,
    /// The initial states within the boundary; at least one.
    pub(super) initial: &'a [AnyState],
    /// Indices of the claims that earlier batches left undecided.
    pub(super) open: Vec<usize>,
    /// Steps of earlier batches.
    pub(super) taken: Taken,
    /// Returns whether the walk must stop at once.
    pub(super) must_stop: &'a (dyn Fn() -> bool + Sync),
}

/// Result of a walk.
#[derive(Default)]
pub(super) struct Walked {
    /// Number of the walk, from 1.
    pub(super) number: u64,
    /// Fingerprints of its states.
    pub(super) prints: Vec<u64>,
    pub(super) taken: Taken,
    pub(super) steps: u64,
    pub(super) left_boundary: u64,
    /// Indices of the `can` claims that it met.
    pub(super) met: Vec<usize>,
    /// Indices of the claims that it violated, each with its counterexample.
    pub(super) violated: Vec<(usize, Trace)>,
    /// Whether `Plan::must_stop` ended it.
    pub(super) is_stopped: bool,
    pub(super) panic: Option<Panic>,
}

/// A panic of the model at the end of a trace.
pub(super) struct Panic {
    pub(super) trace: Trace,
    /// The action that was being taken.
    pub(super) action: Option<AnyAction>,
    /// Index of the claim that was being judged.
    pub(super) claim: Option<usize>,
    pub(super) caught: Caught,
}

impl Plan<'_> {
    /// Runs the walk of that number.
    pub(super) fn walk(&self, number: u64) -> Walked {
        let mut rng = Rng::with_seed(FixedState::with_seed(0).hash_one((self.walks.seed, number)));
        let trace = Trace::starting_in(self.initial[rng.usize(..self.initial.len())].clone());
        let walked = Walked { number, ..Walked::default() };
        let mut walk = Walker { plan: self, rng, trace, open: self.open.clone(), action: None, claim: None, walked };
        let caught = isolate(|| walk.run()).err();
        let Walker { trace, action, claim, walked, .. } = walk;
        Walked { panic: caught.map(|caught| Panic { trace, action, claim, caught }), ..walked }
    }

    fn fingerprint(&self, state: &AnyState) -> u64 {
        self.key.refine(Print { low: fingerprint(state), high: 0 }, state.erased()).low
    }
}

/// A walk in progress.
struct Walker<'a> {
    plan: &'a Plan<'a>,
    rng: Rng,
    /// The steps so far, without stuttering steps.
    trace: Trace,
    /// Indices of the undecided claims.
    open: Vec<usize>,
    /// The action that is being taken, for the text of a panic.
    action: Option<AnyAction>,
    /// The claim that is being judged, for the text of a panic.
    claim: Option<usize>,
    walked: Walked,
}

impl Walker<'_> {
    fn run(&mut self) {
        self.walked.prints.push(self.plan.fingerprint(self.trace.current()));
        self.judge_trace(|formula| matches!(formula, Some(Formula::Refinement(_))));
        self.judge_state();
        while (self.trace.states.len() as u64) < self.plan.walks.length && self.advance() {
            self.judge_state();
        }
        if !self.must_end() {
            self.judge_trace(|formula| matches!(formula, Some(Formula::AlwaysCan(..))));
            self.judge_lassos();
        }
    }

    /// Returns whether the walk was stopped, or has found a violation that ends the simulation.
    fn must_end(&mut self) -> bool {
        let Plan { claims, options, must_stop, .. } = self.plan;
        if options.fail_fast && self.walked.violated.iter().any(|&(claim, _)| claims.is_intolerable(claim, options)) {
            return true;
        }
        self.walked.is_stopped = must_stop();
        self.walked.is_stopped
    }

    /// Draws actions until one leads to another state within the boundary, and takes it. Returns whether one did.
    /// Stuttering steps that are drawn on the way are counted and judged.
    fn advance(&mut self) -> bool {
        if self.must_end() {
            return false;
        }
        let model = self.plan.model;
        let mut choices = self.choices();
        let mut is_final = true;
        while let Some((kind, action)) = choices.draw(&mut self.rng) {
            if self.must_end() {
                return false;
            }
            self.action = Some(action.clone());
            let Some(next) = model.next_state(self.trace.current(), action.clone()) else { continue };
            is_final = false;
            if !model.within_boundary(&next) {
                self.walked.left_boundary += 1;
                continue;
            }
            self.walked.steps += 1;
            self.walked.taken.add(kind, 1);
            self.judge_step(&action, &next);
            let print = self.plan.fingerprint(&next);
            let current = self.trace.current();
            if self.walked.prints.last() != Some(&print)
                || !equal(current, &next)
                || self.plan.walks.compares_texts && Texts::of(current, &next).differ
            {
                self.walked.prints.push(print);
                self.trace.push(action, next);
                self.action = None;
                return true;
            }
        }
        self.action = None;
        if is_final {
            // Deadlock is the claim without a formula.
            self.judge_trace(|formula| formula.is_none());
        }
        false
    }

    fn choices(&self) -> Choices {
        let Plan { model, order, taken, .. } = self.plan;
        let mut actions = Vec::new();
        order.list(*model, self.trace.current(), &mut actions);
        let prefers_rare = !self.walked.number.is_multiple_of(UNIFORM_EVERY);
        Choices::new(model, actions, |kind| {
            prefers_rare.then(|| (taken.get(kind) + self.walked.taken.get(kind)) as f64)
        })
    }

    /// Judges the `always` and `can` claims in the current state.
    fn judge_state(&mut self) {
        let Plan { model, claims, .. } = self.plan;
        self.open.retain(|&claim| {
            self.claim = Some(claim);
            match formula(claims, claim) {
                Some(Formula::Always(holds)) if !holds(model, self.trace.current()) => {
                    self.walked.violated.push((claim, self.trace.prefix(self.trace.actions.len())));
                }
                Some(Formula::Can(holds)) if holds(model, self.trace.current()) => self.walked.met.push(claim),
                _ => return true,
            }
            false
        });
        self.claim = None;
    }

    /// Judges the step properties and refinements on a step from the current state.
    fn judge_step(&mut self, action: &AnyAction, next: &AnyState) {
        let Plan { model, claims, .. } = self.plan;
        self.decide(|claim, trace| {
            claims.of_step(claim)?.judge(model, trace.current(), action, next).err()?;
            let mut violation = trace.prefix(trace.actions.len());
            violation.push(action.clone(), next.clone());
            Some(violation)
        });
    }

    /// Judges the claims whose formula is `included` on the trace so far.
    fn judge_trace(&mut self, included: fn(Option<&Formula<AnyModel>>) -> bool) {
        let Plan { model, claims, .. } = self.plan;
        self.decide(|claim, trace| {
            let is_violated = included(formula(claims, claim)) && trace.violates(model, claims, claim);
            is_violated.then(|| trace.prefix(trace.actions.len()))
        });
    }

    /// Judges the claims whose counterexamples are lassos.
    fn judge_lassos(&mut self) {
        let Plan { model, claims, .. } = self.plan;
        let needs_lasso =
            |claim| formula(claims, claim).is_some_and(|it| it.needs_graph() && !matches!(it, Formula::AlwaysCan(..)));
        if !self.open.iter().copied().any(needs_lasso) {
            return;
        }
        for lasso in lassos(&self.trace, &self.walked.prints, &mut self.rng) {
            if self.must_end() {
                return;
            }
            self.decide(|claim, _| {
                let is_violated = needs_lasso(claim) && lasso.violates(model, claims, claim);
                is_violated.then(|| Trace { back_to: lasso.back_to, ..lasso.prefix(lasso.actions.len()) })
            });
        }
    }

    /// Records a violation of each open claim for which `counterexample` returns one.
    fn decide(&mut self, counterexample: impl Fn(usize, &Trace) -> Option<Trace>) {
        self.open.retain(|&claim| {
            self.claim = Some(claim);
            let Some(violation) = counterexample(claim, &self.trace) else { return true };
            self.walked.violated.push((claim, violation));
            false
        });
        self.claim = None;
    }
}

/// Returns the formula of the claim of that index; `None` for deadlock.
pub(super) fn formula(claims: &Claims<AnyModel>, claim: usize) -> Option<&Formula<AnyModel>> {
    claims.list.get(claim).map(|claim| &claim.formula)
}
