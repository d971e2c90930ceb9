//! Claims of whole behaviours, judged over the graph of steps.
//!
//! A counterexample to a liveness property is a behaviour that goes round for ever within a strongly
//! connected component that fairness does not force it to leave (Lichtenstein and Pnueli, *Checking that
//! finite state concurrent programs satisfy their linear specification*, POPL 1985).

use super::components::components;
use super::graph::{ClassSet, FairClass, Form, Graph};
use super::maximal;
use proofmark_vocabulary::Strength;
use std::collections::{HashMap, VecDeque};

/// A behaviour in the graph: the shortest path to `start`, then steps, each by its place among the steps of
/// the state it leaves, and the place among the states from `start` on to which the last returns.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Behaviour {
    pub(super) start: u32,
    pub(super) steps: Vec<usize>,
    /// `None` for a path; the last place itself for a stutter.
    pub(super) back_to: Option<usize>,
}

/// The search for a counterexample was stopped.
pub(super) struct Stopped;

/// Finds a behaviour that violates the claim, one with the shortest way to its loop.
pub(super) fn counterexample(
    graph: &Graph,
    form: &Form,
    initial: usize,
    stop: &dyn Fn() -> bool,
) -> Result<Option<Behaviour>, Stopped> {
    let all = || 0..graph.expanded() as u32;
    let initial = || (0..initial.min(graph.expanded()) as u32).collect();
    let hunt = match form {
        Form::AlwaysCan { goal, excluded, escape } => return doomed(graph, *goal, *excluded, *escape, stop),
        Form::Inevitable { goal } => {
            let starts: Vec<_> = initial();
            return avoiding(graph, &starts, *goal, stop);
        }
        Form::Eventually { goal, fairness } => {
            Hunt { starts: initial(), within: &|state| !graph.is_marked(state, *goal), visits: &|_| true, fairness }
        }
        Form::LeadsTo { from, to, fairness } => Hunt {
            starts: all().filter(|&state| graph.is_marked(state, *from)).collect(),
            within: &|state| !graph.is_marked(state, *to),
            visits: &|_| true,
            fairness,
        },
        Form::EventuallyAlways { goal, fairness } => {
            Hunt { starts: initial(), within: &|_| true, visits: &|state| !graph.is_marked(state, *goal), fairness }
        }
    };
    hunt.run(graph, stop)
}

/// Finds a fair maximal path from one of `starts` that never reaches the goal.
fn avoiding(graph: &Graph, starts: &[u32], goal: u64, stop: &dyn Fn() -> bool) -> Result<Option<Behaviour>, Stopped> {
    let reach = Reach::new(graph, starts, &|state| !graph.is_marked(state, goal), stop)?;
    let mut nearest = None;
    maximal::traps(graph, &reach.order, stop, |trap| reach.keep_nearer(&mut nearest, trap))?;
    let Some(Trap { states, nearest: (_, entry) }) = nearest else { return Ok(None) };
    Ok(Some(reach.lasso(graph, entry, &maximal::fair_loop(graph, &states, entry, stop)?)))
}

/// The first state from which no allowed step leads towards the goal.
fn doomed(
    graph: &Graph,
    goal: u64,
    excluded: ClassSet,
    escape: u64,
    stop: &dyn Fn() -> bool,
) -> Result<Option<Behaviour>, Stopped> {
    let states = graph.expanded() as u32;
    // What was not expanded may lead anywhere.
    let is_saved = |state: u32| {
        graph.is_marked(state, goal)
            || graph.escapes[state as usize] & escape != 0
            || graph.steps(state).any(|(to, label)| label & excluded == 0 && to >= states)
    };
    let saved = leading_to(graph, excluded, is_saved, stop)?;
    let first = (0..states).find(|&state| !saved[state as usize]);
    Ok(first.map(|start| Behaviour { start, steps: Vec::new(), back_to: None }))
}

/// Returns, for each state, whether it is one of `ends` or can reach one without the excluded classes of actions.
pub(super) fn leading_to(
    graph: &Graph,
    excluded: ClassSet,
    ends: impl Fn(u32) -> bool,
    stop: &dyn Fn() -> bool,
) -> Result<Vec<bool>, Stopped> {
    let mut leads = vec![false; graph.expanded()];
    let ends = (0..graph.expanded() as u32).filter(|&state| ends(state));
    Reversed::of(graph, excluded, stop)?.spread(ends, &mut leads, stop)?;
    Ok(leads)
}

/// Whether some fair behaviour from one of these states stays within the boundary for ever.
pub(super) fn stays(
    graph: &Graph,
    starts: &[u32],
    fairness: &[FairClass],
    stop: &dyn Fn() -> bool,
) -> Result<bool, Stopped> {
    let hunt = Hunt { starts: starts.to_vec(), within: &|_| true, visits: &|_| true, fairness };
    Ok(hunt.run(graph, stop)?.is_some())
}

