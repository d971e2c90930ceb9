//! The last field of the store's state, which has several encodings in stored snapshots.

use crate::locks::service::Locks;
use proofmark_core::NodeId;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;

/// The state of the cluster apart from its keys, leases and members. The store of a shard has none of it.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Tail {
    pub(super) incarnation: Option<u64>,
    pub(super) locks: Locks,
    /// The URLs at which current members serve HTTP.
    pub(super) urls: BTreeMap<NodeId, String>,
    /// Whether the store is restored, and no leader has set the floor of its sequencers yet.
    ///
    /// Invariant: while it is set, the lock service has no session.
    pub(super) awaits_floor: bool,
}

/// The order of the variants is part of the format of snapshots.
#[derive(Serialize, Deserialize)]
enum Encoded<L, U> {
    Empty,
    /// Version 1 of the store has written this. It is only read.
    Incarnation(u64),
    /// Versions 2 and 3 have written this. It is only read.
    WithLocks(Option<u64>, L),
    /// Release `f92a1dbb` takes this variant as permission for all requests of version 4.
    Whole(Option<u64>, L, U),
    /// The flag gives that release the same permission. It is written as true, and ignored when it is read.
    AwaitsFloor(Option<u64>, L, U, bool),
}

impl Serialize for Tail {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let encoded = if self.awaits_floor {
            Encoded::AwaitsFloor(self.incarnation, &self.locks, &self.urls, true)
        } else if self.incarnation.is_none() && self.locks.is_unused() && self.urls.is_empty() {
            Encoded::Empty
        } else {
            Encoded::Whole(self.incarnation, &self.locks, &self.urls)
        };
        encoded.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Tail {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(match Encoded::deserialize(deserializer)? {
            Encoded::Empty => Self::default(),
            Encoded::Incarnation(incarnation) => Self { incarnation: Some(incarnation), ..Self::default() },
            Encoded::WithLocks(incarnation, locks) => Self { incarnation, locks, ..Self::default() },
            Encoded::Whole(incarnation, locks, urls) => Self { incarnation, locks, urls, awaits_floor: false },
            Encoded::AwaitsFloor(incarnation, locks, urls, _) => Self { incarnation, locks, urls, awaits_floor: true },
        })
    }
}
