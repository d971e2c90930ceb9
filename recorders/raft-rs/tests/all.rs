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

/// Returns the number of seeds of a campaign: 1,000 if `PROOFMARK_DEEP` is set.
fn seeds(usual: u64) -> u64 {
    if std::env::var_os("PROOFMARK_DEEP").is_some() { 1_000 } else { usual }
}
