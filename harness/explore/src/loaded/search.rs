//! Searches in the state graph of a loaded model.

use super::LoadedModel;
use crate::find::{Search, shortest_path};
use crate::graph::{self, Abstraction};
use crate::view::stepping::SearchOptions;
use crate::view::{AskedFind, ClustersView, FoundView, Goal, NeighbourhoodView, PointsView};
use crate::{Budget, RequestError, known};
use std::time::Instant;

impl LoadedModel {
    /// Searches breadth first for a shortest path from a visited state to a goal.
    pub(crate) fn shortest_path(&self, from: &str, goal: &Goal, budget: &Budget) -> Result<FoundView, RequestError> {
        let mut walk = self.walk();
        let from = known(&walk, from)?;
        shortest_path(&mut walk, from, goal, budget)
    }

    /// Searches for a goal breadth first and by random walks. Keeps a search without a final answer for a later request.
    pub(crate) fn search(
        &self,
        request: &AskedFind,
        options: SearchOptions,
        budget: &Budget,
    ) -> Result<FoundView, RequestError> {
        let begun = Instant::now();
        let mut walk = self.walk();
        let from = known(&walk, &request.from)?;
        let earlier = self.unfinished.lock().take_if(|search| options.resume && search.is_for(from, &request.goal));
        let mut search = match earlier {
            Some(search) => search,
            None => Search::new(&mut walk, from, &request.goal)?,
        };

        search.run(&mut walk, &|| self.case.subject.walk(), budget, options.quick);
        let mut found = search.result(&mut walk, budget, begun);

        // A quick search may have stopped before the first state in which the predicate is defined.
        if let Some(why) = search.error()
            && !(options.quick && found.resumable)
        {
            let lines: Vec<_> = std::iter::once(why).chain(found.remarks.iter().map(String::as_str)).collect();
            return Err(RequestError::wrong(lines.join("\n")));
        }

        let allows_any_path = options.any_path || options.quick;
        if !allows_any_path && !found.shortest {
            found.path_from_walks = found.path.take();
        }
        if found.resumable {
            *self.unfinished.lock() = Some(search);
        }
        Ok(found)
    }

    /// Returns the neighbourhood of a state.
    ///
    /// # Errors
    /// If the state has not been visited.
    pub fn neighbourhood(&self, around: &str, layers: u8, nodes: usize) -> Result<NeighbourhoodView, RequestError> {
        let mut walk = self.walk();
        let around = known(&walk, around)?;
        Ok(graph::neighbourhood(&mut walk, around, layers.into(), nodes.clamp(1, MAX_NODES)))
    }

    /// The whole graph, states that are alike taken together.
    ///
    /// # Errors
    /// If `by` says nothing by which states are alike.
    pub fn clusters(&self, by: &str, budget: &Budget) -> Result<ClustersView, RequestError> {
        let by = Abstraction::read(by)?;
        let mut walk = self.walk();
        if let Abstraction::Expression(expression) = &by {
            expression.refuse_unknown(&mut walk)?;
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
