//! Benchmarks of the failure detector, and of the failover that it triggers. `docs/reference/benchmarks.md` has
//! the method.

#[cfg(feature = "failover")]
mod failover;
#[cfg(feature = "simulate")]
mod simulate;

use anyhow::Result;
use clap::Parser;

/// Measure the failure detector. Lines of JSON go to standard output, progress to standard error
#[derive(Parser)]
enum Suite {
    /// Simulated clusters with message loss, pauses and crashes, compared with foca
    #[cfg(feature = "simulate")]
    Simulate(simulate::Options),
    /// The crash of the store's leader on loopback, with and without the detector
    #[cfg(feature = "failover")]
    Failover(failover::Options),
}

fn main() -> Result<()> {
    match Suite::parse() {
        #[cfg(feature = "simulate")]
        Suite::Simulate(options) => simulate::run(&options),
        #[cfg(feature = "failover")]
        Suite::Failover(options) => failover::run(&options),
    }
}
