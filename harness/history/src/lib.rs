//! Checks histories of clients' operations.
//!
//! [`linearize`] checks a [`History`] in memory against a [`Sequential`] specification.

#![forbid(unsafe_code)]

mod linearizability;

pub use linearizability::{
    Client, Drawing, Event, History, Linearizability, Obstacle, OperationId, Part, Recording, Sequential, Stuck,
    Violation, linearize, minimise,
};
