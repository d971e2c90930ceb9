//! Links the services that build on the protocols to their models, and checks traces with the monitors.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! Each module stands alone. They share a crate because the README's first command needs none of them.

#![forbid(unsafe_code)]

pub mod distributed_transactions;
pub mod failure_detector;
pub mod lock_service;
pub mod monitors;
pub mod sharding;
pub mod two_phase_resources;
