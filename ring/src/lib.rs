//! Consistent hashing: maps keys to servers so that few keys move when a server joins or leaves.
//!
//! | Type | Use |
//! | --- | --- |
//! | [`Ring`] | Named, weighted members in any order; replicas in distinct failure domains |
//! | [`BoundedLoads`] | A ring on which no member exceeds its share by more than a chosen factor |
//! | [`Anchor`] | Numbered buckets without virtual nodes, for large clusters |
//! | [`list::parse`] | Members from the text of a server list |
//!
//! ```
//! use proofmark_ring::{Member, Ring};
//!
//! let members = ["a:11211", "b:11211", "c:11211"].map(Member::new);
//! let before = Ring::new(members.clone())?;
//! let after = Ring::new(members.into_iter().filter(|member| member.name() != "b:11211"))?;
//!
//! // Only the keys of the member that left have moved.
//! assert!(before.handoffs(&after).all(|handoff| handoff.from.name() == "b:11211"));
//! assert_eq!(before.owner(b"user:1").name(), "b:11211");
//! assert_eq!(after.owner(b"user:1").name(), "a:11211");
//! # Ok::<(), proofmark_ring::Error>(())
//! ```
//!
//! # Stability
//!
//! Placement is the same on every platform and in every version. An algorithm that places any key differently gets a
//! new type and a new name (see [`Ring::ALGORITHM`]). The repository has golden vectors for other languages in
//! `tests/data/placements`.
//!
#![doc = include_str!("README.md")]

#[cfg(feature = "cli")]
#[doc(hidden)]
pub mod cli;
pub mod list;

#[doc(inline)]
pub use proofmark_ring_core::{Anchor, BoundedLoads, Error, Handoff, Member, Ring, hash};
