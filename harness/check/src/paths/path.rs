//! Reconstructs a behaviour from the records of the search.

use super::state_budget::{StateBudget, display_states};
use super::trace_log::{IndexPath, TraceLog};
use crate::collections::distinct::equal;
use crate::identity::fingerprint;
use crate::model::behaviour::{self, Replay, is_judged_by_end};
use crate::model::{AnyAction, AnyModel, AnyState, Claims, OrderedModel, Unsteady, repeat_step};
use crate::results::{Counterexample, Step};
use proofmark_vocabulary::{Describe, Model};

/// A behaviour of a model. It does not keep the states that it has computed itself, since together they may not fit
/// into memory.
pub(crate) struct Path {
    /// The states that were given to it, each with the action that leads there. There is at least the initial one.
    given: Vec<(Option<AnyAction>, AnyState)>,
    /// The later actions, each with the fingerprint of the state that it leads to.
    taken: Vec<(AnyAction, u64)>,
    /// The model in which these were taken, if there are any.
    model: Option<AnyModel>,
    last: AnyState,
}

impl Path {
    /// Returns the path of these states, each with the action that leads there.
    pub(crate) fn of(given: Vec<(Option<AnyAction>, AnyState)>) -> Self {
        let last = given.last().expect("a path has an initial state").1.clone();
        Self { given, taken: Vec::new(), model: None, last }
    }

    /// Returns the shortest path to the state of that number.
    ///
    /// # Errors
    /// If the model does not list the actions that the search saw; so do the other methods.
    pub(crate) fn to(model: OrderedModel<'_>, log: &TraceLog, number: u64) -> Result<Self, Unsteady> {
        let IndexPath { initial, actions } = log.path(number);
        let state = model.initial().into_iter().nth(initial);
        let state = state.ok_or_else(|| Unsteady::new("an initial state is missing"))?;
        let mut path = Self::of(vec![(None, state)]);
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
        self.advance(model.any, actions.swap_remove(index), next);
        Ok(())
    }

    fn advance(&mut self, model: &AnyModel, action: AnyAction, state: AnyState) {
        self.model.get_or_insert_with(|| model.clone());
        self.taken.push((action, fingerprint(&state)));
        self.last = state;
    }

    /// Adds a step to a path whose states were all given.
    pub(crate) fn push(&mut self, action: AnyAction, state: AnyState) {
        assert!(self.taken.is_empty(), "the given states come first");
        self.given.push((Some(action), state.clone()));
        self.last = state;
    }

    pub(crate) fn last(&self) -> &AnyState {
        &self.last
    }

    /// Returns the number of states.
    pub(crate) fn length(&self) -> usize {
        self.given.len() + self.taken.len()
    }

    /// Returns the states, each with the action that leads there. Ends early if an action is no longer enabled.
    pub(crate) fn steps(&self) -> impl Iterator<Item = (Option<&AnyAction>, AnyState)> {
        let start = self.given[self.given.len() - 1].1.clone();
        let taken = self.taken.iter().scan(start, move |state, (action, _)| {
            *state = self.model.as_ref()?.next_state(state, action.clone())?;
            Some((Some(action), state.clone()))
        });
        self.given.iter().map(|(action, state)| (action.as_ref(), state.clone())).chain(taken)
    }

    /// Returns the actions, each with the fingerprint of the state that it leads to.
    fn actions(&self) -> impl Iterator<Item = (&AnyAction, u64)> {
        let given = self.given.iter().filter_map(|(action, state)| Some((action.as_ref()?, fingerprint(state))));
        given.chain(self.taken.iter().map(|(action, print)| (action, *print)))
    }

