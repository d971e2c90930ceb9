//! The undo log of one file: its unsynced changes, each with the bytes that it has replaced.
//!
//! A change is recorded before its call, which may fail or write less. So the log has no new bytes. They follow from
//! the later changes and the current contents.

use crate::disk::ranges::{ALL, Ranges, indices, inner_pages, outer_pages, split};
use crate::disk::{Before, PAGE, Patch, Stamp};
use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::sync::Arc;

#[derive(Clone, Debug, Default)]
pub(crate) struct File {
    /// The oldest comes first. Invariant: the unsynced changes of each byte are its latest ones.
    pub(crate) changes: VecDeque<Change>,
    /// The stamps of the changes that are [metadata](Kind::is_metadata).
    metadata: VecDeque<Stamp>,
    /// The length if all changes are lost, or `None` for the current one. A short write can leave it too high.
    pub(crate) durable_length: Option<u64>,
    /// The pages that are known to have been written.
    written: Ranges,
    /// Whether it has ever had a change of the kind `Direct`.
    pub(crate) has_direct_writes: bool,
    /// The memory of the changes.
    pub(crate) memory: usize,
}

#[derive(Clone, Debug)]
pub(crate) struct Change {
    pub(crate) stamp: Stamp,
    pub(crate) kind: Kind,
    /// The bytes that it may affect.
    pub(crate) range: Range<u64>,
    /// The part of `range` that is not durable.
    pub(crate) unsynced: Ranges,
    /// The pages that it is the first to write. Only ext4 tracks them.
    pub(crate) new_pages: Ranges,
    /// The least length of the file after it, or 0 if a durable resize has followed.
    pub(crate) end: u64,
    pub(crate) old_length: u64,
    /// The former bytes of `range`. Zeros at their end may be left out.
    pub(crate) old: Arc<Vec<u8>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Write,
    /// A write that has reached the cache of the device, which ext4 flushes in each commit.
    Direct,
    Resize,
    /// A change that makes the file at least as long as its `end`.
    Extend,
    Punch,
}

impl Kind {
    /// Returns whether such changes of a file survive in their order. Each then fixes the bytes of its range.
    pub(crate) fn is_metadata(self) -> bool {
        self != Self::Write
    }

    pub(crate) fn is_write(self) -> bool {
        matches!(self, Self::Write | Self::Direct)
    }
}

impl File {
    pub(crate) fn push(&mut self, change: Change) {
        if self.changes.is_empty() || self.durable_length.is_none() {
            self.durable_length = Some(change.old_length);
        }
        if change.kind.is_metadata() {
            self.metadata.push_back(change.stamp);
        }
        self.has_direct_writes |= change.kind == Kind::Direct;
        self.memory += change.memory();
        self.changes.push_back(change);
    }

    /// Finds the pages that a change is the first to write. Zeros that no recorded write has put there count as a hole.
    pub(crate) fn track_pages(&mut self, change: &mut Change) {
        if !change.kind.is_write() {
            self.written.remove(&change.freed_pages());
            return;
        }

        let start = change.range.start;
        for part in split(start..start + change.old.len() as u64, PAGE) {
            if !is_zero(&change.old[indices(&part, start)]) {
                self.written.insert(outer_pages(&part));
            }
        }
        let pages = outer_pages(&change.range);
        change.new_pages = Ranges::of(pages.clone());
        for known in self.written.within(pages.clone()) {
            change.new_pages.remove(&known);
        }
        self.written.insert(pages);
    }

    pub(crate) fn until(&self, until: Stamp) -> impl DoubleEndedIterator<Item = &Change> {
        self.changes.range(..self.count(until))
    }

    /// Returns the greatest length that the file has had during its changes.
    pub(crate) fn max_length(&self, current: u64) -> u64 {
        let lengths = self.changes.iter().map(|change| change.old_length);
        lengths.filter(|&length| length != Change::SAME_LENGTH).fold(current, u64::max)
    }

    pub(crate) fn has_metadata(&self, until: Stamp) -> bool {
        self.metadata.front().is_some_and(|&stamp| stamp <= until)
    }

    /// Makes all changes up to a stamp durable.
    pub(crate) fn commit(&mut self, until: Stamp) {
        self.commit_metadata(until);
        while let Some(change) = self.changes.pop_front_if(|change| change.stamp <= until) {
            self.memory -= change.memory();
            self.extend(self.changes.front().map_or(change.end, |next| next.old_length.min(change.end)));
        }
    }

