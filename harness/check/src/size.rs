//! Explains why a model has many states: by its variables, its actions and the depth of its states.
//!
//! This is a breadth-first search of its own, on one thread, that checks no property. It analyses whole levels, so its
//! figures do not depend on where in a level a limit was reached.

mod actions;
mod multipliers;
mod variables;

use crate::control::{Options, Phase, Progress, Watch};
use crate::display::state_text::{is_of_actors, with_names};
use crate::identity::fingerprint;
use crate::model::{AnyModel, AnyState};
use crate::results::Cut;
use crate::runtime::memory;
use actions::Kinds;
use multipliers::ActorGraph;
use proofmark_vocabulary::{Describe, Model, Value};
use serde::Serialize;
use std::collections::HashMap;
use std::time::Instant;
use variables::Variables;

/// Figures on the states of the first levels of a model, or of all.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Size {
    /// Reason why only the first levels were analysed; `None` if all were.
    pub cut: Option<String>,
    /// Number of states that were analysed.
    pub states: u64,
    /// Number of these that differ in the variables that the model shows.
    pub distinguishable: u64,
    /// Number of states at each depth, the initial states first.
    pub levels: Vec<u64>,
    /// The variables that have several values. Those that leave the fewest states come first.
    pub variables: Vec<Variable>,
    /// The kinds of action. Those that found the most states come first.
    pub actions: Vec<ActionKind>,
    /// The features of an actor model that add states. Those that leave the fewest states come first.
    pub multipliers: Vec<Multiplier>,
}

/// A field of the state, at any depth.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Variable {
    /// Path of the field. A `*` stands for all actors, or for all members of a list or a map.
    pub name: String,
    /// Number of its distinct values.
    pub values: u64,
    /// Number of states that differ in something else.
    pub states_without: u64,
}

/// A kind of action.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct ActionKind {
    /// The model's name for it, or else the enum variants in the action's `Debug` text.
    pub name: String,
    /// Number of its steps from the analysed states.
    pub steps: u64,
    /// Number of analysed states that it reached first.
    pub new_states: u64,
}

/// A feature of actor models that is known to add states.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Multiplier {
    /// Name of the feature.
    pub name: &'static str,
    /// Number of the analysed states that remain without it.
    pub states_without: u64,
    /// Sentences on how to avoid it, and on what that costs.
    pub remedy: &'static str,
}

/// Analyses the levels of a model that fit into the limits of `options`. The initial states always do.
///
/// # Panics
/// If the model panics.
pub fn explain(model: &AnyModel, options: &Options, watch: &dyn Watch) -> Size {
    let mut pass = Pass {
        model,
        options,
        watch,
        started: Instant::now(),
        seen: HashMap::new(),
        found: 0,
        next: Vec::new(),
        is_full: false,
        levels: Vec::new(),
        variables: Variables::new(),
        kinds: Kinds::default(),
        graph: ActorGraph::default(),
    };
    for state in model.init_states().into_iter().filter(|state| model.within_boundary(state)) {
        pass.reach(state, None);
    }
    let cut = pass.run().err().map(|cut| cut.to_string());
    let Pass { levels, variables, kinds, graph, .. } = pass;
    let states = levels.iter().sum();
    let projections = variables.of_first(states as usize);
    Size {
        cut,
        states,
        distinguishable: projections.states(),
        variables: projections.variables(),
        actions: kinds.counted(),
        multipliers: graph.multipliers(&projections, levels.first().map_or(0, |&initial| initial as usize)),
        levels,
    }
}

/// The search. States are numbered in the order in which they are found, which is also that of their analysis.
struct Pass<'a> {
    model: &'a AnyModel,
    options: &'a Options,
    watch: &'a dyn Watch,
    started: Instant,
    /// The states and their numbers, by fingerprint.
    seen: HashMap<u64, Vec<(AnyState, usize)>>,
    found: usize,
    /// The next level, with the kind of action that reached each state.
    next: Vec<(AnyState, Option<usize>)>,
    /// Whether the next level lacks states because of the limit on their number.
    is_full: bool,
    /// Sizes of the levels that are analysed completely.
    levels: Vec<u64>,
    variables: Variables,
    kinds: Kinds,
    graph: ActorGraph,
}

