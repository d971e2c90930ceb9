//! Ready models of a [`Map`], and of a [`Log`] or queue.
//!
//! Give a closure for each operation that your code has. The model chooses the keys and values, requests only those
//! operations, and compares the contents after each step:
//!
//! ```
//! use std::collections::BTreeMap;
//!
//! proofmark_testing::ready::Map::new(|| Ok(BTreeMap::new()))
//!     .put(|map, key, value| Ok(_ = map.insert(key.to_vec(), value.to_vec())))
//!     .remove(|map, key| Ok(_ = map.remove(key)))
//!     .get(|map, key| Ok(map.get(key).cloned()))
//!     .configure(|driver| driver.sample(200))
//!     .assert_ok();
//! ```
//!
//! With the feature `crash-points`, `reopen` adds a crash at every point. The guide is `docs/how-to/crash-points.md`.
//!
//! Both models are far too large for a tour, so a test is a [sample](crate::driver::Driver::sample) of random walks, with
//! a [time limit](crate::driver::Driver::time_limit).

// A pin names its actions by their `Debug` text. So later versions may add actions, but must keep all existing ones.

mod log;
mod map;
mod store;
mod values;

pub use log::{Log, LogModel};
pub use map::{Map, MapModel};
