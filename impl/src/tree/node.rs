//! The nodes of a tree. All leaves have the same depth.

use super::{Key, Value, Weight};
use std::borrow::Borrow;
use std::ops::Range;
use std::sync::Arc;

/// A node, with the number and the weight of the entries below it.
#[derive(Clone)]
pub(super) struct Subtree<K, V, W> {
    node: Arc<Node<K, V, W>>,
    pub(super) len: usize,
    pub(super) weight: W,
}

#[derive(Clone)]
enum Node<K, V, W> {
    Leaf(Vec<(K, V)>),
    /// Each child has a separator, which is at most its first key, and greater than all keys of earlier children.
    Branch(Vec<(K, Subtree<K, V, W>)>),
}

/// The result of an insertion into a subtree.
struct Inserted<K, V, W> {
    old: Option<V>,
    /// The weight of the new value.
    weight: W,
    /// The new right neighbour, if the node was split.
    right: Option<Subtree<K, V, W>>,
}

/// Reads.
impl<K: Key, V: Value, W: Weight<V>> Subtree<K, V, W> {
    pub(super) fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        match &*self.node {
            Node::Leaf(entries) => search(entries, key).ok().map(|at| &entries[at].1),
            Node::Branch(children) => children[child_for(children, key)].1.get(key),
        }
    }

    pub(super) fn rank<Q: Ord + ?Sized>(&self, key: &Q) -> usize
    where
        K: Borrow<Q>,
    {
        match &*self.node {
            Node::Leaf(entries) => search(entries, key).unwrap_or_else(|at| at),
            Node::Branch(children) => {
                let at = child_for(children, key);
                children[..at].iter().map(|(_, child)| child.len).sum::<usize>() + children[at].1.rank(key)
            }
        }
    }

    /// Returns the leaf that has a position, and the index in it.
    pub(super) fn leaf_at(&self, position: usize) -> (&[(K, V)], usize) {
        match &*self.node {
            Node::Leaf(entries) => (entries, position),
            Node::Branch(children) => {
                let (at, position) = child_at(children, position);
                children[at].1.leaf_at(position)
            }
        }
    }

    pub(super) fn weigh(&self, Range { start, end }: Range<usize>) -> W {
        let end = end.min(self.len);
        if start >= end {
            return W::default();
        } else if end - start == self.len {
            return self.weight;
        }
        match &*self.node {
            Node::Leaf(entries) => entries[start..end].iter().fold(W::default(), |sum, (_, value)| sum + W::of(value)),
            Node::Branch(children) => {
                let (mut sum, mut before) = (W::default(), 0);
                for (_, child) in children {
                    sum = sum + child.weigh(start.saturating_sub(before)..end.saturating_sub(before));
                    before += child.len;
                }
                sum
            }
        }
    }

    /// `total` is the weight of the entries before this subtree.
    pub(super) fn position_by_weight(&self, mut total: W, is_reached: impl Fn(W) -> bool) -> usize {
        match &*self.node {
            Node::Leaf(entries) => {
                let reaches = |(_, value): &(K, V)| {
                    total = total + W::of(value);
                    is_reached(total)
                };
                entries.iter().position(reaches).unwrap_or(self.len)
            }
            Node::Branch(children) => {
                let mut before = 0;
                for (_, child) in children {
                    if is_reached(total + child.weight) {
                        return before + child.position_by_weight(total, is_reached);
                    }
                    (total, before) = (total + child.weight, before + child.len);
                }
                before
            }
        }
    }

    /// Returns the separator for this subtree, which must not be empty.
    fn separator(&self) -> K {
        match &*self.node {
            Node::Leaf(entries) => entries[0].0.clone(),
            Node::Branch(children) => children[0].0.clone(),
        }
    }

    /// Returns the number of the node's entries or children.
    fn width(&self) -> usize {
        match &*self.node {
            Node::Leaf(entries) => entries.len(),
            Node::Branch(children) => children.len(),
        }
    }
}

/// Changes.
impl<K: Key, V: Value, W: Weight<V>> Subtree<K, V, W> {
    pub(super) fn empty() -> Self {
        Self::new(Node::Leaf(Vec::new()))
    }

    fn new(node: Node<K, V, W>) -> Self {
        let add = |(len, weight), (more, heavier)| (len + more, weight + heavier);
        let (len, weight) = match &node {
            Node::Leaf(entries) => entries.iter().map(|(_, value)| (1, W::of(value))).fold((0, W::default()), add),
            Node::Branch(children) => {
                children.iter().map(|(_, child)| (child.len, child.weight)).fold((0, W::default()), add)
            }
        };
        Self { node: Arc::new(node), len, weight }
    }

