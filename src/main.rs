//! The command line of proofmark for its own models, its key-value store and its consistent hashing.

use proofmark_harness::cli::{self, Added};
use std::process::ExitCode;

// Not in the library: a program can have only one allocator, and those that use the library choose their own.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    #[cfg(unix)]
    if let Some(code) = proofmark_mapping_kv::run_if_child() {
        return code;
    }
    let added = Added::new(proofmark_ring::cli::commands());
    let added = added.group("Commands for running the store", proofmark_kv::commands());
    cli::main_with(proofmark::registry, &added, run_added_command)
}

/// Runs the command that the first argument names, which is not one of the harness.
fn run_added_command() -> ExitCode {
    let name = std::env::args_os().nth(1).unwrap_or_default();
    if proofmark_ring::cli::commands().iter().any(|command| name == command.get_name()) {
        proofmark_ring::cli::main()
    } else {
        proofmark_kv::main()
    }
}
