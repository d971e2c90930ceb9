//! The search for failures among many runs.

mod corpus;
mod distinct;
#[cfg(test)]
mod tests;

pub use crate::nemesis::Window;
pub use corpus::{Corpus, Handover, Observation, Variation};
pub use distinct::{Distinct, Signature};
