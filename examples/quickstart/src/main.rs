//! The README's first command: a short run of `verify` on Paxos, Raft, a lock table and two-phase commit.
//!
//! With arguments, this program is the whole command line for those models. Only the feature `explorer` adds the
//! explorer's server, which the alias `cargo explore` runs.

// This is shared with the full program, whose crates take much longer to build.
#[path = "../../../models/src/stories.rs"]
#[expect(unreachable_pub, reason = "`proofmark-models` exports them")]
mod stories;

use proofmark_harness::cli;
use proofmark_harness::registry::Registry;
use quickstart::registry;
use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    match std::env::args_os().nth(1) {
        Some(command) if command == "explore" => return explore(),
        Some(_) => return cli::main(with_stories(registry())),
        None => {}
    }

    println!("Checking the models and the code against them, then planting bugs of real systems to test the checks.\n");
    let mut arguments = vec!["proofmark", "verify", "--profile", "quick"];
    arguments.extend(REAL_BUGS.iter().flat_map(|bug| ["--mutant", bug]));
    let code = cli::main_with_arguments(registry(), &arguments);
    println!("{NEXT}");
    code
}

/// Runs `explore`. This program is not on the `PATH`, so the commands that the page offers start with Cargo.
fn explore() -> ExitCode {
    let registry = with_stories(registry());
    let typed: Vec<_> = std::env::args_os().skip(1).collect();
    // Only `main` accepts arguments that are not UTF-8.
    let Some(mut arguments) = typed.iter().map(|argument| argument.to_str()).collect::<Option<Vec<_>>>() else {
        return cli::main(registry);
    };
    let needs_server = !arguments.iter().any(|argument| argument.starts_with("--export"));

    arguments.insert(
        0,
        if HAS_SERVER { "cargo run -p quickstart --features explorer --" } else { "cargo run -p quickstart --" },
    );
    let code = cli::main_with_arguments(registry, &arguments);
    if needs_server && !HAS_SERVER && code != ExitCode::SUCCESS {
        eprintln!("To build this program with the explorer and open it, run `cargo explore --open`.");
    }
    code
}

fn with_stories(mut registry: Registry) -> Registry {
    for (title, script) in stories::STORIES {
        let model = script.lines().find_map(|line| line.strip_prefix("model: "));
        if model.is_some_and(|model| registry.find(model).is_ok()) {
            registry = registry.story(title, script);
        }
    }
    registry
}

const HAS_SERVER: bool = cfg!(feature = "explorer");

/// Mutants that repeat bugs of real systems. `list` shows their sources.
const REAL_BUGS: [&str; 4] = [
    "raft-term-vote-not-persisted",
    "paxos-stale-promise-counted",
    "2pc-heuristic-decision",
    "rwlock-wrong-memory-order",
];

const NEXT: &str = "
Next:
  cargo explore --open            shows these models in a browser, after a short build
  cargo run --release -- verify   builds the full program, and adds leases, sharding, the store and more";
