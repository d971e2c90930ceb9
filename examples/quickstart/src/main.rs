//! The README's first command: a short run of `verify` on Paxos, Raft, a lock table and two-phase commit.
//!
//! With arguments, this program is the whole command line for those models, without the explorer's server.

use proofmark_harness::cli;
use quickstart::registry;
use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    if std::env::args_os().len() > 1 {
        return cli::main(registry());
    }
    println!("Checking models, then our code against them, then whether the checks catch bugs of real systems.\n");
    let mut arguments = vec!["proofmark", "verify", "--profile", "quick"];
    arguments.extend(REAL_BUGS.iter().flat_map(|bug| ["--mutant", bug]));
    let code = cli::main_with_arguments(registry(), &arguments);
    println!("{NEXT}");
    code
}

/// Mutants that repeat bugs of real systems. `list` shows their sources.
const REAL_BUGS: [&str; 4] = [
    "raft-term-vote-not-persisted",
    "paxos-stale-promise-counted",
    "2pc-heuristic-decision",
    "rwlock-wrong-memory-order",
];

const NEXT: &str = "
The full program also has leases, the lock service, sharding, failure detection and the store:
  cargo run --release -- verify                 checks all models, and the code linked to them
  cargo run --release -- explore raft --open    shows a model's states in a browser";