    /// The caller must not change the weight of the value.
    pub(super) fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        match Arc::make_mut(&mut self.node) {
            Node::Leaf(entries) => search(entries, key).ok().map(|at| &mut entries[at].1),
            Node::Branch(children) => {
                let at = child_for(children, key);
                children[at].1.get_mut(key)
            }
        }
    }

    pub(super) fn insert_at_root(&mut self, key: K, value: impl FnOnce(Option<&V>) -> V) -> Option<V> {
        let Inserted { old, right, .. } = self.insert(key, value);
        if let Some(right) = right {
            *self = Self::new(Node::Branch(vec![(self.separator(), self.clone()), (right.separator(), right)]));
        }
        old
    }

    fn insert(&mut self, key: K, value: impl FnOnce(Option<&V>) -> V) -> Inserted<K, V, W> {
        let (old, weight, right) = match Arc::make_mut(&mut self.node) {
            Node::Leaf(entries) => {
                let found = search(entries, &key);
                let value = value(found.ok().map(|at| &entries[at].1));
                let weight = W::of(&value);
                match found {
                    Ok(at) => (Some(std::mem::replace(&mut entries[at], (key, value)).1), weight, None),
                    Err(at) => (None, weight, insert_and_split(entries, at, (key, value)).map(Node::Leaf)),
                }
            }
            Node::Branch(children) => {
                let at = child_for(children, &key);
                if at == 0 && key < children[0].0 {
                    children[0].0 = key.clone();
                }
                let Inserted { old, weight, right } = children[at].1.insert(key, value);
                let right = right.and_then(|right| insert_and_split(children, at + 1, (right.separator(), right)));
                (old, weight, right.map(Node::Branch))
            }
        };
        (self.len, self.weight) = (self.len + 1, self.weight + weight);
        let old = old.inspect(|old| self.subtract(1, W::of(old)));
        let right = right.map(Self::new).inspect(|right| self.subtract(right.len, right.weight));
        Inserted { old, weight, right }
    }

    pub(super) fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        let old = match Arc::make_mut(&mut self.node) {
            Node::Leaf(entries) => entries.remove(search(entries, key).ok()?).1,
            Node::Branch(children) => {
                let at = child_for(children, key);
                let old = children[at].1.remove(key)?;
                Self::tidy(children, at);
                old
            }
        };
        self.subtract(1, W::of(&old));
        Some(old)
    }

    /// Removes and returns the entries at some positions, which exist and are at least one. Only the nodes at the two
    /// ends are visited. The result can be lower than this subtree, unless it must keep the height.
    pub(super) fn drain(&mut self, positions: Range<usize>, keeps_height: bool) -> Self {
        if positions.len() == self.len {
            return std::mem::replace(self, Self::empty());
        }
        let removed = match Arc::make_mut(&mut self.node) {
            Node::Leaf(entries) => Self::new(Node::Leaf(entries.drain(positions).collect())),
            Node::Branch(children) => {
                let (first, start) = child_at(children, positions.start);
                let (last, end) = child_at(children, positions.end - 1);
                let with_separator = |part: Self| (part.separator(), part);
                if first == last {
                    let part = children[first].1.drain(start..end + 1, keeps_height);
                    Self::tidy(children, first);
                    if keeps_height { Self::new(Node::Branch(vec![with_separator(part)])) } else { part }
                } else {
                    let len = children[first].1.len;
                    let left = with_separator(children[first].1.drain(start..len, true));
                    let right = with_separator(children[last].1.drain(0..end + 1, true));
                    let parts = [left].into_iter().chain(children.drain(first + 1..last)).chain([right]).collect();
                    Self::tidy(children, first + 1);
                    Self::tidy(children, first);
                    Self::new(Node::Branch(parts))
                }
            }
        };
        self.subtract(removed.len, removed.weight);
        removed
    }

    /// Removes a child that has become empty, or merges it with a neighbour if both are small.
    fn tidy(children: &mut Vec<(K, Self)>, at: usize) {
        if children[at].1.len == 0 {
            children.remove(at);
            return;
        }
        let width = children[at].1.width();
        let fits = |(_, other): &(K, Self)| other.len > 0 && width + other.width() <= roomy_width();
        let neighbours = [at.wrapping_sub(1), at + 1];
        let Some(other) = neighbours.into_iter().find(|&other| children.get(other).is_some_and(fits)) else { return };
        let (_, right) = children.remove(at.max(other));
        let left = &mut children[at.min(other)].1;
        (left.len, left.weight) = (left.len + right.len, left.weight + right.weight);
        match (Arc::make_mut(&mut left.node), Arc::unwrap_or_clone(right.node)) {
            (Node::Leaf(entries), Node::Leaf(more)) => entries.extend(more),
            (Node::Branch(children), Node::Branch(more)) => children.extend(more),
            _ => unreachable!("neighbours have the same height"),
        }
    }

    fn subtract(&mut self, len: usize, weight: W) {
        (self.len, self.weight) = (self.len - len, self.weight - weight);
    }

    /// Returns the subtree without the levels at its top that have one child, unless it is empty.
    pub(super) fn into_root(self) -> Option<Self> {
        match &*self.node {
            Node::Branch(children) if children.len() == 1 => children[0].1.clone().into_root(),
            _ => (self.len > 0).then_some(self),
        }
    }

    /// Returns the node if no other tree has it.
    pub(super) fn into_unshared(self) -> Option<impl Send + 'static> {
        Arc::into_inner(self.node)
    }
}

