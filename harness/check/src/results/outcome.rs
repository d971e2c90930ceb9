//! Results of a search.

use super::{Comparison, Traversal, Undecided};
use proofmark_vocabulary::{Describe, Value};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// Result of a search, exhaustive or not.
#[derive(Clone, Debug, Default)]
pub struct Outcome {
    /// Reason why the search was not exhaustive; `None` if it was.
    pub cut: Option<Cut>,
    /// Initial states plus every successor of every distinct state that was explored, stutters included.
    pub generated: u64,
    /// Distinct states found; with symmetry, orbits.
    pub distinct: u64,
    /// States on the longest shortest path, the initial one being 1. It is 0 after a depth-first search, which does
    /// not know the shortest paths.
    pub depth: u64,
    /// Successors that the model's boundary kept out.
    pub left_boundary: u64,
    /// Bytes of a state, without what it keeps on the heap.
    pub state_bytes: u64,
    /// Duration of the search.
    pub elapsed: Duration,
    /// The probability that two distinct states shared a fingerprint by chance, so that one was not explored. It is
    /// zero if all states were compared with `==`, and otherwise assumes that their `Hash` covers all variables.
    pub collision_probability: f64,
    /// The properties, in the model's order.
    pub properties: Vec<PropertyOutcome>,
    /// The kinds of action, in the model's order; empty for a model that names none.
    pub actions: Vec<ActionCoverage>,
    /// The method by which states were compared. If [`Comparison::unresolved`] has a reason, the cut is
    /// [`Cut::States`].
    pub comparison: Comparison,
    /// The liveness properties that are unknown because of the boundary.
    pub undecided: Vec<Undecided>,
    /// The search whose result this is.
    pub traversal: Traversal,
    /// Whether a depth-first search was not asked for, and would probably be faster.
    pub favours_depth_first: bool,
}

/// Reason why a search ended before it was exhaustive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cut {
    /// `Options::max_depth` was reached.
    Depth(u64),
    /// `Options::max_states` was reached.
    States(u64),
    /// `Options::timeout` was reached.
    Timeout(Duration),
    /// `Options::memory`, in bytes, would have been exceeded.
    Memory(u64),
    /// A violation was found and `Options::fail_fast` set.
    FirstViolation,
    /// The user stopped it.
    Interrupted,
}

/// Result of a search for one property.
#[derive(Clone, Debug)]
pub struct PropertyOutcome {
    /// The name.
    pub name: String,
    /// The kind: `always`, `step`, `eventually`, `eventually-always`, `leads-to`, `can`, `always-can`, `refinement` or
    /// `deadlock`.
    pub kind: &'static str,
    /// The result.
    pub finding: Finding,
    /// For a refinement, the number of steps explained by each kind of the specification's actions. For a property of
    /// behaviours, if some leave the model's boundary, the number of states in which it was pending, and how many of
    /// these lead out of the boundary.
    pub witnessed: Vec<(&'static str, u64)>,
}

/// Result for a property.
#[derive(Clone, Debug)]
pub enum Finding {
    /// The property holds, and the search was exhaustive (or it is a `can` that was met).
    Holds,
    /// The property fails, as this counterexample shows.
    Violated(Box<Counterexample>),
    /// The search was exhaustive and nothing tested the property: no state satisfies a `can`, or no behaviour within
    /// the model's boundary decides a property of behaviours.
    Unmet,
    /// The search was cut before it decided the property, or the boundary leaves it
    /// [undecided](Undecided).
    Unknown,
}

/// A behaviour that violates a property: a path, or a lasso when the last step returns to an earlier one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counterexample {
    /// The states of the behaviour, each with the action that led there.
    pub steps: Vec<Step>,
    /// The index of the step to which a lasso returns: the last step's state is that step's, and the behaviour
    /// goes round for ever. The last index itself means that it stutters there for ever; `None` is a path.
    #[serde(rename = "loop")]
    pub back_to: Option<usize>,
    /// Explanation of the violation, if more is known than that the property is false.
    pub explanation: Option<String>,
}

