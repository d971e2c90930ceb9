//! Locks: a [`table`] for the threads of one process, and a replicated [`service`] for the processes of a cluster.

#[cfg(feature = "kv")]
pub mod client;
#[cfg(feature = "fence")]
pub mod fence;
pub mod service;

#[doc(inline)]
pub use proofmark_protocols::locks::table;
