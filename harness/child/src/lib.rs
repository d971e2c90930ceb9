//! What the tools share about the process that they run in: its panics, its environment, its notes to the user, and
//! its child processes.
//!
//! This crate is below the checker and every tool, and is no public API.

#![forbid(unsafe_code)]

#[doc(hidden)]
pub mod internal;
