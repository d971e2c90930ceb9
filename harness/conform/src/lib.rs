//! Checks that code conforms to its model, for any protocol.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! The source is divided into groups. Each imports only from those above it, which the checker's `tests/imports.rs`
//! enforces here too.
//!
//! | Group | Content |
//! | --- | --- |
//! | `action_name` | the name of an action in its text |
//! | `counts` | counts by name |
//! | `step` | the choice among the explanations of one step |
//! | `mutant` | planted bugs |
//! | `mismatch` | a divergence from the model |
//! | `explain` | the check of a history of concurrent calls against a model |
//! | `alignment` | a run of the code next to its model, for display |
//! | `cluster` | the nodes of a system as a model, which is explored like any other |
//! | `mapping` | the refinement mapping from a whole cluster to its model |
//! | `sim` | the simulator |
//! | `interleave` | interleavings of threads, each case in a child process |
//! | `outcome` | the result of a link |
//! | `trace` | the traces of a system, and their validation |
//! | `links` | the links of a system, and those that use a mapping of whole states |
//! | `steps` | the links that check single steps, for protocols that do not terminate |
//! | `external_trace` | the traces of any program |
//! | `gaps` | the promises that the check of a recorded history or trace has left open |
//! | `system_entry` | a system in a registry |
//! | `service_entry` | a service in a registry |

#![forbid(unsafe_code)]

mod action_name;
pub mod alignment;
pub mod cluster;
mod counts;
pub mod explain;
pub mod external_trace;
pub mod gaps;
#[cfg(test)]
#[path = "../../check/tests/imports.rs"]
mod imports;
pub mod interleave;
pub mod links;
pub mod mapping;
pub mod mismatch;
mod mutant;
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
