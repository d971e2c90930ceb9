//! Runs the benchmarks in `benches/protocols` when `cargo bench` is called at the repository's root.
//!
//! They cannot be a default member of the root workspace themselves: Cargo would unify their features with those of
//! the program, and so measure the protocols with the code of their planted bugs.

use std::env;
use std::path::Path;
use std::process::{Command, ExitCode};

fn main() -> ExitCode {
    // Only `cargo bench` appends this flag. `cargo test --all-targets` must not start an optimised build.
    let mut arguments: Vec<_> = env::args_os().skip(1).collect();
    if arguments.pop_if(|last| last == "--bench").is_none() {
        return ExitCode::SUCCESS;
    }

    let package = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("this package is in benches/protocols");
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent().expect("it is in the target directory");
    let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.current_dir(package).args(["bench", "--"]).args(arguments);
    // Without this variable, criterion asks `cargo metadata`, which downloads the dependencies of all other suites.
    cargo.env("CARGO_TARGET_DIR", target);

    match cargo.status() {
        Ok(status) if status.success() => ExitCode::SUCCESS,
        Ok(_) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("error: cannot start `cargo bench` in {}: {error}", package.display());
            ExitCode::FAILURE
        }
    }
}
