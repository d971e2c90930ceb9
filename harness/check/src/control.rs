//! The options and limits of a search, and the observer that may stop it.

mod memory_limit;
mod options;
mod progress;

pub use memory_limit::MemoryLimit;
pub use options::{Engine, Fingerprint, Identity, Options, SearchStrategy};
pub use progress::{Details, Phase, Progress, Watch};
