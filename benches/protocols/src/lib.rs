//! The subjects and workloads that `cargo bench` shares with the suites `lock-table` and `replication`.
//!
//! The programs differ in their allocators, so this library must not set one.

#[cfg(feature = "lock-tables")]
pub mod lock_table;
#[cfg(feature = "replicated-logs")]
pub mod replication;