/// A state of a behaviour, and the action that led to it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Step {
    /// The action in words; `None` for the initial state.
    pub action: Option<String>,
    /// The action's kind, where the model names kinds.
    pub kind: Option<String>,
    /// The state, or a placeholder if it [is omitted](Self::is_state_omitted).
    pub state: Value,
}

impl Step {
    /// Returns the displayed form of a state and of the action that led to it.
    pub fn of<D: Describe>(model: &D, action: Option<&D::Action>, state: &D::State) -> Self {
        Self::with_value(model, action, model.value(state))
    }

    /// Returns the displayed form of an action, with that of its state.
    pub(crate) fn with_value<D: Describe>(model: &D, action: Option<&D::Action>, state: Value) -> Self {
        let kind = action.and_then(|action| model.action_kinds().get(model.action_kind(action)));
        Self { action: action.map(|action| model.action_in_words(action)), kind: kind.map(ToString::to_string), state }
    }

    /// Returns whether the step has only its action, because the states of its behaviour are too large. A replay then
    /// accepts any state.
    pub fn is_state_omitted(&self) -> bool {
        matches!(&self.state, Value::Text(text) if text == OMITTED_STATE)
    }
}

/// Number of steps of one kind of action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActionCoverage {
    /// The kind.
    pub name: &'static str,
    /// Steps of this kind.
    pub generated: u64,
    /// Number of steps of this kind that led to a new state; `None` if the engine does not count them.
    pub distinct: Option<u64>,
    /// Whether the model says that its constants switch this kind off.
    pub switched_off: bool,
}

impl ActionCoverage {
    /// Returns the coverage of each kind of a model, given its steps and those that led to a new state.
    pub(crate) fn of(model: &impl Describe, counts: impl Iterator<Item = (u64, Option<u64>)>) -> Vec<Self> {
        let off = model.switched_off();
        let kinds = model.action_kinds().iter().zip(counts);
        kinds
            .map(|(&name, (generated, distinct))| Self { name, generated, distinct, switched_off: off.contains(&name) })
            .collect()
    }
}

impl PropertyOutcome {
    /// The counterexample, where the property was violated.
    pub fn counterexample(&self) -> Option<&Counterexample> {
        match &self.finding {
            Finding::Violated(counterexample) => Some(counterexample),
            _ => None,
        }
    }
}

impl Cut {
    /// Returns whether a search with this end has judged all states, or all within a limit on depth or states.
    pub(crate) fn is_bound_or_none(cut: Option<&Self>) -> bool {
        matches!(cut, None | Some(Self::Depth(_) | Self::States(_)))
    }
}

impl Outcome {
    /// Takes over the counterexamples and the examples of another search of the same model, where this one has none.
    pub(crate) fn add_discoveries(&mut self, other: Self) {
        for found in other.properties {
            let is_discovery =
                found.counterexample().is_some() || found.kind == "can" && matches!(found.finding, Finding::Holds);
            if let Some(property) = self.properties.iter_mut().find(|property| property.name == found.name)
                && is_discovery
                && property.counterexample().is_none()
            {
                property.finding = found.finding;
            }
        }
    }
}

impl std::fmt::Display for Cut {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Cut::Depth(depth) => write!(f, "the depth limit of {depth} was reached"),
            Cut::States(states) => write!(f, "the limit of {states} states was reached"),
            Cut::Timeout(time) => write!(f, "the time limit of {time:?} was reached"),
            Cut::Memory(bytes) => {
                let (shift, unit) = match bytes {
                    0..1024 => (0, "B"),
                    1024..0x10_0000 => (10, "KiB"),
                    _ => (20, "MiB"),
                };
                write!(f, "the memory limit of {} {unit} was reached", bytes >> shift)
            }
            Cut::FirstViolation => write!(f, "stopped at the first violation"),
            Cut::Interrupted => write!(f, "interrupted"),
        }
    }
}

/// The count of a property of behaviours whose goal no state within a test's bound satisfies.
pub const NO_GOAL: (&str, u64) = ("states that satisfy the goal", 0);

/// The placeholder for an omitted state. Stored files contain it, so it must not change.
pub const OMITTED_STATE: &str = "(omitted to save space)";
