//! Reads what users give: files that any editor or program has written, names, durations and sizes.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! An error says what is wrong, shows where, and says what to do or what there is instead.

#![forbid(unsafe_code)]

mod chunks;
pub mod excerpt;
pub mod names;
mod read;
mod source;
mod stream;
pub mod units;

pub use chunks::Chunks;
pub use read::{Kind, LARGEST, decode, read, too_large};
pub use stream::{Input, Lines};
