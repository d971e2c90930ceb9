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

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Returns the number of seeds of a campaign: the usual one, unless `PROOFMARK_SEEDS` is set.
fn seeds(usual: u64) -> u64 {
    std::env::var("PROOFMARK_SEEDS").map_or(usual, |text| text.parse().expect("PROOFMARK_SEEDS must be a number"))
}
