//! The code that several programs of this package share. A suite with a single program is entirely in `bin`.
//!
//! The programs differ in their allocators, so this library must not set one.

#[cfg(feature = "check")]
pub mod check;
#[cfg(feature = "clock")]
pub mod clock;
#[cfg(any(feature = "searches", feature = "driver"))]
pub mod cost;
#[cfg(feature = "histories")]
pub mod history;
#[cfg(feature = "plain")]
pub mod plain;

use anyhow::Result;
use clap::ValueEnum;
use proofmark_bench_runner::child;
use proofmark_bench_runner::options::name;
use serde::de::DeserializeOwned;
use std::process::Command;

/// Runs one subject on one part of a suite in a new process, so that its peak memory is known. The current program must
/// take the options `--only` and `--threads`.
///
/// # Errors
/// If that process fails, or does not print its result.
pub fn in_own_process<T: DeserializeOwned>(bench: &str, subject: &impl ValueEnum, threads: usize) -> Result<T> {
    let mut command = Command::new(std::env::current_exe()?);
    command.args([bench, "--only", &name(subject), "--threads", &threads.to_string()]);
    child::run(&mut command, &[])
}
