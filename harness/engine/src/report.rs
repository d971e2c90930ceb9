//! The parts of a failed test's report that all tools share: its text, its gaps, its saved file and its page.
//!
//! Nothing here runs a model or the user's code.

pub mod environment;
pub mod explanation;
pub mod gaps;
pub mod page;
pub mod steps;
pub mod store;
pub mod verdict;