    /// Takes the step of that place among those that stay within the boundary, which the graph has in order.
    pub(crate) fn follow(&mut self, model: OrderedModel<'_>, place: usize) -> Result<(), Unsteady> {
        let state = self.last();
        let steps = model.actions(state).into_iter().filter_map(|action| {
            let next = model.any.next_state(state, action.clone()).filter(|next| model.any.within_boundary(next))?;
            Some((action, next))
        });
        let (action, next) = { steps }.nth(place).ok_or_else(|| Unsteady::new("a step is missing"))?;
        self.advance(model.any, action, next);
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
        let name = claims.name(claim);
        let kind = claims.kind(claim);
        self.check_steps(model.any, name, back_to)?;

        let (steps, judged) = self.retrace(model, is_judged_by_end(kind));
        if steps.len() < self.length() {
            return Err(Unsteady::new("an action is no longer enabled"));
        }

        let judged =
            if is_judged_by_end(kind) { judged } else { judged.map(|path| behaviour::Path { back_to, ..path }) };
        let stated = model.any.claim(name).map_or(&[][..], std::slice::from_ref);
        let replay = judged.map(|path| behaviour::judge_among(stated, model.any, (name, kind), &path, WORTH_SEARCHING));
        let explanation = match replay {
            Some(Replay::Harmless(why)) => {
                let difference = format!("the behaviour that violates `{name}` does not do so again: {why}");
                return Err(Unsteady::new(difference));
            }
            // The search does not know which fairness would rule out a loop.
            Some(Replay::Reproduced(advice)) if back_to.is_some() => explanation.or(advice),
            _ => explanation,
        };

        let counterexample = Counterexample { steps, back_to, explanation };
        if let Some(query) = model.any.query() {
            let actions = self.actions().map(|(action, _)| action.clone()).collect();
            query.paths.add(name, &counterexample, self.given[0].1.clone(), actions);
        }
        Ok(counterexample)
    }

    /// Checks that each action leads to the next state, within the boundary, and that a lasso closes. A path is rebuilt
    /// from the indices of its actions, which name other actions if their order has changed.
    fn check_steps(&self, model: &AnyModel, property: &str, back_to: Option<usize>) -> Result<(), Unsteady> {
        let mut state = self.given[0].1.clone();
        let mut is_within = model.within_boundary(&state);
        let mut is_closed = back_to.is_none();
        for (index, (action, print)) in self.actions().enumerate() {
            is_closed |= back_to == Some(index) && equal(&state, &self.last);
            let unsteady = |difference| Unsteady::new(difference).at(model, &state, Some(action));
            let next = model.next_state(&state, action.clone());
            let next = next.ok_or_else(|| unsteady("an action is no longer enabled"))?;
            if fingerprint(&next) != print {
                return Err(unsteady("an action leads to another state"));
            }
            state = self.given.get(index + 1).map_or(next, |(_, given)| given.clone());
            is_within &= model.within_boundary(&state);
        }

        if !is_within {
            return Err(Unsteady::new("a path leaves the model's boundary"));
        }
        if !is_closed && back_to != Some(self.length() - 1) {
            let difference = format!("the behaviour that violates `{property}` does not return to where it was");
            return Err(Unsteady::new(difference));
        }
        Ok(())
    }

    /// Returns the displayed form of the path.
    pub(crate) fn describe(&self, model: OrderedModel<'_>) -> Vec<Step> {
        self.retrace(model, true).0
    }

    /// Returns the displayed form of the path. Also returns its last step if `is_end_enough`, or else all its steps,
    /// unless they are too large.
    fn retrace(&self, model: OrderedModel<'_>, is_end_enough: bool) -> (Vec<Step>, Option<behaviour::Path<AnyModel>>) {
        // The command line keeps all states, since it exports them to other tools.
        let budget = model.any.query().map(|_| StateBudget::new(self.length(), &model.any.value(&self.last)));
        let first_judged = if is_end_enough { self.length().saturating_sub(2) } else { 0 };
        let mut judged = Some(behaviour::Path::<AnyModel> { states: Vec::new(), actions: Vec::new(), back_to: None });
        let mut steps = Vec::with_capacity(self.length());

        let displayed = display_states(self.steps(), budget, |state| model.order.shown(model.any.value(state)));
        for (index, step) in displayed.enumerate() {
            steps.push(Step::with_value(model.any, step.action, step.value));

            if !is_end_enough && step.total_bytes > MAX_JUDGED_BYTES {
                judged = None;
            }
            if index >= first_judged
                && let Some(judged) = &mut judged
            {
                // The action that leads to the first judged state is not judged.
                if index > first_judged {
                    judged.actions.extend(step.action.cloned());
                }
                judged.states.push(step.state);
            }
        }
        (steps, judged)
    }
}

/// States worth searching to judge a path again: enough for a small model to be judged wholly.
const WORTH_SEARCHING: usize = 10_000;

/// Size of the displayed states up to which a test judges a liveness property again, which needs them all at once. Of a
/// larger behaviour, only the steps and the loop are checked.
const MAX_JUDGED_BYTES: usize = 64 << 20;
