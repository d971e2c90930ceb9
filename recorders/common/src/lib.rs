//! Parts that the recorders of Raft libraries share: traces, findings, fault plans and clients.
//!
//! This crate is internal to proofmark: do not depend on it directly.

mod directory;
mod finding;
mod machine;
mod object;
mod registers;
mod report;
mod seeds;
// Shared by the simulators of the recorders, and no part of the public API.
#[doc(hidden)]
pub mod sim;
mod trace;

pub use directory::synced;
pub use finding::Finding;
pub use machine::Machine;
pub use object::{Operation, wrong_answer};
pub use registers::{REGISTERS, Registers};
pub use seeds::on_all_processors;
pub use trace::{Trace, check};
