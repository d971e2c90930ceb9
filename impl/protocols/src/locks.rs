//! Locks for the threads of one process.
//!
#![doc = include_str!("locks/README.md")]

pub mod table;

/// The programs of the manual's page run.
#[cfg(doctest)]
#[doc = include_str!("../../../docs/libraries/lock-table.md")]
struct Guide;
