//! Models of locks: two naive ones that fail, a lease, a replicated lock service, and an in-process lock table.

pub mod lease;
pub mod naive;
pub mod service;

pub use proofmark_model_lock_table as table;
