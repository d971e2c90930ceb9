//! The command `ring` without the rest of proofmark.

fn main() -> std::process::ExitCode {
    proofmark_ring::cli::main()
}
