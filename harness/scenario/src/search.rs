//! The search for failures among many runs.

mod corpus;
mod distinct;
mod parallel;
#[cfg(test)]
mod tests;

pub use crate::nemesis::Window;
pub use corpus::{Corpus, Handover, Observation, Variation};
pub use distinct::{Distinct, Signature};
pub use parallel::{find_first, processors};
