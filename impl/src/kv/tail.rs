//! The last field of the store's state, whose encoding differs between the versions.

use crate::locks::service::Locks;
use proofmark_core::NodeId;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;

/// Version 1 had only the incarnation here. Until a lock is used, the bytes stay the same. After that, a program of
/// version 1 fails to read them, instead of dropping the locks unnoticed. The same holds for version 4.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Tail {
    pub(super) incarnation: Option<u64>,
    pub(super) locks: Locks,
    /// Whether a request of version 4 has been applied.
    pub(super) uses_version_4: bool,
    /// The URLs at which current members serve HTTP.
    pub(super) urls: BTreeMap<NodeId, String>,
    /// Whether the store is restored, and no leader has set the floor of its sequencers yet. Programs that would not
    /// set one fail to read it.
    ///
    /// Invariant: while it is set, the lock service has no session.
    pub(super) awaits_floor: bool,
}

/// In postcard's format, the first two variants are those of `Option<u64>`.
#[derive(Serialize, Deserialize)]
enum Encoded<L, U> {
    None,
    Some(u64),
    WithLocks(Option<u64>, L),
    Version4(Option<u64>, L, U),
    /// The flag is `uses_version_4`.
    AwaitsFloor(Option<u64>, L, U, bool),
}

impl Serialize for Tail {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let encoded = if self.awaits_floor {
            Encoded::AwaitsFloor(self.incarnation, &self.locks, &self.urls, self.uses_version_4)
        } else if self.uses_version_4 {
            Encoded::Version4(self.incarnation, &self.locks, &self.urls)
        } else if self.locks.is_unused() {
            self.incarnation.map_or(Encoded::None, Encoded::Some)
        } else {
            Encoded::WithLocks(self.incarnation, &self.locks)
        };
        encoded.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Tail {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(match Encoded::deserialize(deserializer)? {
            Encoded::None => Self::default(),
            Encoded::Some(incarnation) => Self { incarnation: Some(incarnation), ..Self::default() },
            Encoded::WithLocks(incarnation, locks) => Self { incarnation, locks, ..Self::default() },
            Encoded::Version4(incarnation, locks, urls) => {
                Self { incarnation, locks, uses_version_4: true, urls, awaits_floor: false }
            }
            Encoded::AwaitsFloor(incarnation, locks, urls, uses_version_4) => {
                Self { incarnation, locks, uses_version_4, urls, awaits_floor: true }
            }
        })
    }
}
