//! Actions that end the doubt about a failed one.
//!
//! A failed action may or may not have taken effect, and the code's memory and its files may disagree about that. A
//! later action *settles* it if the model has the same state afterwards in both cases, although one of them needs no
//! change. Examples are a retry, and the removal of a key whose insertion has failed. Code may find nothing to do for
//! such an action, but its success promises that state, so a crash must not bring the other one back.
//!
//! A read changes no state, so it settles nothing. Neither does an action whose result tells the two cases apart, such
//! as a `pop` that finds the queue empty, nor one that undoes only a part of the failed one.

use super::Runner;
use crate::runs::link::candidates::Candidate;
use crate::runs::link::graph::{ActionId, StateId};
use crate::runs::link::recovery::Window;
use proofmark_check::AnyAction;

/// Requests that would settle a failed action, and do not repeat it.
pub struct Undo {
    /// The stage that they follow.
    pub stage: usize,
    /// The action that settles it, and then one that makes this durable, if that takes another.
    pub actions: Vec<AnyAction>,
}

impl Runner<'_> {
    /// Returns whether the action that has just returned has led all candidates to one that it has left unchanged.
    pub(super) fn is_result_certain(&mut self) -> bool {
        let unchanged = self.unchanged_after_error();
        if unchanged.is_empty() {
            return false;
        }
        let after = self.window_of_candidates();
        self.is_window_of_one(&unchanged, &after)
    }

    /// Settles the failed action with the one that has just returned, if it may, and returns whether that has ruled out
    /// a state. `earlier` has the candidates before that action, and `before` their window.
    pub(super) fn settle(&mut self, may_settle: bool, earlier: Vec<Candidate>, before: &Window) -> bool {
        if self.unchanged_after_error().is_empty() || self.window_of_candidates() == *before {
            return false;
        }
        if !may_settle || !self.recovery.settles_errors {
            // The code may have done nothing, so its files may still have any of the earlier states.
            self.run.candidates.all.extend(earlier);
            return false;
        }
        self.ended.settling.push(self.ended.allowed.len() - 1);
        true
    }

    /// Notes the choices that would settle the previous action, if that has failed. `now` is the candidates' window.
    pub(super) fn note_undos(&mut self, choices: &[(ActionId, Window)], now: &Window) {
        let Some(failed) = self.failed_request else { return };
        if !self.recovery.settles_errors || !self.ended.undos.is_empty() {
            return;
        }

        let states = self.states();
        for (request, after) in choices.iter().filter(|(request, after)| *request != failed && after != now) {
            let stays = |&state: &StateId| self.run.graph.edge_of(state, *request).is_none_or(|edge| edge.to == state);
            let unchanged: Vec<_> = states.iter().copied().filter(stays).collect();
            if self.ended.undos.len() == MAX_UNDOS || !self.is_window_of_one(&unchanged, after) {
                continue;
            }

            let graph = &self.run.graph;
            let mut actions = vec![graph.action(*request).clone()];
            if !self.recovery.is_durable(&actions[0], true) {
                let mut others = choices.iter().map(|(other, _)| graph.action(*other));
                actions.extend(others.find(|other| self.recovery.is_durable(other, false)).cloned());
            }
            self.ended.undos.push(Undo { stage: self.ended.allowed.len() - 1, actions });
        }
    }

    /// Returns the states that the last action has left unchanged, if an error has come before it.
    fn unchanged_after_error(&self) -> Vec<StateId> {
        if !self.run.findings.follows_error {
            return Vec::new();
        }
        self.run.candidates.all.iter().filter(|next| next.state == next.before).map(|next| next.state).collect()
    }

    fn is_window_of_one(&mut self, states: &[StateId], window: &Window) -> bool {
        states.iter().any(|&state| self.recovery.window(&mut self.run.graph, [state]) == *window)
    }
}

/// Each of them costs a run. Few models have more than one.
const MAX_UNDOS: usize = 4;
