//! The shared part of the simulators. A run is a function of a [`Plan`].
//!
//! A [`Campaign`] gives the plan of a seed, runs many plans, and shrinks and saves the first that fails. A [`Schedule`]
//! tells a running cluster what the plan does to it.

mod campaign;
mod gaps;
mod plans;
mod schedule;

pub use crate::directory::{Directory, ignoring_syncs};
pub use crate::seeds::assert_named;
pub use campaign::{Campaign, Outcome, requested_seeds};
pub use gaps::{Coverage, KINDS};
pub use plans::{LEADER_REMOVAL, Timing};
pub use proofmark_base::lock;
pub use proofmark_base::panic_text::message_of;
pub use proofmark_scenario::{Plan, Rng};
pub use schedule::{Purpose, Schedule, Transit};

/// Number of nodes. Their IDs count from 1.
pub const NODES: u64 = 5;
