//! The options and limits of a search, and the observer that may stop it.

mod options;
mod progress;

pub use options::{Engine, Fingerprint, Options, Settings};
pub use progress::{Details, Progress, Watch};
