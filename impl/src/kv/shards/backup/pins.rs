//! The clones of shards that a node keeps while a backup is downloaded, or a range is scanned.
//!
//! A leader cannot tell a backup from a scan. Instead, each node limits both kinds for its own clients, and has room
//! for the clones of all that the members can run. So neither kind can crowd the other out.

use super::super::{AttemptId, ShardId};
use super::MAX_PINNING;
use super::scans::MAX_SCANS;
use crate::kv::Store;
use crate::kv::backup::DOWNLOADS;
use crate::replicated::discard;
use crate::replicated::members::MAX_MEMBERS;
use proofmark_core::Time;
use std::collections::BTreeMap;
use std::time::Duration;

/// The clones, by the attempt of the transaction that has pinned them.
///
/// Invariant: there are at most `MAX_ATTEMPTS` attempts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Pins(BTreeMap<AttemptId, Pinned>);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Pinned {
    stores: BTreeMap<ShardId, Store>,
    /// Whether a download has asked for them. An attempt that is aborted leaves clones that nobody asks for.
    is_wanted: bool,
    used: Time,
}

impl Pins {
    /// Keeps a clone, unless the attempt already has one of this shard. A later clone may have been made after the
    /// attempt released its locks.
    pub(super) fn insert(&mut self, now: Time, attempt: AttemptId, shard: ShardId, store: Store, members: usize) {
        let pinned = self.0.entry(attempt).or_default();
        pinned.stores.entry(shard).or_insert(store);
        pinned.used = now;
        if self.0.len() > tuned!(Pins, MAX_ATTEMPTS.min(members * ATTEMPTS_PER_MEMBER))
            && let Some((&least, _)) = self.0.iter().min_by_key(|(_, pinned)| (pinned.is_wanted, pinned.used))
        {
            self.remove(least);
        }
    }

    /// Returns the clones of an attempt, and keeps them for longer.
    pub(super) fn keep(&mut self, now: Time, attempt: AttemptId) -> Option<&BTreeMap<ShardId, Store>> {
        let pinned = self.0.get_mut(&attempt)?;
        pinned.is_wanted = true;
        pinned.used = now;
        Some(&pinned.stores)
    }

    pub(super) fn remove(&mut self, attempt: AttemptId) {
        discard(self.0.remove(&attempt));
    }

    pub(super) fn check_invariants(&self) {
        assert!(self.0.len() <= MAX_ATTEMPTS, "too many backups have clones");
    }

    pub(super) fn expire(&mut self, now: Time) {
        self.0.extract_if(.., |_, pinned| now - pinned.used >= tuned!(PinIdle, IDLE)).for_each(discard);
    }
}

/// The number of attempts whose clones a node keeps for each member. Each can hold as much memory as has changed since.
///
/// The factor leaves room for aborted attempts, which would otherwise displace one that still waits for the locks of
/// other shards.
pub(super) const ATTEMPTS_PER_MEMBER: usize = 2 * (MAX_SCANS + DOWNLOADS + MAX_PINNING);
/// The number of attempts whose clones a node of the largest cluster keeps.
const MAX_ATTEMPTS: usize = MAX_MEMBERS * ATTEMPTS_PER_MEMBER;
/// The time after which unused clones are dropped. It exceeds the time for which a transaction waits for the locks
/// of other shards.
pub(super) const IDLE: Duration = Duration::from_secs(15);
