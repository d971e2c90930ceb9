//! `drive!` on a log with a buffer.

mod actions;
mod background;
mod failures;
mod log;
mod pins;
mod process;
mod verdicts;
