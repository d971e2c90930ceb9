//! The resources of the process: its memory, its threads and its panics.

pub mod memory;
pub mod panics;
pub(crate) mod sync;
pub(crate) mod threads;
pub(crate) mod write;
