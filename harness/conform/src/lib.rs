//! Checks that code conforms to its model, for any protocol.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! | module | content |
//! | --- | --- |
//! | [`cluster`] | the nodes of a system as a model, which is explored like any other |
//! | [`mapping`] | the refinement mapping from code to its model |
//! | [`steps`] | a check of single steps, for protocols that do not terminate |
//! | [`sim`], [`trace`] | the simulator, and the validation of its traces |
//! | [`cover`], [`links`] | paths through the model that the code is driven along, and all links of a system |
//! | [`history`] | checks of histories, such as linearizability |
//! | [`gaps`] | the promises that the check of a recorded history or trace has left open |
//! | [`interleave`], [`explain`] | interleavings of threads, and the check of their histories against the model |
//! | [`outcome`] | the result of a link |
//! | [`alignment`] | a run of the code next to its model, for display |

#![forbid(unsafe_code)]

mod action_name;
pub mod alignment;
pub mod cluster;
mod counts;
pub mod cover;
pub mod explain;
pub mod external_trace;
pub mod gaps;
pub mod interleave;
pub mod links;
pub mod mapping;
pub mod mismatch;
pub mod outcome;
mod service_entry;
pub mod sim;
mod step;
pub mod steps;
mod system_entry;
pub mod trace;

pub use proofmark_history as history;

/// The entries that `proofmark-registry` re-exports. Our mappings import them from here, so that a change to the
/// registry or to `drive!` does not rebuild them.
#[doc(hidden)]
pub mod internal {
    pub use crate::service_entry::{Plan, ServiceEntry, Suite};
    pub use crate::system_entry::SystemEntry;
}
