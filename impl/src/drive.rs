//! A tokio driver for any [`Service`]: disk, timers, peers and clients.
//!
//! The calls have a fixed order. Each takes the result of the one before, so no other order compiles:
//!
//! 1. [`Storage::open`] reads the data directory, which [`Storage::create`] has prepared once, in a separate command.
//! 2. [`Driver::recover`] rebuilds the node from the storage.
//! 3. [`Tcp::start`] accepts peers and clients for the driver's [`Handle`]. Beyond loopback, it needs [`Tls`].
//! 4. [`Driver::run`] runs the node until it is told to stop or its disk fails. It consumes the driver, so a node can
//!    only continue after another recovery.
//!
//! The handle also changes the members, transfers the leadership and reads the status. The tutorial
//! `docs/libraries/raft.md` runs three nodes, and replaces one that has lost its disk.
//!
//! One task owns the node, and one thread its disk. The steps taken during one sync share the next one.
//!
//! ```
//! use proofmark_core::NodeId;
//! use proofmark_impl::drive::{ClusterId, Driver, Identity, Options, Storage, Tcp, TcpOptions};
//! use proofmark_impl::raft::{self, Membership, Raft};
//! use proofmark_impl::replicated::{Config, Proposal, Server, StateMachine};
//!
//! #[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
//! struct Sum(u64);
//!
//! impl StateMachine for Sum {
//!     type Command = u64;
//!     type Output = u64;
//!
//!     fn apply(&mut self, number: &u64) -> u64 {
//!         self.0 += number;
//!         self.0
//!     }
//! }
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let (id, directory) = (NodeId(1), tempfile::tempdir()?);
//! let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
//! let founders = [(id, listener.local_addr()?.to_string())].into();
//! let identity = Identity { cluster: ClusterId(1), node: id, founders, protocol: "raft".to_owned() };
//! // A real program does this only when its operator asks for a new node.
//! Storage::create::<raft::Record<Proposal<u64>>>(directory.path(), Default::default(), &identity, &[])?;
//!
//! let storage = Storage::open(directory.path(), Default::default())?;
//! let config = Config { id, log: raft::Config::new(id, Membership::new([id], [])), snapshot_every: u64::MAX };
//! let driver = Driver::<Server<Raft<Proposal<u64>>, Sum>>::recover(storage, &config, Options::default())?;
//! let handle = driver.handle();
//! let network = Tcp::start(listener, handle.clone(), &identity, TcpOptions::new(identity.founders.clone()));
//! let client = async {
//!     // Until it is elected, the node refuses commands.
//!     while handle.call(0).await.is_err() {
//!         tokio::time::sleep(std::time::Duration::from_millis(50)).await;
//!     }
//!     assert_eq!(handle.call(7).await, Ok(7));
//! };
//! driver.run(network, client).await?;
//! # Ok(()) }
//! ```
//!
#![doc = include_str!("drive/README.md")]

mod accept;
mod admin;
mod admission;
mod bug;
mod certificate;
mod connection;
mod detector;
mod dial;
mod disk;
mod driver;
mod handle;
mod handshake;
#[doc(hidden)]
pub mod host;
mod network;
mod pauses;
#[doc(hidden)]
pub mod pool;
mod progress;
mod roles;
mod rollback;
mod storage;
mod tasks;
mod tcp;
#[cfg(feature = "kv")]
mod testimony;
mod timers;
mod tls;
mod versions;
mod wire;

pub use crate::replicated::change::AdminError;
pub use admin::{NodeRole, NodeStatus};
pub use bug::Bug;
#[doc(hidden)]
pub use certificate::Certificate;
pub(crate) use connection::Backoff;
pub use connection::Connection;
pub use driver::{Driver, Options};
pub use handle::{Answer, COMMAND_BYTES, Handle, Refusal, TooLarge};
#[cfg(feature = "kv")]
pub(crate) use handle::{Gate, Gates, command_bytes};
#[cfg(feature = "kv")]
pub(crate) use handshake::Rejected;
pub use handshake::{Hello, Peer, VERSIONS, Welcome};
pub use network::{InProcess, Network, Ping};
pub(crate) use roles::RoleUse;
#[cfg(feature = "kv")]
pub(crate) use storage::SideValue;
pub use storage::{ClusterId, Identity, Storage};
pub use tcp::{Tcp, TcpOptions};
#[cfg(feature = "kv")]
pub(crate) use testimony::Testimony;
pub use tls::Tls;

