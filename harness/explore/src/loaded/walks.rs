//! Random walks through a loaded model.

use super::{LoadedModel, MAX_STEPS, PartialPath};
use crate::view::{AskedWalk, PathView};
use crate::{Edge, RequestError, StateId, Walk, known};
use proofmark_conform::sim::SimRng;

impl LoadedModel {
    /// Takes a random walk, in which all enabled steps are equally likely.
    ///
    /// # Errors
    /// If the state has not been visited, or too many steps are asked for.
    pub fn random_walk(&self, request: &AskedWalk) -> Result<PathView, RequestError> {
        self.walk_by(request, |walk, state, rng| {
            let possible: Vec<_> = walk.edges(state).iter().copied().filter(|edge| edge.to().is_some()).collect();
            Some(possible[rng.index(possible.len())?])
        })
    }

    /// Takes the steps that `choose` returns, until it returns none or the walk is long enough.
    pub(super) fn walk_by(
        &self,
        request: &AskedWalk,
        mut choose: impl FnMut(&mut Walk, StateId, &mut SimRng) -> Option<Edge>,
    ) -> Result<PathView, RequestError> {
        if request.steps > MAX_STEPS {
            return Err(RequestError::Wrong(format!("a walk has at most {MAX_STEPS} steps")));
        }

        let mut walk = self.walk();
        let mut rng = SimRng::of(request.seed, "walk");
        let mut partial = PartialPath::from(known(&walk, &request.from)?);
        while partial.way.len() < request.steps
            && let Some(edge) = choose(&mut walk, partial.at, &mut rng)
        {
            partial.go(edge);
        }
        Ok(partial.view(&mut walk))
    }
}