    /// Makes the metadata up to a stamp durable, but not the writes in between. Returns the stamp of the last change
    /// that has altered the durable length or the blocks, or 0.
    pub(crate) fn commit_metadata(&mut self, until: Stamp) -> Stamp {
        let mut last = 0;
        while let Some(stamp) = self.metadata.pop_front_if(|stamp| *stamp <= until) {
            // The parts of a punch share a stamp.
            let mut index = self.count(stamp - 1);
            while !self.changes[index].kind.is_metadata() {
                index += 1;
            }
            let change = self.changes.remove(index).expect("`metadata` has only stamps of changes");
            self.memory -= change.memory();

            if change.kind == Kind::Resize {
                if self.durable_length != Some(change.end) {
                    last = last.max(self.first_write_ending_at(change.end, stamp).unwrap_or(stamp));
                }
                self.durable_length = self.changes.get(index).map(|next| next.old_length);
                for earlier in self.changes.range_mut(..index) {
                    earlier.end = 0;
                }
            } else {
                let frees = change.freed_pages().start < change.freed_pages().end.min(change.old_length);
                if frees || self.is_shorter_than(change.end) || !change.new_pages.is_empty() {
                    last = stamp;
                }
                self.extend(change.end);
            }
            if !change.range.is_empty() {
                self.commit_bytes(&change.range, stamp);
            }
        }
        last
    }

    /// Returns the stamp of the last write in a range that cannot be read back without new metadata, or 0.
    pub(crate) fn last_allocation(&self, range: &Range<u64>, until: Stamp) -> Stamp {
        let allocates = |change: &&Change| {
            change.unsynced.within(range.clone()).any(|part| {
                let end = part.end.min(change.end);
                change.new_pages.overlaps(&part) || end > change.old_length && self.is_shorter_than(end)
            })
        };
        self.until(until).rfind(allocates).map_or(0, |change| change.stamp)
    }

    /// Makes the writes of a range durable, with the length that they need. The metadata must be durable already.
    pub(crate) fn commit_range(&mut self, range: &Range<u64>, until: Stamp) {
        let writes = self.until(until).filter(|change| change.unsynced.overlaps(range));
        let end = writes.map(|change| change.end.min(range.end)).max();
        self.extend(end.unwrap_or(0));
        self.commit_bytes(range, until);
    }

    /// Makes the direct writes up to a stamp durable that need no new metadata.
    pub(crate) fn commit_direct_overwrites(&mut self, until: Stamp) {
        let mut new_pages = Ranges::default();
        let mut overwrites = Vec::new();
        for change in self.changes.iter_mut().take_while(|change| change.stamp <= until) {
            for pages in change.new_pages.within(ALL) {
                new_pages.insert(pages);
            }
            if change.kind == Kind::Direct && change.end <= change.old_length && !new_pages.overlaps(&change.range) {
                change.kind = Kind::Write;
                overwrites.push((change.range.clone(), change.stamp));
            }
        }

        self.find_metadata();
        for (range, stamp) in overwrites {
            self.commit_bytes(&range, stamp);
        }
    }

    /// Drops the data of the buffered writes up to a stamp, and returns the patches that take it out of the file.
    pub(crate) fn discard(&mut self, until: Stamp, length: u64) -> Vec<Patch> {
        // The bytes whose latest change so far is discarded, and the pages with their former values.
        let mut stale = Ranges::default();
        let mut pages: BTreeMap<u64, Vec<u8>> = BTreeMap::new();

        let max_length = self.max_length(length);
        for change in &mut self.changes {
            if change.kind == Kind::Write && change.stamp <= until {
                let mut first = std::mem::take(&mut change.unsynced);
                for part in stale.within(change.range.clone()) {
                    first.remove(&part);
                }
                for part in first.within(0..max_length).flat_map(|range| split(range, PAGE)) {
                    let start = outer_pages(&part).start;
                    let page = pages.entry(start).or_insert_with(|| vec![0; PAGE as usize]);
                    change.read_old(part.start, &mut page[indices(&part, start)]);
                    stale.insert(part);
                }
                let before = Before { length: change.old_length, bytes: &[] };
                *change = Change::new(change.stamp, Kind::Extend, 0..0, change.end, before);
            } else {
                for part in stale.within(change.range.clone()).flat_map(|range| split(range, PAGE)) {
                    let start = outer_pages(&part).start;
                    let target = indices(&part, change.range.start);
                    let old = Arc::make_mut(&mut change.old);
                    old.resize(old.len().max(target.end), 0);
                    old[target].copy_from_slice(&pages[&start][indices(&part, start)]);
                }
                stale.remove(&change.range);
            }
        }
        self.find_metadata();
        self.memory = self.changes.iter().map(Change::memory).sum();

        let patch = |part: Range<u64>| {
            let start = outer_pages(&part).start;
            Patch { offset: part.start, bytes: pages[&start][indices(&part, start)].to_vec() }
        };
        stale.within(0..length).flat_map(|range| split(range, PAGE)).map(patch).collect()
    }

