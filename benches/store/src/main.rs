//! Benchmarks of the key-value store, the lock service, the driver and the write-ahead log.
//! `docs/reference/benchmarks.md` describes the method.

mod cluster;
mod interrupt;
mod kv;
mod load;
mod log;
mod nodes;
mod results;
mod stalls;

use clap::Parser;
use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Measure proofmark and its peers in turn. Lines of JSON go to standard output, single runs to standard error
#[derive(Parser)]
enum Suite {
    /// Three durable nodes on loopback, compared with etcd
    Kv(kv::NativeOptions),
    /// The same nodes through their HTTP API, compared with etcd's gateway
    Http(kv::HttpOptions),
    /// The lock service on three durable nodes, compared with etcd and Redis
    Locks(kv::locks::Options),
    /// Three durable nodes with shards, compared with the store without shards and with Postgres
    Shards(kv::shards::Options),
    /// Three nodes in one process, compared with openraft
    Cluster(cluster::Options),
    /// The write-ahead log, compared with a raw file, okaywal, raft-engine and redb
    Log(log::Options),
    /// Pauses, memory and restarts of three nodes with a full quota
    Stalls(stalls::Options),
}

fn main() -> ExitCode {
    let suite = Suite::parse();
    let result = interrupt::listen().and_then(|()| match suite {
        Suite::Kv(options) => kv::run_native(&options),
        Suite::Http(options) => kv::run_http(&options),
        Suite::Locks(options) => kv::locks::run(&options),
        Suite::Shards(options) => kv::shards::run(&options),
        Suite::Cluster(options) => cluster::run(&options),
        Suite::Log(options) => log::run(&options),
        Suite::Stalls(options) => stalls::run(&options),
    });
    if let Err(error) = interrupt::check().and(result) {
        eprintln!("error: {error:#}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}
