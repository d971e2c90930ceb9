//! The model of a map, with its keys, batches and ranges.

use crate::ready::values::{Sizes, Value};
use stateright::Model;
use std::collections::BTreeMap;
use std::fmt::{self, Debug, Formatter};
use std::hash::{Hash, Hasher};
use std::ops::Bound;

/// The model of a [`Map`](crate::ready::Map), which creates it. Its states and actions are not public.
pub struct MapModel {
    /// The actions, which are enabled in every state.
    actions: Vec<Action>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Contents(pub(super) BTreeMap<Key, Value>);

impl Debug for Contents {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Action {
    Put(Key, Value),
    Remove(Key),
    Batch(Vec<Change>),
    Range(Interval),
    Flush,
    Compact,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Change {
    Put(Key, Value),
    Remove(Key),
}

/// The kinds of action that the code has, besides `Put`.
#[derive(Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "the operations are independent")]
pub(super) struct Offer {
    pub(super) removals: bool,
    pub(super) batches: bool,
    pub(super) ranges: bool,
    pub(super) flushes: bool,
    pub(super) compactions: bool,
}

impl MapModel {
    pub(super) fn new(keys: &[Key], values: &[Value], offer: Offer) -> Self {
        let mut actions = Vec::new();
        for &value in values {
            actions.extend(keys.iter().map(|&key| Action::Put(key, value)));
        }
        if offer.removals {
            actions.extend(keys.iter().copied().map(Action::Remove));
        }

        let mut further = Vec::new();
        if offer.batches {
            further.extend(batches(keys, values).into_iter().map(Action::Batch));
        }
        if offer.ranges {
            further.extend(intervals(keys).into_iter().map(Action::Range));
        }
        if offer.flushes {
            further.push(Action::Flush);
        }
        if offer.compactions {
            further.push(Action::Compact);
        }
        // With narrow limits of sizes, some are equal.
        for action in further {
            if !actions.contains(&action) {
                actions.push(action);
            }
        }
        Self { actions }
    }
}

impl Model for MapModel {
    type State = Contents;
    type Action = Action;

    fn init_states(&self) -> Vec<Contents> {
        vec![Contents(BTreeMap::new())]
    }

    fn actions(&self, _: &Contents, actions: &mut Vec<Action>) {
        actions.extend_from_slice(&self.actions);
    }

    fn next_state(&self, contents: &Contents, action: Action) -> Option<Contents> {
        let mut next = contents.clone();
        let mut apply = |change| match change {
            Change::Put(key, value) => _ = next.0.insert(key, value),
            Change::Remove(key) => _ = next.0.remove(&key),
        };
        match action {
            Action::Put(key, value) => apply(Change::Put(key, value)),
            Action::Remove(key) => apply(Change::Remove(key)),
            Action::Batch(changes) => changes.into_iter().for_each(apply),
            Action::Range(_) | Action::Flush | Action::Compact => {}
        }
        Some(next)
    }
}

/// Returns batches of two to four changes, of which every fourth changes only one key. The next three are empty, fill
/// the map, and empty it. The last ones give a shared value to two keys.
fn batches(keys: &[Key], values: &[Value]) -> Vec<Vec<Change>> {
    let (shared, values): (Vec<Value>, Vec<Value>) = values.iter().partition(|value| value.is_shared());
    let mut batches = Vec::new();
    for number in 0..BATCHES {
        let change = |position: usize| {
            let key = keys[(3 * number + position * (number % 4)) % keys.len()];
            let value = values[(5 * number + 7 * position) % values.len()];
            if (number + position) % 5 == 4 { Change::Remove(key) } else { Change::Put(key, value) }
        };
        batches.push((0..2 + number % 3).map(change).collect());
    }

    batches.push(Vec::new());
    batches.push(keys.iter().zip(values.iter().cycle()).map(|(&key, &value)| Change::Put(key, value)).collect());
    batches.push(keys.iter().copied().map(Change::Remove).collect());
    for value in shared {
        batches.push(vec![Change::Put(keys[0], value), Change::Put(keys[keys.len() / 2], value)]);
    }
    batches
}

/// Returns two intervals from each key to a later one, which together have each kind of bound at each end.
fn intervals(keys: &[Key]) -> Vec<Interval> {
    let bound = |kind: usize, key| [Bound::Included(key), Bound::Excluded(key), Bound::Unbounded][kind % 3];
    let interval = |number: usize| {
        let start = number / 2;
        let end = (start + 1 + number % 4).min(keys.len() - 1);
        Interval { start: bound(number, keys[start]), end: bound(number / 3, keys[end]) }
    };
    (0..2 * (keys.len() - 1)).map(interval).collect()
}

/// A key. The keys of one test have the order of their bytes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    /// The position among the keys of the test.
    rank: usize,
    /// The last bytes. The first of them is repeated to reach the size.
    end: &'static [u8],
    size: usize,
}

impl Key {
    /// Returns the keys of a test in their order.
    pub(super) fn all(sizes: Sizes) -> Vec<Self> {
        let unranked = KEYS.iter().map(|&(end, size)| Self { rank: 0, end, size: sizes.nearest(size) });
        let distinct: BTreeMap<_, _> = unranked.map(|key| (key.bytes(), key)).collect();
        distinct.into_values().enumerate().map(|(rank, key)| Self { rank, ..key }).collect()
    }

    pub(super) fn bytes(self) -> Vec<u8> {
        let end = &self.end[self.end.len().saturating_sub(self.size)..];
        let mut bytes = vec![self.end.first().copied().unwrap_or(0); self.size - end.len()];
        bytes.extend_from_slice(end);
        bytes
    }
}

impl Hash for Key {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.rank.hash(hasher);
    }
}

impl Debug for Key {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        KeyBytes(self.bytes()).fmt(f)
    }
}

/// The bytes of a key, which may be none of the model's.
#[derive(PartialEq)]
pub(super) struct KeyBytes(pub(super) Vec<u8>);

impl Debug for KeyBytes {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let size = self.0.len();
        if size <= 2 * SHOWN_BYTES {
            return write!(f, "\"{}\"", self.0.escape_ascii());
        }
        let start = self.0[..SHOWN_BYTES].escape_ascii();
        let end = self.0[size - SHOWN_BYTES..].escape_ascii();
        write!(f, "\"{start}…{end}\" of {size} bytes")
    }
}

/// The bounds of a range of keys.
#[derive(Clone, Copy, PartialEq)]
pub struct Interval {
    pub(super) start: Bound<Key>,
    pub(super) end: Bound<Key>,
}

impl Debug for Interval {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self.start {
            Bound::Included(key) => write!(f, "{key:?} <= ")?,
            Bound::Excluded(key) => write!(f, "{key:?} < ")?,
            Bound::Unbounded => {}
        }
        match self.end {
            Bound::Included(key) => write!(f, "key <= {key:?}"),
            Bound::Excluded(key) => write!(f, "key < {key:?}"),
            Bound::Unbounded => f.write_str("key"),
        }
    }
}

/// The end and the size of each key. The long ones overflow a length of one byte, and differ only in their last.
const KEYS: &[(&[u8], usize)] = &[
    (b"", 0),
    (b"\0", 1),
    (b"a", 1),
    (b"a\0", 2),
    (b"ab", 2),
    (b"b", 1),
    (b"k1", 300),
    (b"k2", 300),
    (b"\xff", 1),
    (b"\xff\xff", 2),
];
const BATCHES: usize = 16;
/// Number of bytes that are shown at each end of a long key.
const SHOWN_BYTES: usize = 4;
