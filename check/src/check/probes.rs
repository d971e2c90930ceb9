//! Estimates the share of a model that a search has visited, by looking up the states of a few random walks.
//!
//! The estimate only decides how two searches divide their time, and never a verdict.

use crate::identity::Print;
use crate::model::{AnyModel, AnyState};
use crate::runtime::panics::tolerate;
use crate::search::{BreadthFirst, DepthFirst};
use proofmark_vocabulary::Model;

/// The fingerprints of random states that the breadth-first search had not visited when they were chosen.
pub(super) struct Probes(Vec<Print>);

impl Probes {
    pub(super) fn new(breadth: &BreadthFirst<'_>) -> Self {
        let search = breadth.search();
        let mut prints = Vec::new();
        // The searches report the panics that count.
        tolerate(|| walk(search.any, &mut |state| prints.push(search.fingerprint(state))));

        prints.sort_unstable();
        prints.dedup();
        prints.retain(|&print| !breadth.has_visited(print));
        Self(prints)
    }

    /// Returns the share of the probes that a search has visited, or 0 if there are none.
    pub(super) fn visited_by(&self, depth: &DepthFirst<'_>) -> f64 {
        let visited = self.0.iter().filter(|&&print| depth.has_visited(print)).count();
        visited as f64 / self.0.len().max(1) as f64
    }
}

/// Passes the states of some random walks to `visit`. They are the same in each run.
fn walk(model: &AnyModel, visit: &mut dyn FnMut(&AnyState)) {
    let mut random = fastrand::Rng::with_seed(0);
    let mut initial = model.init_states();
    initial.retain(|state| model.within_boundary(state));

    let mut current = None;
    for step in 0..STEPS {
        let continued = current.filter(|_| step % MAX_LENGTH != 0);
        let next = continued.and_then(|state| random_successor(model, &state, &mut random));
        current = next.or_else(|| random.choice(&initial).cloned());
        if let Some(state) = &current {
            visit(state);
        }
    }
}

fn random_successor(model: &AnyModel, state: &AnyState, random: &mut fastrand::Rng) -> Option<AnyState> {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    while !actions.is_empty() {
        let action = actions.swap_remove(random.usize(..actions.len()));
        if let Some(next) = model.next_state(state, action).filter(|next| model.within_boundary(next)) {
            return Some(next);
        }
    }
    None
}

/// Number of steps in all walks together.
const STEPS: usize = 512;

/// A walk ends after at most so many steps.
const MAX_LENGTH: usize = 256;
