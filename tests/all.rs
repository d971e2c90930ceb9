//! Tests of the program, of our models and systems, and of users' projects.

mod allocator;
mod behaviours;
mod builds;
mod claims;
mod cli;
mod cli_explore;
mod cli_failure_file;
#[cfg(target_os = "linux")]
mod cli_faults;
mod cli_gaps;
mod cli_help;
mod cli_hostile;
mod cli_junit;
mod cli_large;
mod cli_replay;
mod corpus;
mod dependencies;
mod explore;
mod explorer;
mod fairness;
mod guides;
mod inputs;
#[cfg(unix)]
mod interface;
mod layout;
mod models;
mod own_crate;
mod pages;
mod pictures;
mod program;
mod project;
mod readme;
mod recorded_runs;
mod scenes;
mod scope;
mod scripts;
mod stored;
mod supported;
#[path = "claims/models/mod.rs"]
mod tables;
mod testing;
mod traces;
mod two_phase_traces;

use proofmark::registry;

/// Returns whether this program tests the claims of a model. `main_models.rs` tests the others.
fn is_tested_here(model: &str) -> bool {
    scope::includes(model) && quickstart::registry().find(model).is_err()
}
