//! Specifications of problems, which algorithms refine.

#![forbid(unsafe_code)]

pub mod consensus;
pub mod mutual_exclusion;
pub mod ownership;
pub mod register;
pub mod replicated_log;
pub mod transaction_commit;
pub mod voting;
