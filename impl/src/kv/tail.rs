//! The last field of the store's state, which has several encodings in stored snapshots.

use crate::locks::service::Locks;
use proofmark_core::NodeId;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;
use std::fmt;

/// The state of the cluster apart from its keys, leases and members. The store of a shard has only
/// `awaits_revision_floor`.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Tail {
    pub(super) incarnation: Option<u64>,
    pub(super) locks: Locks,
    /// The URLs at which current members serve HTTP.
    pub(super) urls: BTreeMap<NodeId, String>,
    /// Whether the store is restored, and no leader has set the floor of its sequencers yet.
    ///
    /// Invariant: while it is set, the lock service has no session.
    pub(super) awaits_floor: bool,
    /// Whether the store is restored, and no leader has set the floor of its revisions yet. A store that release
    /// `f92a1dbb` or an earlier one has restored gets no such floor, since its log must give the same revisions again.
    pub(super) awaits_revision_floor: bool,
    /// The lineage in the snapshot file from which the store is restored.
    pub(super) lineage: Option<u64>,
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
    /// The flag is `awaits_floor`. Programs that would not skip the revisions cannot read this, so they cannot diverge.
    AwaitsRevisionFloor(Option<u64>, L, U, bool),
    /// These are all fields, in their order.
    WithLineage(Option<u64>, L, U, bool, bool, u64),
}

/// Saved counterexamples compare states by this text, so it has the last two fields only while they are set.
impl fmt::Debug for Tail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { incarnation, locks, urls, awaits_floor, awaits_revision_floor, lineage } = self;
        let mut fields = f.debug_struct("Tail");
        fields.field("incarnation", incarnation).field("locks", locks).field("urls", urls);
        fields.field("awaits_floor", awaits_floor);
        if *awaits_revision_floor {
            fields.field("awaits_revision_floor", awaits_revision_floor);
        }
        if let Some(lineage) = lineage {
            fields.field("lineage", lineage);
        }
        fields.finish()
    }
}

impl Serialize for Tail {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let encoded = if let Some(lineage) = self.lineage {
            let Self { incarnation, locks, urls, awaits_floor, awaits_revision_floor, .. } = self;
            Encoded::WithLineage(*incarnation, locks, urls, *awaits_floor, *awaits_revision_floor, lineage)
        } else if self.awaits_revision_floor {
            Encoded::AwaitsRevisionFloor(self.incarnation, &self.locks, &self.urls, self.awaits_floor)
        } else if self.awaits_floor {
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
            Encoded::Whole(incarnation, locks, urls) => Self { incarnation, locks, urls, ..Self::default() },
            Encoded::AwaitsFloor(incarnation, locks, urls, _) => {
                Self { incarnation, locks, urls, awaits_floor: true, ..Self::default() }
            }
            Encoded::AwaitsRevisionFloor(incarnation, locks, urls, awaits_floor) => {
                Self { incarnation, locks, urls, awaits_floor, awaits_revision_floor: true, lineage: None }
            }
            Encoded::WithLineage(incarnation, locks, urls, awaits_floor, awaits_revision_floor, lineage) => {
                Self { incarnation, locks, urls, awaits_floor, awaits_revision_floor, lineage: Some(lineage) }
            }
        })
    }
}
