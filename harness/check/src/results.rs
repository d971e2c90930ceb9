//! The results of a check: outcomes, verdicts and counterexamples.

mod comparison;
pub mod counterexample_file;
mod outcome;
mod renamed_properties;
pub mod source_location;
pub mod steps_text;
mod traversal;
mod undecided;
pub mod verdict;

pub use comparison::{Asymmetry, Collision, Compared, Comparison};
pub use outcome::OMITTED_STATE;
pub use outcome::{ActionCoverage, Counterexample, Cut, Finding, NO_GOAL, Outcome, PropertyOutcome, Step};
pub use traversal::Traversal;
pub(crate) use undecided::PROBE_STEPS;
pub use undecided::Undecided;
