//! The comparisons of one call of `perform` or `agree`, which remove candidates.

use super::candidates::{Candidate, Candidates};
use super::exact::ExactStates;
use super::graph::Graph;
use super::panics;
use super::record::{Manner, Mismatch};
use crate::runs::error::Result;
use proofmark_check::internal::debug_line;
use proofmark_check::{AnyAction, AnyState};
use std::fmt::Debug;
use std::sync::atomic::{AtomicBool, Ordering};

/// The candidates of a run, for the duration of one call.
pub(crate) struct Filter<'a> {
    pub(super) graph: &'a Graph,
    pub(super) exact: &'a ExactStates,
    pub(super) candidates: &'a mut Candidates,
    pub(super) findings: &'a mut Findings,
    /// Unrelated states, which show whether a comparison can reject anything.
    pub(super) decoys: &'a [&'a AnyState],
}

/// The outcome of comparisons.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(super) struct Findings {
    /// The first comparison that has failed.
    pub(super) mismatch: Option<Mismatch>,
    /// Whether a result was checked or a state rejected.
    pub(super) is_selective: bool,
    /// The names and values of the comparisons, if they are recorded.
    pub(super) observed: Option<Vec<(Option<String>, String)>>,
    /// Whether the code has returned an injected error. Its memory and its files may then disagree about the action
    /// that failed, so no comparison rules out a candidate any more.
    pub(super) follows_error: bool,
    /// Whether each value must still fit one of the candidates after that.
    pub(super) compares_after_errors: bool,
    /// Whether `perform` has asked for the state before its action.
    pub(super) has_read_state: AtomicBool,
    /// Whether `perform` has got a result after an error that fits only some of the candidates.
    pub(super) has_telling_result: bool,
}

#[derive(Clone, Copy)]
pub(crate) struct ErasedTransition<'a> {
    pub(crate) before: &'a AnyState,
    pub(crate) action: &'a AnyAction,
    pub(crate) after: &'a AnyState,
}

impl Findings {
    pub(super) fn skips_comparisons(&self) -> bool {
        self.follows_error && !self.compares_after_errors
    }
}

impl<'a> Filter<'a> {
    /// Returns the state before the requested action in the simplest behaviour.
    pub(crate) fn before(&self) -> &'a AnyState {
        self.exact.before(self.graph, &self.candidates.all[0])
    }

    /// Notes that the user has asked for that state.
    pub(crate) fn note_read(&self) {
        self.findings.has_read_state.store(true, Ordering::Relaxed);
    }

    /// Keeps the candidates whose last state fits a value of the code.
    pub(crate) fn states(
        &mut self,
        name: &str,
        code: &dyn Debug,
        fits: &dyn Fn(&'a AnyState) -> bool,
        expected: &dyn Fn(&'a AnyState) -> Option<String>,
    ) -> Result {
        if !self.decoys.is_empty() {
            // A closure that panics for an unrelated state depends on the state too.
            let is_rejected = |decoy: &&'a AnyState| !panics::tolerate(|| fits(decoy)).unwrap_or(false);
            self.findings.is_selective |= self.decoys.iter().any(is_rejected);
        }

        let Self { graph, exact, .. } = *self;
        let state = |candidate: &Candidate| exact.after(graph, candidate);
        self.narrow(Some(name), code, &|candidate| fits(state(candidate)), &|candidate| expected(state(candidate)))
    }

    /// Keeps the candidates whose last transition fits a result of the code.
    pub(crate) fn results(
        &mut self,
        code: &dyn Debug,
        fits: &dyn Fn(ErasedTransition<'a>) -> bool,
        expected: &dyn Fn(ErasedTransition<'a>) -> Option<String>,
    ) -> Result {
        // A result such as `()` cannot be wrong.
        self.findings.is_selective |= size_of_val(code) > 0;

        let Self { graph, exact, .. } = *self;
        let transition = |candidate: &Candidate| ErasedTransition {
            before: exact.before(graph, candidate),
            action: graph.action(candidate.action),
            after: exact.after(graph, candidate),
        };
        // The model has no result for an action that it forbids.
        let passes = |candidate: &Candidate| candidate.manner == Manner::Refused || fits(transition(candidate));
        if self.findings.follows_error {
            let fails = |candidate: &Candidate| panics::tolerate(|| passes(candidate)) != Some(true);
            self.findings.has_telling_result |= self.candidates.all.iter().any(fails);
        }
        self.narrow(None, code, &passes, &|candidate| expected(transition(candidate)))
    }

    fn narrow(
        &mut self,
        name: Option<&str>,
        code: &dyn Debug,
        passes: &dyn Fn(&Candidate) -> bool,
        expected: &dyn Fn(&Candidate) -> Option<String>,
    ) -> Result {
        if self.findings.skips_comparisons() || self.findings.follows_error && self.any_may_pass(passes) {
            return Ok(());
        }
        if self.findings.mismatch.is_none() {
            if let Some(observed) = &mut self.findings.observed {
                observed.push((name.map(str::to_owned), debug_line(code)));
            }
            let before = self.candidates.all.len();
            if self.keep_passing(passes) {
                self.findings.is_selective |= self.candidates.all.len() < before;
                return Ok(());
            }
            self.findings.mismatch = Some(Mismatch {
                name: name.map(str::to_owned),
                code: format!("{code:#?}"),
                candidates: self.candidates.all.iter().map(|candidate| (candidate.tip, expected(candidate))).collect(),
            });
        }
        Err("the code differs from the model".into())
    }

    /// Returns whether a candidate passes, or one beyond the model's boundary might.
    fn any_may_pass(&self, passes: &dyn Fn(&Candidate) -> bool) -> bool {
        let has_passed = |candidate: &Candidate| panics::tolerate(|| passes(candidate)) == Some(true);
        self.candidates.is_truncated || self.candidates.all.iter().any(has_passed)
    }

    /// Like [`Candidates::narrow`]. A closure such as `|queue| queue[0]` may panic for a state that the code is not in,
    /// which only rules that state out. The panic counts if it leaves no candidate to compare with.
    fn keep_passing(&mut self, passes: &dyn Fn(&Candidate) -> bool) -> bool {
        if self.candidates.all.len() > 1 {
            let answer = |candidate: &Candidate| panics::tolerate(|| passes(candidate));
            if self.candidates.narrow(&|candidate| answer(candidate) == Some(true)) {
                return true;
            }
            if self.candidates.narrow(&|candidate| answer(candidate).is_some()) {
                return false;
            }
        }
        self.candidates.narrow(passes)
    }
}
