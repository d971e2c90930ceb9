//! Checks histories of clients' operations.
//!
//! [`linearize`] checks a [`History`] in memory against a [`Sequential`] specification.

#![forbid(unsafe_code)]

mod drawing;
// Shared with `proofmark-scenario`, and no part of the public API.
#[doc(hidden)]
pub mod durability;
mod evidence;
mod formats;
pub mod invariants;
mod limits;
pub mod objects;
pub mod page;
mod recorded;
mod result;
mod step;
mod ties;
// Shared with the crates that write pages, and no part of the public API.
#[doc(hidden)]
pub mod timeline;
pub mod transactions;
mod value;

pub use drawing::Drawing;
pub use formats::Order;
pub use limits::Limits;
pub use proofmark_base::linearizability::{
    Client, Event, History, Linearizability, Obstacle, OperationId, Part, Recording, Sequential, Stuck, Violation,
    linearize, minimise,
};
pub use recorded::{Fault, HistoryBuilder, Operation, Outcome, Place, RecordedHistory};
pub use result::{Anomaly, CheckResult, Edge, Gap, HistoryError, Sentence, Validity};
pub use value::Value;