/// The steps of a graph backwards.
pub(super) struct Reversed {
    offsets: Vec<usize>,
    sources: Vec<u32>,
}

impl Reversed {
    /// Reverses the steps between expanded states, except those of the excluded classes.
    pub(super) fn of(graph: &Graph, excluded: ClassSet, stop: &dyn Fn() -> bool) -> Result<Self, Stopped> {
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
        let (mut next, mut sources) = (offsets.clone(), vec![0; offsets[states as usize]]);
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
    pub(super) fn spread(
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

/// The hunt for a fair behaviour that comes from one of the starts and stays within some states.
struct Hunt<'a> {
    /// The start states in ascending order. Those outside `within` are ignored.
    starts: Vec<u32>,
    within: &'a dyn Fn(u32) -> bool,
    /// The loop must visit a state of these.
    visits: &'a dyn Fn(u32) -> bool,
    /// The obligations of a fair behaviour, which may stutter.
    fairness: &'a [FairClass],
}

/// A component in which a fair behaviour can stay for ever.
struct Trap {
    states: Vec<u32>,
    /// The distance and number of its nearest state.
    nearest: (u32, u32),
}

/// A step of the graph, by its place among the steps of the state it leaves.
#[derive(Clone, Copy)]
pub(super) struct Taken {
    pub(super) place: usize,
    label: ClassSet,
    pub(super) to: u32,
}

impl Hunt<'_> {
    fn run(&self, graph: &Graph, stop: &dyn Fn() -> bool) -> Result<Option<Behaviour>, Stopped> {
        let reach = Reach::new(graph, &self.starts, self.within, stop)?;
        let inside = vec![false; graph.expanded()];
        let mut traps = Traps { hunt: self, graph, reach: &reach, stop, inside, nearest: None };
        traps.find(&reach.order)?;
        let Some(Trap { states, nearest: (_, entry) }) = traps.nearest else { return Ok(None) };
        Ok(Some(reach.lasso(graph, entry, &self.round(graph, &states, entry))))
    }

    /// Returns a loop from `entry` within a component that meets every obligation.
    fn round(&self, graph: &Graph, component: &[u32], entry: u32) -> Vec<Taken> {
        let inner = Inner { graph, component };
        let mut round: Vec<Taken> = Vec::new();
        if !(self.visits)(entry) {
            round.extend(inner.walk(entry, |_, taken| (self.visits)(taken.to)).unwrap_or_default());
        }
        for fair in self.fairness {
            let is_disabled = |state: u32| !graph.is_enabled(state, fair.class);
            let mut visited = std::iter::once(entry).chain(round.iter().map(|taken| taken.to));
            let is_idle = match fair.strength {
                Strength::Weak => visited.any(is_disabled),
                Strength::Strong => component.iter().all(|&state| is_disabled(state)),
            };
            if is_idle || moves(entry, &round).any(|label| label & fair.class != 0) {
                continue;
            }
            // A stutter meets no obligation.
            let meets = |from: u32, taken: Taken| {
                taken.to != from && taken.label & fair.class != 0
                    || fair.strength == Strength::Weak && is_disabled(taken.to)
            };
            let here = round.last().map_or(entry, |taken| taken.to);
            round.extend(inner.walk(here, meets).unwrap_or_default());
        }
        let here = round.last().map_or(entry, |taken| taken.to);
        if here != entry {
            round.extend(inner.walk(here, |_, taken| taken.to == entry).unwrap_or_default());
        }
        round
    }
}

/// The classes of the steps that are no stutters, on a walk from `entry`.
fn moves(entry: u32, walk: &[Taken]) -> impl Iterator<Item = ClassSet> {
    let from = std::iter::once(entry).chain(walk.iter().map(|taken| taken.to));
    from.zip(walk).filter(|(from, taken)| *from != taken.to).map(|(_, taken)| taken.label)
}

/// The search for the nearest trap.
struct Traps<'a> {
    hunt: &'a Hunt<'a>,
    graph: &'a Graph,
    reach: &'a Reach,
    stop: &'a dyn Fn() -> bool,
    /// Whether each state is in the current component.
    inside: Vec<bool>,
    nearest: Option<Trap>,
}

