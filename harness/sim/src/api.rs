//! The functions and types that a program can use during a run.

pub(crate) mod context;
pub mod fs;
pub mod net;
pub mod signal;
