//! `drive!` on a log with a buffer.

mod actions;
mod background;
mod failures;
mod gaps;
mod generated;
mod large_models;
pub(crate) mod log;
mod pins;
mod process;
#[path = "crash_points/reference.rs"]
mod reference;
mod sizes;
mod unusual_models;
mod verdicts;
