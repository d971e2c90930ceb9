//! Finds shortest paths through the states of a model.

use super::predicate::Predicate;
use super::view::Goal;
use super::{Budget, RequestError, WalkGuard};
use proofmark_check::state_space::{Breadth, Edge, StateId, Walk};
use proofmark_registry::labels;

/// Result of a search.
pub struct SearchResult {
    /// The state in which the path begins, and its edges, each with the state that it leaves.
    pub path: Option<(StateId, Vec<(StateId, Edge)>)>,
    /// Number of explored states.
    pub looked_at: usize,
    /// Whether all reachable states were explored.
    pub exhaustive: bool,
    /// Number of failed evaluations of the predicate.
    pub failed: usize,
    /// Error of the first failed evaluation.
    pub why: Option<String>,
}

/// A compiled goal.
enum Target {
    Predicate(Predicate),
    /// The claim, the predicate of it and its truth.
    Claim(String, String, bool),
    Violation(String),
    Deadlock,
    State(StateId),
}

/// The shortest path from a state to a goal.
///
/// # Errors
/// If the goal does not fit the model.
pub fn find(
    walk: &mut WalkGuard<'_>,
    from: StateId,
    goal: &Goal,
    budget: &Budget,
) -> Result<SearchResult, RequestError> {
    let target = target(&***walk, from, goal)?;
    if let Target::Predicate(predicate) = &target {
        predicate.refuse_unknown(&mut ***walk)?;
    }
    let mut search = Search {
        target,
        evaluations: 0,
        found: SearchResult { path: None, looked_at: 0, exhaustive: false, failed: 0, why: None },
    };
    let mut breadth = Breadth::from(&***walk, &[from]);
    if search.is_state(&***walk, from, None) {
        search.found.path = Some((from, Vec::new()));
    }
    while search.found.path.is_none() {
        let Some((place, id)) = breadth.take() else {
            search.found.exhaustive = true;
            break;
        };
        if budget.is_spent(breadth.len(), &***walk) {
            break;
        }
        WalkGuard::bump(walk);
        let edges = walk.edges(id);
        if matches!(search.target, Target::Deadlock) && edges.is_empty() && !walk.may_end(id) {
            search.found.path = Some(way(&breadth, place, None));
            break;
        }
        for &edge in edges.iter() {
            let Some(to) = edge.to() else { continue };
            let is_new = breadth.offer(to, Some((place, edge)));
            if search.is_step(&***walk, id, edge)
                || (search.asks_step() || is_new) && search.is_state(&***walk, to, Some((id, edge)))
            {
                search.found.path = Some(way(&breadth, place, Some((id, edge))));
                break;
            }
        }
    }
    search.found.looked_at = breadth.len();
    let SearchResult { path, failed, .. } = &search.found;
    match &search.found.why {
        Some(why) if path.is_none() && *failed == search.evaluations => Err(RequestError::wrong(why.clone())),
        _ => Ok(search.found),
    }
}

fn way(breadth: &Breadth, place: usize, last: Option<(StateId, Edge)>) -> (StateId, Vec<(StateId, Edge)>) {
    let (start, way) = breadth.way(place);
    (start, way.into_iter().chain(last).collect())
}

fn target(walk: &dyn Walk, from: StateId, goal: &Goal) -> Result<Target, RequestError> {
    let truth = |claim: &str, predicate: &str| {
        walk.holds(from, claim, predicate).ok_or_else(|| {
            RequestError::wrong(format!("no property of single states is named `{claim}` ({predicate})"))
        })
    };
    let name_of = |given: &str| {
        let has_property = |name: &&str| walk.judges_steps(name) || walk.truths(from).iter().any(|t| t.claim == *name);
        let labelled = labels::all().into_iter().filter(|(_, label)| *label == given).map(|(name, _)| name);
        let mut names: Vec<&str> = vec![given];
        names.extend(labelled.map(|name| -> &str { name }));
        names.into_iter().find(has_property).unwrap_or(given).to_owned()
    };
    Ok(match goal {
        Goal::Predicate { text } => Target::Predicate(Predicate::compile(text).map_err(RequestError::wrong)?),
        Goal::Claim { claim, predicate, holds } => {
            truth(&name_of(claim), predicate)?;
            Target::Claim(name_of(claim), predicate.clone(), *holds)
        }
        Goal::Change { claim, predicate } => {
            Target::Claim(name_of(claim), predicate.clone(), !truth(&name_of(claim), predicate)?)
        }
        Goal::Violation { claim } if walk.judges_steps(&name_of(claim)) => Target::Violation(name_of(claim)),
        Goal::Violation { claim } => {
            return Err(RequestError::wrong(format!("no property of single steps is named `{claim}`")));
        }
        Goal::Deadlock => Target::Deadlock,
        Goal::State { id } => Target::State(super::known(walk, id)?),
    })
}

struct Search {
    target: Target,
    /// Number of evaluations of the predicate.
    evaluations: usize,
    found: SearchResult,
}

impl Search {
    /// Returns whether the goal depends on the step that reaches a state.
    fn asks_step(&self) -> bool {
        matches!(&self.target, Target::Predicate(predicate) if predicate.asks_action())
    }

    fn is_step(&self, walk: &dyn Walk, id: StateId, edge: Edge) -> bool {
        match &self.target {
            Target::Violation(claim) => walk.violated(id, edge).iter().any(|(violated, _)| violated == claim),
            _ => false,
        }
    }

    fn is_state(&mut self, walk: &dyn Walk, id: StateId, by: Option<(StateId, Edge)>) -> bool {
        match &self.target {
            Target::Predicate(predicate) => {
                self.evaluations += 1;
                predicate.holds(walk, id, by).unwrap_or_else(|why| {
                    self.found.failed += 1;
                    self.found.why.get_or_insert(why);
                    false
                })
            }
            Target::Claim(claim, predicate, truth) => walk.holds(id, claim, predicate) == Some(*truth),
            Target::State(target) => *target == id,
            Target::Violation(_) | Target::Deadlock => false,
        }
    }
}

// Former names, which released programs use.
#[doc(hidden)]
pub use self::SearchResult as Found;
