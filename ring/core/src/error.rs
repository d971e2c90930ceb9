//! Errors of construction and of membership changes.

use crate::{Anchor, Member, Ring};
use std::fmt;

/// The reason why members or settings were refused.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Error {
    /// There would be no members.
    NoMembers,
    /// There are more than [`Ring::MAX_MEMBERS`] members.
    TooManyMembers,
    /// A name is empty or longer than [`Member::MAX_NAME_LEN`].
    NameLength(usize),
    /// Two members have this name.
    DuplicateName(String),
    /// The member with this name has weight 0.
    ZeroWeight(String),
    /// The ring would have this many virtual nodes: none, or more than [`Ring::MAX_VIRTUAL_NODES`].
    VirtualNodes(u64),
    /// This load limit, in percent, is below 100.
    LoadLimit(u32),
    /// The member with this name is not on the ring, or has no load to release.
    NoLoad(String),
    /// This capacity is below the number of working buckets, or above [`Anchor::MAX_CAPACITY`].
    Capacity(u32),
    /// All buckets are working, so none can be added.
    Full,
    /// This bucket is not working, so it cannot be removed.
    NotWorking(u32),
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoMembers => write!(f, "at least one member is required"),
            Self::TooManyMembers => write!(f, "a ring has at most {} members", Ring::MAX_MEMBERS),
            Self::NameLength(len) => write!(f, "a name has {len} bytes; use 1 to {}", Member::MAX_NAME_LEN),
            Self::DuplicateName(name) => write!(f, "two members are named {name:?}; use one with a higher weight"),
            Self::ZeroWeight(name) => write!(f, "{name:?} has weight 0; use at least 1, or remove the member"),
            Self::VirtualNodes(0) => write!(f, "at least one virtual node per unit of weight is required"),
            Self::VirtualNodes(count) => write!(
                f,
                "the ring would have {count} virtual nodes, and the limit is {}; \
                 use lower weights or fewer virtual nodes",
                Ring::MAX_VIRTUAL_NODES
            ),
            Self::LoadLimit(percent) => write!(f, "a load limit of {percent}% cannot hold all keys; use at least 100"),
            Self::NoLoad(name) => write!(f, "{name:?} has no load to release"),
            Self::Capacity(capacity) => {
                write!(f, "the capacity is {capacity}; use from the number of buckets to {}", Anchor::MAX_CAPACITY)
            }
            Self::Full => write!(f, "all buckets are working; a higher capacity would move most keys"),
            Self::NotWorking(bucket) => write!(f, "bucket {bucket} is not working"),
        }
    }
}

impl std::error::Error for Error {}