impl Traps<'_> {
    /// Finds every trap among `states`. A component that strong fairness forces to be left may still hold a
    /// trap without the states in which the forcing actions are enabled; none of them is enabled in what is
    /// left, so this calls itself no deeper than there are classes.
    fn find(&mut self, states: &[u32]) -> Result<(), Stopped> {
        for component in components(self.graph, states, self.stop)?.iter() {
            if !component.iter().any(|&state| (self.hunt.visits)(state)) {
                continue;
            }
            match self.forced_out(component)? {
                None => {}
                Some(0) => self.reach.keep_nearer(&mut self.nearest, component),
                Some(forcing) => {
                    let rest = component.iter().copied().filter(|&state| !self.graph.is_enabled(state, forcing));
                    let rest: Vec<_> = rest.collect();
                    self.find(&rest)?;
                }
            }
        }
        Ok(())
    }

    /// The classes that strong fairness takes out of a component; `None` when no part of it can be stayed in.
    fn forced_out(&mut self, component: &[u32]) -> Result<Option<ClassSet>, Stopped> {
        let taken = self.taken_inside(component)?;
        let enabled = || component.iter().map(|&state| self.graph.enabled[state as usize]);
        let always = enabled().fold(ClassSet::MAX, |always, here| always & here);
        let ever = enabled().fold(0, |ever, here| ever | here);
        let mut forcing = 0;
        for fair in self.hunt.fairness.iter().filter(|fair| fair.class & taken == 0) {
            match fair.strength {
                Strength::Weak if fair.class & always != 0 => return Ok(None),
                Strength::Weak => {}
                Strength::Strong => forcing |= fair.class & ever,
            }
        }
        Ok(Some(forcing))
    }

    /// The classes of the steps within a component that are no stutters.
    fn taken_inside(&mut self, component: &[u32]) -> Result<ClassSet, Stopped> {
        self.mark(component, true);
        let mut taken = 0;
        for &from in component {
            if (self.stop)() {
                return Err(Stopped);
            }
            let inner = |to: u32| to != from && self.inside.get(to as usize).copied().unwrap_or(false);
            let labels = self.graph.steps(from).filter(|&(to, _)| inner(to)).map(|(_, label)| label);
            taken = labels.fold(taken, |taken, label| taken | label);
        }
        self.mark(component, false);
        Ok(taken)
    }

    fn mark(&mut self, component: &[u32], inside: bool) {
        for &state in component {
            self.inside[state as usize] = inside;
        }
    }
}

/// A component on its own, to walk in.
pub(super) struct Inner<'a> {
    pub(super) graph: &'a Graph,
    /// The states of the component in ascending order.
    pub(super) component: &'a [u32],
}

impl Inner<'_> {
    /// Returns the shortest non-empty walk from a state to a step that satisfies `arrives`, which gets the state before
    /// the step.
    pub(super) fn walk(&self, from: u32, arrives: impl Fn(u32, Taken) -> bool) -> Option<Vec<Taken>> {
        let mut came: HashMap<u32, (u32, Taken)> = HashMap::new();
        let mut queue = VecDeque::from([from]);
        while let Some(state) = queue.pop_front() {
            for (place, (to, label)) in self.graph.steps(state).enumerate() {
                let taken = Taken { place, label, to };
                if self.component.binary_search(&to).is_err() {
                    continue;
                }
                if arrives(state, taken) {
                    let (mut walk, mut at) = (vec![taken], state);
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
pub(super) struct Reach {
    /// The number of steps from an initial state, over a start; `u32::MAX` where there is no way.
    distance: Vec<u32>,
    /// The state before on the shortest way; itself at a start.
    before: Vec<u32>,
    /// The states, nearest first.
    pub(super) order: Vec<u32>,
}

impl Reach {
    pub(super) fn new(
        graph: &Graph,
        starts: &[u32],
        within: &dyn Fn(u32) -> bool,
        stop: &dyn Fn() -> bool,
    ) -> Result<Self, Stopped> {
        let states = graph.expanded();
        let mut reach = Self { distance: vec![u32::MAX; states], before: vec![0; states], order: Vec::new() };
        let mut starts = starts.iter().copied().filter(|&state| within(state)).peekable();
        let (mut here, mut level) = (Vec::new(), 0);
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
                    // What was not expanded has no distance.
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
    fn keep_nearer(&self, kept: &mut Option<Trap>, states: &[u32]) {
        let Some(nearest) = states.iter().map(|&state| (self.distance[state as usize], state)).min() else { return };
        if kept.as_ref().is_none_or(|kept| nearest < kept.nearest) {
            *kept = Some(Trap { states: states.to_vec(), nearest });
        }
    }

    /// Returns the shortest way to `entry`, followed by a loop from there.
    fn lasso(&self, graph: &Graph, entry: u32, round: &[Taken]) -> Behaviour {
        let (start, mut steps) = self.way(graph, entry);
        let back_to = steps.len();
        steps.extend(round.iter().map(|taken| taken.place));
        Behaviour { start, steps, back_to: Some(back_to) }
    }

    /// The start from which a state is nearest, and the steps from there by their places.
    fn way(&self, graph: &Graph, mut state: u32) -> (u32, Vec<usize>) {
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
