//! The keys of the store, and reads of them.
//!
//! The keys of a lease can be scattered over the whole tree, so removing millions of them takes seconds. Instead they
//! are *hidden* at once: reads skip them, and counts subtract them. [`Keyspace::purge`] then removes them in steps.

use super::contents::{Map, compare_by};
use super::size::{Page, Size};
use super::{CHECKED_ITEMS, Compare, CompareTarget, KeyRange, KeyValue, PutRequest};
use crate::replicated::Bytes;
use crate::tree::{self, Tree, Weight};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::ops::Range;
use std::sync::Arc;

/// The keys with their current values. Answers, leases and the history share them.
#[derive(Clone, Default)]
pub(super) struct Keyspace {
    /// All keys, including the hidden ones.
    all: Keys,
    /// Invariant: its keys are also in `all`.
    hidden: Hidden,
}

/// Some keys by their names.
pub(super) type Keys = Tree<Bytes, Arc<KeyValue>, Size>;

/// The hidden keys, by their lease and the revision that ended it.
///
/// Invariant: no set is empty.
#[derive(Clone, Default)]
struct Hidden(Tree<(u64, u64), Keys, Size>);

/// An iterator that skips the hidden keys.
struct Visible<'a> {
    keyspace: &'a Keyspace,
    entries: tree::Iter<'a, Bytes, Arc<KeyValue>, Size>,
}

/// The format in snapshots.
#[derive(Serialize, Deserialize)]
#[serde(rename = "Keyspace")]
struct Stored<K> {
    keys: K,
    bytes: u64,
}

/// Reads.
impl Keyspace {
    pub(super) fn size(&self) -> Size {
        self.all.weight() - self.hidden.0.weight()
    }

    pub(super) fn len(&self) -> usize {
        self.size().keys as usize
    }

    pub(super) fn get(&self, key: &[u8]) -> Option<&KeyValue> {
        self.all.get(key).map(Arc::as_ref).filter(|kv| !self.hidden.has(kv))
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Arc<KeyValue>> {
        self.slice(0..self.all.len())
    }

    pub(super) fn range(&self, range: &KeyRange) -> impl DoubleEndedIterator<Item = &Arc<KeyValue>> + use<'_> {
        self.slice(positions(&self.all, range))
    }

    pub(super) fn count(&self, range: &KeyRange) -> u64 {
        let positions = positions(&self.all, range);
        if self.hidden.0.is_empty() { positions.len() as u64 } else { self.weigh(range).keys }
    }

    /// Returns the size of the keys in a range.
    pub(super) fn weigh(&self, range: &KeyRange) -> Size {
        let positions_in = |keys| positions(keys, range);
        let all = positions_in(&self.all);
        if all.len() <= self.hidden.0.len() {
            return self.slice(all).fold(Size::default(), |sum, kv| sum + Size::of(kv));
        }
        self.hidden.0.iter().fold(self.all.weigh(all), |rest, (_, keys)| rest - keys.weigh(positions_in(keys)))
    }

    /// Returns the keys of a range that fit into a page, and whether there are more.
    pub(super) fn read(&self, range: &KeyRange, page: &mut Page) -> (Vec<Arc<KeyValue>>, bool) {
        let mut keys = self.range(range).peekable();
        let kvs = std::iter::from_fn(|| keys.next_if(|kv| page.take(Size::of(*kv)))).cloned().collect();
        (kvs, keys.peek().is_some())
    }

    pub(super) fn holds(&self, compare: &Compare) -> bool {
        let kv = self.get(&compare.key);
        let order = match (&compare.target, kv) {
            (CompareTarget::Value(_), None) => return false,
            (CompareTarget::Value(value), Some(kv)) => kv.value.cmp(value),
            (CompareTarget::Version(version), _) => kv.map_or(0, |kv| kv.version).cmp(version),
            (CompareTarget::Create(revision), _) => kv.map_or(0, |kv| kv.create_revision).cmp(revision),
            (CompareTarget::Mod(revision), _) => kv.map_or(0, |kv| kv.mod_revision).cmp(revision),
            (CompareTarget::Lease(lease), _) => kv.map_or(0, |kv| kv.lease).cmp(lease),
        };
        compare.result.accepts(order)
    }

