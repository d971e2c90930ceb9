//! Judges whether the actions that a test lists are an example or a counterexample of a property.

use super::discovery::Named;
use super::model_failure::MAX_SEARCHED;
use crate::report::steps::plain;
use proofmark_check::behaviour::{self, Path, Replay};
use proofmark_check::{AnyAction, AnyModel, AnyState};
use proofmark_vocabulary::{Describe, Formula, Model};

/// Judges the actions from each initial state.
///
/// # Errors
/// If they are no discovery from any. The reason is that of the initial state from which most actions are possible.
pub(super) fn judge(model: &AnyModel, property: Named, actions: &[AnyAction]) -> Result<(), String> {
    let mut reasons = Vec::new();
    for initial in model.init_states().into_iter().filter(|state| model.within_boundary(state)) {
        let mut path = Path { states: vec![initial], actions: Vec::new(), back_to: None };
        match follow(model, &mut path, actions).and_then(|()| judge_path(model, property, &mut path)) {
            Ok(()) => return Ok(()),
            Err(reason) => reasons.push((path.actions.len(), reason)),
        }
    }
    match reasons.into_iter().rev().max_by_key(|(steps, _)| *steps) {
        Some((_, reason)) => Err(plain(&reason)),
        None => Err("the model has no initial state within its boundary".to_owned()),
    }
}

/// Adds the actions to a path that has only its initial state, as far as they are possible.
fn follow(model: &AnyModel, path: &mut Path<AnyModel>, actions: &[AnyAction]) -> Result<(), String> {
    for (action, number) in actions.iter().zip(1..) {
        let mut steps = enabled_steps(model, &path.states[path.actions.len()]);
        let Some(at) = steps.iter().position(|(enabled, _)| enabled == action) else {
            let enabled: Vec<_> = steps.into_iter().map(|(enabled, _)| enabled).collect();
            return Err(format!("action {number}, {action:?}, is not enabled; the enabled actions are {enabled:?}"));
        };
        let (action, next) = steps.swap_remove(at);
        if !model.within_boundary(&next) {
            return Err(format!("action {number}, {action:?}, leaves the model's boundary"));
        }
        path.actions.push(action);
        path.states.push(next);
    }
    Ok(())
}

fn enabled_steps(model: &AnyModel, state: &AnyState) -> Vec<(AnyAction, AnyState)> {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    actions.into_iter().filter_map(|action| Some((action.clone(), model.next_state(state, action)?))).collect()
}

/// Judges a path that ends in its last state, and each loop that this state closes.
fn judge_path(model: &AnyModel, property: Named, path: &mut Path<AnyModel>) -> Result<(), String> {
    let claims = model.claims();
    let last = path.actions.len();
    let formula = claims.iter().find(|claim| claim.name == property.name).map(|claim| &claim.formula);
    if let Some(Formula::Can(holds)) = formula {
        let state = &path.states[last];
        return if holds(model, state) {
            Ok(())
        } else {
            Err(format!("the last state does not satisfy it: {state:?}"))
        };
    }

    let loop_starts: Vec<_> = (0..last).filter(|&start| path.states[start] == path.states[last]).collect();
    let mut reason = String::new();
    for back_to in std::iter::once(None).chain(loop_starts.into_iter().map(Some)) {
        path.back_to = back_to;
        match behaviour::judge_among(&claims, model, (property.name, property.kind), path, MAX_SEARCHED) {
            Replay::Reproduced(_) => return Ok(()),
            Replay::Harmless(why) | Replay::Undecided(why) => reason = why,
            Replay::Changed { .. } => unreachable!("the path is one of the model"),
        }
    }
    Err(reason)
}
