//! The inputs of a fault test: a [`Plan`] of faults, and a [`Workload`] of clients' requests.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! Neither depends on how the system under test is run, and nor does [`disk`], which says what a power loss may leave.
//!
//! ```
//! use proofmark_scenario::{FaultKind, Nemesis, Plan};
//!
//! let nemesis = Nemesis::new(&["a", "b", "c"], &["client"]);
//! let crashes = |plan: &Plan| plan.faults.iter().any(|fault| fault.kind == FaultKind::Crash);
//! let mut plan = (0..).map(|seed| nemesis.plan(seed)).find(crashes).unwrap();
//! plan.shrink(crashes);
//! assert_eq!(plan.faults.len(), 1);
//! assert_eq!(Plan::from_json(&plan.to_json()), Ok(plan));
//! ```

mod aliases;
pub mod disk;
mod fault;
mod kind;
mod nemesis;
// Shared with the simulator, and no part of the public API.
#[doc(hidden)]
pub mod odds;
mod pace;
mod plan;
mod rng;
// Shared by the simulator and the fault tests of processes, and no part of the public API.
#[doc(hidden)]
pub mod run;
// Shared by the simulators, and no part of the public API.
#[doc(hidden)]
pub mod saved;
// Shared by the tools that run many seeds, and no part of the public API.
#[doc(hidden)]
pub mod search;
mod shrink;
mod traffic;
pub mod workload;

pub use fault::{Fault, Moment};
pub use kind::FaultKind;
pub use nemesis::{Abilities, Aim, Nemesis};
pub use pace::Pace;
pub use plan::{Plan, PlanError};
pub use rng::Rng;
pub use traffic::Traffic;
pub use workload::{Request, Workload};
