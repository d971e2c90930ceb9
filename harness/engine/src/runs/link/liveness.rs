//! Finds the goals of liveness properties that the code has missed, and the internal actions that they need.
//!
//! Each internal step is optional, so code that takes none agrees with the model in every run.

use super::graph::{ActionId, Edge, Graph, StateId};
use proofmark_check::AnyModel;
use proofmark_vocabulary::{Describe, Formula, StatePredicate};
use std::cell::LazyCell;

/// A property that was pending in a run, and whose goal was out of reach without actions that no run has taken.
pub(super) struct Need {
    pub(super) property: &'static str,
    /// One of those actions.
    pub(super) action: ActionId,
}

/// Returns the properties that need one of the `is_unseen` actions. `is_taken` selects the edges of the runs.
pub(super) fn unmet_needs(
    graph: &Graph,
    expected_failures: &[String],
    is_taken: &dyn Fn(&Edge) -> bool,
    is_unseen: &dyn Fn(ActionId) -> bool,
) -> Vec<Need> {
    if !graph.action_ids().any(is_unseen) {
        return Vec::new();
    }
    let incoming = LazyCell::new(|| incoming(graph, is_taken));
    let needs = goals(graph, expected_failures, is_taken).filter_map(|Goal { property, is_met, pending }| {
        let needed = needed_actions(&incoming, is_met, is_unseen);
        let action = pending.into_iter().find_map(|state| needed[state as usize])?;
        Some(Need { property, action })
    });
    needs.collect()
}

/// Returns the properties whose goals no run has reached, although they need no excluded action.
pub(super) fn missed_goals(
    graph: &Graph,
    expected_failures: &[String],
    is_taken: &dyn Fn(&Edge) -> bool,
) -> Vec<&'static str> {
    let is_usable = |edge: &Edge| !graph.usage(edge.action).is_excluded();
    let mut missed = Vec::new();
    for Goal { property, is_met, pending } in goals(graph, expected_failures, is_taken) {
        let has_goal = |states: &[StateId]| states.iter().any(|&state| is_met[state as usize]);
        if !has_goal(&pending) && has_goal(&reach(graph, pending, &is_usable)) {
            missed.push(property);
        }
    }
    missed
}

/// The goal of a liveness property.
struct Goal {
    property: &'static str,
    /// Whether each state meets it.
    is_met: Vec<bool>,
    /// The states in which a run has waited for it, and those that have ended such a wait.
    pending: Vec<StateId>,
}

fn goals(graph: &Graph, expected_failures: &[String], is_taken: &dyn Fn(&Edge) -> bool) -> impl Iterator<Item = Goal> {
    let visited = move || reach(graph, (0..graph.initial).collect(), is_taken);
    let holds = move |predicate: &StatePredicate<AnyModel>, state| {
        graph.is_inside(state) && predicate(&graph.model, graph.state(state))
    };

    graph.model.claims().into_iter().filter_map(move |claim| {
        if expected_failures.iter().any(|name| name == claim.name) {
            return None;
        }
        let (starts, goal) = match &claim.formula {
            Formula::Inevitable(goal) | Formula::Eventually(goal, _) => ((0..graph.initial).collect(), goal),
            Formula::EventuallyAlways(goal, _) => (visited(), goal),
            Formula::LeadsTo(condition, goal, _) => {
                (visited().into_iter().filter(|&state| holds(condition, state)).collect(), goal)
            }
            _ => return None,
        };
        let is_met: Vec<_> = (0..graph.states().len() as StateId).map(|state| holds(goal, state)).collect();
        let pending = reach(graph, starts, &|edge| is_taken(edge) && !is_met[edge.from as usize]);
        Some(Goal { property: claim.name, is_met, pending })
    })
}

/// Returns the transitions into each state that the code can take.
fn incoming<'a>(graph: &'a Graph, is_taken: &dyn Fn(&Edge) -> bool) -> Vec<Vec<&'a Edge>> {
    let mut incoming = vec![Vec::new(); graph.states().len()];
    for edge in &graph.edges {
        if edge.is_transition() && (is_taken(edge) || !graph.usage(edge.action).is_excluded()) {
            incoming[edge.to as usize].push(edge);
        }
    }
    incoming
}

/// Returns these states, and those that the selected edges lead to from them.
fn reach(graph: &Graph, mut open: Vec<StateId>, follows: &dyn Fn(&Edge) -> bool) -> Vec<StateId> {
    let mut is_reached = vec![false; graph.states().len()];
    let mut reached = Vec::new();
    while let Some(state) = open.pop() {
        if !std::mem::replace(&mut is_reached[state as usize], true) {
            reached.push(state);
            open.extend(graph.edges_of(state).iter().filter(|edge| follows(edge)).map(|edge| edge.to));
        }
    }
    reached
}

/// Returns an unseen action for each state that can reach a goal, but only with such actions.
fn needed_actions(
    incoming: &[Vec<&Edge>],
    is_goal: Vec<bool>,
    is_unseen: &dyn Fn(ActionId) -> bool,
) -> Vec<Option<ActionId>> {
    let mut reaches_goal = is_goal;
    let mut needed = vec![None; incoming.len()];
    // The search goes backwards from the goals. Its second pass adds exactly the states that need an unseen action.
    for allows_unseen in [false, true] {
        let mut open: Vec<_> = (0..incoming.len()).filter(|&state| reaches_goal[state]).collect();
        while let Some(state) = open.pop() {
            for edge in &incoming[state] {
                let from = edge.from as usize;
                if reaches_goal[from] || (!allows_unseen && is_unseen(edge.action)) {
                    continue;
                }
                if allows_unseen {
                    needed[from] = needed[state].or(Some(edge.action));
                }
                reaches_goal[from] = true;
                open.push(from);
            }
        }
    }
    needed
}
