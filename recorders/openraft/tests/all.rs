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

use proofmark_raft_runs::sim::requested_seeds as seeds;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
