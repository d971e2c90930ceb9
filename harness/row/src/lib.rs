//! A model with its type erased: its [`Row`] in a registry, which makes a [`Case`] for a bound.
//!
//! Commands, reports and tests use rows alone. The crate of a model makes its own row, so the checker for that model is
//! compiled there. This crate does not depend on the conformance checks, so a change to those rebuilds no model.

mod case;
pub mod replay;
mod row;
mod subject;

pub use case::Case;
pub use row::{Made, MutantRow, Row};
pub use subject::{Claim, Subject};
