//! Parts for the other crates of proofmark. They are not public API.

pub mod driver;
pub mod mutant;
pub mod pin;
pub mod unchecked;

pub use proofmark_engine::internal::store::file_text;
pub use proofmark_row::internal::{Recheck, Status, Story};

use crate::store::Saved;
use crate::{Case, Registry};
use proofmark_conform::external_trace::{FileError, Input, TraceOptions, TraceResult};

/// Follows a trace without trying larger constants after a divergence, which would slow down its shrinking.
///
/// # Errors
/// The same as [`follow`](crate::trace::follow).
pub fn follow_within_bound(
    registry: &Registry,
    case: &Case,
    inputs: &[Input<'_>],
    options: &TraceOptions,
) -> Result<TraceResult, FileError> {
    crate::trace::follow_and_excuse(registry, case, inputs, options, false)
}

/// Returns whether a trace format is registered for a model.
pub fn has_trace_format(registry: &Registry, model: &str) -> bool {
    registry.trace_formats(model).next().is_some()
}

/// Returns the text of a failure's file in ITF.
pub fn itf_text(saved: &Saved) -> String {
    serde_json::to_string_pretty(&crate::itf::trace(saved)).unwrap_or_default() + "\n"
}

/// Returns the scripted stories of all models, in the order in which they were added.
pub fn all_stories(registry: &Registry) -> &[Story] {
    &registry.stories
}

/// Returns the scripted stories of a model.
pub fn stories<'a>(registry: &'a Registry, model: &str) -> Vec<&'a Story> {
    registry.stories.iter().filter(|story| story.model().is_ok_and(|name| name == model)).collect()
}
