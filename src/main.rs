//! The command line of proofmark for its own models and its key-value store.

use std::process::ExitCode;

fn main() -> ExitCode {
    #[cfg(unix)]
    if let Some(code) = proofmark_mapping_kv::run_if_child() {
        return code;
    }
    proofmark_harness::cli::main_with(proofmark::registry, &proofmark_kv::commands(), proofmark_kv::main)
}
