//! The holdings of one key.

use super::counted;
use super::entry::Holding;
use super::mode::{Mode, Modes};
use super::owner::OwnerId;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{Hash, Hasher};
use std::sync::OnceLock;
use std::{fmt, mem};

/// The holdings of a key, in the order in which their owners were first granted it.
///
/// They are a list until [`Self::index`] is called. From then on, finding, adding or removing one takes logarithmic
/// time. Both forms give the same answers, and are compared, hashed and stored as the list.
#[derive(Clone, Default)]
pub(super) struct Holdings {
    /// Invariant: it is empty if there is an index.
    list: Vec<Holding>,
    index: Option<Box<Index>>,
    /// The changes that have not been taken yet, once [`Self::record_changes`] was called.
    changes: Option<Vec<Change>>,
}

/// A change of the set of holders.
#[derive(Clone, Copy)]
pub(super) enum Change {
    Joined(OwnerId),
    Left(OwnerId),
}

#[derive(Clone, Default)]
struct Index {
    /// The holdings in each mode. Invariant: an owner is in at most one of these maps.
    by_mode: [BTreeMap<OwnerId, Ranked>; Mode::ALL.len()],
    next_rank: u64,
    /// The holders that [`Holdings::take_younger`] has not returned, from its first call on.
    not_taken: Option<BTreeSet<OwnerId>>,
    /// The list, if it was asked for since the last change.
    list: OnceLock<Vec<Holding>>,
}

/// A holding and its position in the order of the list.
#[derive(Clone, Copy)]
struct Ranked {
    rank: u64,
    holding: Holding,
}

impl Holdings {
    /// Returns one holding, with room for a few more, so that a second holder needs no further allocation.
    #[inline]
    pub(super) fn of(holding: Holding) -> Self {
        let mut list = Vec::with_capacity(FIRST_CAPACITY);
        list.push(holding);
        Self { list, index: None, changes: None }
    }

    /// Changes to the indexed form.
    pub(super) fn index(&mut self) {
        let index = self.index.get_or_insert_default();
        for holding in mem::take(&mut self.list) {
            index.insert(holding);
        }
    }

    #[inline]
    pub(super) fn len(&self) -> usize {
        match &self.index {
            None => self.list.len(),
            Some(index) => index.len(),
        }
    }

    /// Returns the list. In the indexed form, the first call after a change has to sort it.
    #[inline]
    pub(super) fn as_slice(&self) -> &[Holding] {
        match &self.index {
            None => &self.list,
            Some(index) => index.list.get_or_init(|| index.in_order(|_| true)),
        }
    }

    #[inline]
    pub(super) fn get(&self, owner: OwnerId) -> Option<&Holding> {
        match &self.index {
            None => self.list.iter().find(|holding| holding.owner == owner),
            Some(index) => index.get(owner).map(|ranked| &ranked.holding),
        }
    }

    /// Returns the holding, if there is exactly one.
    #[inline]
    pub(super) fn only(&self) -> Option<&Holding> {
        match &self.index {
            _ if self.len() != 1 => None,
            None => self.list.first(),
            Some(index) => index.first(),
        }
    }

    /// Returns whether another than `owner` holds the key.
    #[inline]
    pub(super) fn has_other_than(&self, owner: OwnerId) -> bool {
        match &self.index {
            None => self.list.iter().any(|holding| holding.owner != owner),
            Some(index) => index.has_other_than(owner),
        }
    }

    /// Returns whether `mode` is compatible with what all but `owner` hold.
    #[inline]
    pub(super) fn admit(&self, owner: OwnerId, mode: Mode) -> bool {
        match &self.index {
            None => self.list.iter().all(|held| held.owner == owner || held.mode.is_compatible_with(mode)),
            Some(index) => index.admits(owner, mode),
        }
    }

    /// Returns the holders that conflict with one of these modes, in any order.
    pub(super) fn conflicting(&self, modes: Modes) -> impl Iterator<Item = OwnerId> {
        self.in_modes(move |held| modes.conflict_with(held)).map(|holding| holding.owner)
    }

