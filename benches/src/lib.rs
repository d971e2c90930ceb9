//! The subjects of the suites `check`, `lock-table` and `replication`. Each suite is a program in `bin`, next to the
//! helper programs that it starts.

pub mod locks;
pub mod replication;
pub mod sample;
pub mod subjects;
