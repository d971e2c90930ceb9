//! Parts that the recorders of Raft libraries share: traces, findings, and clients of replicated state machines.

mod finding;
mod machine;
mod object;
mod registers;
mod report;
mod seeds;
mod trace;

pub use finding::Finding;
pub use machine::Machine;
pub use object::{Operation, wrong_answer};
pub use registers::{REGISTERS, Registers};
pub use seeds::{assert_seeds, on_all_processors};
pub use trace::{Trace, check};
