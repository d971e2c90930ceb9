//! Finds paths through the states of a model.
//!
//! A breadth-first search finds a shortest path, but in a large model it reaches only a few steps deep. So the server
//! alternates it with random walks, whose paths may be longer than necessary.

mod matcher;
mod walks;

use super::loaded::path_view;
use super::view::{FoundView, Goal};
use super::{Budget, RequestError, WalkGuard};
use matcher::Matcher;
use proofmark_check::state_space::{Breadth, Edge, StateId, Walk};
use std::time::Instant;
use walks::Walker;

/// The shortest path from a state to a goal.
///
/// # Errors
/// If the goal does not fit the model.
pub(crate) fn shortest_path(
    walk: &mut WalkGuard<'_>,
    from: StateId,
    goal: &Goal,
    budget: &Budget,
) -> Result<FoundView, RequestError> {
    let begun = Instant::now();
    let mut search = Search::new(walk, from, goal)?;
    while search.expand(walk, budget) {}
    match search.error() {
        Some(why) => Err(RequestError::wrong(why)),
        None => Ok(search.result(walk, budget, begun)),
    }
}

/// The edges of a path, each with the state that it leaves.
type Way = Vec<(StateId, Edge)>;

/// A search that can be continued after it has reached a limit.
pub(crate) struct Search {
    from: StateId,
    goal: Goal,
    matcher: Matcher,
    breadth: Breadth,
    /// Number of states of `breadth` whose steps all miss the goal. They are the first in its order.
    expanded: usize,
    /// Number of states that earlier requests have found, which do not count against the current budget.
    found_earlier: usize,
    walker: Walker,
    /// The shortest path so far.
    path: Option<Way>,
}

impl Search {
    /// Returns a search that has examined only its start state. Fails if the goal does not fit the model.
    pub(crate) fn new(walk: &mut Walk, from: StateId, goal: &Goal) -> Result<Self, RequestError> {
        let mut matcher = Matcher::new(walk, from, goal)?;
        let path = if matcher.matches_state(walk, from, None) { Some(Vec::new()) } else { None };
        Ok(Self {
            from,
            goal: goal.clone(),
            matcher,
            breadth: Breadth::from(walk, &[from]),
            expanded: 0,
            found_earlier: 0,
            walker: Walker::default(),
            path,
        })
    }

    pub(crate) fn is_for(&self, from: StateId, goal: &Goal) -> bool {
        self.from == from && self.goal == *goal
    }

    /// Alternates between breadth-first search and random walks, until the answer is final or the budget is spent.
    ///
    /// A quick search also ends at any path, and when the predicate seems to have a mistake, unless that was reported
    /// before. `new_space` returns the same model without explored states.
    pub(crate) fn run(
        &mut self,
        walk: &mut WalkGuard<'_>,
        new_space: &dyn Fn() -> Walk,
        budget: &Budget,
        is_quick: bool,
    ) {
        let is_first_request = self.expanded == 0;
        if !is_first_request {
            self.found_earlier = self.breadth.len();
        }

        while self.expand(walk, budget) {
            if self.path.is_none() && self.matcher.suits_walks() {
                self.path = self.walker.search(walk, new_space(), self.from, &mut self.matcher, budget);
            }

            let seems_mistaken = is_first_request && self.matcher.seems_mistaken();
            if is_quick && (self.path.is_some() || seems_mistaken) {
                break;
            }
        }
    }

    /// Runs one round of the breadth-first search. Returns whether another round is needed and within the budget.
    fn expand(&mut self, walk: &mut WalkGuard<'_>, budget: &Budget) -> bool {
        let end_of_round = self.breadth.len() + STATES_PER_ROUND;
        loop {
            if self.is_final() || budget.is_spent(self.breadth.len() - self.found_earlier, walk) {
                return false;
            }
            if self.breadth.len() >= end_of_round {
                return true;
            }

            WalkGuard::bump(walk);
            match self.expand_next(walk) {
                Some(path) => self.path = Some(path),
                None => self.expanded += 1,
            }
        }
    }

    /// Examines the steps of the next state, and returns the path if one of them reaches the goal.
    fn expand_next(&mut self, walk: &mut Walk) -> Option<Way> {
        let place = self.expanded;
        let (state, _) = self.breadth.at(place);
        if self.matcher.matches_deadlock(walk, state) {
            return Some(self.breadth.way(place).1.into());
        }

        for &edge in walk.edges(state).iter() {
            let Some(to) = edge.to() else { continue };
            let is_new = self.breadth.offer(to, Some((place, edge)));
            if (is_new || self.matcher.depends_on_step()) && self.matcher.matches_state(walk, to, Some((state, edge))) {
                let mut path = Way::from(self.breadth.way(place).1);
                path.push((state, edge));
                return Some(path);
            }
        }
        None
    }

    /// Returns whether no further search could change the answer.
    pub(crate) fn is_final(&self) -> bool {
        self.is_exhausted() || self.has_shortest_path()
    }

    fn is_exhausted(&self) -> bool {
        self.expanded == self.breadth.len()
    }

    fn has_shortest_path(&self) -> bool {
        self.path.as_ref().is_some_and(|path| path.len() <= self.min_steps())
    }

    /// Returns the number of steps below which the breadth-first search has ruled out all paths.
    fn min_steps(&self) -> usize {
        let depth = self.breadth.depth(self.expanded.min(self.breadth.len() - 1)) as usize;
        // A deadlock is noticed when its state is expanded, and any other goal one step earlier.
        let unexplored = if self.goal == Goal::Deadlock { depth } else { depth + 1 };
        self.path.as_ref().map_or(unexplored, |path| path.len().min(unexplored))
    }

    /// Returns the error of the predicate, if it could not be evaluated in any state.
    pub(crate) fn error(&self) -> Option<&str> {
        self.matcher.constant_error()
    }

    /// Returns the result so far, for a request that began at this time.
    pub(crate) fn result(&mut self, walk: &mut Walk, budget: &Budget, begun: Instant) -> FoundView {
        FoundView {
            remarks: self.matcher.remarks(walk, self.path.is_some(), budget),
            resumable: !self.is_final() && budget.has_room(walk),
            path: self.path.as_ref().map(|steps| path_view(walk, self.from, steps)),
            path_from_walks: None,
            shortest: self.has_shortest_path(),
            min_steps: self.min_steps(),
            looked_at: self.breadth.len(),
            walks: self.walker.walks,
            exhaustive: self.is_exhausted(),
            failed: self.matcher.failures,
            why: self.matcher.first_error.clone(),
            seconds: begun.elapsed().as_secs_f64(),
        }
    }
}

/// Number of states that the breadth-first search finds before random walks get a turn.
const STATES_PER_ROUND: usize = 5_000;
