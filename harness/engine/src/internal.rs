//! Parts for the macros and for the other crates of proofmark. They are not public API.

mod bound;
pub(crate) mod discovery;
pub mod environment;
pub mod explanation;
pub mod failure;
pub mod gaps;
mod given_path;
pub mod isolation;
pub mod kind;
pub mod link;
pub(crate) mod model_failure;
mod model_test;
pub mod page;
pub mod pool;
pub mod search;
pub mod steps;
pub mod store;
pub mod verdict;

pub use crate::is_optimised;
pub(crate) use proofmark_base::repeat;
pub use proofmark_base::{output, set_once};

use crate::Config;

/// Keeps the options that name or change the model, and drops those of its search.
pub fn without_search(config: Config) -> Config {
    Config { name: config.name, forbids_deadlock: config.forbids_deadlock, ..Config::new() }
}

/// Adds whether the test is optimised.
pub fn with_build(config: Config, is_optimised: bool) -> Config {
    Config { is_optimised, ..config }
}

/// Adds whether a panic aborts the test.
pub fn with_panic_strategy(config: Config, panics_abort: bool) -> Config {
    Config { panics_abort, ..config }
}
