//! The latest changes of keys, for watches and for reads at earlier revisions.
//!
//! A change keeps the keys that it has replaced or deleted. Each of them was either in the store before the oldest
//! change, or put by a change that is still there. So the store and its history together hold at most the quota, the
//! history's limit and one revision. After a huge deletion, the earlier history adds the limit once more.

use super::contents::{Seq, compare_by};
use super::keyspace::{Keys, Keyspace};
use super::size::{Page, Size};
use super::watches::Detail;
use super::{ANSWER_BYTES, ANSWER_KEYS, Event, KeyRange, KeyValue, Rejection, WatchRequest, WatchResponse};
use crate::replicated::discard;
use crate::tree::{Tree, Weight};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::sync::Arc;

/// The events of the latest revisions. It is part of the state machine, so a watch can continue at any node.
#[derive(Clone, Default)]
pub(super) struct History {
    /// The changes by their revision and their number.
    ///
    /// Invariant: none is later than the store's revision.
    changes: Tree<(u64, u64), Change, Size>,
    next_number: u64,
    /// The first changes, which are compacted. Removing them one by one would be slow.
    ///
    /// Invariant: they are exactly the changes before `oldest`.
    compacted: Compacted,
    /// The oldest revision that can be watched.
    ///
    /// Invariant: it is at most the store's next revision.
    oldest: u64,
    /// The first revision that has not come from a snapshot. Snapshots lack the previous keys.
    oldest_with_previous: u64,
    /// The revision of the last huge deletion, and the history up to it. It stays while the next revision can be
    /// watched, so that watches get past the deletion. It is no part of the state: snapshots lack it.
    displaced: Option<(u64, Box<History>)>,
    /// The last revision that has deleted keys, and the size of their events. It is no part of the state either.
    deleted: Deleted,
}

#[derive(Clone, Copy, Default)]
struct Compacted {
    count: usize,
    size: Size,
}

#[derive(Clone, Copy, Default)]
struct Deleted {
    revision: u64,
    bytes: u64,
}

/// The effect of one operation.
#[derive(Clone)]
pub(super) enum Change {
    /// A key, and the same key as it was before.
    Put(Arc<KeyValue>, Option<Arc<KeyValue>>),
    /// The deleted keys, as they were before. Their events are made when a watch needs them.
    Delete(Arc<Keyspace>),
}

/// The format in snapshots.
#[derive(Serialize, Deserialize)]
#[serde(rename = "History")]
struct Stored<E> {
    events: E,
    bytes: u64,
    oldest: u64,
}

/// For each event of an answer, the key as it was before.
pub(super) type Previous = Vec<Option<Arc<KeyValue>>>;

impl History {
    /// Returns a history without the revisions up to this one.
    pub(super) fn after(revision: u64) -> Self {
        Self { oldest: revision + 1, ..Self::default() }
    }

    /// Adds a change, and drops the oldest revisions while the events exceed `limit` bytes. The latest revision stays,
    /// so that a large deletion does not end the watches that are up to date.
    pub(super) fn push(&mut self, revision: u64, change: Change, limit: u64) {
        if matches!(change, Change::Delete(_)) {
            let earlier = if self.deleted.revision == revision { self.deleted.bytes } else { 0 };
            self.deleted = Deleted { revision, bytes: earlier + Size::of(&change).bytes() };
        }
        let is_huge =
            self.deleted.revision == revision && self.deleted.bytes > tuned!(HugeDeletion, HUGE_BYTES).max(limit / 2);
        if is_huge && self.displaced.as_ref().is_none_or(|(last, _)| *last < revision) {
            discard(self.displaced.take());
            self.displaced = Some((revision, Box::new(self.clone())));
        }
        if let Some((_, displaced)) = self.displaced.as_mut().filter(|(last, _)| *last == revision) {
            displaced.append(revision, change.clone());
        }
        self.append(revision, change);
        self.compact(revision, limit);
        if let Some(displaced) = self.displaced.take_if(|(last, _)| *last + 1 < self.oldest) {
            discard(displaced);
        }
    }

    fn compact(&mut self, revision: u64, limit: u64) {
        let all = self.changes.weight();
        for (&(first, _), change) in self.changes.slice(self.compacted.count..tuned!(CompactedChanges, BATCH)) {
            if first >= self.oldest && (first == revision || (all - self.compacted.size).bytes() <= limit) {
                return;
            }
            self.oldest = first + 1;
            self.compacted =
                Compacted { count: self.compacted.count + 1, size: self.compacted.size + Size::of(change) };
        }
        // More than a batch is compacted, maybe millions of changes. A search finds the last one.
        if let Some(excess @ 1..) = all.bytes().checked_sub(limit)
            && let Some((&(last, _), _)) = self.changes.at(self.changes.position_by_weight(|sum| sum.bytes() >= excess))
        {
            self.oldest = self.oldest.max(revision.min(last + 1));
        }
        self.purge();
    }

