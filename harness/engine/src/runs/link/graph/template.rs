//! The common beginning of the graphs of many short runs.
//!
//! Actions have no hash, so numbering them takes comparisons and texts. A run of a few steps would spend most of its time
//! on that. So its graph starts with a copy of the numbers.

use super::{Graph, Growth, RunGraph};
use proofmark_check::AnyState;

/// A graph without edges, which may know some actions.
pub(in crate::runs::link) struct Template(Graph);

impl Template {
    /// Returns a template with the model of a graph, and without actions.
    pub(in crate::runs::link) fn of(graph: &Graph) -> Self {
        Self(graph.starting_at(Vec::new(), Growth::WHOLE))
    }

    /// Adds the actions that the model lists in a state.
    pub(in crate::runs::link) fn add_actions_of(&mut self, state: AnyState) {
        let state = self.0.add_state(state);
        self.0.add_listed(state, &mut Vec::new());
    }

    /// Returns a graph with only these states. Even if it is lazy, it keeps each state, and gives it a single ID.
    pub(in crate::runs::link) fn starting_at(&self, initial: Vec<AnyState>, growth: Growth) -> RunGraph<'static> {
        let Graph { actions, facts, kinds, .. } = &self.0;
        // A graph that is created lazy may keep its states in a chain.
        let graph = self.0.starting_at(initial, Growth { is_lazy: false, ..growth });
        let graph = Graph { growth, actions: actions.clone(), facts: facts.clone(), kinds: kinds.clone(), ..graph };
        RunGraph::Own(Box::new(graph))
    }
}
