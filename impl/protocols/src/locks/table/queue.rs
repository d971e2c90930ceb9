//! The waiters of one key.

use super::counted;
use super::entry::Waiting;
use super::mode::Mode;
use super::owner::OwnerId;
use serde::ser::SerializeSeq;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::{Hash, Hasher};
use std::ops::Bound::{Excluded, Included};
use std::panic::UnwindSafe;
use std::{fmt, mem};

/// The waiters of a key, in the order in which they are served.
///
/// They are a list until [`Self::index`] is called. From then on, finding, adding or removing one takes logarithmic
/// time. Both forms give the same answers, and are compared, hashed and stored as the list.
#[derive(Clone)]
pub(super) struct Queue<W> {
    /// Invariant: it is empty if there is an index.
    list: VecDeque<Waiting<W>>,
    index: Option<Box<Index<W>>>,
}

/// The position of a waiter. Smaller positions are served first. A position is valid until the queue changes.
pub(super) type Position = u64;

#[derive(Clone)]
struct Index<W> {
    /// The waiters. The position of each is its number of arrival, plus [`FIRST_REQUESTS`] unless it upgrades.
    waiters: BTreeMap<Position, Waiting<W>>,
    by_mode: [BTreeSet<Position>; Mode::ALL.len()],
    /// An owner occurs twice only if it has leaked a future.
    by_owner: BTreeSet<(OwnerId, Position)>,
    arrivals: u64,
}

impl<W> Queue<W> {
    pub(super) const fn new() -> Self {
        Self { list: VecDeque::new(), index: None }
    }

    /// Changes to the indexed form.
    pub(super) fn index(&mut self) {
        let index = self.index.get_or_insert_with(|| {
            let by_mode = Default::default();
            Box::new(Index { waiters: BTreeMap::new(), by_mode, by_owner: BTreeSet::new(), arrivals: 0 })
        });
        let mut is_ahead = true;
        for waiting in mem::take(&mut self.list) {
            is_ahead &= waiting.upgrades;
            index.insert(waiting, is_ahead);
        }
    }

    pub(super) fn is_indexed(&self) -> bool {
        self.index.is_some()
    }

    pub(super) fn len(&self) -> usize {
        self.index.as_ref().map_or(self.list.len(), |index| index.waiters.len())
    }

    pub(super) fn iter(&self) -> impl DoubleEndedIterator<Item = &Waiting<W>> {
        self.list.iter().chain(self.index.iter().flat_map(|index| counted(index.waiters.values())))
    }

    #[inline]
    pub(super) fn front(&self) -> Option<&Waiting<W>> {
        match &self.index {
            None => self.list.front(),
            Some(index) => index.waiters.first_key_value().map(|(_, waiting)| waiting),
        }
    }

    pub(super) fn get(&self, position: Position) -> &Waiting<W> {
        match &self.index {
            None => &self.list[position as usize],
            Some(index) => &index.waiters[&position],
        }
    }

    /// Returns the waiters ahead of a position, the nearest first.
    pub(super) fn ahead_of(&self, position: Position) -> impl Iterator<Item = &Waiting<W>> {
        let indexed = self.index.iter().flat_map(move |index| counted(index.waiters.range(..position)));
        self.list.iter().take(position as usize).chain(indexed.map(|(_, waiting)| waiting)).rev()
    }

    /// Returns the waiters from a position on.
    pub(super) fn starting_at(&self, position: Position) -> impl Iterator<Item = &Waiting<W>> {
        let indexed = self.index.iter().flat_map(move |index| counted(index.waiters.range(position..)));
        self.list.iter().skip(position as usize).chain(indexed.map(|(_, waiting)| waiting))
    }

    /// Returns the position of the first waiter that passes a test. This takes linear time in both forms.
    pub(super) fn position(&self, is_it: impl Fn(&Waiting<W>) -> bool) -> Option<Position> {
        match &self.index {
            None => self.listed(is_it).next(),
            Some(index) => {
                counted(index.waiters.iter()).find(|(_, waiting)| is_it(waiting)).map(|(&position, _)| position)
            }
        }
    }

    /// Returns the positions of an owner, in order.
    pub(super) fn positions_of(&self, owner: OwnerId) -> impl Iterator<Item = Position> {
        let range = (owner, 0)..=(owner, Position::MAX);
        let indexed = self.index.iter().flat_map(move |index| index.by_owner.range(range.clone()));
        self.listed(move |waiting| waiting.owner == owner).chain(indexed.map(|&(_, position)| position))
    }

    /// Returns the positions of the waiters for a mode, in order.
    pub(super) fn positions_in(&self, mode: Mode) -> impl Iterator<Item = Position> {
        let indexed = self.index.iter().flat_map(move |index| counted(index.by_mode[mode as usize].iter()));
        self.listed(move |waiting| waiting.mode == mode).chain(indexed.copied())
    }

    pub(super) fn has_upgrader(&self) -> bool {
        match &self.index {
            None => self.list.iter().any(|waiting| waiting.upgrades),
            Some(_) => self.front().is_some_and(|first| first.upgrades),
        }
    }

