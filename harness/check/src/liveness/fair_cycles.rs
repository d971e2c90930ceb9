//! Finds counterexamples to liveness properties in the state graph.
//!
//! A counterexample to a liveness property is a behaviour that goes round for ever within a strongly
//! connected component that fairness does not force it to leave (Lichtenstein and Pnueli, *Checking that
//! finite state concurrent programs satisfy their linear specification*, POPL 1985).

use super::components::components;
use super::graph::{Graph, Stopped};
use super::maximal_paths;
use super::predicates::{ClassSet, FairClass, Form};
use super::reachability::{Behaviour, Entry, Reach, Subgraph, Taken, Trap, leading_to, with_sources};
use super::short_loops::shorten;
use proofmark_vocabulary::Strength;

/// Finds a short behaviour that violates the claim. `initial` has the expanded initial states in ascending order.
pub(crate) fn counterexample(
    graph: &Graph,
    form: &Form,
    initial: &[u32],
    stop: &dyn Fn() -> bool,
) -> Result<Option<Behaviour>, Stopped> {
    let all = || 0..graph.expanded() as u32;
    let search = match form {
        Form::AlwaysCan { goal, excluded, escape } => return first_dead_end(graph, *goal, *excluded, *escape, stop),
        Form::Inevitable { goal } => return path_avoiding(graph, initial, *goal, stop),
        Form::Eventually { goal, fairness } => CycleSearch {
            starts: initial.to_vec(),
            within: &|state| !graph.is_marked(state, *goal),
            visits: &|_| true,
            fairness,
        },
        Form::LeadsTo { from, to, fairness } => CycleSearch {
            starts: all().filter(|&state| graph.is_marked(state, *from)).collect(),
            within: &|state| !graph.is_marked(state, *to),
            visits: &|_| true,
            fairness,
        },
        Form::EventuallyAlways { goal, fairness } => CycleSearch {
            starts: initial.to_vec(),
            within: &|_| true,
            visits: &|state| !graph.is_marked(state, *goal),
            fairness,
        },
    };
    search.run(graph, stop)
}

/// Finds a fair maximal path from one of `starts` that never reaches the goal.
fn path_avoiding(
    graph: &Graph,
    starts: &[u32],
    goal: u64,
    stop: &dyn Fn() -> bool,
) -> Result<Option<Behaviour>, Stopped> {
    if !maximal_paths::may_have_trap(graph, starts, goal, stop)? {
        return Ok(None);
    }

    let reach = Reach::new(graph, starts, &|state| !graph.is_marked(state, goal), stop)?;
    let mut nearest = None;
    maximal_paths::traps(graph, &reach.order, stop, |trap| reach.keep_nearer(&mut nearest, trap))?;
    let Some(Trap { states, entry: Entry { state: entry, .. } }) = nearest else { return Ok(None) };
    let cycle = maximal_paths::fair_loop(graph, &states, entry, stop)?;
    Ok(Some(if cycle.is_empty() { reach.ending_in(graph, entry) } else { reach.lasso(graph, &cycle) }))
}

/// Finds the first state from which no allowed step leads towards the goal.
fn first_dead_end(
    graph: &Graph,
    goal: u64,
    excluded: ClassSet,
    escape: u64,
    stop: &dyn Fn() -> bool,
) -> Result<Option<Behaviour>, Stopped> {
    let states = graph.expanded() as u32;
    // A state that was not expanded may lead anywhere.
    let may_reach_goal = |state: u32| {
        graph.is_marked(state, goal)
            || graph.escapes(state) & escape != 0
            || graph.steps(state).any(|(to, label)| label & excluded == 0 && to >= states)
    };
    let reaches_goal = leading_to(graph, excluded, may_reach_goal, stop)?;
    let first = (0..states).find(|&state| !reaches_goal[state as usize]);
    Ok(first.map(|start| Behaviour { start, steps: Vec::new(), back_to: None }))
}

/// Whether some fair behaviour from one of these states stays within the boundary for ever.
pub(crate) fn has_fair_cycle(
    graph: &Graph,
    starts: &[u32],
    fairness: &[FairClass],
    stop: &dyn Fn() -> bool,
) -> Result<bool, Stopped> {
    let search = CycleSearch { starts: starts.to_vec(), within: &|_| true, visits: &|_| true, fairness };
    let reach = Reach::new(graph, starts, search.within, stop)?;
    Ok(search.nearest_trap(graph, &reach, stop)?.is_some())
}

