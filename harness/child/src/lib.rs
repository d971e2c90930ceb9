//! Runs tests in child processes, since a failure may abort them.
//!
//! This crate is shared by `proofmark-conform`, `proofmark-engine` and `proofmark-threads`, and is no public API.

#![forbid(unsafe_code)]

#[doc(hidden)]
pub mod internal;
