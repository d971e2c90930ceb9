//! Reconstructs a behaviour from the records of the search.

use super::any_model::{AnyAction, AnyModel, AnyState};
use super::fingerprint::fingerprint;
use super::liveness::Behaviour;
use super::order::{Order, Unsteady, repeat_step};
use super::outcome::{Counterexample, Step};
use super::trace_log::TraceLog;
use crate::behaviour::{self, Replay};
use proofmark_vocabulary::Model;

/// A behaviour of a model: states, each with the action that led there.
pub(super) struct Path(Vec<(Option<AnyAction>, AnyState)>);

impl Path {
    /// The states with the action that leads there.
    pub(crate) fn of(steps: Vec<(Option<AnyAction>, AnyState)>) -> Self {
        Self(steps)
    }

    /// The shortest path to the state of that number.
    ///
    /// # Errors
    /// If the model does not list the actions that the search saw; so do the other methods.
    pub(super) fn to((model, order): (&AnyModel, Order), log: &TraceLog, number: u64) -> Result<Self, Unsteady> {
        let (initial, actions) = log.path(number);
        let state = order.initial(model).into_iter().nth(initial);
        let state = state.ok_or_else(|| Unsteady::new("an initial state is missing"))?;
        let mut path = Self(vec![(None, state)]);
        for action in actions {
            path.take((model, order), action)?;
        }
        Ok(path)
    }

    /// Takes the action of that index, which was enabled when the search was here.
    pub(super) fn take(&mut self, (model, order): (&AnyModel, Order), index: usize) -> Result<(), Unsteady> {
        let state = self.last();
        let mut actions = Vec::new();
        order.list(model, state, &mut actions);
        let next = repeat_step(model, state, (&actions, index))?;
        self.push(actions.swap_remove(index), next);
        Ok(())
    }

    /// Adds a step.
    pub(super) fn push(&mut self, action: AnyAction, state: AnyState) {
        self.0.push((Some(action), state));
    }

    pub(super) fn last(&self) -> &AnyState {
        &self.0.last().expect("a path has an initial state").1
    }

    /// The states, each with the action that leads there.
    pub(super) fn steps(&self) -> impl ExactSizeIterator<Item = (Option<&AnyAction>, &AnyState)> {
        self.0.iter().map(|(action, state)| (action.as_ref(), state))
    }

    /// The path that a behaviour in the graph stands for.
    pub(super) fn along(
        asked: (&AnyModel, Order),
        log: &TraceLog,
        behaviour: &Behaviour,
    ) -> Result<(Self, Option<usize>), Unsteady> {
        let mut path = Self::to(asked, log, behaviour.start.into())?;
        let back_to = behaviour.back_to.map(|place| path.0.len() - 1 + place);
        for &place in &behaviour.steps {
            path.follow(asked, place)?;
        }
        Ok((path, back_to))
    }

    /// Takes the step of that place among those that stay within the boundary, which the graph has in order.
    fn follow(&mut self, (model, order): (&AnyModel, Order), place: usize) -> Result<(), Unsteady> {
        let state = self.last();
        let mut actions = Vec::new();
        order.list(model, state, &mut actions);
        let steps = actions.into_iter().filter_map(|action| {
            let next = model.next_state(state, action.clone()).filter(|next| model.within_boundary(next))?;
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
    pub(super) fn shows(
        &self,
        (model, order): (&AnyModel, Order),
        claim: (&str, &str),
        back_to: Option<usize>,
        explanation: Option<String>,
    ) -> Result<Counterexample, Unsteady> {
        self.check_steps(model)?;
        let states = self.0.iter().map(|(_, state)| state.clone()).collect();
        let actions = self.0.iter().filter_map(|(action, _)| action.clone()).collect();
        let path = behaviour::Path::<AnyModel> { states, actions, back_to };
        if !path.is_closed() {
            let difference = format!("the behaviour that violates `{}` does not return to where it was", claim.0);
            return Err(Unsteady::new(difference));
        }
        let explanation = match behaviour::judge(model, claim, &path, WORTH_SEARCHING) {
            Replay::Harmless(why) => {
                let difference = format!("the behaviour that violates `{}` does not do so again: {why}", claim.0);
                return Err(Unsteady::new(difference));
            }
            // The search does not know which fairness would rule out a loop.
            Replay::Reproduced(advice) if back_to.is_some() => explanation.or(advice),
            _ => explanation,
        };
        Ok(self.describe((model, order), back_to, explanation))
    }

    /// Checks that each action leads to the next state, within the boundary. A path is rebuilt from the indices of its
    /// actions, which name other actions if their order has changed.
    fn check_steps(&self, model: &AnyModel) -> Result<(), Unsteady> {
        for ((_, before), (action, after)) in self.0.iter().zip(&self.0[1..]) {
            let next = action.clone().and_then(|action| model.next_state(before, action));
            let next = next.ok_or_else(|| Unsteady::new("an action is no longer enabled"))?;
            if fingerprint(&next) != fingerprint(after) {
                return Err(Unsteady::new("an action leads to another state"));
            }
        }
        if self.0.iter().any(|(_, state)| !model.within_boundary(state)) {
            return Err(Unsteady::new("a path leaves the model's boundary"));
        }
        Ok(())
    }

    pub(super) fn describe(
        &self,
        (model, order): (&AnyModel, Order),
        back_to: Option<usize>,
        explanation: Option<String>,
    ) -> Counterexample {
        let step = |(action, state): &(Option<AnyAction>, AnyState)| {
            let step = Step::of(model, action.as_ref(), state);
            Step { state: order.shown(step.state), ..step }
        };
        Counterexample { steps: self.0.iter().map(step).collect(), back_to, explanation }
    }
}

/// States worth searching to judge a path again: enough for a small model to be judged wholly.
const WORTH_SEARCHING: usize = 10_000;
