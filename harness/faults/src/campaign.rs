//! Runs a test several times, or to shrink its plan.

mod budget;
mod capacity;
pub(crate) mod pool;
mod processors;
mod promises;
pub(crate) mod search;
pub(crate) mod shrink;
pub(crate) mod summary;
mod triage;
