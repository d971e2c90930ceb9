//! Shortest paths in the graph of steps: forwards, backwards and within a component.

use super::graph::{Graph, Stopped};
use super::predicates::ClassSet;
use crate::model::{OrderedModel, Unsteady};
use crate::paths::{Path, TraceLog};
use std::collections::{HashMap, VecDeque};

/// A behaviour in the graph: the shortest path to `start`, then steps, each by its place among the steps of
/// the state it leaves, and the place among the states from `start` on to which the last returns.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Behaviour {
    pub(crate) start: u32,
    pub(crate) steps: Vec<usize>,
    /// `None` for a path; the last place itself for a stutter.
    pub(crate) back_to: Option<usize>,
}

/// A step of the graph, by its place among the steps of the state it leaves.
#[derive(Clone, Copy)]
pub(crate) struct Taken {
    pub(crate) place: usize,
    pub(crate) label: ClassSet,
    pub(crate) to: u32,
}

/// A component in which a fair behaviour can stay for ever.
pub(crate) struct Trap {
    pub(crate) states: Vec<u32>,
    pub(crate) entry: Entry,
}

/// The state of a trap that is nearest to an initial state.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Entry {
    distance: u32,
    pub(crate) state: u32,
}

impl Behaviour {
    /// Returns the path of the model that this stands for, and the index of the state to which it returns.
    pub(crate) fn replay(&self, model: OrderedModel<'_>, log: &TraceLog) -> Result<(Path, Option<usize>), Unsteady> {
        let mut path = Path::to(model, log, self.start.into())?;
        let back_to = self.back_to.map(|place| path.steps().len() - 1 + place);
        for &place in &self.steps {
            path.follow(model, place)?;
        }
        Ok((path, back_to))
    }
}

/// Returns, for each state, whether it is one of `ends` or can reach one without the excluded classes of actions.
pub(crate) fn leading_to(
    graph: &Graph,
    excluded: ClassSet,
    ends: impl Fn(u32) -> bool,
    stop: &dyn Fn() -> bool,
) -> Result<Vec<bool>, Stopped> {
    let mut leads = vec![false; graph.expanded()];
    let ends = (0..graph.expanded() as u32).filter(|&state| ends(state));
    Reversed::of(graph, excluded, stop)?.mark_ancestors(ends, &mut leads, stop)?;
    Ok(leads)
}

/// The steps of a graph backwards.
pub(crate) struct Reversed {
    offsets: Vec<usize>,
    sources: Vec<u32>,
}

impl Reversed {
    /// Reverses the steps between expanded states, except those of the excluded classes.
    pub(crate) fn of(graph: &Graph, excluded: ClassSet, stop: &dyn Fn() -> bool) -> Result<Self, Stopped> {
        let states = graph.expanded() as u32;
        let steps =
            |state| graph.steps(state).filter(|&(to, label)| label & excluded == 0 && to < states).map(|(to, _)| to);
        let mut offsets = vec![0; states as usize + 1];
        for state in 0..states {
            if stop() {
                return Err(Stopped);
            }
            steps(state).for_each(|to| offsets[to as usize + 1] += 1);
        }
        for state in 0..states as usize {
            offsets[state + 1] += offsets[state];
        }
        let mut next = offsets.clone();
        let mut sources = vec![0; offsets[states as usize]];
        for state in 0..states {
            if stop() {
                return Err(Stopped);
            }
            for to in steps(state) {
                sources[next[to as usize]] = state;
                next[to as usize] += 1;
            }
        }
        Ok(Self { offsets, sources })
    }

    /// Marks some states, and all that lead to them. The sources of a marked state must be marked already.
    pub(crate) fn mark_ancestors(
        &self,
        ends: impl IntoIterator<Item = u32>,
        is_marked: &mut [bool],
        stop: &dyn Fn() -> bool,
    ) -> Result<(), Stopped> {
        let mut mark = |state: &u32| !std::mem::replace(&mut is_marked[*state as usize], true);
        let mut queue: VecDeque<_> = ends.into_iter().filter(&mut mark).collect();
        while let Some(state) = queue.pop_front() {
            if stop() {
                return Err(Stopped);
            }
            queue.extend(self.sources_of(state).iter().copied().filter(&mut mark));
        }
        Ok(())
    }

    fn sources_of(&self, state: u32) -> &[u32] {
        &self.sources[self.offsets[state as usize]..self.offsets[state as usize + 1]]
    }
}

