//! Parts for the macros and for the other crates of proofmark. They are not public API.

pub use crate::kind;
pub use crate::model::{failure, search};
pub use crate::report::{environment, explanation, gaps, page, steps, store, verdict};
pub use crate::runs::{link, pool};
pub use proofmark_base::failure_file::is_valid_name;

use crate::config::Config;
use crate::driver::Driver;
use std::time::Duration;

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

/// Sets a default time limit. A sample of crash points may exceed it by `overtime` to try its minimum of faults.
pub fn with_default_time_limit<M, C>(mut driver: Driver<M, C>, limit: Duration, overtime: Duration) -> Driver<M, C> {
    driver.link.options.timeout = Some(limit);
    driver.link.options.overtime = overtime;
    driver
}