    /// Returns the oldest waiter. Anonymous callers count as the youngest.
    pub(super) fn oldest(&self) -> Option<OwnerId> {
        match &self.index {
            None => self.list.iter().map(|waiting| waiting.owner).min(),
            Some(index) => index.by_owner.first().map(|&(owner, _)| owner),
        }
    }

    /// Returns the youngest waiter that is not anonymous.
    pub(super) fn youngest(&self) -> Option<OwnerId> {
        match &self.index {
            None => self.list.iter().map(|waiting| waiting.owner).filter(|owner| !owner.is_anonymous()).max(),
            Some(index) => index.by_owner.range(..(OwnerId::anonymous(0), 0)).next_back().map(|&(owner, _)| owner),
        }
    }

    /// Returns the waiters that are younger than `owner` and not anonymous, in order.
    pub(super) fn younger_than(&self, owner: OwnerId) -> impl Iterator<Item = &Waiting<W>> {
        let younger = owner.younger();
        let mut positions: Vec<_> = self.listed(|waiting| younger.contains(&waiting.owner)).collect();
        if let Some(index) = &self.index {
            let range = (Included((younger.start, 0)), Excluded((younger.end, 0)));
            positions.extend(index.by_owner.range(range).map(|&(_, position)| position));
            positions.sort_unstable();
        }
        positions.into_iter().map(|position| self.get(position))
    }

    /// Adds a waiter at the end, or behind the upgraders at the front if it `goes_ahead`.
    pub(super) fn insert(&mut self, waiting: Waiting<W>, goes_ahead: bool) {
        match &mut self.index {
            None if goes_ahead => {
                let upgraders = self.list.iter().take_while(|other| other.upgrades).count();
                self.list.insert(upgraders, waiting);
            }
            None => self.list.push_back(waiting),
            Some(index) => index.insert(waiting, goes_ahead),
        }
    }

    pub(super) fn remove(&mut self, position: Position) -> Option<Waiting<W>> {
        let Some(index) = &mut self.index else { return self.list.remove(position as usize) };
        let waiting = index.waiters.remove(&position)?;
        index.forget(position, &waiting);
        Some(waiting)
    }

    pub(super) fn pop_front(&mut self) -> Option<Waiting<W>> {
        let Some(index) = &mut self.index else { return self.list.pop_front() };
        let (position, waiting) = index.waiters.pop_first()?;
        index.forget(position, &waiting);
        Some(waiting)
    }

    /// Checks both ends, so that the time does not depend on the length.
    pub(super) fn check_invariants(&self) {
        if self.iter().next_back().is_some_and(|last| last.upgrades) {
            assert!(self.front().is_some_and(|first| first.upgrades), "an upgrader waits behind a first request");
        }
        if let Some(index) = &self.index {
            let in_modes: usize = index.by_mode.iter().map(BTreeSet::len).sum();
            assert!(in_modes == self.len() && index.by_owner.len() == self.len(), "the queue's index is out of date");
        }
    }

    /// Returns the positions in the list of the waiters that pass a test.
    fn listed(&self, is_wanted: impl Fn(&Waiting<W>) -> bool) -> impl Iterator<Item = Position> {
        (0..).zip(&self.list).filter(move |(_, waiting)| is_wanted(waiting)).map(|(position, _)| position)
    }
}

impl<W> Index<W> {
    fn insert(&mut self, waiting: Waiting<W>, goes_ahead: bool) {
        let position = if goes_ahead { self.arrivals } else { FIRST_REQUESTS + self.arrivals };
        self.arrivals += 1;
        self.by_mode[waiting.mode as usize].insert(position);
        self.by_owner.insert((waiting.owner, position));
        self.waiters.insert(position, waiting);
    }

    fn forget(&mut self, position: Position, waiting: &Waiting<W>) {
        self.by_mode[waiting.mode as usize].remove(&position);
        self.by_owner.remove(&(waiting.owner, position));
    }
}

/// The queue owns its waiters, as a list does. A `BTreeMap` would ask more of `W`.
impl<W: UnwindSafe> UnwindSafe for Queue<W> {}

impl<W: fmt::Debug> fmt::Debug for Queue<W> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

impl<W: PartialEq> PartialEq for Queue<W> {
    fn eq(&self, other: &Self) -> bool {
        if self.is_indexed() || other.is_indexed() { self.iter().eq(other.iter()) } else { self.list == other.list }
    }
}

impl<W: Eq> Eq for Queue<W> {}

impl<W: PartialOrd> PartialOrd for Queue<W> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        self.iter().partial_cmp(other.iter())
    }
}

impl<W: Ord> Ord for Queue<W> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.iter().cmp(other.iter())
    }
}

impl<W: Hash> Hash for Queue<W> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        match &self.index {
            None => self.list.hash(state),
            Some(_) => self.iter().collect::<VecDeque<_>>().hash(state),
        }
    }
}

impl<W: Serialize> Serialize for Queue<W> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut sequence = serializer.serialize_seq(Some(self.len()))?;
        for waiting in self.iter() {
            sequence.serialize_element(waiting)?;
        }
        sequence.end()
    }
}

impl<'de, W: Deserialize<'de>> Deserialize<'de> for Queue<W> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self { list: VecDeque::deserialize(deserializer)?, index: None })
    }
}

/// The least position of a first request in the indexed form.
const FIRST_REQUESTS: Position = 1 << 63;
