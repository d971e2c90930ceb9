//! Locks for the threads of one process.

pub mod table;
