//! Estimates the share of a model that a search has visited, by looking up the states of a few random walks.
//!
//! The estimate only decides how two searches divide their time, and never a verdict.

use crate::identity::Print;
use crate::model::AnyState;
use crate::runtime::panics::tolerate;
use crate::search::{BreadthFirst, DepthFirst, SearchState, initial_within_boundary};
use fastrand::Rng;
use proofmark_vocabulary::Model;

/// The fingerprints of random states that the breadth-first search had not visited when they were chosen.
pub(super) struct Probes(Vec<Print>);

/// Random walks that avoid their own earlier states.
struct Walks<'a, 'b> {
    search: &'a SearchState<'b>,
    random: Rng,
    /// Number of states that may still be computed.
    steps_left: u64,
    prints: Vec<Print>,
}

impl Probes {
    /// Chooses the probes in a small fraction of the time in which a search has visited so many states.
    pub(super) fn new(breadth: &BreadthFirst<'_>, visited: u64) -> Self {
        let steps_left = (visited / STATES_PER_STEP).max(MIN_STEPS);
        let mut walks = Walks { search: breadth.search(), random: Rng::with_seed(0), steps_left, prints: Vec::new() };
        // The searches report the panics that count.
        tolerate(|| walks.run());

        let mut prints = walks.prints;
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

impl Walks<'_, '_> {
    fn run(&mut self) {
        let Ok(initial) = initial_within_boundary(self.search.model()) else { return };
        while self.steps_left > 0
            && let Some((_, mut state)) = self.random.choice(&initial).cloned()
        {
            self.steps_left -= 1;
            let start = self.prints.len();
            while self.prints.len() < start + MAX_LENGTH
                && let Some(next) = self.step(&state, start)
            {
                state = next;
            }
        }
    }

    /// Returns a random successor that is new to the walk, whose fingerprints begin at the index `start`.
    fn step(&mut self, state: &AnyState, start: usize) -> Option<AnyState> {
        let model = self.search.any;
        let mut actions = Vec::new();
        model.actions(state, &mut actions);
        while !actions.is_empty() && self.steps_left > 0 {
            let action = actions.swap_remove(self.random.usize(..actions.len()));
            let Some(next) = model.next_state(state, action) else { continue };
            self.steps_left -= 1;
            let print = self.search.fingerprint(&next);
            if model.within_boundary(&next) && !self.prints[start..].contains(&print) {
                self.prints.push(print);
                return Some(next);
            }
        }
        None
    }
}

/// All walks together have one step for so many visited states, but at least [`MIN_STEPS`].
const STATES_PER_STEP: u64 = 64;
const MIN_STEPS: u64 = 512;

/// A walk ends after at most so many steps.
const MAX_LENGTH: usize = 256;
