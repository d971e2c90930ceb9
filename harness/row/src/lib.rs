//! A model with its type erased: its [`ModelEntry`] in a registry, which makes a [`Case`] for a bound.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! Commands, reports and tests use only these entries. The crate of a model makes its own entry, so the checker for
//! that model is compiled there. This crate does not depend on the conformance checks, so a change to those rebuilds no
//! model.

mod case;
mod constants;
mod entry;
pub mod replay;
mod subject;

pub use case::Case;
pub use entry::{BuildResult, ModelEntry, MutantEntry};
pub use subject::{Claim, Subject};

/// Parts for the other crates of proofmark. They are not public API.
#[doc(hidden)]
pub mod internal {
    pub use crate::constants::{choose_constants, input_error};
    pub use crate::entry::build_beyond_domains;
    pub use crate::replay::recheck::{Recheck, Status};
    pub use crate::replay::story::Story;
}
