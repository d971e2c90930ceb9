//! Parts for the other crates of proofmark. They are not public API.

pub mod panic_hook;
pub mod panics;
pub mod process;
pub mod reservation;
