//! The shared part of the simulators. A run is a function of a [`Plan`].
//!
//! [`plan_of`] gives the plan of a seed, a [`Schedule`] tells a running cluster what the plan does to it, and a
//! [`Campaign`] runs many plans, and shrinks and saves the first that fails.

mod campaign;
mod plans;
mod schedule;

pub use campaign::{Campaign, Outcome};
pub use plans::{Timing, plan_of};
pub use proofmark_scenario::{Plan, Rng};
pub use schedule::{Purpose, Schedule, Transit};

/// Number of nodes. Their IDs count from 1.
pub const NODES: u64 = 5;
