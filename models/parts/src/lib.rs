//! Shared parts of the models: compact sets and maps for states, named guards, clauses and quorums.

#![forbid(unsafe_code)]

mod clauses;
#[doc(hidden)]
pub mod declare;
mod drawn;
mod few;
mod guard;
mod kinds;
mod map;
mod planted;
mod quorum;
#[doc(hidden)]
pub mod words;

pub use clauses::{each, each_two};
pub use few::Few;
pub use kinds::off_if;
pub use map::{Map, Optional, Small, Word};
pub use quorum::{QUORUM, quorum_of};
