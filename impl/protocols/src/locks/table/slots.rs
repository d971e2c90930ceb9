//! The entries of one shard, by key.

use super::entry::{Crowd, Entry};
use super::queue::Position;
use super::waiter::Waiter;
use hashbrown::HashTable;
use hashbrown::hash_table::{self, OccupiedEntry};
use std::hash::{BuildHasher, Hash};
use std::sync::Arc;

/// A hash table with room for one slot inline.
///
/// Most shards have at most one locked key at a time. With a small key, that slot shares the cache line of the latch,
/// so a lock moves one line between cores instead of three.
///
/// The inline slot is tested whatever the hash, so a predicate must identify a slot within the whole shard.
#[repr(C)]
pub(super) struct Slots<K> {
    inline: Option<Slot<K>>,
    others: HashTable<Slot<K>>,
}

/// A key and its entry.
pub(super) struct Slot<K> {
    pub(super) key: K,
    pub(super) entry: Entry<Arc<Waiter>>,
}

/// A slot that was found, and can be removed without a second search.
pub(super) enum Place<'a, K> {
    Inline(&'a mut Option<Slot<K>>),
    Other(OccupiedEntry<'a, Slot<K>>),
}

impl<K: Hash + Eq> Slots<K> {
    pub(super) const fn new() -> Self {
        Self { inline: None, others: HashTable::new() }
    }

    pub(super) fn len(&self) -> usize {
        usize::from(self.inline.is_some()) + self.others.len()
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.inline.is_none() && self.others.is_empty()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Slot<K>> {
        self.inline.iter().chain(&self.others)
    }

    /// Returns the slots of all keys with this hash, and perhaps a few others.
    pub(super) fn candidates(&self, hash: u64) -> impl Iterator<Item = &Slot<K>> {
        self.inline.iter().chain(self.others.iter_hash(hash))
    }

    #[inline]
    pub(super) fn find_mut(&mut self, hash: u64, is_it: impl Fn(&Slot<K>) -> bool) -> Option<&mut Slot<K>> {
        self.inline.as_mut().filter(|slot| is_it(slot)).or_else(|| self.others.find_mut(hash, is_it))
    }

    #[expect(clippy::inline_always, reason = "this is the path of every uncontended release")]
    #[inline(always)]
    pub(super) fn find_place(&mut self, hash: u64, is_it: impl Fn(&Slot<K>) -> bool) -> Option<Place<'_, K>> {
        if self.inline.as_ref().is_some_and(&is_it) {
            return Some(Place::Inline(&mut self.inline));
        }
        self.others.find_entry(hash, is_it).ok().map(Place::Other)
    }

    /// Inserts an entry for a key that has none, with a single search. Returns the key if it has one.
    #[expect(clippy::inline_always, reason = "this is the path of every uncontended lock")]
    #[inline(always)]
    pub(super) fn try_insert(
        &mut self,
        hash: u64,
        key: K,
        hasher: &impl BuildHasher,
        entry: impl FnOnce() -> Entry<Arc<Waiter>>,
    ) -> Result<(), K> {
        let is_it = |slot: &Slot<K>| slot.key == key;
        match &self.inline {
            None if self.others.is_empty() || self.others.find(hash, is_it).is_none() => {
                self.inline = Some(Slot { key, entry: entry() });
            }
            Some(inline) if !is_it(inline) => {
                let place = self.others.entry(hash, is_it, |slot| hasher.hash_one(&slot.key));
                let hash_table::Entry::Vacant(place) = place else { return Err(key) };
                place.insert(Slot { key, entry: entry() });
            }
            _ => return Err(key),
        }
        Ok(())
    }

    /// Inserts the slot of a key that is known to have none.
    pub(super) fn insert(&mut self, hash: u64, slot: Slot<K>, hasher: &impl BuildHasher) {
        if self.inline.is_none() {
            self.inline = Some(slot);
        } else {
            self.others.insert_unique(hash, slot, |slot| hasher.hash_one(&slot.key));
        }
    }

    /// Frees memory when less than an eighth is used, which takes amortised constant time.
    #[inline]
    pub(super) fn shrink(&mut self, hasher: &impl BuildHasher) {
        if self.others.capacity() > LEAST_CAPACITY && self.others.len() < self.others.capacity() / 8 {
            self.shrink_now(hasher);
        }
    }

    #[cold]
    fn shrink_now(&mut self, hasher: &impl BuildHasher) {
        self.others.shrink_to(2 * self.others.len(), |slot| hasher.hash_one(&slot.key));
    }
}

impl<K> Slot<K> {
    pub(super) fn has_waiter(&self, waiter: &Arc<Waiter>) -> bool {
        self.entry.as_crowd().is_some_and(|crowd| crowd.position_of(waiter).is_some())
    }
}

impl Crowd<Arc<Waiter>> {
    pub(super) fn position_of(&self, waiter: &Arc<Waiter>) -> Option<Position> {
        let is_it = |&position: &Position| Arc::ptr_eq(&self.waiters.get(position).waiter, waiter);
        self.waiters.positions_of(waiter.owner).find(is_it)
    }
}

impl<K> Place<'_, K> {
    #[inline]
    pub(super) fn entry(&mut self) -> &mut Entry<Arc<Waiter>> {
        match self {
            Place::Inline(slot) => &mut slot.as_mut().expect("the slot was found").entry,
            Place::Other(place) => &mut place.get_mut().entry,
        }
    }

    #[inline]
    pub(super) fn remove(self) -> Slot<K> {
        match self {
            Place::Inline(slot) => slot.take().expect("the slot was found"),
            Place::Other(place) => place.remove().0,
        }
    }
}

/// Capacity up to which a shard keeps its memory.
const LEAST_CAPACITY: usize = 64;
