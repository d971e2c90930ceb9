//! Parts for the other crates of proofmark. They are not public API.

pub mod panics;
pub mod process;
pub mod reservation;
