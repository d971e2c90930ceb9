//! Tests the coordinator of two-phase commit with its log: against a model, at every crash point, and by scenarios.

mod addresses;
mod conformance;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod crashes;
mod database;
mod outcomes;
mod scenarios;
