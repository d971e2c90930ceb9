//! Tests of the recorder and the simulation.

#[cfg(feature = "v0_9")]
mod bugs;
#[cfg(any(feature = "v0_9", feature = "v0_10"))]
mod defects;
mod runs;
#[cfg(feature = "v0_9")]
mod stores;
#[cfg(feature = "v0_10")]
mod v0_10;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Returns the number of seeds of a campaign: the usual one, unless `PROOFMARK_SEEDS` is set.
fn seeds(usual: u64) -> u64 {
    std::env::var("PROOFMARK_SEEDS").map_or(usual, |text| text.parse().expect("PROOFMARK_SEEDS must be a number"))
}
