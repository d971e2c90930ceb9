//! Decides whether a state or a step is the goal of a search.

use crate::predicate::{Observations, Predicate};
use crate::view::Goal;
use crate::{Budget, RequestError, known};
use proofmark_check::state_space::{Breadth, Edge, StateId, Walk};

/// A goal, with a record of the evaluations of its predicate.
pub(super) struct Matcher {
    target: Target,
    evaluations: usize,
    /// Number of evaluations that failed.
    pub(super) failures: usize,
    pub(super) first_error: Option<String>,
}

/// A compiled goal.
enum Target {
    Predicate { predicate: Predicate, observations: Observations },
    Claim { claim: String, predicate: String, holds: bool },
    Violation(String),
    Deadlock,
    State(StateId),
}

impl Matcher {
    /// Compiles a goal. Fails if it does not fit the model.
    pub(super) fn new(walk: &mut Walk, from: StateId, goal: &Goal) -> Result<Self, RequestError> {
        Ok(Self { target: Target::of(walk, from, goal)?, evaluations: 0, failures: 0, first_error: None })
    }

    /// Returns whether the goal depends on the step that reaches a state.
    pub(super) fn depends_on_step(&self) -> bool {
        match &self.target {
            Target::Predicate { predicate, .. } => predicate.asks_action(),
            Target::Violation(_) => true,
            Target::Claim { .. } | Target::Deadlock | Target::State(_) => false,
        }
    }

    /// Returns whether random walks can look for the goal. They number states differently, and rarely hit a given one.
    pub(super) fn suits_walks(&self) -> bool {
        !matches!(self.target, Target::State(_))
    }

    /// Returns whether a step reaches the goal.
    pub(super) fn matches_step(&mut self, walk: &mut Walk, from: StateId, edge: Edge) -> bool {
        edge.to().is_some_and(|to| self.matches_state(walk, to, Some((from, edge))) || self.matches_deadlock(walk, to))
    }

    /// Returns whether a state is the goal, unless that is a deadlock. `by` is the step that reached it, if any.
    pub(super) fn matches_state(&mut self, walk: &Walk, id: StateId, by: Option<(StateId, Edge)>) -> bool {
        match &mut self.target {
            Target::Predicate { predicate, observations } => {
                self.evaluations += 1;
                predicate.holds_observed(walk, id, by, observations).unwrap_or_else(|why| {
                    self.failures += 1;
                    self.first_error.get_or_insert(why);
                    false
                })
            }
            Target::Claim { claim, predicate, holds } => walk.holds(id, claim, predicate) == Some(*holds),
            Target::Violation(claim) => {
                by.is_some_and(|(from, edge)| walk.violated(from, edge).iter().any(|(violated, _)| violated == claim))
            }
            Target::State(target) => *target == id,
            Target::Deadlock => false,
        }
    }

    /// Returns whether the goal is a deadlock, and the state is one.
    pub(super) fn matches_deadlock(&self, walk: &mut Walk, id: StateId) -> bool {
        matches!(self.target, Target::Deadlock) && walk.edges(id).is_empty() && !walk.may_end(id)
    }

    /// Returns the first error, if every evaluation has failed.
    pub(super) fn constant_error(&self) -> Option<&str> {
        if self.failures == self.evaluations { self.first_error.as_deref() } else { None }
    }

    /// Returns whether the states so far suggest a mistake in the predicate.
    pub(super) fn seems_mistaken(&self) -> bool {
        let Target::Predicate { observations, .. } = &self.target else { return false };
        self.constant_error().is_some() || observations.suggest_mistake()
    }

    /// Returns remarks on the constants of the predicate that no state has matched.
    ///
    /// The search may have been short, or have started late in a behaviour. So the first states of the model are
    /// examined too.
    pub(super) fn remarks(&mut self, walk: &mut Walk, has_path: bool, budget: &Budget) -> Vec<String> {
        let Target::Predicate { predicate, observations } = &mut self.target else { return Vec::new() };
        if has_path {
            observations.forget_numbers();
        }

        let mut breadth = Breadth::from(walk, walk.initial());
        while let Some((place, id)) = breadth.take() {
            if observations.is_empty() || place >= SAMPLED_STATES || budget.is_expired() {
                break;
            }
            let by = breadth.at(place).1.map(|(before, edge)| (breadth.at(before).0, edge));
            observations.add(&predicate.variables(walk, id, by));
            if breadth.len() < SAMPLED_STATES {
                breadth.expand(walk, place);
            }
        }
        observations.remarks()
    }
}

impl Target {
    fn of(walk: &mut Walk, from: StateId, goal: &Goal) -> Result<Self, RequestError> {
        match goal {
            Goal::Predicate { text } => {
                let predicate = Predicate::compile(text).map_err(RequestError::wrong)?;
                predicate.refuse_unknown(walk)?;
                let observations = Observations::new(&predicate, &walk.names().0);
                Ok(Self::Predicate { predicate, observations })
            }
            Goal::Claim { claim, predicate, holds } => Self::claim(walk, from, claim, predicate, Some(*holds)),
            Goal::Change { claim, predicate } => Self::claim(walk, from, claim, predicate, None),
            Goal::Violation { claim } => {
                if !walk.judges_steps(claim) {
                    return Err(RequestError::wrong(format!("no property of single steps is named `{claim}`")));
                }
                Ok(Self::Violation(claim.clone()))
            }
            Goal::Deadlock => Ok(Self::Deadlock),
            Goal::State { id } => Ok(Self::State(known(walk, id)?)),
        }
    }

    /// Returns the goal that a claim's predicate has a value. The default is the opposite of its value in `from`.
    fn claim(
        walk: &Walk,
        from: StateId,
        claim: &str,
        predicate: &str,
        holds: Option<bool>,
    ) -> Result<Self, RequestError> {
        let Some(holds_now) = walk.holds(from, claim, predicate) else {
            return Err(RequestError::wrong(format!("no property of single states is named `{claim}` ({predicate})")));
        };
        Ok(Self::Claim { claim: claim.to_owned(), predicate: predicate.to_owned(), holds: holds.unwrap_or(!holds_now) })
    }
}

/// Number of states near the initial ones that are examined before a constant gets a remark.
const SAMPLED_STATES: usize = 2_000;
