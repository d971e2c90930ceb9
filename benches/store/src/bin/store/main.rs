//! Benchmarks of the key-value store, the lock service, the driver and the write-ahead log.
//! `docs/reference/benchmarks.md` describes the method.

#![cfg_attr(not(feature = "suites"), allow(dead_code, reason = "one suite uses only part of the shared code"))]

#[cfg(feature = "cluster")]
mod cluster;
mod interrupt;
#[cfg(feature = "servers")]
mod kv;
mod load;
mod log;
#[cfg(feature = "servers")]
mod nodes;
mod results;
#[cfg(feature = "stalls")]
mod stalls;

use clap::Parser;
use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Measure proofmark and its peers in turn. Lines of JSON go to standard output, single runs to standard error
#[derive(Parser)]
enum Suite {
    /// Three durable nodes on loopback, compared with etcd
    #[cfg(feature = "kv")]
    Kv(kv::suite::NativeOptions),
    /// The same nodes through their HTTP API, compared with etcd's gateway
    #[cfg(feature = "http")]
    Http(kv::suite::HttpOptions),
    /// The lock service on three durable nodes, compared with etcd and Redis
    #[cfg(feature = "locks")]
    Locks(kv::locks::Options),
    /// Three durable nodes with shards, compared with the store without shards and with Postgres
    #[cfg(feature = "shards")]
    Shards(kv::shards::Options),
    /// Three nodes in one process, compared with openraft
    #[cfg(feature = "cluster")]
    Cluster(cluster::Options),
    /// The write-ahead log, compared with a raw file, okaywal, raft-engine and redb
    #[cfg(feature = "log")]
    Log(log::suite::Options),
    /// Pauses, memory and restarts of three nodes with a full quota
    #[cfg(feature = "stalls")]
    Stalls(stalls::Options),
}

fn main() -> ExitCode {
    let suite = Suite::parse();
    let result = interrupt::listen().and_then(|()| match suite {
        #[cfg(feature = "kv")]
        Suite::Kv(options) => kv::suite::run_native(&options),
        #[cfg(feature = "http")]
        Suite::Http(options) => kv::suite::run_http(&options),
        #[cfg(feature = "locks")]
        Suite::Locks(options) => kv::locks::run(&options),
        #[cfg(feature = "shards")]
        Suite::Shards(options) => kv::shards::run(&options),
        #[cfg(feature = "cluster")]
        Suite::Cluster(options) => cluster::run(&options),
        #[cfg(feature = "log")]
        Suite::Log(options) => log::suite::run(&options),
        #[cfg(feature = "stalls")]
        Suite::Stalls(options) => stalls::run(&options),
    });
    if let Err(error) = interrupt::check().and(result) {
        eprintln!("error: {error:#}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}
