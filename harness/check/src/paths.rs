//! The paths to states, which are recorded as indices of actions and computed again when they are needed.

pub(crate) mod cover;
mod model_panic;
mod path;
mod recompute;
mod state_budget;
mod trace_log;

pub(crate) use model_panic::{ModelPanic, Panicked, Question};
pub(crate) use path::Path;
pub(crate) use recompute::{Origins, Roots};
pub use state_budget::describe_steps;
pub(crate) use trace_log::{IndexPath, Paths, Records, TraceLog, put, take};
