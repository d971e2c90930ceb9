//! The lock table in generated scenarios. The table on one thread is the specification, so these tests miss a wrong rule
//! that it also follows there. The cases in `impl/cases` compare it with its model.

mod mutants;
mod scenarios;
mod shuttle;
mod store;

use proofmark_loom::planted::Planted;
use proofmark_loom::table;
use proofmark_threads::{Call, Threads, Value};

fn explore<T: 'static>(create: impl Fn() -> T + Send + Sync + 'static) -> Threads<T> {
    Threads::loom(create)
}
