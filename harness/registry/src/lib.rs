//! The models and systems that a program offers, and the operations on them by name: checks, replays, mutants and
//! pinned counterexamples.
//!
//! This crate is internal to proofmark: do not depend on it directly.

#![forbid(unsafe_code)]

pub mod corpus;
#[doc(hidden)]
pub mod internal;
pub mod itf;
pub mod mutants;
mod registry;
pub mod replay;
pub mod service;
pub mod store;
pub mod trace;

pub use proofmark_check::internal::{WriteError, write_atomically};
pub use proofmark_conform::internal::SystemEntry;
pub use proofmark_input::names::InputError;
pub use proofmark_row::{Case, Claim, ModelEntry, MutantEntry, Subject};
pub use registry::Registry;
