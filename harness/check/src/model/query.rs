//! The requests of a test that go beyond the model's own properties, and the paths that its search has found.

use super::any_action::AnyAction;
use super::any_state::AnyState;
use crate::results::Counterexample;
use proofmark_base::lock;
use proofmark_vocabulary::{Describe, Formula, Temporal};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Mutex;

/// The requests of a test for one check. They travel with the `AnyModel`, so every kind of search obeys them.
#[derive(Default)]
pub struct Query {
    /// Whether a deadlock is a violation even if the model does not say so.
    pub forbids_deadlock: bool,
    /// Whether the limit of depth is the test's bound. A breadth-first search then also expands the states at that
    /// depth, and drops their new successors.
    pub accepts_depth: bool,
    /// Whether the limit of states is the test's bound. A breadth-first search then expands all states that it has
    /// counted, and drops the successors beyond the limit.
    pub accepts_states: bool,
    /// A condition that the search is to find a state for. Its property is replaced by the invariant that no state
    /// satisfies it, so the counterexample is the path to such a state.
    pub sought: Option<Sought>,
    /// The counterexamples so far.
    pub paths: FoundPaths,
}

/// A condition of the property with this name.
#[derive(Clone, Copy)]
pub enum Sought {
    /// The condition of a `can`, or the goal of a liveness property.
    Goal(&'static str),
    /// The premise of a `leads-to`.
    Premise(&'static str),
}

/// The counterexamples of a check, with the model's own states and actions. A [`Counterexample`] has only their text.
#[derive(Default)]
pub struct FoundPaths(Mutex<Vec<FoundPath>>);

struct FoundPath {
    property: &'static str,
    /// The [`digest`] of its counterexample.
    digest: u64,
    initial: AnyState,
    actions: Vec<AnyAction>,
}

impl Query {
    /// Replaces the property whose condition is sought, if there is one.
    pub(super) fn amend<D: Describe>(&self, claims: &mut Vec<Temporal<D>>) {
        let Some(sought) = self.sought else { return };
        let Some(at) = claims.iter().position(|claim| claim.name == sought.property()) else { return };
        let Temporal { name, formula } = claims.remove(at);
        let condition = match (formula, sought) {
            (Formula::LeadsTo(premise, ..), Sought::Premise(_)) => premise,
            (
                Formula::Can(goal)
                | Formula::Inevitable(goal)
                | Formula::Eventually(goal, _)
                | Formula::EventuallyAlways(goal, _)
                | Formula::LeadsTo(_, goal, _)
                | Formula::AlwaysCan(goal, _),
                Sought::Goal(_),
            ) => goal,
            _ => unreachable!("`{name}` has no such condition"),
        };
        let formula = Formula::Always(Box::new(move |model: &D, state: &D::State| !condition(model, state)));
        claims.insert(at, Temporal { name, formula });
    }
}

impl Sought {
    /// Returns the name of the property.
    pub fn property(self) -> &'static str {
        let (Sought::Goal(name) | Sought::Premise(name)) = self;
        name
    }
}

impl FoundPaths {
    /// Returns the initial state and the actions of the counterexample that the check has returned for a property.
    pub fn get(&self, property: &str, counterexample: &Counterexample) -> Option<(AnyState, Vec<AnyAction>)> {
        let digest = digest(counterexample);
        let paths = lock(&self.0);
        // A check may search several times, and the last search has the result.
        let found = paths.iter().rfind(|found| found.property == property && found.digest == digest)?;
        Some((found.initial.clone(), found.actions.clone()))
    }

    pub(crate) fn add(
        &self,
        property: &'static str,
        found: &Counterexample,
        initial: AnyState,
        actions: Vec<AnyAction>,
    ) {
        lock(&self.0).push(FoundPath { property, digest: digest(found), initial, actions });
    }
}

/// Returns a hash of the steps, which saves a copy of them.
fn digest(counterexample: &Counterexample) -> u64 {
    let mut hasher = DefaultHasher::new();
    counterexample.steps.hash(&mut hasher);
    hasher.finish()
}