    /// Returns the number of leases whose keys are hidden. A count takes that many searches.
    pub(super) fn hidden_leases(&self) -> usize {
        self.hidden.0.len()
    }

    /// Returns all keys, including the hidden ones.
    pub(super) fn with_hidden(&self) -> &Keys {
        &self.all
    }

    pub(super) fn check_invariants(&self) {
        for (_, keys) in self.hidden.0.iter().take(CHECKED_ITEMS) {
            let (key, _) = keys.at(0).expect("a set of hidden keys is not empty");
            assert!(self.all.get(key).is_some_and(|kv| self.hidden.has(kv)), "a hidden key is gone or visible");
        }
    }

    fn slice(&self, positions: Range<usize>) -> Visible<'_> {
        Visible { keyspace: self, entries: self.all.slice(positions) }
    }

    /// Returns the number of keys before a position that are not hidden.
    fn visible_before(&self, position: usize) -> usize {
        let Some((key, _)) = self.all.at(position) else { return self.len() };
        position - self.hidden.0.iter().map(|(_, keys)| keys.rank(key)).sum::<usize>()
    }
}

/// Changes.
impl Keyspace {
    /// Sets a key. Returns it, and the key as it was before.
    pub(super) fn put(&mut self, put: &PutRequest, revision: u64) -> (Arc<KeyValue>, Option<Arc<KeyValue>>) {
        let PutRequest { key, value, lease } = put.clone();
        let mut kv = KeyValue { key, value, create_revision: revision, mod_revision: revision, version: 1, lease };
        let mut new = None;
        let old = self.all.insert_with(put.key.clone(), |old| {
            if let Some(old) = old.filter(|old| !self.hidden.has(old)) {
                (kv.create_revision, kv.version) = (old.create_revision, old.version + 1);
            }
            new.insert(Arc::new(kv)).clone()
        });
        (new.expect("the key was set"), old.filter(|old| self.hidden.remove(old).is_none()))
    }

    /// Removes and returns the keys in a range.
    pub(super) fn remove_range(&mut self, range: &KeyRange) -> Self {
        let all = self.all.drain(positions(&self.all, range));
        let mut hidden = Hidden::default();
        if all.len() <= self.hidden.0.len() {
            for (key, kv) in all.iter() {
                if let Some(end) = self.hidden.remove(kv) {
                    hidden.change(end, |keys| keys.insert(key.clone(), kv.clone()));
                }
            }
        } else {
            for (&end, keys) in self.hidden.0.clone().iter() {
                let positions = positions(keys, range);
                if !positions.is_empty() {
                    hidden.0.insert(end, self.hidden.change(end, |keys| keys.drain(positions)));
                }
            }
        }
        Self { all, hidden }
    }

    /// Removes all keys of a lease that ends at this revision. If they are more than `at_once`, they are only hidden.
    pub(super) fn remove_leased(&mut self, lease: u64, keys: &Keys, revision: u64, at_once: usize) {
        if keys.len() > at_once {
            self.hidden.0.insert((lease, revision), keys.clone());
        } else {
            keys.iter().for_each(|(key, _)| drop(self.all.remove(key)));
        }
    }

    /// Removes hidden keys, and subtracts their number from the budget.
    pub(super) fn purge(&mut self, budget: &mut usize) {
        while *budget > 0
            && let Some((&end, _)) = self.hidden.0.at(0)
        {
            let purged = self.hidden.change(end, |keys| keys.drain(0..*budget));
            purged.iter().for_each(|(key, _)| drop(self.all.remove(key)));
            *budget -= purged.len();
        }
    }
}

impl Hidden {
    fn has(&self, kv: &KeyValue) -> bool {
        self.end_of(kv).is_some()
    }

    /// Returns the lease of a key and the revision that ended it, if the key is hidden. A client can use the identifier
    /// of a lease again, so this is the first end after the key was put.
    fn end_of(&self, kv: &KeyValue) -> Option<(u64, u64)> {
        if self.0.is_empty() || kv.lease == 0 {
            return None;
        }
        let (&end, _) = self.0.iter_from(&(kv.lease, kv.mod_revision)).next()?;
        (end.0 == kv.lease).then_some(end)
    }

