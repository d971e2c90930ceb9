//! `drive!` on a log with a buffer.

mod actions;
mod failures;
mod log;
mod pins;
mod verdicts;