/// The subgraph of one component.
pub(crate) struct Subgraph<'a> {
    pub(crate) graph: &'a Graph,
    /// The states of the component in ascending order.
    pub(crate) component: &'a [u32],
}

impl Subgraph<'_> {
    /// Returns the shortest non-empty walk from a state to a step that satisfies `arrives`, which gets the state before
    /// the step.
    pub(crate) fn walk(&self, from: u32, arrives: impl Fn(u32, Taken) -> bool) -> Option<Vec<Taken>> {
        let mut came: HashMap<u32, (u32, Taken)> = HashMap::new();
        let mut queue = VecDeque::from([from]);
        while let Some(state) = queue.pop_front() {
            for (place, (to, label)) in self.graph.steps(state).enumerate() {
                let taken = Taken { place, label, to };
                if self.component.binary_search(&to).is_err() {
                    continue;
                }
                if arrives(state, taken) {
                    let mut walk = vec![taken];
                    let mut at = state;
                    while at != from {
                        let (before, taken) = came[&at];
                        walk.push(taken);
                        at = before;
                    }
                    walk.reverse();
                    return Some(walk);
                }
                if to != from && !came.contains_key(&to) {
                    came.insert(to, (state, taken));
                    queue.push_back(to);
                }
            }
        }
        None
    }
}

/// The states that a behaviour which stays within some states can reach, and the shortest way to each.
pub(crate) struct Reach {
    /// The number of steps from an initial state, over a start; `u32::MAX` where there is no way.
    distance: Vec<u32>,
    /// The state before on the shortest way; itself at a start.
    before: Vec<u32>,
    /// The states, nearest first.
    pub(crate) order: Vec<u32>,
}

impl Reach {
    pub(crate) fn new(
        graph: &Graph,
        starts: &[u32],
        within: &dyn Fn(u32) -> bool,
        stop: &dyn Fn() -> bool,
    ) -> Result<Self, Stopped> {
        let states = graph.expanded();
        let mut reach = Self { distance: vec![u32::MAX; states], before: vec![0; states], order: Vec::new() };
        let mut starts = starts.iter().copied().filter(|&state| within(state)).peekable();
        let mut here = Vec::new();
        let mut level = 0;
        while !here.is_empty() || starts.peek().is_some() {
            // Starts are sorted by number, hence by level.
            while let Some(state) = starts.next_if(|&state| graph.level(state) <= level) {
                if reach.distance[state as usize] == u32::MAX {
                    reach.distance[state as usize] = level;
                    reach.before[state as usize] = state;
                    here.push(state);
                }
            }
            let mut next = Vec::new();
            for &state in &here {
                if stop() {
                    return Err(Stopped);
                }
                for &to in graph.targets(state) {
                    // A state that was not expanded has no distance.
                    if reach.distance.get(to as usize) == Some(&u32::MAX) && within(to) {
                        reach.distance[to as usize] = level + 1;
                        reach.before[to as usize] = state;
                        next.push(to);
                    }
                }
            }
            reach.order.append(&mut here);
            here = next;
            level += 1;
        }
        Ok(reach)
    }

    /// Replaces `kept` with the trap of these states, if that is nearer.
    pub(crate) fn keep_nearer(&self, kept: &mut Option<Trap>, states: &[u32]) {
        let entries = states.iter().map(|&state| Entry { distance: self.distance[state as usize], state });
        let Some(entry) = entries.min() else { return };
        if kept.as_ref().is_none_or(|kept| entry < kept.entry) {
            *kept = Some(Trap { states: states.to_vec(), entry });
        }
    }

    /// Returns the shortest way to `entry`, followed by a loop from there.
    pub(crate) fn lasso(&self, graph: &Graph, entry: u32, cycle: &[Taken]) -> Behaviour {
        let (start, mut steps) = self.shortest_path(graph, entry);
        let back_to = steps.len();
        steps.extend(cycle.iter().map(|taken| taken.place));
        Behaviour { start, steps, back_to: Some(back_to) }
    }

    /// Returns the start from which a state is nearest, and the steps from there by their places.
    fn shortest_path(&self, graph: &Graph, mut state: u32) -> (u32, Vec<usize>) {
        let mut steps = Vec::new();
        loop {
            let before = self.before[state as usize];
            if before == state {
                steps.reverse();
                return (state, steps);
            }
            steps.extend(graph.targets(before).iter().position(|&to| to == state));
            state = before;
        }
    }
}