fn search<K: Borrow<Q>, T, Q: Ord + ?Sized>(items: &[(K, T)], key: &Q) -> Result<usize, usize> {
    let at = count_while(items, |other| other.borrow() < key);
    if items.get(at).is_some_and(|(other, _)| other.borrow() == key) { Ok(at) } else { Err(at) }
}

/// Returns the index of the child that has a key, or would get it.
fn child_for<K: Borrow<Q>, T, Q: Ord + ?Sized>(children: &[(K, T)], key: &Q) -> usize {
    count_while(&children[1..], |separator| separator.borrow() <= key)
}

/// Returns the number of first items whose keys satisfy a condition. It scans in long steps and then in short ones, so
/// the processor can load the bytes of several keys at once. A binary search would wait for each of them.
fn count_while<K, T>(items: &[(K, T)], holds: impl Fn(&K) -> bool) -> usize {
    let mut count = 0;
    while items.get(count + STRIDE - 1).is_some_and(|(key, _)| holds(key)) {
        count += STRIDE;
    }
    count + items[count..].iter().take(STRIDE - 1).take_while(|(key, _)| holds(key)).count()
}

/// Returns the index of the child that has a position, and the position in that child.
fn child_at<K, V, W>(children: &[(K, Subtree<K, V, W>)], mut position: usize) -> (usize, usize) {
    let mut at = 0;
    while let Some(rest) = position.checked_sub(children[at].1.len) {
        (at, position) = (at + 1, rest);
    }
    (at, position)
}

/// Inserts an item. If the node is then full, removes and returns the items of a new right neighbour.
fn insert_and_split<T>(items: &mut Vec<T>, at: usize, item: T) -> Option<Vec<T>> {
    let width = tuned!(TreeWidth, WIDTH);
    // Most leases have one key, and doubling would exceed the width.
    if items.len() == items.capacity() {
        items.reserve_exact(if items.len() < width / 8 { 1 } else { width - items.len() });
    }
    items.insert(at, item);
    // Keys often come in ascending order, and would leave all nodes half empty.
    let kept = if at == width - 1 { roomy_width() } else { width / 2 };
    (items.len() == width).then(|| items.split_off(kept))
}

/// Returns the greatest width after a merge or a split. It leaves room, so that the next insertion does not split the
/// node again.
#[inline]
fn roomy_width() -> usize {
    let width = tuned!(TreeWidth, WIDTH);
    width - width.div_ceil(4)
}

/// The number of entries or children at which a node is split. Unit tests need deep trees with few entries.
const WIDTH: usize = if cfg!(test) { 8 } else { 32 };
/// The length of a long step in a search.
const STRIDE: usize = WIDTH.isqrt();

#[cfg(test)]
impl<K: Key, V: Value, W: Weight<V> + PartialEq> Subtree<K, V, W> {
    /// Checks the invariants. Returns the height, the number of leaves, and the last key.
    pub(super) fn check(&self) -> (usize, usize, &K) {
        let counted = Self::new(Node::clone(&self.node));
        assert!((1..WIDTH).contains(&self.width()) && (counted.len, counted.weight) == (self.len, self.weight));
        match &*self.node {
            Node::Leaf(entries) => {
                assert!(entries.is_sorted_by(|(one, _), (next, _)| one < next));
                (1, 1, &entries[entries.len() - 1].0)
            }
            Node::Branch(children) => {
                let below: Vec<_> = children.iter().map(|(_, child)| child.check()).collect();
                assert!(children.iter().all(|(separator, child)| *separator <= child.separator()));
                assert!(below.iter().zip(&children[1..]).all(|((_, _, last), (separator, _))| *last < separator));
                assert!(below.iter().all(|(height, ..)| *height == below[0].0));
                (below[0].0 + 1, below.iter().map(|(_, leaves, _)| leaves).sum(), below[below.len() - 1].2)
            }
        }
    }
}
