//! Checks a concurrent object in generated scenarios: under our scheduler, under loom, under shuttle, or on real
//! threads.
//!
//! Start with [`Threads`]. The guide is `docs/how-to/threads.md`. `proofmark-testing` re-exports this crate as its
//! module `threads`.

#![forbid(unsafe_code)]

mod builder;
mod child;
mod coverage;
mod diagnosis;
mod execution;
mod executor;
mod explorer;
mod findings;
mod generate;
mod isolate;
mod judge;
mod launch;
mod output;
mod page;
mod pin;
mod protocol;
mod report;
mod scenario;
mod schedule;
mod search;
mod self_test;
mod shrinking;
mod specification;
mod test;
mod timeline;
mod value;

pub use builder::Threads;
pub use coverage::Coverage;
pub use proofmark_linearizability::Sequential;
pub use value::{Call, Value};

// Explorers do not see the mutexes of the standard library. They run all their threads on one real thread, so a mutex that
// threads share must not be held where they can switch.
use proofmark_child::internal::lock;
