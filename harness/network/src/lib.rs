//! Connects the processes of a [distributed search](proofmark_check::large). Each is a timely dataflow worker.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! [`local`] starts processes on this machine, and [`Hosts`] connects processes that were started on several.
//! Connections are neither authenticated nor encrypted.

#![forbid(unsafe_code)]

mod dataflow;
mod handshake;
mod hosts;
pub mod local;
mod peer;

pub use dataflow::Dataflow;
pub use hosts::Hosts;
