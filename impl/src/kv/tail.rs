//! The last field of the store's state, whose encoding differs between the versions.

use crate::locks::service::Locks;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Version 1 had only the incarnation here. Until a lock is used, the bytes stay the same. After that, a program of
/// version 1 fails to read them, instead of dropping the locks unnoticed.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Tail {
    pub(super) incarnation: Option<u64>,
    pub(super) locks: Locks,
}

/// In postcard's format, the first two variants are those of `Option<u64>`.
#[derive(Serialize, Deserialize)]
enum Encoded<L> {
    None,
    Some(u64),
    WithLocks(Option<u64>, L),
}

impl Serialize for Tail {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let encoded = if self.locks.is_unused() {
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
            Encoded::WithLocks(incarnation, locks) => Self { incarnation, locks },
        })
    }
}