    /// Removes the compacted changes, and with them the keys that only they have kept.
    pub(super) fn purge(&mut self) {
        self.changes.drain(0..self.changes.rank(&(self.oldest, 0)));
        self.compacted = Compacted::default();
    }

    fn append(&mut self, revision: u64, change: Change) {
        self.changes.insert((revision, self.next_number), change);
        self.next_number += 1;
    }

    pub(super) fn oldest(&self) -> u64 {
        self.oldest
    }

    /// Returns whether this can be the history of a store at `revision`.
    pub(super) fn ends_by(&self, revision: u64) -> bool {
        let latest = self.changes.iter().next_back().map_or(0, |(&(latest, _), _)| latest);
        latest <= revision && self.oldest <= revision + 1
    }

    pub(super) fn check_invariants(&self, revision: u64) {
        assert!(self.ends_by(revision), "the history is ahead of the store");
        assert!(
            self.compacted.count == self.changes.rank(&(self.oldest, 0)),
            "the count of compacted changes is wrong"
        );
    }

    /// Returns the next events of a watch, in a store at `revision`. An answer has all events of a revision or none. If
    /// they count more than `revision_bytes`, or have more values than any answer, the revision is compacted for this
    /// watch.
    pub(super) fn watch(
        &self,
        request @ WatchRequest { range, start_revision }: &WatchRequest,
        detail: Detail,
        revision: u64,
        revision_bytes: u64,
    ) -> Result<(WatchResponse, Previous), Rejection> {
        if let Some((last, displaced)) = self.displaced_at(*start_revision) {
            return displaced.watch(request, detail, *last, revision_bytes);
        }
        let oldest = self.oldest.max(if detail == Detail::WithPrevious { self.oldest_with_previous } else { 0 });
        if *start_revision < self.oldest {
            return Err(Rejection::Compacted { oldest });
        }
        let mut next_revision = (revision + 1).max(*start_revision);
        let mut events = Vec::new();
        let mut previous = Vec::new();
        let mut page = Page::new(0);
        // The current revision, the number of events before it, and the size of its events.
        let (mut current, mut before, mut total) = (0, 0, Size::default());
        for (scanned, (&(revision, _), change)) in self.changes.iter_from(&(*start_revision, 0)).enumerate() {
            if revision > current && (page.is_full() || scanned >= tuned!(ScannedChanges, SCAN)) {
                next_revision = revision;
                break;
            } else if revision > current {
                (current, before, total) = (revision, events.len(), Size::default());
            }
            let Some(size) = change.weigh(range, detail) else { continue };
            total = total + size;
            let is_too_large = total.bytes() > revision_bytes || total.value_bytes > ANSWER_BYTES;
            if revision < oldest || is_too_large && before == 0 {
                return Err(Rejection::Compacted { oldest: oldest.max(revision + 1) });
            } else if is_too_large {
                next_revision = revision;
                events.truncate(before);
                previous.truncate(before);
                break;
            }
            page.take(size);
            for (event, old) in change.events(revision, range) {
                events.push(event);
                if detail == Detail::WithPrevious {
                    previous.push(old.cloned());
                }
            }
        }
        Ok((WatchResponse { events, next_revision }, previous))
    }

    /// Returns the keys that a range had at a revision, by undoing the later changes in a clone of the current keys. If
    /// that takes more work than any answer, the revision counts as compacted.
    pub(super) fn keys_at(&self, current: &Keyspace, range: &KeyRange, revision: u64) -> Result<Keyspace, Rejection> {
        let first_undone = revision.saturating_add(1);
        let oldest = self.oldest.max(self.oldest_with_previous);
        let compacted = Rejection::Compacted { oldest: oldest.max(first_undone.saturating_add(1)) };
        let later = self.changes.slice(self.changes.rank(&(first_undone, 0))..self.changes.len());
        let mut budget = ANSWER_KEYS as usize;
        if first_undone < oldest || later.positions().len() > budget {
            return Err(compacted);
        }

        // A key that is put back must not be taken for a hidden key of its lease.
        let mut keys = current.clone().remove_range(range);
        keys.purge(&mut budget);
        if keys.hidden_leases() > 0 {
            return Err(compacted);
        }

        let mut keys = keys.with_hidden().clone();
        for (&(revision, _), change) in later.rev() {
            for (event, old) in change.events(revision, range) {
                budget = budget.checked_sub(1).ok_or_else(|| compacted.clone())?;
                match old {
                    Some(old) => keys.insert(old.key.clone(), old.clone()),
                    None => keys.remove(&event.kv().key),
                };
            }
        }
        Ok(keys.into())
    }

    /// Returns whether the next answer to a watch may have many events of one deletion.
    pub(super) fn has_large_deletion(&self, WatchRequest { range, start_revision }: &WatchRequest) -> bool {
        let is_large = |size: Size| size.keys > tuned!(LargeDeletion, LARGE_DELETION);
        let history = self.displaced_at(*start_revision).map_or(self, |(_, displaced)| displaced);
        history.changes.iter_from(&(*start_revision, 0)).take(tuned!(ScannedChanges, SCAN)).any(|(_, change)| {
                matches!(change, Change::Delete(keys) if is_large(keys.size()) && is_large(keys.weigh(range)))
            })
    }