impl Pass<'_> {
    fn run(&mut self) -> Result<(), Cut> {
        let mut number = 0;
        while !self.next.is_empty() || self.is_full {
            if let Some(depth) = self.options.max_depth.filter(|&depth| self.levels.len() as u64 >= depth) {
                return Err(Cut::Depth(depth));
            }
            if let Some(states) = self.options.max_states.filter(|_| self.is_full) {
                return Err(Cut::States(states));
            }
            let level = std::mem::take(&mut self.next);
            for (state, kind) in &level {
                if !self.levels.is_empty() {
                    self.poll(number)?;
                }
                self.kinds.count_new_state(*kind);
                self.analyse(state, number);
                number += 1;
            }
            self.levels.push(level.len() as u64);
            self.kinds.end_level();
        }
        Ok(())
    }

    /// Reports the progress, and checks the limits on time and memory.
    fn poll(&self, analysed: usize) -> Result<(), Cut> {
        let elapsed = self.started.elapsed();
        if self.watch.interrupted() {
            return Err(Cut::Interrupted);
        }
        if let Some(timeout) = self.options.timeout.filter(|&timeout| elapsed >= timeout) {
            return Err(Cut::Timeout(timeout));
        }
        if !analysed.is_multiple_of(STATES_PER_POLL) {
            return Ok(());
        }
        let (memory, distinct, depth) = (memory::resident(), analysed as u64, self.levels.len() as u64 + 1);
        let (generated, queue) = (self.kinds.steps(), Some((self.found - analysed) as u64));
        self.watch.progress(&Progress { phase: Phase::States, generated, distinct, queue, depth, memory, elapsed });
        self.options.memory.filter(|&limit| memory > limit).map_or(Ok(()), |limit| Err(Cut::Memory(limit)))
    }

    fn analyse(&mut self, state: &AnyState, number: usize) {
        let value = self.model.value(state);
        let has_actors = is_of_actors(&value);
        if has_actors {
            self.graph.add_state(&value);
        }
        self.variables.add(&match value {
            Value::Text(text) => with_names(&text),
            value => value,
        });
        let mut actions = Vec::new();
        self.model.actions(state, &mut actions);
        for action in actions {
            let (kind, event) = self.kinds.classify(self.model, &action);
            let Some(next) = self.model.next_state(state, action) else {
                self.graph.add_refusal(number, event);
                continue;
            };
            if self.model.within_boundary(&next) {
                self.kinds.count_step(kind);
                if let Some(to) = self.reach(next, Some(kind)).filter(|_| has_actors) {
                    self.graph.add_step(number, event, to);
                }
            }
        }
    }

    /// Returns the number of a state, and queues it if it is new; `None` if there is no room for it.
    fn reach(&mut self, state: AnyState, kind: Option<usize>) -> Option<usize> {
        let canonical = self.options.symmetry.then(|| self.model.canonical(&state)).flatten();
        let key = canonical.as_ref().unwrap_or(&state);
        let (print, is_hash_enough) = (fingerprint(key), self.model.hash_omits().is_some());
        let mut alike = self.seen.get(&print).into_iter().flatten();
        if let Some(&(_, number)) = alike.find(|(seen, _)| is_hash_enough || seen.is(key.erased())) {
            return Some(number);
        }
        if kind.is_some() && self.options.max_states.is_some_and(|most| self.found as u64 >= most) {
            self.is_full = true;
            return None;
        }
        self.seen.entry(print).or_default().push((AnyState::copy_of(key.erased()), self.found));
        self.next.push((state, kind));
        self.found += 1;
        Some(self.found - 1)
    }
}

/// Number of states between two measurements of the memory.
const STATES_PER_POLL: usize = 256;
