//! Views of a check and of counterexamples.

use super::{CaseView, PathView};
use serde::{Deserialize, Serialize};

/// Requests a check, with optional limits.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AskedCheck {
    /// Distinct states after which to stop.
    pub max_states: Option<u64>,
    /// States on the longest path to explore.
    pub max_depth: Option<u64>,
    /// Seconds after which to stop.
    pub seconds: Option<u64>,
}

/// Progress and results of a check.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct CheckView {
    /// `none`, `running`, `paused`, `done` or `failed`.
    pub state: &'static str,
    /// The error, if the check failed.
    pub error: Option<String>,
    /// The progress.
    pub progress: Option<ProgressView>,
    /// Coverage of each kind of action.
    pub actions: Vec<CoverageView>,
    /// Status of each property.
    pub properties: Vec<PropertyView>,
    /// The verdict; null until the check has ended.
    pub verdict: Option<String>,
    /// Description of the verdict, with its bound.
    pub words: Option<String>,
}

/// Progress of a check.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct ProgressView {
    /// `states`, then `liveness`.
    pub phase: &'static str,
    /// Steps generated.
    pub generated: u64,
    /// Distinct states found.
    pub distinct: u64,
    /// Number of states found but not yet explored, if the engine reports it.
    pub queue: Option<u64>,
    /// The level that is being explored, the initial states being 1.
    pub depth: u64,
    /// Bytes that the process occupies.
    pub memory: u64,
    /// Seconds since the check began, including pauses.
    pub seconds: f64,
    /// Distinct states a second, lately.
    pub rate: f64,
}

/// Coverage of one kind of action.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct CoverageView {
    /// The kind.
    pub name: String,
    /// Steps of the kind.
    pub generated: u64,
    /// Number of steps that led to a new state, if the engine counts them.
    pub distinct: Option<u64>,
}

/// Status of a property.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct PropertyView {
    /// Its name.
    pub name: String,
    /// Its kind.
    pub kind: &'static str,
    /// `not-yet` until it is decided; then `holds`, `violated`, `expected`, `unmet` or `unknown`.
    pub verdict: &'static str,
    /// Whether the bound expects it to fail.
    pub expected: bool,
    /// ID of the stored counterexample, if there is one.
    pub counterexample: Option<String>,
}

/// The stored counterexamples.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct KeptView {
    /// The counterexamples, sorted by ID.
    pub counterexamples: Vec<KeptRow>,
}

/// A stored counterexample.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct KeptRow {
    /// Its ID.
    pub id: String,
    /// The model.
    pub model: String,
    /// The bound.
    pub bound: String,
    /// The planted bug.
    pub mutant: Option<String>,
    /// The property that fails.
    pub property: String,
    /// The property's kind.
    pub kind: String,
    /// Number of steps.
    pub steps: usize,
    /// Whether it is a behaviour of code, which can also be aligned with its model.
    pub code: bool,
}

/// A counterexample or a script, as a path through the model as it is now.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct CounterexampleView {
    /// The model.
    pub case: CaseView,
    /// The violated property; empty for a script that violates none.
    pub property: String,
    /// The property's kind.
    pub kind: String,
    /// The path, as far as the model allows it.
    pub path: PathView,
    /// The index of the state to which a lasso returns.
    #[serde(rename = "loop")]
    pub back_to: Option<usize>,
    /// Explanation of the violation, if more is known than that the property is false.
    pub explanation: Option<String>,
    /// `reproduced`, `harmless`, `undecided` or `changed`; `allowed` for a script that violates no property.
    pub verdict: &'static str,
    /// The verdict in words.
    pub words: String,
}
