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

/// Returns the number of seeds of a campaign: 1,000 if `PROOFMARK_DEEP` is set.
fn seeds(usual: u64) -> u64 {
    if std::env::var_os("PROOFMARK_DEEP").is_some() { 1_000 } else { usual }
}