    /// Returns the history before the last huge deletion, if only that still has a revision.
    fn displaced_at(&self, revision: u64) -> Option<&(u64, Box<Self>)> {
        self.displaced.as_ref().filter(|(_, displaced)| (displaced.oldest..self.oldest).contains(&revision))
    }

    fn events(&self) -> impl Iterator<Item = Event> {
        let changes = self.changes.slice(self.compacted.count..usize::MAX);
        changes.flat_map(|(&(revision, _), change)| change.events(revision, &ALL)).map(|(event, _)| event)
    }
}

/// Code that only planted bugs call.
impl History {
    pub(super) fn assume_previous_keys(&mut self) {
        self.oldest_with_previous = 0;
    }
}

impl Change {
    /// Returns the size of its events in a range, if there are any. Their previous values count if they are wanted.
    fn weigh(&self, range: &KeyRange, detail: Detail) -> Option<Size> {
        let (events, previous) = match self {
            Self::Put(kv, _) if !range.contains(&kv.key) => return None,
            Self::Put(kv, old) => (Size::of(kv), old.as_ref().map_or_else(Size::default, Size::of)),
            Self::Delete(keys) => {
                let deleted = keys.weigh(range);
                (Size { value_bytes: 0, ..deleted }, deleted)
            }
        };
        let value_bytes = events.value_bytes + if detail == Detail::WithPrevious { previous.value_bytes } else { 0 };
        (events.keys > 0).then_some(Size { value_bytes, ..events })
    }

    /// Returns its events in a range, each with the key as it was before.
    fn events(
        &self,
        mod_revision: u64,
        range: &KeyRange,
    ) -> impl Iterator<Item = (Event, Option<&Arc<KeyValue>>)> + use<'_> {
        let (put, deleted) = match self {
            Self::Put(kv, old) => (range.contains(&kv.key).then(|| (Event::Put(kv.clone()), old.as_ref())), None),
            Self::Delete(keys) => (None, Some(keys.range(range))),
        };
        put.into_iter().chain(deleted.into_iter().flatten().map(move |old| {
            (Event::Delete(Arc::new(KeyValue { key: old.key.clone(), mod_revision, ..KeyValue::default() })), Some(old))
        }))
    }
}

impl Weight<Change> for Size {
    fn of(change: &Change) -> Self {
        match change {
            Change::Put(kv, _) => Self::of(kv),
            Change::Delete(keys) => Self { value_bytes: 0, ..keys.size() },
        }
    }

    fn is_large(self) -> bool {
        self.is_slow_to_free()
    }
}

compare_by!(History, |history| (history.events(), history.oldest));

impl Serialize for History {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let size = self.changes.weight() - self.compacted.size;
        let events = Seq(size.keys as usize, || self.events());
        Stored { events, bytes: size.bytes(), oldest: self.oldest }.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for History {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let Stored::<Vec<Event>> { events, oldest, .. } = Stored::deserialize(deserializer)?;
        let oldest_with_previous = events.last().map_or(0, |last| last.kv().mod_revision.saturating_add(1));
        let mut history = Self { oldest, oldest_with_previous, ..Self::default() };
        // A stored snapshot may have a part of the last compacted revision, which no watch can read.
        let mut events = events.into_iter().filter(|event| event.kv().mod_revision >= oldest).peekable();
        while let Some(event) = events.next() {
            let revision = event.kv().mod_revision;
            let mut last = match event {
                Event::Put(kv) => {
                    history.append(revision, Change::Put(kv, None));
                    continue;
                }
                Event::Delete(kv) => kv,
            };
            // One change for a run of deletions lets a narrow watch skip millions of them.
            let mut keys = Keys::default();
            loop {
                keys.insert(last.key.clone(), last.clone());
                let continues = |next: &Event| matches!(next, Event::Delete(next) if next.mod_revision == revision && next.key > last.key);
                let Some(Event::Delete(next)) = events.next_if(continues) else { break };
                last = next;
            }
            history.append(revision, Change::Delete(Arc::new(keys.into())));
        }
        Ok(history)
    }
}

/// The range of all keys.
static ALL: KeyRange = KeyRange { key: bytes::Bytes::new(), range_end: bytes::Bytes::from_static(&[0]) };
/// The number of events whose making takes about a millisecond.
const LARGE_DELETION: u64 = 10_000;
/// The deletions of a revision are huge if their events exceed both this size and half of the history's limit.
const HUGE_BYTES: u64 = 1 << 20;
/// The number of compacted changes that are removed together.
const BATCH: usize = 64;
/// The number of changes after which an answer ends, also if none matches. It limits the time of a step.
const SCAN: usize = 4_096;
