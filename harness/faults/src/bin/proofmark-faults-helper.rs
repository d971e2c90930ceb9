//! Runs the helper processes of a program that cannot call `run_if_helper`, such as a test.

use std::process::ExitCode;

fn main() -> ExitCode {
    proofmark_faults::run_if_helper().unwrap_or_else(|| {
        eprintln!("error: only the library proofmark-faults starts this program; run `proofmark faults FILE.toml`");
        ExitCode::from(2)
    })
}
