//! The suites `plain` and `unoptimised` with our own models. Like those of real projects, they have states of maps, sets
//! and vectors.

mod models {
    pub mod gossip;
    pub mod outbox;
    pub mod work_queue;
}

use models::{gossip::Gossip, outbox::Outbox, work_queue::WorkQueue};
use proofmark_bench_checkers::plain::{self, Case, IS_OPTIMISED};

// Without optimisation, the suite has the system's allocator, as a plain `cargo test` does.
#[cfg(not(debug_assertions))]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
// Cargo would otherwise warn of an unused dependency.
#[cfg(debug_assertions)]
use mimalloc as _;

fn main() -> anyhow::Result<()> {
    plain::main(&if IS_OPTIMISED { large() } else { small() })
}

fn large() -> [Case; 5] {
    [
        Case::new("outbox", || Outbox { orders: 3, retries: 1, has_liveness: false }),
        Case::new("gossip", || Gossip { replicas: 3, keys: 2, writes: 4 }),
        Case::new("work-queue", || WorkQueue { jobs: 5, workers: 3, attempts: 2, has_liveness: false }),
        Case::new("live-outbox", || Outbox { orders: 3, retries: 1, has_liveness: true }),
        Case::new("live-work-queue", || WorkQueue { jobs: 5, workers: 3, attempts: 2, has_liveness: true }),
    ]
}

fn small() -> [Case; 5] {
    [
        Case::new("outbox", || Outbox { orders: 2, retries: 2, has_liveness: false }),
        Case::new("gossip", || Gossip { replicas: 3, keys: 2, writes: 3 }),
        Case::new("work-queue", || WorkQueue { jobs: 4, workers: 3, attempts: 2, has_liveness: false }),
        Case::new("live-outbox", || Outbox { orders: 2, retries: 3, has_liveness: true }),
        Case::new("live-work-queue", || WorkQueue { jobs: 4, workers: 2, attempts: 2, has_liveness: true }),
    ]
}
