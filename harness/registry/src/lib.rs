//! The models and systems that a program offers, and everything that is done with one of them by its name: a check, a
//! replay, a mutant, a pinned counterexample.

#![forbid(unsafe_code)]

pub mod corpus;
pub mod itf;
pub mod mutants;
pub mod replay;
mod rows;
pub mod service;
pub mod store;
pub mod trace;
mod write;

pub use proofmark_input::names::InputError;
pub use proofmark_row::{Case, Claim, MutantRow, Row, Subject};
pub use rows::{Registry, SystemRow};
pub use write::{WriteError, write_atomically};
