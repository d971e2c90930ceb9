//! Finds the behaviours of a model that have the actions of a saved counterexample.

use proofmark_check::behaviour::{Path, is_judged_by_end};
use proofmark_check::counterexample_file::Saved;
use proofmark_check::distinct::same;
use proofmark_check::internal::describe_steps;
use proofmark_check::state_text::alike;
use proofmark_check::{AnyAction, AnyModel, AnyState, Step};
use proofmark_vocabulary::{Describe, Model};

/// A behaviour without the states between its ends, since together they may not fit into memory.
pub(super) struct Route {
    initial: AnyState,
    actions: Vec<AnyAction>,
    last: AnyState,
}

impl Route {
    pub(super) fn last(&self) -> &AnyState {
        &self.last
    }

    /// Computes the states again, and returns each with the action that leads there.
    pub(super) fn steps<'a>(&'a self, model: &'a AnyModel) -> impl Iterator<Item = (Option<&'a AnyAction>, AnyState)> {
        let later = self.actions.iter().scan(self.initial.clone(), move |state, action| {
            *state = model.next_state(state, action.clone())?;
            Some((Some(action), state.clone()))
        });
        std::iter::once((None, self.initial.clone())).chain(later)
    }

    /// Returns the displayed form of the steps.
    pub(super) fn describe(&self, model: &AnyModel) -> Vec<Step> {
        describe_steps(model, self.actions.len() + 1, &self.last, &mut self.steps(model))
    }

    /// Returns as much of the behaviour as is needed to judge the saved property.
    ///
    /// # Panics
    /// If the model does not take the actions again.
    pub(super) fn judged_path(&self, model: &AnyModel, saved: &Saved) -> Path<AnyModel> {
        let (start, back_to) = if is_judged_by_end(&saved.kind) {
            (self.actions.len().saturating_sub(1), None)
        } else {
            (0, saved.back_to)
        };
        let states: Vec<_> = self.steps(model).skip(start).map(|(_, state)| state).collect();
        let actions = self.actions[start..].to_vec();
        assert!(states.len() == actions.len() + 1, "the model gives different results for the same state");
        Path { states, actions, back_to }
    }
}

/// A state that the saved actions lead to. There may be several, since a file has only the words of each action.
struct Branch {
    initial: AnyState,
    /// The state to which a lasso returns, once it is reached.
    start_of_loop: Option<AnyState>,
    /// The step that leads here, unless this is an initial state.
    link: Option<Link>,
    state: AnyState,
}

/// An action, and the index of the link before it, if there is one.
#[derive(PartialEq)]
struct Link {
    earlier: Option<usize>,
    action: AnyAction,
}

/// Returns the behaviours that have the saved actions. Where some have the saved state too, it follows only those.
///
/// # Errors
/// With a clause that says why there is none.
pub(super) fn follow(model: &AnyModel, saved: &Saved) -> Result<Vec<Route>, String> {
    if saved.steps.is_empty() {
        return Err("it has no steps".to_owned());
    }

    let mut links = Vec::with_capacity(saved.steps.len());
    let start = |state: AnyState| Branch { initial: state.clone(), start_of_loop: None, link: None, state };
    let mut branches: Vec<_> = model.init_states().into_iter().map(start).collect();
    for (number, step) in saved.steps.iter().enumerate() {
        let words = step.action.as_deref().unwrap_or_default();
        if number > 0 {
            branches = successors(model, branches, words, &mut links);
        }
        branches = select(model, branches, step);
        if branches.is_empty() {
            return Err(format!("the model does not allow its step {number}, {words}"));
        }
        if branches.len() > MAX_BRANCHES {
            return Err(format!("more than {MAX_BRANCHES} behaviours fit its step {number}"));
        }
        if saved.back_to == Some(number) {
            for branch in &mut branches {
                branch.start_of_loop = Some(branch.state.clone());
            }
        }
    }

    let is_closed = |branch: &Branch| branch.start_of_loop.as_ref().is_some_and(|start| same(start, &branch.state));
    branches.retain(|branch| saved.back_to.is_none() || is_closed(branch));
    if branches.is_empty() {
        return Err("its last step does not close its loop".to_owned());
    }
    Ok(branches.into_iter().map(|branch| route_to(branch, &links)).collect())
}

/// Takes the actions with these words, and moves the links of the branches to `links`.
fn successors(model: &AnyModel, branches: Vec<Branch>, words: &str, links: &mut Vec<Link>) -> Vec<Branch> {
    let mut successors = Vec::new();
    for Branch { initial, start_of_loop, link, state } in branches {
        let earlier = link.is_some().then_some(links.len());
        links.extend(link);

        let mut actions = Vec::new();
        model.actions(&state, &mut actions);
        for action in actions.into_iter().filter(|action| model.action_in_words(action) == words) {
            if let Some(state) = model.next_state(&state, action.clone()) {
                let link = Some(Link { earlier, action });
                successors.push(Branch { initial: initial.clone(), start_of_loop: start_of_loop.clone(), link, state });
            }
        }
    }
    successors
}

/// Returns the distinct branches that fit a saved step best, but at most one more than [`MAX_BRANCHES`].
fn select(model: &AnyModel, mut branches: Vec<Branch>, step: &Step) -> Vec<Branch> {
    branches.retain(|branch| model.within_boundary(&branch.state));
    if branches.len() > 1 && !step.is_state_omitted() {
        let (with_state, others): (Vec<_>, Vec<_>) =
            branches.into_iter().partition(|branch| alike(&model.value(&branch.state), &step.state));
        branches = if with_state.is_empty() { others } else { with_state };
    }

    // A model may list an action twice.
    let mut distinct: Vec<Branch> = Vec::new();
    for branch in branches {
        let is_repeated = |known: &Branch| known.link == branch.link && same(&known.initial, &branch.initial);
        if distinct.len() <= MAX_BRANCHES && !distinct.iter().any(is_repeated) {
            distinct.push(branch);
        }
    }
    distinct
}

fn route_to(branch: Branch, links: &[Link]) -> Route {
    let backwards = std::iter::successors(branch.link.as_ref(), |link| link.earlier.map(|index| &links[index]));
    let mut actions: Vec<_> = backwards.map(|link| link.action.clone()).collect();
    actions.reverse();
    Route { initial: branch.initial, actions, last: branch.state }
}

const MAX_BRANCHES: usize = 256;
