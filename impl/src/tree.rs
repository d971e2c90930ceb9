//! A persistent ordered map for state machines: a B+ tree whose nodes are shared between its clones.
//!
//! A clone takes constant time, so a snapshot can be encoded from one while the original changes. A change copies only
//! the shared nodes on its path. Each subtree knows its number of entries and their total [`Weight`], so counting,
//! weighing and removing a range take logarithmic time. The persistent maps of `imbl`, `rpds` and `immutable-chunkmap`
//! keep no such sums, which is why this one exists.
//!
//! A removal merges small neighbours, but never moves entries between them. So nodes have no least size, and the height
//! is logarithmic in the number of insertions (Sen and Tarjan, *Deletion Without Rebalancing in Multiway Search Trees*).

mod node;
#[cfg(test)]
mod tests;

use crate::replicated::discard;
use node::Subtree;
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::borrow::Borrow;
use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;
use std::ops::{Add, Range, Sub};

/// An ordered map. It is compared, hashed, printed and serialised like a `BTreeMap`, whatever the shape of its nodes.
///
/// The *position* of an entry is the number of entries before it. A large tree is discarded when it is dropped, so
/// that the driver frees it on another thread.
#[derive(Clone)]
pub(crate) struct Tree<K: Key, V: Value, W: Weight<V> = Unweighted> {
    /// No subtree is empty.
    root: Option<Subtree<K, V, W>>,
}

/// An iterator over some entries of a tree, in ascending order. It skips entries in logarithmic time.
pub(crate) struct Iter<'a, K, V, W> {
    root: Option<&'a Subtree<K, V, W>>,
    positions: Range<usize>,
    /// The rest of the leaf at each end, if it was looked up. It can extend beyond the positions.
    front: &'a [(K, V)],
    back: &'a [(K, V)],
}

/// A key of a tree.
pub(crate) trait Key: Ord + Value {}

/// A value of a tree. Copying a node clones its values.
pub(crate) trait Value: Clone + Send + Sync + 'static {}

/// A measure of values, which a tree sums.
pub(crate) trait Weight<V>: Value + Copy + Default + Add<Output = Self> + Sub<Output = Self> {
    fn of(value: &V) -> Self;

    /// Returns whether values of this weight take long to free, even if they are few.
    fn is_large(self) -> bool;
}

/// The weight in a tree that only counts its entries.
#[derive(Clone, Copy, Default)]
pub(crate) struct Unweighted;

impl<K: Key, V: Value, W: Weight<V>> Tree<K, V, W> {
    pub(crate) fn len(&self) -> usize {
        self.root.as_ref().map_or(0, |root| root.len)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.root.is_none()
    }

    pub(crate) fn weight(&self) -> W {
        self.root.as_ref().map_or_else(W::default, |root| root.weight)
    }

    pub(crate) fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.root.as_ref()?.get(key)
    }

    /// Returns the position that a key has or would have.
    pub(crate) fn rank<Q: Ord + ?Sized>(&self, key: &Q) -> usize
    where
        K: Borrow<Q>,
    {
        self.root.as_ref().map_or(0, |root| root.rank(key))
    }

    /// Returns the entry at a position.
    pub(crate) fn at(&self, position: usize) -> Option<(&K, &V)> {
        self.slice(position..position + 1).next()
    }

    /// Returns the weight of the entries at some positions.
    pub(crate) fn weigh(&self, positions: Range<usize>) -> W {
        self.root.as_ref().map_or_else(W::default, |root| root.weigh(positions))
    }

    /// Returns the position of the first entry at which the running total of the weights satisfies a condition, or the
    /// length. The condition must hold for all later totals too.
    pub(crate) fn position_by_weight(&self, is_reached: impl Fn(W) -> bool) -> usize {
        self.root.as_ref().map_or(0, |root| root.position_by_weight(W::default(), is_reached))
    }

    pub(crate) fn iter(&self) -> Iter<'_, K, V, W> {
        self.slice(0..usize::MAX)
    }

    /// Returns the entries from a key on.
    pub(crate) fn iter_from(&self, key: &K) -> Iter<'_, K, V, W> {
        self.slice(self.rank(key)..usize::MAX)
    }

    /// Returns the entries at some positions. Positions beyond the end are ignored.
    pub(crate) fn slice(&self, positions: Range<usize>) -> Iter<'_, K, V, W> {
        let end = positions.end.min(self.len());
        Iter { root: self.root.as_ref(), positions: positions.start.min(end)..end, front: &[], back: &[] }
    }

    /// Sets the value of a key, and returns the old one.
    pub(crate) fn insert(&mut self, key: K, value: V) -> Option<V> {
        self.insert_with(key, |_| value)
    }

    /// Sets the value of a key to a function of the old one, and returns the old one.
    pub(crate) fn insert_with(&mut self, key: K, value: impl FnOnce(Option<&V>) -> V) -> Option<V> {
        self.root.get_or_insert_with(Subtree::empty).insert_at_root(key, value)
    }

    pub(crate) fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        let old = self.root.as_mut()?.remove(key);
        self.root = self.root.take().and_then(Subtree::into_root);
        old
    }

    /// Removes and returns the entries at some positions. Positions beyond the end are ignored.
    pub(crate) fn drain(&mut self, positions: Range<usize>) -> Self {
        let positions = positions.start..positions.end.min(self.len());
        if positions == (0..self.len()) {
            return std::mem::take(self);
        }
        let Some(root) = self.root.as_mut().filter(|_| !positions.is_empty()) else { return Self::default() };
        let removed = root.drain(positions, false);
        self.root = self.root.take().and_then(Subtree::into_root);
        Self { root: removed.into_root() }
    }
}

