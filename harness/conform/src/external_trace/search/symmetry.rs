//! Finds the states from which the events of a trace cannot follow, by the model's symmetry.
//!
//! An event that names a node breaks the symmetry, but the kind of its action does not. So this search keeps only the
//! kinds, and visits one representative of each orbit. It allows more behaviours than the trace does: if none leads from
//! a state to the last event, the trace has none either. With 16 interchangeable nodes, it visits thousands of states in
//! place of millions.

use super::observation::{Hidden, Observation};
use proofmark_check::distinct::Distinct;
use proofmark_check::{AnyModel, AnyState};
use proofmark_vocabulary::{Describe, Model};

/// The states of a layer from which the last event cannot be reached.
pub(super) struct DeadStates {
    representatives: Distinct<AnyState>,
    is_alive: Vec<bool>,
}

/// The representatives that are possible before an event, and the steps from them.
struct Layer {
    representatives: Distinct<AnyState>,
    /// Number of representatives whose steps are known. They come first.
    visited: usize,
    /// Hidden steps, each as its target and its source.
    hidden_steps: Vec<(u32, u32)>,
    /// Steps that the event may be, each as its source and its target in the next layer.
    event_steps: Vec<(u32, u32)>,
}

/// Returns the dead states before each event. Each event comes with the states from which the search starts there.
///
/// States beyond the limit count as alive. The result is empty if the model has no symmetry.
pub(super) fn dead_states<'a>(
    model: &AnyModel,
    hidden: &Hidden,
    events: impl Iterator<Item = (impl Iterator<Item = &'a AnyState>, &'a dyn Observation)>,
    mut limit: usize,
) -> Vec<DeadStates> {
    // Without kinds, the name of an action may contain that of a node.
    if model.action_kinds().is_empty() {
        return Vec::new();
    }
    let (mut layers, mut next) = (Vec::new(), Layer::new());
    for (states, event) in events {
        let mut layer = std::mem::replace(&mut next, Layer::new());
        for state in states {
            let Some(representative) = model.canonical(state) else { return Vec::new() };
            layer.representatives.insert(representative);
        }
        while layer.visited < layer.representatives.all().len() && limit > 0 {
            layer.visit_next(model, hidden, event, &mut next);
            limit -= 1;
        }
        layers.push(layer);
    }
    let mut dead = vec![next.into_dead_states(&[])];
    for layer in layers.into_iter().rev() {
        let later = dead.last().map_or(&[][..], |later| &later.is_alive);
        dead.push(layer.into_dead_states(later));
    }
    dead.reverse();
    dead
}

impl DeadStates {
    pub(super) fn none() -> Self {
        Self { representatives: Distinct::of([]), is_alive: Vec::new() }
    }

    pub(super) fn contains(&mut self, model: &AnyModel, state: &AnyState) -> bool {
        if self.is_alive.is_empty() {
            return false;
        }
        let index = model.canonical(state).map(|representative| self.representatives.insert(representative));
        index.is_some_and(|index| self.is_alive.get(index as usize) == Some(&false))
    }
}

impl Layer {
    fn new() -> Self {
        Self { representatives: Distinct::of([]), visited: 0, hidden_steps: Vec::new(), event_steps: Vec::new() }
    }

    fn visit_next(&mut self, model: &AnyModel, hidden: &Hidden, event: &dyn Observation, next: &mut Self) {
        let (from, state) = (self.visited as u32, self.representatives.all()[self.visited].clone());
        self.visited += 1;
        // Most steps from a representative have the same target as the one before.
        let add =
            |steps: &mut Vec<(u32, u32)>, step| steps.extend(Some(step).filter(|step| steps.last() != Some(step)));
        if event.may_stutter() {
            add(&mut self.event_steps, (from, next.representatives.insert(state.clone())));
        }
        let mut actions = Vec::new();
        model.actions(&state, &mut actions);
        for action in actions {
            let is_event = event.may_have_name_of(model, &action);
            let is_hidden = hidden.contains(model, &action);
            if !is_event && !is_hidden {
                continue;
            }
            let Some(after) = model.next_state(&state, action).filter(|after| is_event || *after != state) else {
                continue;
            };
            let after = model.canonical(&after).unwrap_or(after);
            if is_event {
                add(&mut self.event_steps, (from, next.representatives.insert(after.clone())));
            }
            if is_hidden {
                add(&mut self.hidden_steps, (self.representatives.insert(after), from));
            }
        }
    }

    /// Marks the states that lead to a state of the next layer that is alive, or to one that was not visited.
    fn into_dead_states(mut self, is_alive_later: &[bool]) -> DeadStates {
        let count = self.representatives.all().len();
        let sources = self.event_steps.iter().filter(|(_, to)| is_alive_later[*to as usize]).map(|(from, _)| *from);
        let mut reached: Vec<u32> = sources.chain(self.visited as u32..count as u32).collect();
        let mut is_alive = vec![false; count];
        self.hidden_steps.sort_unstable();
        while let Some(state) = reached.pop() {
            if !std::mem::replace(&mut is_alive[state as usize], true) {
                let steps = &self.hidden_steps[self.hidden_steps.partition_point(|(to, _)| *to < state)..];
                reached.extend(steps.iter().take_while(|(to, _)| *to == state).map(|(_, from)| *from));
            }
        }
        DeadStates { representatives: self.representatives, is_alive }
    }
}
