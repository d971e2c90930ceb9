//! Fair maximal paths, which are the counterexamples to Stateright's `eventually`.
//!
//! Such a path ends where no action is enabled, or loops for ever while it is fair to the classes of
//! `model/fairness.rs`. There may be as many classes as steps, so they are counted and not kept as bits.

use super::components::components;
use super::graph::{Graph, Stopped};
use super::predicates::LEAVES;
use super::reachability::{Subgraph, Taken, with_sources};
use super::short_loops::shorten;
use crate::model::{Class, Obligations, StepClasses};
use std::collections::HashMap;

/// Returns false if the states before the goal have no loop of several states, and no trap of one. This settles most
/// models with one byte for each state, several times as fast as a search for components.
pub(super) fn may_have_trap(
    graph: &Graph,
    starts: &[u32],
    goal: u64,
    stop: &dyn Fn() -> bool,
) -> Result<bool, Stopped> {
    #[derive(Clone, Copy)]
    enum Visit {
        NotYet,
        OnPath,
        Done,
    }

    let unvisited = |state| if graph.is_marked(state, goal) { Visit::Done } else { Visit::NotYet };
    let mut visits: Vec<_> = (0..graph.expanded() as u32).map(unvisited).collect();
    // Each state of the path has the targets that remain. The first entry leads to the starts.
    let mut path = vec![(None, starts.iter())];
    while let Some((source, targets)) = path.last_mut() {
        // A depth-first search takes the last step first, so in this order the graph is read nearly in sequence.
        let Some(&target) = targets.next_back() else {
            if let Some(state) = *source {
                visits[state as usize] = Visit::Done;
            }
            path.pop();
            continue;
        };
        match visits.get(target as usize) {
            Some(Visit::NotYet) if stop() => return Err(Stopped),
            Some(Visit::NotYet) if is_trap(graph, target) => return Ok(true),
            Some(Visit::NotYet) => {
                visits[target as usize] = Visit::OnPath;
                path.push((Some(target), graph.targets(target).iter()));
            }
            Some(Visit::OnPath) if *source != Some(target) => return Ok(true),
            // The step stutters, or its target is settled or was not expanded.
            Some(Visit::OnPath | Visit::Done) | None => {}
        }
    }
    Ok(false)
}

/// Calls `found` with each largest set among `states` in which a fair maximal path can stay, in ascending order.
pub(super) fn traps(
    graph: &Graph,
    states: &[u32],
    stop: &dyn Fn() -> bool,
    mut found: impl FnMut(&[u32]),
) -> Result<(), Stopped> {
    let mut worklist = vec![components(graph, states, stop)?];
    while let Some(parts) = worklist.pop() {
        for component in parts.iter() {
            match *component {
                [state] if is_trap(graph, state) => found(component),
                [_] => {}
                _ if !graph.has_fair_steps() => found(component),
                _ => match Pruning::new(graph, component, stop)?.remainder(stop)? {
                    rest if rest.len() == component.len() => found(component),
                    rest => worklist.push(components(graph, &rest, stop)?),
                },
            }
        }
    }
    Ok(())
}

/// Returns a fair loop within a trap: the shortest loop from `entry`, extended while an obligation is open, and then
/// shortened. It is empty if the path ends at `entry`.
pub(super) fn fair_loop(
    graph: &Graph,
    trap: &[u32],
    entry: u32,
    stop: &dyn Fn() -> bool,
) -> Result<Vec<Taken>, Stopped> {
    let subgraph = Subgraph { graph, component: trap };
    let enabled = |state| graph.fair_enabled(state).collect::<Vec<_>>();
    let mut obligations = Obligations::new(&enabled(entry));
    let mut steps = Vec::new();
    let mut here = entry;
    let mut walk = subgraph.walk(entry, |_, taken| taken.to == entry);
    while let Some(part) = walk {
        for taken in part {
            if stop() {
                return Err(Stopped);
            }
            let met = graph.fair_met(here, taken.place);
            let enabled = enabled(taken.to);
            // A stutter that meets no obligation is of no use in a loop that has to go on.
            if taken.to != here || obligations.are_met() || obligations.is_advanced_by(&met, &enabled) {
                obligations.step(&met, &enabled);
                steps.push(taken);
            }
            here = taken.to;
        }
        walk = if !obligations.are_met() {
            subgraph.walk(here, |from, taken| {
                obligations.is_advanced_by(&graph.fair_met(from, taken.place), &enabled(taken.to))
            })
        } else if here != entry {
            subgraph.walk(here, |_, taken| taken.to == entry)
        } else {
            None
        };
    }
    Ok(shorten(&subgraph, steps, &|cycle| is_fair(graph, cycle)))
}

/// Returns whether a loop that is not empty meets all obligations.
fn is_fair(graph: &Graph, cycle: &[Taken]) -> bool {
    let enabled = |state| graph.fair_enabled(state).collect::<Vec<_>>();
    let start = cycle[cycle.len() - 1].to;
    let mut obligations = Obligations::new(&enabled(start));
    for (from, taken) in with_sources(start, cycle) {
        obligations.step(&graph.fair_met(from, taken.place), &enabled(taken.to));
    }
    obligations.are_met()
}

