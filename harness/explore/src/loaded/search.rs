//! Searches in the state graph of a loaded model.

use super::{LoadedModel, path_view};
use crate::find::find;
use crate::graph::{self, Abstraction};
use crate::view::{AskedFind, ClustersView, FoundView, NeighbourhoodView, PointsView};
use crate::{Budget, RequestError, known};
use std::time::Instant;

impl LoadedModel {
    /// The shortest path to a goal.
    ///
    /// # Errors
    /// If the state has not been visited, or the goal does not fit the model.
    pub fn find(&self, request: &AskedFind, budget: &Budget) -> Result<FoundView, RequestError> {
        let begun = Instant::now();
        let mut walk = self.walk();
        let from = known(&**walk, &request.from)?;
        let found = find(&mut walk, from, &request.goal, budget)?;
        Ok(FoundView {
            path: found.path.map(|(start, way)| path_view(&mut **walk, start, &way)),
            looked_at: found.looked_at,
            exhaustive: found.exhaustive,
            failed: found.failed,
            why: found.why,
            seconds: begun.elapsed().as_secs_f64(),
        })
    }

    /// Returns the neighbourhood of a state.
    ///
    /// # Errors
    /// If the state has not been visited.
    pub fn neighbourhood(&self, around: &str, layers: u8, nodes: usize) -> Result<NeighbourhoodView, RequestError> {
        let mut walk = self.walk();
        let around = known(&**walk, around)?;
        Ok(graph::neighbourhood(&mut **walk, around, layers.into(), nodes.clamp(1, MAX_NODES)))
    }

    /// The whole graph, states that are alike taken together.
    ///
    /// # Errors
    /// If `by` says nothing by which states are alike.
    pub fn clusters(&self, by: &str, budget: &Budget) -> Result<ClustersView, RequestError> {
        let by = Abstraction::read(by)?;
        let mut walk = self.walk();
        if let Abstraction::Expression(expression) = &by {
            expression.refuse_unknown(&mut **walk)?;
        }
        Ok(graph::clusters(&mut walk, &by, budget))
    }

    /// States as points.
    pub fn points(&self, budget: &Budget) -> PointsView {
        graph::points(&mut self.walk(), budget)
    }
}

/// Maximum number of states in a neighbourhood.
const MAX_NODES: usize = 1_000;