/// The search for a fair behaviour that comes from one of the starts and stays within some states.
struct CycleSearch<'a> {
    /// The start states in ascending order. Those outside `within` are ignored.
    starts: Vec<u32>,
    within: &'a dyn Fn(u32) -> bool,
    /// The loop must visit a state of these.
    visits: &'a dyn Fn(u32) -> bool,
    /// The obligations of a fair behaviour, which may stutter.
    fairness: &'a [FairClass],
}

impl CycleSearch<'_> {
    /// Returns the shortest fair behaviour that ends by stuttering, or else one with a short loop in the nearest trap.
    fn run(&self, graph: &Graph, stop: &dyn Fn() -> bool) -> Result<Option<Behaviour>, Stopped> {
        let reach = Reach::new(graph, &self.starts, self.within, stop)?;
        let classes = self.fairness.iter().fold(0, |classes, fair| classes | fair.class);
        let may_stutter = |&state: &u32| !graph.is_enabled(state, classes) && (self.visits)(state);
        if let Some(stuck) = reach.nearest(reach.order.iter().copied().filter(may_stutter)) {
            return Ok(Some(reach.ending_in(graph, stuck.state)));
        }

        let Some(trap) = self.nearest_trap(graph, &reach, stop)? else { return Ok(None) };
        let subgraph = Subgraph { graph, component: &trap.states };
        let is_counterexample = |cycle: &[Taken]| {
            let start = cycle[cycle.len() - 1].to;
            cycle.iter().any(|taken| (self.visits)(taken.to)) && self.neglected(graph, start, cycle).is_none()
        };
        let cycle = shorten(&subgraph, self.fair_loop(&subgraph, trap.entry.state), &is_counterexample);
        Ok(Some(reach.lasso(graph, &cycle)))
    }

    fn nearest_trap(&self, graph: &Graph, reach: &Reach, stop: &dyn Fn() -> bool) -> Result<Option<Trap>, Stopped> {
        let inside = vec![false; graph.expanded()];
        let mut traps = Traps { search: self, graph, reach, stop, inside, nearest: None };
        traps.find(&reach.order)?;
        Ok(traps.nearest)
    }

    /// Returns a loop from `entry` within a trap that meets every obligation.
    fn fair_loop(&self, trap: &Subgraph<'_>, entry: u32) -> Vec<Taken> {
        let graph = trap.graph;
        let mut cycle: Vec<Taken> = Vec::new();
        loop {
            let here = cycle.last().map_or(entry, |taken| taken.to);
            let walk = if cycle.is_empty() && !(self.visits)(entry) {
                trap.walk(here, |_, taken| (self.visits)(taken.to))
            } else if let Some(fair) = self.neglected(graph, entry, &cycle) {
                // A stutter meets no obligation.
                trap.walk(here, |from, taken| {
                    taken.to != from && taken.label & fair.class != 0
                        || fair.strength == Strength::Weak && !graph.is_enabled(taken.to, fair.class)
                })
            } else if here != entry {
                trap.walk(here, |_, taken| taken.to == entry)
            } else {
                return cycle;
            };
            cycle.extend(walk.expect("a trap is strongly connected, and can meet every obligation"));
        }
    }

    /// Returns a class to which a behaviour is unfair if it repeats only this walk from `start`.
    fn neglected(&self, graph: &Graph, start: u32, walk: &[Taken]) -> Option<&FairClass> {
        let mut always_enabled = graph.enabled(start);
        let mut ever_enabled = always_enabled;
        let mut classes_taken = 0;
        for (_, taken) in with_sources(start, walk).filter(|(from, taken)| *from != taken.to) {
            always_enabled &= graph.enabled(taken.to);
            ever_enabled |= graph.enabled(taken.to);
            classes_taken |= taken.label;
        }

        self.fairness.iter().find(|fair| {
            let required = match fair.strength {
                Strength::Weak => always_enabled,
                Strength::Strong => ever_enabled,
            };
            fair.class & required & !classes_taken != 0
        })
    }
}

/// The search for the nearest trap.
struct Traps<'a> {
    search: &'a CycleSearch<'a>,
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
            if !component.iter().any(|&state| (self.search.visits)(state)) {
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
        let enabled = || component.iter().map(|&state| self.graph.enabled(state));
        let always = enabled().fold(ClassSet::MAX, |always, here| always & here);
        let ever = enabled().fold(0, |ever, here| ever | here);
        let mut forcing = 0;
        for fair in self.search.fairness.iter().filter(|fair| fair.class & taken == 0) {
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
