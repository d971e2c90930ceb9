//! Tests of the recorder and the simulation.

mod bugs;
mod flawed;
mod lease;
mod processes;
mod raw_node;
mod removed_leader;
mod runs;
mod scripted;
mod sole_voter;
mod stores;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
