//! Locks for the threads of one process.
//!
#![doc = include_str!("locks/README.md")]

pub mod table;
