//! Tests of the links between Raft's code and its model.

mod clients;
mod features;
mod leases;
