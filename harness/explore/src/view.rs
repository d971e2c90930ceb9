//! Requests and responses of the explorer's JSON API, version 1. The names of these types are those of its schemas.
//!
//! A state is named by its fingerprint, 16 hexadecimal digits that are the same on every run of the same model.
//! Unequal states with the same hash get different names too; links to them work on every run.

mod check;
#[cfg(feature = "light-server")]
mod graph;
mod models;
mod paths;
mod runs;
mod states;
#[cfg(feature = "light-server")]
pub(crate) mod stepping;

pub use check::*;
#[cfg(feature = "light-server")]
pub use graph::*;
pub use models::*;
pub use paths::*;
pub use runs::*;
pub use states::*;

use serde::{Deserialize, Serialize};

/// A state's name.
pub type StateName = String;

/// The name of a state with this fingerprint.
pub fn name_of(fingerprint: u64) -> StateName {
    format!("{fingerprint:016x}")
}

/// Parses the name of a state into its fingerprint.
pub fn fingerprint_in(name: &str) -> Option<u64> {
    (name.len() == 16).then(|| u64::from_str_radix(name, 16).ok()).flatten()
}

/// An error response.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct RefusalView {
    /// The error message.
    pub error: String,
}