    /// Forgets how to undo a range of the writes up to a stamp. Drops those of which nothing can be lost any more.
    fn commit_bytes(&mut self, range: &Range<u64>, until: Stamp) {
        let count = self.count(until);
        let mut kept = 0;
        for index in 0..count {
            self.changes[index].unsynced.remove(range);
            let change = &self.changes[index];
            if change.kind == Kind::Write && change.unsynced.is_empty() && !self.is_shorter_than(change.end) {
                self.memory -= change.memory();
            } else {
                self.changes.swap(kept, index);
                kept += 1;
            }
        }
        self.changes.drain(kept..count);
    }

    /// Returns the stamp of the first write whose writeback may already have put this length on the disk.
    fn first_write_ending_at(&self, length: u64, until: Stamp) -> Option<Stamp> {
        let ends_there = |write: &&Change| write.end == length || write.end > length && length.is_multiple_of(PAGE);
        let stamp = self.until(until).find(ends_there)?.stamp;
        if self.is_shorter_than(length) { Some(stamp) } else { None }
    }

    fn find_metadata(&mut self) {
        self.metadata = self.changes.iter().filter(|it| it.kind.is_metadata()).map(|it| it.stamp).collect();
    }

    fn count(&self, until: Stamp) -> usize {
        self.changes.partition_point(|change| change.stamp <= until)
    }

    fn is_shorter_than(&self, end: u64) -> bool {
        self.durable_length.is_some_and(|length| length < end)
    }

    fn extend(&mut self, end: u64) {
        self.durable_length = self.durable_length.map(|length| length.max(end));
    }
}

impl Change {
    /// The `old_length` of a change that the kernel makes by itself after a write. The length stays as it is.
    pub(crate) const SAME_LENGTH: u64 = u64::MAX;

    pub(crate) fn new(stamp: Stamp, kind: Kind, range: Range<u64>, end: u64, before: Before<'_>) -> Self {
        let size = range.end.saturating_sub(range.start).min(before.bytes.len() as u64) as usize;
        let pages = before.bytes[..size].chunks(PAGE as usize).rposition(|page| !is_zero(page)).map_or(0, |it| it + 1);
        Self {
            stamp,
            kind,
            unsynced: Ranges::of(range.clone()),
            range,
            new_pages: Ranges::default(),
            end,
            old_length: before.length,
            old: Arc::new(before.bytes[..size.min(pages * PAGE as usize)].to_vec()),
        }
    }

    /// Reads the bytes that it has replaced.
    pub(crate) fn read_old(&self, offset: u64, buffer: &mut [u8]) {
        let old = self.old.get((offset - self.range.start) as usize..).unwrap_or_default();
        let count = old.len().min(buffer.len());
        buffer[..count].copy_from_slice(&old[..count]);
        buffer[count..].fill(0);
    }

    /// Returns the offsets of the pages whose blocks it gives up.
    pub(crate) fn freed_pages(&self) -> Range<u64> {
        match self.kind {
            Kind::Write | Kind::Direct | Kind::Extend => 0..0,
            Kind::Resize | Kind::Punch => inner_pages(&self.range).start..outer_pages(&self.range).end,
        }
    }

    fn memory(&self) -> usize {
        size_of::<Self>() + self.old.len()
    }
}

/// Returns whether a part of a page has only zeros.
fn is_zero(bytes: &[u8]) -> bool {
    static ZEROS: [u8; PAGE as usize] = [0; PAGE as usize];
    *bytes == ZEROS[..bytes.len()]
}
