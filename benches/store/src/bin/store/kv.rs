//! The clients of stores that run as three processes, and the suites that compare them.

#[cfg(feature = "etcd")]
mod etcd;
#[cfg(feature = "kv")]
mod http;
#[cfg(feature = "locks")]
pub mod locks;
pub mod proofmark;
#[cfg(feature = "shards")]
pub mod shards;
#[cfg(feature = "kv")]
pub mod suite;
mod workload;

use crate::nodes::Addresses;
use anyhow::Result;
use proofmark_impl::replicated::Bytes;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

/// A connection to a store, and the way to run its servers. Clones share the connection.
trait Store: Clone + Send + 'static {
    /// Name of the metric that is 1 on the leader.
    const IS_LEADER: &str;
    /// Name of the metric that counts syncs of the write-ahead log.
    const SYNCS: &str;
    /// Name of the metric that counts checkpoints.
    const CHECKPOINTS: &str;

    /// Adds the arguments for the node at `index` to a server's command.
    fn configure(command: &mut Command, index: usize, nodes: &[Addresses], directory: &Path);

    /// Like `configure`, for a node that serves HTTP at its client address.
    fn configure_http(command: &mut Command, index: usize, nodes: &[Addresses], directory: &Path) {
        Self::configure(command, index, nodes, directory);
    }

    async fn connect(address: SocketAddr) -> Result<Self>;

    fn put(&mut self, key: Bytes, value: Bytes) -> impl Future<Output = Result<()>> + Send;

    /// Reads a key linearizably. Returns its version, which is the number of its puts, and its value.
    fn get(&mut self, key: Bytes) -> impl Future<Output = Result<Option<(u64, Bytes)>>> + Send;
}