use crate::replicated::Service;
use crate::wal;
use proofmark_core::NodeId;
use std::net::SocketAddr;
use std::path::PathBuf;

/// The reason why a node cannot start or continue.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The write-ahead log has failed.
    #[error(transparent)]
    Wal(#[from] wal::Error),
    /// The directory is missing or has no log.
    #[error(
        "{directory} has no data; check the path and its volume, or prepare the directory of a new node with \
         `Storage::create`"
    )]
    NoData {
        /// The data directory.
        directory: PathBuf,
    },
    /// The directory of a new node is that of an existing one.
    #[error("{directory} already has data; open it with `Storage::open`, or use another directory")]
    HasData {
        /// The data directory.
        directory: PathBuf,
    },
    /// The files are a copy, which may lack votes and entries. Nothing was changed.
    #[error(
        "{directory} is a copy ({evidence}), so it may lack votes and entries; use the original, or replace the member \
         by one with a new ID, or call `Storage::accept_copy` if the node has not run since the copy was made"
    )]
    Copied {
        /// The data directory.
        directory: PathBuf,
        /// The reason why it counts as a copy.
        evidence: wal::CopyEvidence,
    },
    /// A peer knows a later state of the node than its directory has. That directory never starts again.
    #[error(
        "{directory} is outdated: node {witness} knows a later state of node {node}, so node {node} has gone back in \
         time and could undo writes; start it with its latest directory, or remove the member and add one with a new ID"
    )]
    Outdated {
        /// The data directory.
        directory: PathBuf,
        /// The node.
        node: NodeId,
        /// The peer.
        witness: NodeId,
    },
    /// A peer knows the node with another directory, so this one lacks its votes.
    #[error(
        "{directory} is not the directory with which node {witness} knows node {node}, so it lacks that node's votes; \
         start the node with its own directory, or remove the member and add one with a new ID; if instead node \
         {witness} is left from an earlier cluster, stop it, and start this node again"
    )]
    OtherDirectory {
        /// The data directory.
        directory: PathBuf,
        /// The node.
        node: NodeId,
        /// The peer.
        witness: NodeId,
    },
    /// A node of the store has no roles, although it or its cluster has had them.
    #[error("{directory} belongs to a cluster with roles{}, but this node has none, so every certificate would have all \
             rights", .peer.map_or_default(|peer| format!(", as node {peer} has shown")))]
    LacksRoles {
        /// The data directory.
        directory: PathBuf,
        /// The peer with roles, unless the directory has remembered them.
        peer: Option<NodeId>,
    },
    /// The write-ahead log is intact, but this program cannot read its contents.
    #[error("{directory}: {problem}")]
    Format {
        /// The data directory.
        directory: PathBuf,
        /// The problem.
        problem: String,
    },
    /// The listener is not on loopback, and [`TcpOptions`] has neither `tls` nor `insecure`.
    #[error(
        "refusing to listen on {0} without TLS, because anyone who can connect could read and change all data; set \
         `TcpOptions::tls`, listen on a loopback address, or accept the risk with `TcpOptions::insecure`"
    )]
    Insecure(SocketAddr),
    /// The listener cannot be used.
    #[error("cannot find the address of the listener: {0}")]
    Listener(std::io::Error),
    /// The node could not write its records.
    #[error("the node has stopped, because it cannot write to its disk: {0}")]
    Disk(#[from] std::io::Error),
}

/// Watches a node, for example to record a trace. Writes are numbered from 1 at each start.
pub trait Observer<S: Service>: Send + Sync {
    /// The node has recovered.
    fn started(&self, _node: &S) {}

    /// The node is about to take a message, which may be its own.
    fn receiving(&self, _from: NodeId, _message: &S::Message) {}

    /// The node has taken a step.
    fn stepped(&self, node: &S);

    /// The records of all steps so far go to the disk.
    fn writing(&self, _write: u64) {}

    /// All writes up to this one are durable. The disk's thread calls this.
    fn synced(&self, _write: u64) {}

    /// A message is about to leave for another node.
    fn sending(&self, _to: NodeId, _message: &S::Message) {}
}

/// The consensus protocol of data directories and handshakes that name none.
const UNNAMED_PROTOCOL: &str = "raft";
