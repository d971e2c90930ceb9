//! Specifications of problems, which algorithms refine.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! Each `row` is `#[inline]`, so that the search of a problem is compiled only by a program that registers it. Most
//! programs only refine the problems, whose own bounds have a few thousand states.

#![forbid(unsafe_code)]

pub mod consensus;
pub mod mutual_exclusion;
pub mod ownership;
pub mod register;
pub mod replicated_log;
pub mod transaction_commit;
pub mod voting;
