//! Tests of the recorder and the simulation.

mod bugs;
mod elections;
mod flawed;
mod lease;
mod processes;
mod raw_node;
mod removed_leader;
mod runs;
mod scripted;
mod sole_voter;
mod stores;

use proofmark_raft_runs::sim::requested_seeds as seeds;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