    /// Appends the holders that conflict with `mode`, except `owner`, in the order of the list.
    pub(super) fn append_opponents(&self, owner: OwnerId, mode: Mode, opponents: &mut Vec<OwnerId>) {
        let conflicts = |held: Mode| !held.is_compatible_with(mode);
        let indexed = self.index.as_ref().map_or_default(|index| index.in_order(conflicts));
        let holdings = self.list.iter().filter(|holding| conflicts(holding.mode)).chain(&indexed);
        opponents.extend(holdings.map(|holding| holding.owner).filter(|&holder| holder != owner));
    }

    /// Returns the oldest holder. Anonymous callers count as the youngest.
    pub(super) fn oldest(&self) -> Option<OwnerId> {
        match &self.index {
            None => self.list.iter().map(|holding| holding.owner).min(),
            Some(index) => index.by_mode.iter().filter_map(|holders| holders.keys().next()).min().copied(),
        }
    }

    /// Returns the holders that are younger than `owner` and not anonymous, in the order of the list. The indexed form
    /// omits those that an earlier call has returned.
    pub(super) fn take_younger(&mut self, owner: OwnerId) -> Vec<OwnerId> {
        let Some(index) = &mut self.index else {
            let holders = self.list.iter().map(|holding| holding.owner);
            return holders.filter(|&holder| holder > owner && !holder.is_anonymous()).collect();
        };
        let all = || index.by_mode.iter().flat_map(BTreeMap::keys).copied().collect();
        let not_taken = index.not_taken.get_or_insert_with(all);
        let mut younger: Vec<_> = not_taken.extract_if(owner.younger(), |_| true).collect();
        younger.sort_by_cached_key(|&holder| index.get(holder).map(|ranked| ranked.rank));
        younger
    }

    /// Adds a holding at the end, or in place of the one that its owner has.
    #[inline]
    pub(super) fn insert(&mut self, holding: Holding) {
        let is_new = if let Some(index) = &mut self.index {
            index.insert(holding)
        } else if let Some(converted) = self.list.iter_mut().find(|other| other.owner == holding.owner) {
            *converted = holding;
            false
        } else {
            self.list.push(holding);
            true
        };
        if is_new && let Some(changes) = &mut self.changes {
            changes.push(Change::Joined(holding.owner));
        }
    }

    /// Removes an owner's holding, and returns whether it had one.
    #[inline]
    pub(super) fn remove(&mut self, owner: OwnerId) -> bool {
        let had_one = if let Some(index) = &mut self.index {
            index.remove(owner).is_some()
        } else {
            let before = self.list.len();
            self.list.retain(|holding| holding.owner != owner);
            self.list.len() < before
        };
        if had_one && let Some(changes) = &mut self.changes {
            changes.push(Change::Left(owner));
        }
        had_one
    }

    /// Starts to record who joins and leaves, unless that has started already. The present holders count as joining.
    pub(super) fn record_changes(&mut self) {
        if self.changes.is_none() {
            self.changes = Some(self.in_modes(|_| true).map(|holding| Change::Joined(holding.owner)).collect());
        }
    }

    /// Returns the changes since the last call.
    #[inline]
    pub(super) fn take_changes(&mut self) -> Vec<Change> {
        self.changes.as_mut().map_or_default(mem::take)
    }

    /// Checks a few holdings, so that the time does not depend on their number.
    pub(super) fn check_invariants(&self, generation: u64) {
        const CHECKED_OF_LIST: usize = 4;
        const CHECKED_OF_MODE: usize = 2;
        let Some(index) = &self.index else {
            return check(&self.list[self.list.len().saturating_sub(CHECKED_OF_LIST)..], generation);
        };
        let youngest = index.by_mode.iter().flat_map(|holders| holders.values().rev().take(CHECKED_OF_MODE));
        check(&youngest.map(|ranked| ranked.holding).collect::<Vec<_>>(), generation);
    }

