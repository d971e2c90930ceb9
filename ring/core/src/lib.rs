//! The algorithms of consistent hashing: [`Ring`], [`BoundedLoads`] and [`Anchor`].
//!
//! `proofmark-ring` re-exports all items of this crate, and adds readers of server lists. The examples use its name.

mod anchor;
mod arcs;
mod bounded;
mod error;
mod member;
mod preference;
mod replicas;
mod ring;

pub use anchor::Anchor;
pub use bounded::BoundedLoads;
pub use error::Error;
pub use member::Member;
pub use ring::{Handoff, Ring};

/// Returns the position of a key: its XXH3-64 hash with seed 0.
///
/// The hash is not keyed. Whoever chooses the keys can send them all to one member.
#[inline]
pub fn hash(key: &[u8]) -> u64 {
    twox_hash::XxHash3_64::oneshot(key)
}
