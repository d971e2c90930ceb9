//! Reads what users give: files that any editor or program has written, names, durations, sizes, and the
//! memory limits of control groups.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! The store, the ring and the harness all use it, so it depends on none of them.
//!
//! An error says what is wrong, shows where, and says what to do or what there is instead.

#![forbid(unsafe_code)]

#[cfg(all(feature = "cgroups", target_os = "linux"))]
pub mod cgroups;
#[cfg(feature = "files")]
mod chunks;
#[cfg(feature = "files")]
pub mod excerpt;
#[cfg(feature = "files")]
pub mod names;
#[cfg(feature = "files")]
mod read;
#[cfg(feature = "files")]
mod source;
#[cfg(feature = "files")]
mod stream;
pub mod text;
#[cfg(feature = "files")]
pub mod units;

#[cfg(feature = "files")]
pub use chunks::Chunks;
#[cfg(feature = "files")]
pub use read::{Kind, LARGEST, decode, read, too_large};
#[cfg(feature = "files")]
pub use stream::{Input, Lines};
