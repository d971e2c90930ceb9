//! Compares the model with power cuts on a real ext4. It needs root; `.ci/deep disk` runs it.
//!
//! The arguments are the number of seeds, and optionally the first seed.

#[cfg(target_os = "linux")]
mod compare;
#[cfg(target_os = "linux")]
#[path = "../../tests/disk/machine.rs"]
mod machine;
#[cfg(target_os = "linux")]
mod real;

use std::error::Error;
use std::process::ExitCode;

fn main() -> ExitCode {
    if let Err(error) = run() {
        eprintln!("error: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

#[cfg(target_os = "linux")]
fn run() -> Result<(), Box<dyn Error>> {
    let mut numbers = std::env::args().skip(1).map(|argument| argument.parse::<u64>());
    let count = numbers.next().ok_or("usage: ext4 SEEDS [FIRST]")??;
    let first = numbers.next().unwrap_or(Ok(0))?;
    compare::run(first..first + count)
}

#[cfg(not(target_os = "linux"))]
fn run() -> Result<(), Box<dyn Error>> {
    Err("the comparison needs Linux".into())
}
