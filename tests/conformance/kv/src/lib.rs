//! Tests of the key-value store with faults. This crate's `README.md` is the manual.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! The `simulator` and the cluster of `processes` run the same `workload`, and produce a `recording`. Trace validation
//! checks its `trace` against the rules of Raft, or its `paxos_trace` against the model of Multi-Paxos. Another check
//! compares its `history` against the sequential `specification`.
//!
//! The same clusters and faults also test the lock service, with the clients and the checks in `locks`. The
//! simulator also runs the sharded store, with those in `shards`.

#![forbid(unsafe_code)]

mod history;
mod locks;
mod mutants;
mod paxos_trace;
#[cfg(unix)]
mod processes;
mod recording;
mod shards;
mod simulator;
mod specification;
mod tally;
mod trace;
mod wal;
mod workload;

#[cfg(unix)]
pub use processes::run_if_child;

use proofmark_conform::internal::ServiceEntry;

/// The clients that a cluster serves, besides one that changes its members.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
enum Load {
    Store,
    Locks,
    /// The clients of the sharded store, which runs only in the simulator.
    Shards,
}

/// Returns the row of the store. A program that registers it must begin with [`run_if_child`].
pub fn row() -> ServiceEntry {
    ServiceEntry::new(
        "kv",
        "The replicated key-value store, with its driver and its write-ahead log.",
        vec![
            Box::new(wal::CrashPoints),
            Box::new(simulator::Simulator(Load::Store)),
            #[cfg(unix)]
            Box::new(processes::Processes(Load::Store)),
        ],
    )
}

/// Returns the row of the lock service on a cluster. A program that registers it must begin with [`run_if_child`].
pub fn lock_row() -> ServiceEntry {
    ServiceEntry::new(
        "lock-cluster",
        "The lock service and its clients, on the nodes of the store.",
        vec![
            Box::new(simulator::Simulator(Load::Locks)),
            #[cfg(unix)]
            Box::new(processes::Processes(Load::Locks)),
        ],
    )
}

/// Returns the row of the store with replicated shards.
pub fn shards_row() -> ServiceEntry {
    ServiceEntry::new(
        "shards",
        "The sharded store: replicated shards, their rebalancing, and cross-shard transactions.",
        vec![Box::new(simulator::Simulator(Load::Shards))],
    )
}
