//! Finds the first state in which two variants of a model differ.

use super::{Budget, WalkGuard};
use proofmark_check::state_space::{Breadth, Edge, StateId, Step, Walk};
use std::collections::{HashMap, HashSet};

/// Result of comparing two variants of a model.
#[derive(Default)]
pub(crate) struct Comparison {
    /// The common initial state, and the first variant's edges to the state in which they differ, each with its source.
    /// `None` if no explored state differs.
    pub path: Option<(StateId, Vec<(StateId, Edge)>)>,
    /// Steps that only the first variant can take there.
    pub only_here: Vec<Step>,
    /// Steps that only the second variant can take there.
    pub only_there: Vec<Step>,
    /// Actions that both can take, but with different results.
    pub differ: Vec<(Step, Step)>,
    /// Number of explored states.
    pub looked_at: usize,
    /// Whether all reachable states were explored.
    pub exhaustive: bool,
}

/// Searches breadth first for a state that both variants reach and in which their steps differ. Starts from their
/// common initial states, and returns `None` if there are none.
pub(crate) fn compare(here: &mut WalkGuard<'_>, there: &mut Walk, budget: &Budget) -> Option<Comparison> {
    // The state of the other variant that is the same as each.
    let mut counterparts = HashMap::new();
    pair(&mut counterparts, (here, here.initial()), (there, there.initial()));
    let shared: Vec<_> = here.initial().iter().copied().filter(|id| counterparts.contains_key(id)).collect();
    if shared.is_empty() {
        return None;
    }
    let mut comparison = Comparison::default();
    let mut breadth = Breadth::from(here, &shared);
    loop {
        comparison.looked_at = breadth.len();
        let Some((place, id)) = breadth.take() else {
            comparison.exhaustive = true;
            return Some(comparison);
        };
        if budget.is_spent(breadth.len(), here) || budget.is_spent(breadth.len(), there) {
            return Some(comparison);
        }
        WalkGuard::bump(here);
        let counterpart = counterparts[&id];
        let (edges, others) = (here.edges(id), there.edges(counterpart));
        let name = naming(here, there);
        if step_keys(here, id, &edges, name) != step_keys(there, counterpart, &others, name) {
            let (start, way) = breadth.way(place);
            comparison.path = Some((start, way.into_iter().collect()));
            split_steps(
                &mut comparison,
                here.steps(id),
                there.steps(counterpart),
                |step| (step.to.map(|to| name(here, to)), step.action.clone()),
                |step| (step.to.map(|to| name(there, to)), step.action.clone()),
            );
            return Some(comparison);
        }
        let is_new = |edge: &Edge| edge.to().filter(|&to| breadth.offer(to, Some((place, *edge))));
        let new: Vec<_> = edges.iter().filter_map(is_new).collect();
        let theirs: Vec<_> = others.iter().filter_map(|edge| edge.to()).collect();
        pair(&mut counterparts, (here, &new), (there, &theirs));
    }
}

/// Returns a name that a state has in both variants.
type Naming = fn(&Walk, StateId) -> u64;

/// Chooses the names of states. After a collision, fingerprints depend on the order in which each walk met its states.
fn naming(here: &Walk, there: &Walk) -> Naming {
    if here.has_collisions() || there.has_collisions() {
        |walk, id| walk.aliases(id)[1]
    } else {
        |walk, id| walk.fingerprint(id)
    }
}

/// Records for some states of the first variant which of some states of the second is the same.
fn pair(counterparts: &mut HashMap<StateId, StateId>, here: (&Walk, &[StateId]), there: (&Walk, &[StateId])) {
    let name = naming(here.0, there.0);
    let theirs: HashMap<_, _> = there.1.iter().map(|&id| (name(there.0, id), id)).collect();
    counterparts.extend(here.1.iter().filter_map(|&id| Some((id, *theirs.get(&name(here.0, id))?))));
}

/// Returns the steps from a state, by the words of the action and the name of the state that it leads to.
fn step_keys(walk: &Walk, id: StateId, edges: &[Edge], name: Naming) -> HashSet<(String, Option<u64>)> {
    edges.iter().map(|&edge| (walk.action(id, edge).0, edge.to().map(|to| name(walk, to)))).collect()
}

type StepKey = (Option<u64>, String);

/// Classifies the steps of the state in which the variants differ.
fn split_steps(
    comparison: &mut Comparison,
    here: Vec<Step>,
    there: Vec<Step>,
    key_of: impl Fn(&Step) -> StepKey,
    key_of_other: impl Fn(&Step) -> StepKey,
) {
    let both: HashSet<StepKey> = {
        let theirs: HashSet<_> = there.iter().map(&key_of_other).collect();
        here.iter().map(&key_of).filter(|key| theirs.contains(key)).collect()
    };
    let mut there: Vec<_> = there.into_iter().filter(|step| !both.contains(&key_of_other(step))).collect();
    for step in here.into_iter().filter(|step| !both.contains(&key_of(step))) {
        match there.iter().position(|other| other.action == step.action) {
            Some(at) => comparison.differ.push((step, there.remove(at))),
            None => comparison.only_here.push(step),
        }
    }
    comparison.only_there = there;
}