    /// Returns the holdings in some modes, in any order.
    fn in_modes(&self, is_wanted: impl Fn(Mode) -> bool + Copy) -> impl Iterator<Item = &Holding> {
        let indexed = self.index.iter().flat_map(move |index| index.in_modes(is_wanted));
        self.list.iter().filter(move |holding| is_wanted(holding.mode)).chain(indexed.map(|ranked| &ranked.holding))
    }
}

impl Index {
    fn len(&self) -> usize {
        self.by_mode.iter().map(BTreeMap::len).sum()
    }

    fn first(&self) -> Option<&Holding> {
        self.in_modes(|_| true).next().map(|ranked| &ranked.holding)
    }

    fn has_other_than(&self, owner: OwnerId) -> bool {
        self.by_mode.iter().any(|holders| has_other_than(holders, owner))
    }

    fn admits(&self, owner: OwnerId, mode: Mode) -> bool {
        let admits = |held: Mode| held.is_compatible_with(mode) || !has_other_than(&self.by_mode[held as usize], owner);
        Mode::ALL.into_iter().all(admits)
    }

    fn get(&self, owner: OwnerId) -> Option<&Ranked> {
        self.by_mode.iter().find_map(|holders| holders.get(&owner))
    }

    fn in_modes(&self, is_wanted: impl Fn(Mode) -> bool) -> impl Iterator<Item = &Ranked> {
        let modes = Mode::ALL.into_iter().filter(move |&mode| is_wanted(mode));
        modes.flat_map(|mode| counted(self.by_mode[mode as usize].values()))
    }

    fn in_order(&self, is_wanted: impl Fn(Mode) -> bool) -> Vec<Holding> {
        let mut wanted: Vec<_> = self.in_modes(is_wanted).collect();
        wanted.sort_unstable_by_key(|ranked| ranked.rank);
        wanted.into_iter().map(|ranked| ranked.holding).collect()
    }

    /// Returns whether the owner is a new holder.
    fn insert(&mut self, holding: Holding) -> bool {
        let converted = self.remove(holding.owner);
        let rank = converted.map_or(self.next_rank, |converted| converted.rank);
        self.next_rank += 1;
        self.by_mode[holding.mode as usize].insert(holding.owner, Ranked { rank, holding });
        if let Some(not_taken) = &mut self.not_taken {
            not_taken.insert(holding.owner);
        }
        converted.is_none()
    }

    fn remove(&mut self, owner: OwnerId) -> Option<Ranked> {
        self.list.take();
        if let Some(not_taken) = &mut self.not_taken {
            not_taken.remove(&owner);
        }
        self.by_mode.iter_mut().find_map(|holders| holders.remove(&owner))
    }
}

impl fmt::Debug for Holdings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.as_slice().fmt(f)
    }
}

impl PartialEq for Holdings {
    fn eq(&self, other: &Self) -> bool {
        self.as_slice() == other.as_slice()
    }
}

impl Eq for Holdings {}

impl PartialOrd for Holdings {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Holdings {
    fn cmp(&self, other: &Self) -> Ordering {
        self.as_slice().cmp(other.as_slice())
    }
}

impl Hash for Holdings {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.as_slice().hash(state);
    }
}

impl Serialize for Holdings {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.as_slice().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Holdings {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self { list: Vec::deserialize(deserializer)?, index: None, changes: None })
    }
}

fn has_other_than(holders: &BTreeMap<OwnerId, Ranked>, owner: OwnerId) -> bool {
    holders.len() > 1 || holders.keys().any(|&holder| holder != owner)
}

fn check(holdings: &[Holding], generation: u64) {
    for (place, holding) in holdings.iter().enumerate() {
        assert!(holding.sequencer <= generation, "a holding is of a future generation");
        for other in &holdings[..place] {
            assert!(holding.owner != other.owner, "an owner holds a key twice");
            assert!(holding.mode.is_compatible_with(other.mode), "two holders conflict");
        }
    }
}

/// The capacity to which a vector of one holding would grow at its next push.
const FIRST_CAPACITY: usize = 4;
