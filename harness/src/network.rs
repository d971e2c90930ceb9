//! Connects the processes of a [distributed search](proofmark_check::large). Each is a timely dataflow worker.
//!
//! [`local`] starts processes on this machine, and [`Hosts`] connects processes that were started on several.
//! They prove to each other that they have the same [`Secret`]. Their messages are not encrypted.

mod dataflow;
mod handshake;
mod hosts;
pub mod local;
mod peer;
mod secret;

pub use dataflow::Dataflow;
pub use hosts::{Admission, Hosts};
pub use secret::Secret;
