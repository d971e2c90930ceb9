//! The search for failures among many runs.

mod parallel;

pub use parallel::{find_first, processors};
