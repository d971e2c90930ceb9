//! Our store with its default settings, through its client library.

use super::{Addresses, Store};
use anyhow::Result;
use proofmark_impl::kv::{Client, ClientOptions};
use proofmark_impl::replicated::Bytes;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

#[derive(Clone)]
pub struct Connection(pub Client);

impl Store for Connection {
    const IS_LEADER: &str = "proofmark_is_leader";
    const SYNCS: &str = "proofmark_wal_sync_seconds_count";
    const CHECKPOINTS: &str = "proofmark_checkpoints_total";

    fn configure(command: &mut Command, index: usize, nodes: &[Addresses], directory: &Path) {
        configure(command, index, nodes, directory);
    }

    fn configure_http(command: &mut Command, index: usize, nodes: &[Addresses], directory: &Path) {
        let native: Vec<_> = nodes.iter().map(|node| Addresses { client: node.peer, ..*node }).collect();
        Self::configure(command, index, &native, directory);
        command.args(["--http", &nodes[index].client.to_string()]);
    }

    async fn connect(address: SocketAddr) -> Result<Self> {
        let client = Client::new([address.to_string()], ClientOptions::default());
        client.status().await?;
        Ok(Self(client))
    }

    async fn put(&mut self, key: Bytes, value: Bytes) -> Result<()> {
        self.0.put(key, value).await?;
        Ok(())
    }

    async fn get(&mut self, key: Bytes) -> Result<Option<(u64, Bytes)>> {
        Ok(self.0.get(key).await?.map(|found| (found.version, found.value.clone())))
    }
}

/// Adds the arguments of `serve` for the node at `index`, whose ID is `index + 1`.
pub fn configure(command: &mut Command, index: usize, nodes: &[Addresses], directory: &Path) {
    let peers: Vec<_> = (1..).zip(nodes).map(|(id, node)| format!("{id}={}", node.client)).collect();
    command.args(["serve", "--id", &(index + 1).to_string(), "--peers", &peers.join(",")]);
    command.args(["--metrics", &nodes[index].metrics.to_string(), "--data-dir"]).arg(directory);
}
