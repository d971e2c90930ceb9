//! Specifications of problems, and models of the algorithms that solve them.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! A specification states only the required behaviour, so it is short enough to review: [`problems::consensus`] fits on
//! a page. An algorithm's model has a refinement mapping, which maps each of its states to a state of a specification.
//! The checker verifies that each step of the algorithm is one that the specification allows. Below, `a <- b` means
//! that `b` refines `a`:
//!
//! ```text
//! consensus  <-  voting  <-  single-decree-paxos
//! replicated-log         <-  paxos
//! replicated-log         <-  multi-paxos
//! replicated-log         <-  raft
//! replicated-log         <-  raft-rules
//! register               <-  raft, its reads
//! transaction-commit     <-  two-phase-commit
//! transaction-commit     <-  distributed-transactions, transaction by transaction
//! replicated-log         <-  distributed-transactions, its coordinator
//! transaction-commit     <-  paxos-commit
//! transaction-commit     <-  failover, its participants
//! mutual-exclusion       <-  lock-table, key by key
//! mutual-exclusion       <-  failover, its lock
//! mutual-exclusion       <-  lease-lock, with sequencers
//! mutual-exclusion       <-  lock-service
//! mutual-exclusion       <-  naive-lock, at the bounds where it is safe
//! replicated-log         <-  lock-service, the logs of its masters
//! ownership              <-  sharding
//!                            serializable-transactions, whose properties judge whole histories
//!                            two-phase-resources, whose properties cover several transactions
//!                            failure-detector, which may be wrong for an unbounded time
//! ```
//!
//! All models have the same parts, and a large one has a file for each: source and omissions, constants, variables,
//! actions with one function for each guard and effect, properties, mutants, bounds with their recorded counts, and the
//! refinement mapping. Guards have names, so that the explorer can say why an action is disabled and a mutant can drop
//! one. [`Map`] and the vocabulary's `BitSet` keep a state in a few words of memory, since a search may visit hundreds
//! of millions.
//!
//! The models do not depend on the code that is checked against them. The crates in `tests/conformance` link the two.

#![forbid(unsafe_code)]

pub mod failover;
pub mod failure_detector;
pub mod locks;
pub mod paxos;
pub mod paxos_commit;
pub mod serializable_transactions;
pub mod sharding;
mod stories;
pub mod transactions;
pub mod two_phase_resources;

pub use proofmark_model_multi_paxos as multi_paxos;
pub use proofmark_model_parts::{Few, Map, Small, Word};
pub use proofmark_model_problems as problems;
pub use proofmark_model_raft as raft;
pub use proofmark_model_raft_rules as raft_rules;
pub use proofmark_model_single_decree_paxos as single_decree_paxos;
pub use proofmark_model_two_phase_commit as two_phase;
pub use stories::STORIES;
