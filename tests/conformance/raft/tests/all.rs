//! Tests of the links between Raft's code and its model.

mod leases;
