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
mod subject;
pub mod trace;
mod write;

pub use proofmark_input::names::InputError;
pub use rows::{Case, MutantRow, Registry, Row, SystemRow};
pub use subject::{Claim, Subject};
pub use write::{WriteError, write_atomically};
