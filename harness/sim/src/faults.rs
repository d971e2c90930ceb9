//! The faults of a run: its plan, their state, and their aiming at what the program does.

pub(crate) mod aiming;
mod chase;
mod leader;
pub(crate) mod plans;
pub(crate) mod schedule;
pub(crate) mod sync_crashes;
