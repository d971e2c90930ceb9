//! Process-level support that the tools share: panic hooks, environment variables, gaps, progress notes and child
//! processes.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! The checker and every tool depend on this crate.

#![forbid(unsafe_code)]

#[doc(hidden)]
pub mod internal;
