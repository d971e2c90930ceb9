//! The keys through which others may wait for an owner.

use super::entry::Crowd;
use super::holdings::Change;
use super::owner::OwnerId;
use crate::sync::LeafMutex;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

/// The holders of all contested keys, so that a search can follow waits backwards.
///
/// A key is contested from the moment at which a deadlock search looks at its queue until its entry is removed. Locks
/// of other keys cost nothing here. Every method is called under a latch.
#[derive(Default)]
pub(super) struct Contested {
    /// Number of contested keys with this hash that the owner holds. Invariant: none is 0.
    held: LeafMutex<BTreeMap<(OwnerId, u64), usize>>,
}

impl Contested {
    /// Makes a key contested.
    pub(super) fn add<W>(&self, hash: u64, crowd: &mut Crowd<W>) {
        crowd.holdings.record_changes();
        self.update(hash, crowd);
    }

    /// Notes who has joined or left the holders of a key, if it is contested.
    #[inline]
    pub(super) fn update<W>(&self, hash: u64, crowd: &mut Crowd<W>) {
        let changes = crowd.holdings.take_changes();
        if !changes.is_empty() {
            self.apply(hash, changes);
        }
    }

    /// Appends up to `limit` hashes of contested keys that an owner holds, each with that owner.
    pub(super) fn append_keys_of(&self, owner: OwnerId, limit: usize, keys: &mut Vec<(OwnerId, u64)>) {
        let held = self.held.lock();
        keys.extend(held.range((owner, 0)..=(owner, u64::MAX)).map(|(&key, _)| key).take(limit));
    }

    fn apply(&self, hash: u64, changes: Vec<Change>) {
        let mut held = self.held.lock();
        for change in changes {
            match change {
                // Anonymous callers wait for nothing while they hold a key, and their names are unique only in a shard.
                Change::Joined(owner) | Change::Left(owner) if owner.is_anonymous() => {}
                Change::Joined(owner) => *held.entry((owner, hash)).or_default() += 1,
                Change::Left(owner) => match held.entry((owner, hash)) {
                    Entry::Occupied(keys) if *keys.get() == 1 => drop(keys.remove()),
                    Entry::Occupied(mut keys) => *keys.get_mut() -= 1,
                    Entry::Vacant(_) => unreachable!("a holder leaves only after it has joined"),
                },
            }
        }
    }
}
