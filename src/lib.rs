//! The models and systems of this repository, and the command line over them.
//!
//! This library is internal to proofmark: do not depend on it directly. Use the program.

#![forbid(unsafe_code)]

mod registry;

pub use registry::registry;
