//! Requests and responses for following, finding, comparing and exporting paths.

use super::{CaseView, StateName, StepView};
use serde::{Deserialize, Serialize};

/// A behaviour given by its actions, as in a link.
#[derive(Clone, Debug, Default, Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AskedPath {
    /// The initial state. The default is the first.
    pub start: Option<StateName>,
    /// The steps.
    pub steps: Vec<AskedStep>,
}

/// A step of a link.
#[derive(Clone, Debug, Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AskedStep {
    /// The action in words.
    pub action: String,
    /// Name of the target state, or a prefix of it. It detects changes of the model.
    pub to: Option<StateName>,
}

/// A behaviour.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct PathView {
    /// Its states: one more than there are steps.
    pub states: Vec<StateName>,
    /// Its steps.
    pub steps: Vec<StepView>,
    /// The first step that the model no longer allows. The path ends before it.
    pub changed: Option<ChangedView>,
}

/// The first step of a link that the model no longer allows.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct ChangedView {
    /// The step, the first being 1; 0 is the initial state.
    pub at: usize,
    /// Description of the difference.
    pub why: String,
}

/// Asks for a random walk.
#[derive(Clone, Debug, Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AskedWalk {
    /// The start state.
    pub from: StateName,
    /// Number of steps. The walk ends sooner if no action is enabled.
    pub steps: usize,
    /// The walk of a seed is always the same.
    pub seed: u64,
}

/// Asks for the shortest path to something.
#[derive(Clone, Debug, Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AskedFind {
    /// The start state.
    pub from: StateName,
    /// The goal.
    pub goal: Goal,
    /// Maximum number of states to explore breadth first.
    pub states: Option<usize>,
}

/// The goal of a search.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
#[serde(tag = "kind", rename_all = "kebab-case", deny_unknown_fields)]
pub enum Goal {
    /// A state where a predicate in CEL is true.
    Predicate {
        /// The predicate.
        text: String,
    },
    /// A state in which a claim's predicate has the given value.
    Claim {
        /// The claim.
        claim: String,
        /// `state`, `from` or `to`.
        #[serde(default = "of_state")]
        predicate: String,
        /// The value that the predicate must have.
        holds: bool,
    },
    /// The nearest state in which a claim's predicate has another value than in the start state.
    Change {
        /// The claim.
        claim: String,
        /// `state`, `from` or `to`.
        #[serde(default = "of_state")]
        predicate: String,
    },
    /// A step that violates a claim of steps.
    Violation {
        /// The claim.
        claim: String,
    },
    /// A deadlock.
    Deadlock,
    /// A given state.
    State {
        /// Its name.
        id: StateName,
    },
}

fn of_state() -> String {
    "state".to_owned()
}

/// Result of a search.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct FoundView {
    /// A shortest path; null if none was found. With the server's options `any_path` and `quick`, it may be longer.
    pub path: Option<PathView>,
    /// Number of explored states.
    pub looked_at: usize,
    /// Whether all reachable states were explored. Only then does a missing path prove that there is none.
    pub exhaustive: bool,
    /// Number of failed evaluations of the predicate. They count as false.
    pub failed: usize,
    /// Error of the first failed evaluation.
    pub why: Option<String>,
    /// Duration in seconds.
    pub seconds: f64,
    /// A path that is not known to be a shortest one. It is present only if the request allows no such `path`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path_from_walks: Option<PathView>,
    /// Remarks on values in the predicate that never occurred, such as misspelt ones. Backticks quote code.
    pub remarks: Vec<String>,
    /// Whether there is a path, and it is known to be a shortest one.
    pub shortest: bool,
    /// No path to the goal has fewer steps than this.
    pub min_steps: usize,
    /// Number of random walks. Their states are not counted in `looked_at`.
    pub walks: u64,
    /// Whether the answer is not final, and there is memory to continue with `resume`.
    pub resumable: bool,
}

/// Requests a comparison with a mutant, or with the model without a mutant.
#[derive(Clone, Debug, Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AskedCompare {
    /// The mutant; null for the model itself.
    pub mutant: Option<String>,
    /// Maximum number of states to explore.
    pub states: Option<usize>,
}

/// The first state in which a model and a mutant of it differ.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct ComparedView {
    /// The other variant.
    pub other: CaseView,
    /// The shortest common path to that state; null if no explored state differs.
    pub path: Option<PathView>,
    /// Steps that only this variant can take there.
    pub only_here: Vec<StepView>,
    /// Steps that only the other variant can take there.
    pub only_there: Vec<StepView>,
    /// Actions that both can take, but with different results.
    pub differ: Vec<DifferView>,
    /// Number of explored states.
    pub looked_at: usize,
    /// Whether all reachable states were explored. Only then does a missing path prove that the variants are equal.
    pub exhaustive: bool,
}

/// An action that leads elsewhere in a mutant.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct DifferView {
    /// The step in this variant.
    pub here: StepView,
    /// The step in the other variant.
    pub there: StepView,
}

/// Asks for a file.
#[derive(Clone, Debug, Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AskedExport {
    /// The behaviour.
    pub path: AskedPath,
    /// The index of the state to which a lasso returns.
    #[serde(default, rename = "loop")]
    pub back_to: Option<usize>,
    /// The property that it is about.
    pub property: Option<String>,
}
