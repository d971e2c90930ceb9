//! A replicated store of registers, for fault tests of async-raft 0.6.1 and of its fork, openraft 0.6.
//!
//! The members are fixed, and there are no snapshots. Each test should fail for one bug only, so the server works
//! around four others: see `Server::log`, `Server::read_index` and `with_async_raft::step_back`.

mod client;
mod log;
mod network;
mod protocol;
mod server;
mod with_async_raft;
mod with_openraft;

use anyhow::{Result, bail};
use network::Cluster;
use server::Reads;
use std::path::Path;

// `Server::read_index` relies on there being one thread.
#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["serve", library, reads, id, addresses, file] => {
            let cluster = Cluster::parse(id, addresses)?;
            let reads = match reads {
                "client-read" => Reads::ClientRead,
                "log" => Reads::Log,
                _ => bail!(USAGE),
            };
            match library {
                "async-raft" => server::run::<with_async_raft::Node>(cluster, Path::new(file), reads).await,
                "openraft" => server::run::<with_openraft::Node>(cluster, Path::new(file), reads).await,
                _ => bail!(USAGE),
            }
        }
        ["client", id, addresses] => client::run(&Cluster::parse(id, addresses)?).await,
        ["role", address] => client::print_role(address.parse()?).await,
        _ => bail!(USAGE),
    }
}

const USAGE: &str = "use one of these commands
    raft-registers serve LIBRARY READS ID ADDRESSES FILE    runs a node, which keeps its state in FILE
    raft-registers client ID ADDRESSES                      runs a client, which asks node ID for the leader
    raft-registers role ADDRESS                             prints the role of a node
LIBRARY is async-raft or openraft. READS is client-read, or log to commit reads like writes.
ADDRESSES has the address of each node, with commas between them. The first node has the ID 1.";
