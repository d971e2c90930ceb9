//! Shortest paths in the state graph: forwards, backwards and within a component.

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
        let back_to = self.back_to.map(|place| path.length() - 1 + place);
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
        let (paths, arrival) = self.search(from, usize::MAX, arrives);
        let (state, taken) = arrival?;
        let mut walk = paths.to(state)?;
        walk.push(taken);
        Some(walk)
    }

    /// Returns the shortest paths from a state to about `max_states` of the nearest others.
    pub(crate) fn nearby(&self, from: u32, max_states: usize) -> ShortestPaths {
        self.search(from, max_states, |_, _| false).0
    }

    /// Searches breadth first until a step satisfies `arrives`, and returns that step with the state before it.
    fn search(
        &self,
        start: u32,
        max_states: usize,
        arrives: impl Fn(u32, Taken) -> bool,
    ) -> (ShortestPaths, Option<(u32, Taken)>) {
        let mut paths = ShortestPaths { start, last_steps: HashMap::new() };
        let mut queue = VecDeque::from([start]);
        while let Some(state) = queue.pop_front()
            && paths.len() < max_states
        {
            for (place, (to, label)) in self.graph.steps(state).enumerate() {
                let taken = Taken { place, label, to };
                if self.component.binary_search(&to).is_err() {
                    continue;
                }
                if arrives(state, taken) {
                    return (paths, Some((state, taken)));
                }
                if to != start && !paths.last_steps.contains_key(&to) {
                    paths.last_steps.insert(to, (state, taken));
                    queue.push_back(to);
                }
            }
        }
        (paths, None)
    }
}

/// The shortest paths from one state to some others of a subgraph.
pub(crate) struct ShortestPaths {
    start: u32,
    /// The last step of the path to each other state, with the state before it.
    last_steps: HashMap<u32, (u32, Taken)>,
}

impl ShortestPaths {
    pub(crate) fn len(&self) -> usize {
        self.last_steps.len()
    }

    /// Returns the path to a state, if the search has reached it.
    pub(crate) fn to(&self, mut state: u32) -> Option<Vec<Taken>> {
        let mut path = Vec::new();
        while state != self.start {
            let &(before, taken) = self.last_steps.get(&state)?;
            path.push(taken);
            state = before;
        }
        path.reverse();
        Some(path)
    }
}

/// Returns each step of a walk from `start`, with the state before it.
pub(crate) fn with_sources(start: u32, walk: &[Taken]) -> impl Iterator<Item = (u32, Taken)> {
    let sources = std::iter::once(start).chain(walk.iter().map(|taken| taken.to));
    sources.zip(walk.iter().copied())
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

    /// Returns the state that is nearest to an initial state.
    pub(crate) fn nearest(&self, states: impl Iterator<Item = u32>) -> Option<Entry> {
        states.map(|state| Entry { distance: self.distance[state as usize], state }).min()
    }

    /// Replaces `kept` with the trap of these states, if that is nearer.
    pub(crate) fn keep_nearer(&self, kept: &mut Option<Trap>, states: &[u32]) {
        let Some(entry) = self.nearest(states.iter().copied()) else { return };
        if kept.as_ref().is_none_or(|kept| entry < kept.entry) {
            *kept = Some(Trap { states: states.to_vec(), entry });
        }
    }

    /// Returns the shortest way to a state, in which the behaviour then stays.
    pub(crate) fn ending_in(&self, graph: &Graph, state: u32) -> Behaviour {
        let (start, steps) = self.shortest_path(graph, state);
        Behaviour { start, back_to: Some(steps.len()), steps }
    }

    /// Returns the shortest way to a loop that is not empty, followed by the loop.
    pub(crate) fn lasso(&self, graph: &Graph, cycle: &[Taken]) -> Behaviour {
        let entry = self.nearest(cycle.iter().map(|taken| taken.to)).expect("the loop has a step").state;
        let arrival = cycle.iter().rposition(|taken| taken.to == entry).expect("the entry is on the loop");
        let (last, first) = cycle.split_at(arrival + 1);

        let mut behaviour = self.ending_in(graph, entry);
        behaviour.steps.extend(first.iter().chain(last).map(|taken| taken.place));
        behaviour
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
