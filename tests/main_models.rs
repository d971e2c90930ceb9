//! Tests of the models of Paxos, Raft, two-phase commit and the lock table, and of their links to the code.
//!
//! They belong to the package `quickstart`, so they reuse the build of the README's first command.

#![expect(dead_code, reason = "only the other models need some parts of the modules that `all.rs` includes too")]

mod allocator;
mod claims;
mod first_command;
mod links;
mod scope;
#[path = "claims/main_models/mod.rs"]
mod tables;

use quickstart::registry;
use scope::includes as is_tested_here;
