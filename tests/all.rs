//! Tests of the program, of our models and systems, and of users' projects.

mod allocator;
mod behaviours;
mod claims;
mod cli;
mod cli_explore;
#[cfg(target_os = "linux")]
mod cli_faults;
mod cli_hostile;
mod cli_large;
mod cli_replay;
mod corpus;
mod dependencies;
mod explore;
mod explorer;
mod fairness;
mod guides;
mod inputs;
mod layout;
mod links;
mod models;
mod own_crate;
mod pages;
mod pictures;
mod project;
mod readme;
mod released;
mod scenes;
mod scope;
mod scripts;
mod testing;
mod traces;
mod two_phase_traces;
