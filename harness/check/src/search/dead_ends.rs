//! Finds the paths of a depth-first search that end before the goal of an `eventually`.
//!
//! The graph of that search is judged only once it is complete, which it may never be. So each path remembers the goals
//! that it has passed. This misses a dead end that the search first reaches through the goal; the graph has that one.

use crate::liveness::{Form, Graph, GraphClaim};
use crate::model::{Evidence, Findings};

/// The goals that a search must reach before a path ends, as bits of a state's marks.
pub(crate) struct Goals {
    /// The index of each claim, and its goal.
    claims: Vec<(usize, u64)>,
    /// For each state of the breadth-first search, the goals that the path to its parent has not passed.
    inherited: Vec<u64>,
}

impl Goals {
    /// Returns the goals of a search that continues a breadth-first one with this graph and so many initial states.
    pub(crate) fn new(claims: &[GraphClaim], graph: &Graph, initial_states: usize) -> Self {
        let with_goal = |claim: &GraphClaim| match claim.form {
            Form::Inevitable { goal } => Some((claim.claim, goal)),
            _ => None,
        };
        let claims: Vec<_> = claims.iter().filter_map(with_goal).collect();

        let all = claims.iter().fold(0, |all, (_, goal)| all | goal);
        let mut inherited = vec![all; initial_states];
        for state in 0..graph.expanded() as u32 {
            let pending = inherited[state as usize] & !graph.marks(state);
            // States are numbered in the order of the first steps that reach them.
            for &target in graph.targets(state) {
                if target as usize == inherited.len() {
                    inherited.push(pending);
                }
            }
        }
        Self { claims, inherited }
    }

    /// Extends the pending goals of a path by those of its next state, which has this ID and these marks. If the path
    /// ends there, adds evidence against each claim whose goal is still pending.
    #[inline]
    pub(crate) fn follow(&self, path: &mut Vec<u64>, id: u32, marks: u64, is_final: bool, findings: &mut Findings) {
        let before = match path.as_slice() {
            [.., last] => *last,
            [] => self.inherited[id as usize - 1],
        };
        let pending = before & !marks;
        path.push(pending);

        if is_final && pending != 0 {
            for &(claim, _) in self.claims.iter().filter(|(_, goal)| goal & pending != 0) {
                findings.offer(claim, || Evidence::State(0, None));
            }
        }
    }
}
