//! A replicated key-value store with transactions, watches and leases. Its API has etcd's names.
//! `docs/operating/store.md` is the manual.
//!
//! [`Store`] is the state machine, and [`Node`] a core without I/O that runs it on any replicated log. [`serve`] runs
//! such a node with a [`Protocol`], a network and a directory that [`initialize`] has prepared. [`Client`] talks to a
//! cluster of them. The same cluster runs the [lock service](crate::locks::service).
//!
#![doc = include_str!("kv/README.md")]

mod access;
mod advertise;
mod api;
mod backup;
mod bug;
mod client;
mod contents;
mod expiry;
mod history;
mod keyspace;
mod leases;
mod members;
mod node;
mod protocol;
mod salvage;
mod serve;
#[doc(hidden)]
pub mod shards;
mod size;
mod store;
mod tail;
mod transact;
mod validate;
mod watches;

pub use crate::replicated::members::{Member, Role, check_address};
pub use access::{Permissions, Right, Roles};
pub use api::*;
pub use backup::Backup;
pub use bug::Bug;
pub(crate) use client::wrong_response;
pub use client::{Client, ClientError, ClientOptions, Watcher};
pub use node::{Config, Entry, Node, Timer};
pub use protocol::{Consensus, LogSettings, Protocol};
pub use salvage::{Copies, Salvaged, salvage};
pub use serve::{HTTP_LOCK_LEASE, RaftNode, ServeError, ServeOptions, Start, initialize, serve};
pub use shards::{SalvageReport, SalvagedShard};
pub use store::{Command, Limits, Store};

/// The number of items of a collection that a check of invariants examines. The checks run after each step in builds
/// with debug assertions, so their time must not grow with the data.
const CHECKED_ITEMS: usize = 8;
/// The greatest value of a counter, such as the revision, that a snapshot may have. No store reaches it, and none that
/// begins there overflows.
const MAX_STORED_COUNTER: u64 = 1 << 62;
