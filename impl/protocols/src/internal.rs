//! Internals that our own crates share. They are not part of the public API, and may change in any release.

pub use crate::replicated::garbage::{collect as collect_garbage, discard};
pub use crate::replicated::outbox::Outbox;
pub use crate::replicated::proposal::{new_proposal, proposal_id, split_proposal};
pub use crate::replicated::settings::{POSITIVE, check};
pub use crate::replicated::storage::{Commit, SnapshotStorage};
pub use crate::replicated::suffix::set_short_log;
pub use crate::two_phase::compaction::compact as compact_two_phase;
pub use crate::{if_mutants, mutate};

use crate::replicated::StateMachine;
use serde::Serialize;
use std::convert::Infallible;

/// Collects the types of a state machine's versions.
pub trait VersionList {
    /// Adds the next version.
    fn add_version<S: StateMachine>(&mut self);

    /// Notes that the following versions are wrapped in sessions.
    fn add_sessions(&mut self);
}

/// Keeps some items only if this crate has the feature `mutants`.
///
/// `proofmark-impl` uses it instead of `#[cfg]`, so that enabling the feature of either crate has the same effect.
#[cfg(feature = "mutants")]
#[doc(hidden)]
#[macro_export]
macro_rules! if_mutants {
    ($($items:tt)*) => { $($items)* };
}

/// Drops some items, because this crate lacks the feature `mutants`.
#[cfg(not(feature = "mutants"))]
#[doc(hidden)]
#[macro_export]
macro_rules! if_mutants {
    ($($items:tt)*) => {};
}

/// The error of reading a value in postcard's format from bytes.
pub type Undecodable = postcard::DeserializerError<postcard::UnexpectedEnd, Infallible>;

/// Returns whether the bytes have ended before the value.
pub fn ends_early(error: &Undecodable) -> bool {
    matches!(error, Undecodable::Decode(postcard::DecodeError::Pop(_)))
}

/// Describes the error as a clause. postcard itself prints only the name of a variant.
pub fn cause(error: &Undecodable) -> &'static str {
    if ends_early(error) { "its bytes end too early" } else { "it has a value that its type does not allow" }
}

/// Returns the size of a value in postcard's format. One that postcard cannot encode counts with its size in memory.
pub fn size<T: Serialize>(value: &T) -> u64 {
    postcard::serialized_size(value).unwrap_or(size_of::<T>()) as u64
}

/// The greatest term, ballot, index or version from a peer with which a core computes. No cluster counts that far, and
/// arithmetic on such a number cannot overflow.
pub const MAX_COUNTER: u64 = 1 << 56;

/// Whether this crate has the feature `mutants`.
pub const HAS_MUTANTS: bool = cfg!(feature = "mutants");
