//! Two variants of a model side by side: where do they part?

use super::{Budget, Leased};
use proofmark_check::walk::{Breadth, Edge, StateId, Step, Walk};
use std::collections::{HashMap, HashSet};

/// Where two variants part.
pub struct Compared {
    /// The state in which both begin, and the edges of the first variant to where they part, each with the state that
    /// it leaves; `None` where they do not part in what was looked at.
    pub path: Option<(StateId, Vec<(StateId, Edge)>)>,
    /// What only the first can do there.
    pub only_here: Vec<Step>,
    /// What only the second can do there.
    pub only_there: Vec<Step>,
    /// What both can do and leads elsewhere.
    pub differ: Vec<(Step, Step)>,
    /// How many states were looked at.
    pub looked_at: usize,
    /// Whether nothing was left to look at.
    pub exhaustive: bool,
}

/// The first state, breadth first, that both variants reach and whose steps differ. An initial state that one of them
/// alone has is no such state: `None` is answered where they share none.
pub fn compare(here: &mut Leased<'_>, there: &mut dyn Walk, budget: &Budget) -> Option<Compared> {
    // The state of the other variant that is the same as each.
    let mut twins = HashMap::new();
    pair(&mut twins, (&***here, here.initial()), (there, there.initial()));
    let shared: Vec<_> = here.initial().iter().copied().filter(|id| twins.contains_key(id)).collect();
    if shared.is_empty() {
        return None;
    }
    let mut compared = Compared {
        path: None,
        only_here: Vec::new(),
        only_there: Vec::new(),
        differ: Vec::new(),
        looked_at: 0,
        exhaustive: false,
    };
    let mut breadth = Breadth::from(&***here, &shared);
    loop {
        compared.looked_at = breadth.len();
        let Some((place, id)) = breadth.take() else {
            compared.exhaustive = true;
            return Some(compared);
        };
        if budget.is_spent(breadth.len(), &***here) || budget.is_spent(breadth.len(), there) {
            return Some(compared);
        }
        Leased::bump(here);
        let twin = twins[&id];
        let (edges, others) = (here.edges(id), there.edges(twin));
        let name = naming(&***here, there);
        if told(&***here, id, &edges, name) != told(there, twin, &others, name) {
            let (start, way) = breadth.way(place);
            compared.path = Some((start, way.into_iter().collect()));
            part(
                &mut compared,
                here.steps(id),
                there.steps(twin),
                |step| (step.to.map(|to| name(&***here, to)), step.action.clone()),
                |step| (step.to.map(|to| name(there, to)), step.action.clone()),
            );
            return Some(compared);
        }
        let is_new = |edge: &Edge| edge.to().filter(|&to| breadth.offer(to, Some((place, *edge))));
        let new: Vec<_> = edges.iter().filter_map(is_new).collect();
        let theirs: Vec<_> = others.iter().filter_map(|edge| edge.to()).collect();
        pair(&mut twins, (&***here, &new), (there, &theirs));
    }
}

/// Returns a name that a state has in both variants.
type Naming = fn(&dyn Walk, StateId) -> u64;

/// Chooses the names of states. After a collision, fingerprints depend on the order in which each walk met its states.
fn naming(here: &dyn Walk, there: &dyn Walk) -> Naming {
    if here.has_collisions() || there.has_collisions() {
        |walk, id| walk.aliases(id)[1]
    } else {
        |walk, id| walk.fingerprint(id)
    }
}

/// Records for some states of the first variant which of some states of the second is the same.
fn pair(twins: &mut HashMap<StateId, StateId>, here: (&dyn Walk, &[StateId]), there: (&dyn Walk, &[StateId])) {
    let name = naming(here.0, there.0);
    let theirs: HashMap<_, _> = there.1.iter().map(|&id| (name(there.0, id), id)).collect();
    twins.extend(here.1.iter().filter_map(|&id| Some((id, *theirs.get(&name(here.0, id))?))));
}

/// Returns the steps from a state, by the words of the action and the name of the state that it leads to.
fn told(walk: &dyn Walk, id: StateId, edges: &[Edge], name: Naming) -> HashSet<(String, Option<u64>)> {
    edges.iter().map(|&edge| (walk.action(id, edge).0, edge.to().map(|to| name(walk, to)))).collect()
}

type Told = (Option<u64>, String);

/// Sorts the steps of the state where they part.
fn part(
    compared: &mut Compared,
    here: Vec<Step>,
    there: Vec<Step>,
    tell: impl Fn(&Step) -> Told,
    tell_other: impl Fn(&Step) -> Told,
) {
    let both: HashSet<Told> = {
        let theirs: HashSet<_> = there.iter().map(&tell_other).collect();
        here.iter().map(&tell).filter(|told| theirs.contains(told)).collect()
    };
    let mut there: Vec<_> = there.into_iter().filter(|step| !both.contains(&tell_other(step))).collect();
    for step in here.into_iter().filter(|step| !both.contains(&tell(step))) {
        match there.iter().position(|other| other.action == step.action) {
            Some(at) => compared.differ.push((step, there.remove(at))),
            None => compared.only_here.push(step),
        }
    }
    compared.only_there = there;
}