/// Returns whether a fair maximal path can end or stutter in a state.
fn is_trap(graph: &Graph, state: u32) -> bool {
    let targets = graph.targets(state);
    let ends = targets.is_empty() && graph.escapes(state) & LEAVES == 0;
    let is_excused = |class| graph.excuses(state).any(|(to, excuse)| to == state && excuse.classes.contains(class));
    ends || targets.contains(&state) && graph.fair_enabled(state).all(is_excused)
}

/// Removes states of a component that no fair loop visits: those that enable a strong class of which no step remains,
/// and those that have no step left. Each removal may cause others, without another search for components.
///
/// States are named by their indices in the component.
struct Pruning<'a> {
    graph: &'a Graph,
    component: &'a [u32],
    classes: HashMap<Class, Usage>,
    /// The steps within the component, sorted by target.
    incoming: Vec<InnerStep>,
    /// Number of remaining steps from each state.
    degrees: Vec<u32>,
    is_removed: Vec<bool>,
}

/// A step within a component.
struct InnerStep {
    from: u32,
    to: u32,
    classes: StepClasses,
}

/// The occurrences of a class in a component.
#[derive(Default)]
struct Usage {
    /// Number of its steps between remaining states.
    steps: usize,
    /// The states that enable it.
    enabling: Vec<u32>,
}

impl<'a> Pruning<'a> {
    fn new(graph: &'a Graph, component: &'a [u32], stop: &dyn Fn() -> bool) -> Result<Self, Stopped> {
        let mut classes = HashMap::<Class, Usage>::new();
        let mut incoming = Vec::new();
        let mut degrees = vec![0; component.len()];
        for (&state, from) in component.iter().zip(0..) {
            if stop() {
                return Err(Stopped);
            }
            for class in graph.fair_enabled(state) {
                let enabling = &mut classes.entry(class).or_default().enabling;
                if enabling.last() != Some(&from) {
                    enabling.push(from);
                }
            }
            for (to, of_step) in inner_steps(graph, component, state) {
                of_step.iter().for_each(|class| classes.entry(class).or_default().steps += 1);
                incoming.push(InnerStep { from, to, classes: of_step });
                degrees[from as usize] += 1;
            }
        }
        incoming.sort_unstable_by_key(|step| step.to);
        Ok(Self { graph, component, classes, incoming, degrees, is_removed: vec![false; component.len()] })
    }

    /// Returns the states that remain. If all do, a loop through all their steps is fair.
    fn remainder(mut self, stop: &dyn Fn() -> bool) -> Result<Vec<u32>, Stopped> {
        let mut doomed = Vec::new();
        for (class, usage) in self.classes.iter().filter(|(_, usage)| usage.steps == 0) {
            if usage.enabling.len() == self.component.len() {
                return Ok(Vec::new());
            }
            if class.is_strong {
                doomed.extend(&usage.enabling);
            }
        }
        while let Some(state) = doomed.pop() {
            if stop() {
                return Err(Stopped);
            }
            self.remove(state, &mut doomed);
        }
        let states = self.component.iter().zip(&self.is_removed);
        Ok(states.filter(|(_, is_removed)| !**is_removed).map(|(&state, _)| state).collect())
    }

    /// Removes a state with its steps, and adds the states that this dooms.
    fn remove(&mut self, state: u32, doomed: &mut Vec<u32>) {
        if std::mem::replace(&mut self.is_removed[state as usize], true) {
            return;
        }
        let first = self.incoming.partition_point(|step| step.to < state);
        let incoming = self.incoming[first..].iter().take_while(|step| step.to == state);
        let incoming = incoming.map(|step| (step.from, step.classes));
        let outgoing = inner_steps(self.graph, self.component, self.component[state as usize]);
        let remains = |&(other, _): &(u32, StepClasses)| !self.is_removed[other as usize];
        for (from, _) in incoming.clone().filter(remains) {
            self.degrees[from as usize] -= 1;
            if self.degrees[from as usize] == 0 {
                doomed.push(from);
            }
        }
        let outgoing = outgoing.filter(|step| step.0 == state || remains(step));
        for class in incoming.filter(remains).chain(outgoing).flat_map(|(_, classes)| classes.iter()) {
            let usage = self.classes.get_mut(&class).expect("the step was counted");
            usage.steps -= 1;
            if usage.steps == 0 && class.is_strong {
                doomed.append(&mut usage.enabling);
            }
        }
    }
}

/// Returns the steps of a state that stay in a component: the index of the target there, and the classes. Each excuse
/// counts as a further step.
fn inner_steps(graph: &Graph, component: &[u32], state: u32) -> impl Iterator<Item = (u32, StepClasses)> {
    let steps = graph.targets(state).iter().enumerate().map(move |(place, &to)| (to, graph.fair_classes(state, place)));
    let excuses = graph.excuses(state).map(|(to, excuse)| (to, excuse.classes));
    steps.chain(excuses).filter_map(|(to, classes)| Some((component.binary_search(&to).ok()? as u32, classes)))
}