    /// Forgets a key that has left the tree. Returns its set, if it was hidden.
    fn remove(&mut self, kv: &KeyValue) -> Option<(u64, u64)> {
        self.end_of(kv).inspect(|&end| drop(self.change(end, |keys| keys.remove(&kv.key))))
    }

    fn change<T>(&mut self, end: (u64, u64), change: impl FnOnce(&mut Keys) -> T) -> T {
        let mut keys = self.0.remove(&end).unwrap_or_default();
        let result = change(&mut keys);
        if !keys.is_empty() {
            self.0.insert(end, keys);
        }
        result
    }
}

impl Visible<'_> {
    /// Returns the number of keys that are checked one by one, before the rest of a hidden run is skipped by counting.
    fn patience(&self) -> usize {
        tuned!(SkippedKeys, PATIENCE * (1 + self.keyspace.hidden.0.len()))
    }

    /// Returns the number of hidden keys at one end. `position` gives the position at a distance from that end.
    fn hidden_run(&self, position: impl Fn(usize) -> usize) -> usize {
        let visible = |distance| self.keyspace.visible_before(position(distance));
        let (at_end, most) = (visible(0), self.entries.positions().len());
        let is_hidden = |run| run <= most && visible(run) == at_end;
        let (mut run, mut step) = (0, self.patience());
        while is_hidden(run + step) {
            (run, step) = (run + step, 2 * step);
        }
        while step > tuned!(SkippedKeys, PATIENCE) {
            step /= 2;
            run += if is_hidden(run + step) { step } else { 0 };
        }
        run
    }
}

impl<'a> Iterator for Visible<'a> {
    type Item = &'a Arc<KeyValue>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            for _ in 0..self.patience() {
                let (_, kv) = self.entries.next()?;
                if !self.keyspace.hidden.has(kv) {
                    return Some(kv);
                }
            }
            let Range { start, end } = self.entries.positions();
            self.entries = self.keyspace.all.slice(start + self.hidden_run(|distance| start + distance)..end);
        }
    }
}

impl DoubleEndedIterator for Visible<'_> {
    fn next_back(&mut self) -> Option<Self::Item> {
        loop {
            for _ in 0..self.patience() {
                let (_, kv) = self.entries.next_back()?;
                if !self.keyspace.hidden.has(kv) {
                    return Some(kv);
                }
            }
            let Range { start, end } = self.entries.positions();
            self.entries = self.keyspace.all.slice(start..end - self.hidden_run(|distance| end - distance));
        }
    }
}

impl From<Keys> for Keyspace {
    fn from(all: Keys) -> Self {
        Self { all, hidden: Hidden::default() }
    }
}

impl Weight<Keys> for Size {
    fn of(keys: &Keys) -> Self {
        keys.weight()
    }

    fn is_large(self) -> bool {
        self.is_slow_to_free()
    }
}

compare_by!(Keyspace, |keyspace| (keyspace.iter(), ()));

impl Serialize for Keyspace {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let keys = Map(self.len(), || self.iter().map(|kv| (&kv.key, kv)));
        Stored { keys, bytes: self.size().bytes() }.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Keyspace {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        /// The index shares the bytes of each name with its `KeyValue`.
        struct Shared(Keys);

        impl<'de> Deserialize<'de> for Shared {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                Keys::deserialize_with(deserializer, |_: Bytes, kv: Arc<KeyValue>| (kv.key.clone(), kv)).map(Self)
            }
        }

        Stored::<Shared>::deserialize(deserializer).map(|stored| stored.keys.0.into())
    }
}

/// Returns the positions of the keys in a range.
pub(super) fn positions(keys: &Keys, range: &KeyRange) -> Range<usize> {
    let start = keys.rank(&range.key);
    start..match &range.range_end[..] {
        [] => start + usize::from(keys.at(start).is_some_and(|(key, _)| *key == range.key)),
        [0] => keys.len(),
        end => keys.rank(end).max(start),
    }
}

/// The number of keys that can be checked in the time of a few counts. Unit tests need runs of few keys.
const PATIENCE: usize = if cfg!(test) { 2 } else { 32 };
