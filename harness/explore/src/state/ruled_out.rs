//! Finds the constants that rule actions out, by trying other values. So a model needs no code for it.

use super::ExplorerState;
use crate::loaded::LoadedModel;
use crate::view::stepping::{ConstantChangeView, RuledOutActionView, RuledOutView};
use crate::view::{AskedPath, AskedStep};
use crate::{Budget, RequestError, StateId, Walk};
use proofmark_check::panics;
use proofmark_export::fault_name;
use proofmark_vocabulary::{Domain, Scene, Value};
use std::collections::BTreeSet;

impl ExplorerState {
    /// Returns the changes of a single constant that enable further actions at the end of a path.
    pub(crate) fn ruled_out(
        &self,
        open: &LoadedModel,
        path: &AskedPath,
        budget: &Budget,
    ) -> Result<RuledOutView, RequestError> {
        let last = open.follow_whole(path)?.at;
        let mut constants = Vec::new();
        // States have other names with other constants, so the actions alone must identify the path.
        let Some((_, scenes)) = follow(&mut open.walk(), &path.steps).filter(|(state, _)| *state == last) else {
            return Ok(RuledOutView { constants });
        };
        let enabled: BTreeSet<_> = enabled(&mut open.walk(), last).into_iter().map(|step| step.action).collect();

        for constant in &self.registry.find(open.case.model)?.constants {
            let mut listed = enabled.clone();
            for value in alternatives(&constant.domain, &open.view.constants[constant.name]) {
                if budget.is_expired() {
                    return Err(RequestError::Busy("the path is too long to try other constants on it".to_owned()));
                }
                // A model may panic with constants that its author never tried.
                let tried = panics::catch(|| self.enabled_with(open, constant.name, &value, &path.steps, &scenes));
                let Ok(Some(mut actions)) = tried else { continue };
                actions.retain(|step| listed.insert(step.action.clone()));
                if !actions.is_empty() {
                    constants.push(ConstantChangeView { name: constant.name, value, actions });
                }
            }
        }
        Ok(RuledOutView { constants })
    }

    /// Returns the actions that are enabled after these steps if a constant has another value. Returns `None` if the
    /// model then refuses the steps, has other processes, or sends other messages.
    fn enabled_with(
        &self,
        open: &LoadedModel,
        constant: &str,
        value: &str,
        steps: &[AskedStep],
        scenes: &[Scene],
    ) -> Option<Vec<RuledOutActionView>> {
        let others = open.case.constants.iter().filter(|(name, _)| *name != constant);
        let mut set: Vec<_> = others.map(|(name, value)| (name.to_owned(), value.to_string())).collect();
        set.push((constant.to_owned(), value.to_owned()));

        let entry = self.registry.find(open.case.model).ok()?;
        let mut walk = entry.case(Some(open.case.bound.name), &set, open.case.mutant.as_deref()).ok()?.subject.walk();
        if walk.processes() != open.view.processes {
            return None;
        }
        let (last, _) = follow(&mut walk, steps).filter(|(_, followed)| followed == scenes)?;
        Some(enabled(&mut walk, last))
    }
}

/// Returns the values to try. A number is usually a limit, so only the next greater one is tried.
fn alternatives(domain: &Domain, current: &Value) -> Vec<String> {
    match (domain, current) {
        (Domain::Integer(_, greatest), Value::Integer(number)) if number < greatest => vec![(number + 1).to_string()],
        (Domain::Boolean, Value::Boolean(truth)) => vec![(!truth).to_string()],
        (Domain::Choice(words), Value::Text(chosen)) => {
            words.iter().filter(|word| *word != chosen).map(ToString::to_string).collect()
        }
        _ => Vec::new(),
    }
}

/// Follows steps by their words alone from the first initial state. Returns the last state and the steps' scenes.
fn follow(walk: &mut Walk, steps: &[AskedStep]) -> Option<(StateId, Vec<Scene>)> {
    let mut state = *walk.initial().first()?;
    let mut scenes = Vec::new();
    for step in steps {
        let edges = walk.edges(state);
        let edge = *edges.iter().find(|&&edge| edge.to().is_some() && walk.action(state, edge).0 == step.action)?;
        scenes.push(walk.scene(state, edge));
        state = edge.to()?;
    }
    Some((state, scenes))
}

/// Returns the enabled actions that stay within the model's boundary.
fn enabled(walk: &mut Walk, state: StateId) -> Vec<RuledOutActionView> {
    let mut actions = Vec::new();
    for &edge in walk.edges(state).iter().filter(|edge| edge.to().is_some()) {
        let (action, kind) = walk.action(state, edge);
        let scene = walk.scene(state, edge);
        actions.push(RuledOutActionView { action, kind, process: scene.process, fault: scene.fault.map(fault_name) });
    }
    actions
}
