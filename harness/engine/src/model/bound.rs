//! The part of a state space that a test accepts as its bound, and the findings for that part.

use crate::config::Config;
use proofmark_check::internal::{NO_GOAL, Sought};
use proofmark_check::text::{count, plural};
use proofmark_check::{AnyModel, Cut, Finding, Outcome};
use proofmark_vocabulary::{Formula, Temporal};
use std::fmt;

/// A bound that a check has reached, so that it was not exhaustive.
#[derive(Clone, Copy)]
pub(super) enum Bound {
    Depth(u64),
    States(u64),
    Walks(u64),
}

/// Result of a search for a state that satisfies a condition.
pub(super) enum Presence {
    Found,
    /// No state within the bound satisfies it.
    Absent,
    /// A limit that is not the bound has ended the search.
    Unknown(Cut),
}

impl Bound {
    /// Returns the bound at which a check has ended, unless something else has ended it.
    pub(super) fn reached(config: &Config, outcome: &Outcome) -> Option<Self> {
        // A search that could not tell states apart also says that it has reached a number of states.
        if outcome.comparison.unresolved.is_some() {
            return None;
        }
        match (outcome.cut.as_ref()?, config.walks) {
            (Cut::States(_), Some(walks)) => Some(Self::Walks(walks)),
            (&Cut::Depth(depth), None) if config.accepts_depth => Some(Self::Depth(depth)),
            (&Cut::States(states), None) if config.accepts_states => Some(Self::States(states)),
            _ => None,
        }
    }
}

/// Turns the outcome of a check that has reached its bound into an outcome for the states within that bound. It then
/// has no cut, unless another limit ends a call of `seek`.
///
/// A liveness property without a counterexample counts as tested only if its goal, and its premise, occur within the
/// bound. That is also the rule for a model's boundary.
pub(super) fn settle(
    outcome: &mut Outcome,
    claims: &[Temporal<AnyModel>],
    seek: &dyn Fn(Sought) -> Result<Presence, String>,
) -> Result<(), String> {
    let mut properties = outcome.properties.clone();
    for property in properties.iter_mut().filter(|property| matches!(property.finding, Finding::Unknown)) {
        // Freedom from deadlock has no claim.
        let claim = claims.iter().find(|claim| claim.name == property.name);
        property.finding = match claim.map(|claim| (claim.name, &claim.formula)) {
            Some((_, Formula::Can(_))) => Finding::Unmet,
            Some((_, Formula::Run(..))) => Finding::Unknown,
            Some((name, formula)) if formula.needs_graph() => {
                let mut presence = seek(Sought::Goal(name))?;
                match (&presence, formula) {
                    (Presence::Found, Formula::LeadsTo(..)) => presence = seek(Sought::Premise(name))?,
                    (Presence::Absent, _) => property.witnessed.push(NO_GOAL),
                    _ => {}
                }
                match presence {
                    Presence::Found => Finding::Holds,
                    Presence::Absent => Finding::Unmet,
                    Presence::Unknown(cut) => {
                        outcome.cut = Some(cut);
                        return Ok(());
                    }
                }
            }
            // A search has expanded each state within its bound, and a walk at least its initial state.
            _ => Finding::Holds,
        };
    }
    outcome.properties = properties;
    outcome.cut = None;
    Ok(())
}

/// Writes a phrase such as "up to depth 5".
impl fmt::Display for Bound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Depth(depth) => write!(f, "up to depth {}", count(depth)),
            Self::States(states) => write!(f, "up to {}", plural(states as usize, "state", "states")),
            Self::Walks(walks) => write!(f, "in {}", plural(walks as usize, "random walk", "random walks")),
        }
    }
}