impl<K: Key, V: Value> Tree<K, V> {
    pub(crate) fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        self.root.as_mut()?.get_mut(key)
    }
}

impl<K: Key, V: Value, W: Weight<V>> Drop for Tree<K, V, W> {
    fn drop(&mut self) {
        let root = self.root.take_if(|root| root.len >= LARGE || root.weight.is_large());
        if let Some(node) = root.and_then(Subtree::into_unshared) {
            discard(node);
        }
    }
}

impl<'a, K: Key, V: Value, W: Weight<V>> Iterator for Iter<'a, K, V, W> {
    type Item = (&'a K, &'a V);

    fn next(&mut self) -> Option<Self::Item> {
        let position = self.positions.next()?;
        if self.front.is_empty() {
            let (leaf, at) = self.root?.leaf_at(position);
            self.front = &leaf[at..];
        }
        self.front.split_off_first().map(|(key, value)| (key, value))
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.positions.size_hint()
    }

    fn nth(&mut self, skipped: usize) -> Option<Self::Item> {
        self.positions.start += skipped.min(self.positions.len());
        self.front = &[];
        self.next()
    }
}

impl<K: Key, V: Value, W: Weight<V>> DoubleEndedIterator for Iter<'_, K, V, W> {
    fn next_back(&mut self) -> Option<Self::Item> {
        let position = self.positions.next_back()?;
        if self.back.is_empty() {
            let (leaf, at) = self.root?.leaf_at(position);
            self.back = &leaf[..=at];
        }
        self.back.split_off_last().map(|(key, value)| (key, value))
    }

    fn nth_back(&mut self, skipped: usize) -> Option<Self::Item> {
        self.positions.end -= skipped.min(self.positions.len());
        self.back = &[];
        self.next_back()
    }
}

impl<K, V, W> Iter<'_, K, V, W> {
    /// Returns the positions of the entries that are left.
    pub(crate) fn positions(&self) -> Range<usize> {
        self.positions.clone()
    }
}

impl<K: Key, V: Value, W: Weight<V>> Default for Tree<K, V, W> {
    fn default() -> Self {
        Self { root: None }
    }
}

impl<K: Key, V: Value, W: Weight<V>> FromIterator<(K, V)> for Tree<K, V, W> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut tree = Self::default();
        for (key, value) in entries {
            tree.insert(key, value);
        }
        tree
    }
}

impl<K: Key + Borrow<Q>, V: Value, W: Weight<V>, Q: Ord + ?Sized> std::ops::Index<&Q> for Tree<K, V, W> {
    type Output = V;

    fn index(&self, key: &Q) -> &V {
        self.get(key).expect("the tree has the key")
    }
}

impl<K: Key, V: Value + PartialEq, W: Weight<V>> PartialEq for Tree<K, V, W> {
    fn eq(&self, other: &Self) -> bool {
        self.len() == other.len() && self.iter().eq(other.iter())
    }
}

impl<K: Key, V: Value + Eq, W: Weight<V>> Eq for Tree<K, V, W> {}

impl<K: Key, V: Value + PartialOrd, W: Weight<V>> PartialOrd for Tree<K, V, W> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        self.iter().partial_cmp(other.iter())
    }
}

impl<K: Key, V: Value + Ord, W: Weight<V>> Ord for Tree<K, V, W> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.iter().cmp(other.iter())
    }
}

impl<K: Key + Hash, V: Value + Hash, W: Weight<V>> Hash for Tree<K, V, W> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.len().hash(state);
        self.iter().for_each(|entry| entry.hash(state));
    }
}

impl<K: Key + fmt::Debug, V: Value + fmt::Debug, W: Weight<V>> fmt::Debug for Tree<K, V, W> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<K: Key + Serialize, V: Value + Serialize, W: Weight<V>> Serialize for Tree<K, V, W> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.iter())
    }
}

impl<'de, K: Key + Deserialize<'de>, V: Value + Deserialize<'de>, W: Weight<V>> Deserialize<'de> for Tree<K, V, W> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::deserialize_with(deserializer, |key, value| (key, value))
    }
}

impl<K: Key, V: Value, W: Weight<V>> Tree<K, V, W> {
    /// Reads a map, and converts each of its entries.
    pub(crate) fn deserialize_with<'de, D: Deserializer<'de>, A: Deserialize<'de>, B: Deserialize<'de>>(
        deserializer: D,
        convert: fn(A, B) -> (K, V),
    ) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Entries { convert, tree: PhantomData })
    }
}

struct Entries<A, B, E, T> {
    convert: fn(A, B) -> E,
    tree: PhantomData<T>,
}

impl<'de, A: Deserialize<'de>, B: Deserialize<'de>, E, T: FromIterator<E>> Visitor<'de> for Entries<A, B, E, T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a map")
    }

    fn visit_map<M: MapAccess<'de>>(self, mut map: M) -> Result<T, M::Error> {
        let entries = std::iter::from_fn(|| map.next_entry().transpose());
        entries.map(|entry| entry.map(|(key, value)| (self.convert)(key, value))).collect()
    }
}

impl<T: Ord + Value> Key for T {}

impl<T: Clone + Send + Sync + 'static> Value for T {}

impl<V> Weight<V> for Unweighted {
    fn of(_: &V) -> Self {
        Self
    }

    fn is_large(self) -> bool {
        false
    }
}

impl Add for Unweighted {
    type Output = Self;

    fn add(self, _: Self) -> Self {
        Self
    }
}

impl Sub for Unweighted {
    type Output = Self;

    fn sub(self, _: Self) -> Self {
        Self
    }
}

/// The number of entries from which a tree is discarded.
const LARGE: usize = 8_192;
