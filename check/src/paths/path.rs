//! Reconstructs a behaviour from the records of the search.

use super::trace_log::{IndexPath, TraceLog};
use crate::identity::fingerprint;
use crate::model::behaviour::{self, Replay};
use crate::model::{AnyAction, AnyModel, AnyState, Claims, OrderedModel, Unsteady, repeat_step};
use crate::results::{Counterexample, Step};
use proofmark_vocabulary::Model;

/// A behaviour of a model: states, each with the action that led there.
pub(crate) struct Path(Vec<(Option<AnyAction>, AnyState)>);

impl Path {
    /// Returns the path of these states, each with the action that leads there.
    pub(crate) fn of(steps: Vec<(Option<AnyAction>, AnyState)>) -> Self {
        Self(steps)
    }

    /// Returns the shortest path to the state of that number.
    ///
    /// # Errors
    /// If the model does not list the actions that the search saw; so do the other methods.
    pub(crate) fn to(model: OrderedModel<'_>, log: &TraceLog, number: u64) -> Result<Self, Unsteady> {
        let IndexPath { initial, actions } = log.path(number);
        let state = model.initial().into_iter().nth(initial);
        let state = state.ok_or_else(|| Unsteady::new("an initial state is missing"))?;
        let mut path = Self(vec![(None, state)]);
        for action in actions {
            path.take(model, action)?;
        }
        Ok(path)
    }

    /// Takes the action of that index, which was enabled when the search was here.
    pub(crate) fn take(&mut self, model: OrderedModel<'_>, index: usize) -> Result<(), Unsteady> {
        let state = self.last();
        let mut actions = model.actions(state);
        let next = repeat_step(model.any, state, &actions, index)?;
        self.push(actions.swap_remove(index), next);
        Ok(())
    }

    /// Adds a step.
    pub(crate) fn push(&mut self, action: AnyAction, state: AnyState) {
        self.0.push((Some(action), state));
    }

    pub(crate) fn last(&self) -> &AnyState {
        &self.0.last().expect("a path has an initial state").1
    }

    /// The states, each with the action that leads there.
    pub(crate) fn steps(&self) -> impl ExactSizeIterator<Item = (Option<&AnyAction>, &AnyState)> {
        self.0.iter().map(|(action, state)| (action.as_ref(), state))
    }

    /// Takes the step of that place among those that stay within the boundary, which the graph has in order.
    pub(crate) fn follow(&mut self, model: OrderedModel<'_>, place: usize) -> Result<(), Unsteady> {
        let state = self.last();
        let steps = model.actions(state).into_iter().filter_map(|action| {
            let next = model.any.next_state(state, action.clone()).filter(|next| model.any.within_boundary(next))?;
            Some((Some(action), next))
        });
        let step = { steps }.nth(place).ok_or_else(|| Unsteady::new("a step is missing"))?;
        self.0.push(step);
        Ok(())
    }

    /// Returns the path as a counterexample, after judging it again on its own. The search relies on fingerprints and
    /// on the model being deterministic, so it cannot be trusted alone.
    ///
    /// # Errors
    /// If the path is not one of the model, or does not violate the claim.
    pub(crate) fn verified_counterexample(
        &self,
        model: OrderedModel<'_>,
        claims: &Claims<AnyModel>,
        claim: usize,
        back_to: Option<usize>,
        explanation: Option<String>,
    ) -> Result<Counterexample, Unsteady> {
        self.check_steps(model.any)?;
        let name = claims.name(claim);
        let states = self.0.iter().map(|(_, state)| state.clone()).collect();
        let actions = self.0.iter().filter_map(|(action, _)| action.clone()).collect();
        let path = behaviour::Path::<AnyModel> { states, actions, back_to };
        if !path.is_closed() {
            let difference = format!("the behaviour that violates `{name}` does not return to where it was");
            return Err(Unsteady::new(difference));
        }
        let explanation = match behaviour::judge(model.any, (name, claims.kind(claim)), &path, WORTH_SEARCHING) {
            Replay::Harmless(why) => {
                let difference = format!("the behaviour that violates `{name}` does not do so again: {why}");
                return Err(Unsteady::new(difference));
            }
            // The search does not know which fairness would rule out a loop.
            Replay::Reproduced(advice) if back_to.is_some() => explanation.or(advice),
            _ => explanation,
        };
        let counterexample = self.describe(model, back_to, explanation);
        if let Some(query) = model.any.query() {
            query.paths.add(name, &counterexample, path);
        }
        Ok(counterexample)
    }

    /// Checks that each action leads to the next state, within the boundary. A path is rebuilt from the indices of its
    /// actions, which name other actions if their order has changed.
    fn check_steps(&self, model: &AnyModel) -> Result<(), Unsteady> {
        for ((_, before), (action, after)) in self.0.iter().zip(&self.0[1..]) {
            let next = action.clone().and_then(|action| model.next_state(before, action));
            let unsteady = |difference| Unsteady::new(difference).at(model, before, action.as_ref());
            let next = next.ok_or_else(|| unsteady("an action is no longer enabled"))?;
            if fingerprint(&next) != fingerprint(after) {
                return Err(unsteady("an action leads to another state"));
            }
        }
        if self.0.iter().any(|(_, state)| !model.within_boundary(state)) {
            return Err(Unsteady::new("a path leaves the model's boundary"));
        }
        Ok(())
    }

    pub(crate) fn describe(
        &self,
        model: OrderedModel<'_>,
        back_to: Option<usize>,
        explanation: Option<String>,
    ) -> Counterexample {
        let step = |(action, state): &(Option<AnyAction>, AnyState)| {
            let step = Step::of(model.any, action.as_ref(), state);
            Step { state: model.order.shown(step.state), ..step }
        };
        Counterexample { steps: self.0.iter().map(step).collect(), back_to, explanation }
    }
}

/// States worth searching to judge a path again: enough for a small model to be judged wholly.
const WORTH_SEARCHING: usize = 10_000;
