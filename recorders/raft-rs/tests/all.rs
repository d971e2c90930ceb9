//! Tests of the recorder and the simulation.

mod bugs;
mod flawed;
mod lease;
mod processes;
mod raw_node;
mod runs;
mod sole_voter;
mod stores;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
