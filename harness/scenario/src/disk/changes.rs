//! The unsynced changes of a disk, and the rules by which they become durable.

use crate::disk::file::{Change, File, Kind};
use crate::disk::names::{self, Stamped};
use crate::disk::ranges::{ALL, indices, inner_pages, outer_pages, split};
use crate::disk::{Contents, CrashStates, NameChange, Patch};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

/// The number of a file or a directory.
pub type Id = u64;

/// The position of a change among all changes of its disk, from 1.
pub type Stamp = u64;

/// The assumptions about a file system and its device.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The rules of the file system.
    pub durability: Durability,
    /// Whether the device writes a sector wholly or not at all.
    pub atomic_sectors: bool,
}

/// The rules for the changes that are durable without a sync of their own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Durability {
    /// Contents are durable after a sync of their file, and names after a sync of their directory, as POSIX promises.
    Strict,
    /// The rules of ext4 with its default options. A sync that commits the journal makes all earlier directory
    /// operations durable, and the kernel writes old changes back.
    Ext4,
}

/// A file before a change.
#[derive(Clone, Copy, Debug)]
pub struct Before<'a> {
    /// The length of the file.
    pub length: u64,
    /// The bytes from the start of the changed range. Missing ones are zeros, and those beyond the range are ignored.
    pub bytes: &'a [u8],
}

/// The changes that a crash may undo. Clones share the logs of their files.
///
/// A sync is recorded when it has succeeded. Its `until` is the [stamp](Self::stamp) from when it began.
#[derive(Clone, Debug)]
pub struct Disk {
    settings: Settings,
    stamp: Stamp,
    files: BTreeMap<Id, Arc<File>>,
    /// The files whose logs are not empty.
    unsynced: BTreeSet<Id>,
    /// The sum of the files' memory.
    memory: usize,
    /// The oldest comes first.
    names: Vec<Stamped>,
    /// The contents of the mapped files when they were last observed.
    mapped: BTreeMap<Id, Arc<Vec<u8>>>,
    ext4: Ext4,
}

/// The state that only ext4's rules need.
#[derive(Clone, Debug, Default)]
struct Ext4 {
    inodes: BTreeMap<Id, Inode>,
    /// The files that were truncated to nothing, and have not been closed since.
    emptied: BTreeSet<Id>,
    /// The files whose writeback `auto_da_alloc` has begun, each with the stamp of that moment.
    flushed: VecDeque<(Stamp, Id)>,
    now: Duration,
    /// Past times, each with the stamp of the last change in the tick that began then.
    ticks: VecDeque<(Duration, Stamp)>,
    /// The stamp up to which the journal is known to be durable.
    committed: Stamp,
}

#[derive(Clone, Copy, Debug, Default)]
struct Inode {
    created: Stamp,
    /// The stamp up to which `fsync` commits the journal, like the kernel's `i_sync_tid`.
    changed: Stamp,
    /// The time at which its times were last certain to change.
    changed_at: Option<Duration>,
    /// Whether `fallocate` has given it blocks.
    is_preallocated: bool,
}

/// Changes.
impl Disk {
    /// Returns a disk on which everything is durable.
    pub fn new(settings: Settings) -> Self {
        Self {
            settings,
            stamp: 0,
            files: BTreeMap::new(),
            unsynced: BTreeSet::new(),
            memory: 0,
            names: Vec::new(),
            mapped: BTreeMap::new(),
            ext4: Ext4::default(),
        }
    }

    /// Records a buffered write. The call may still fail, or write only the first part.
    pub fn write(&mut self, file: Id, range: Range<u64>, before: Before<'_>) -> Stamp {
        self.record_write(file, Kind::Write, range, before)
    }

    /// Records a write with `O_DIRECT`.
    pub fn write_direct(&mut self, file: Id, range: Range<u64>, before: Before<'_>) -> Stamp {
        self.record_write(file, if self.is_ext4() { Kind::Direct } else { Kind::Write }, range, before)
    }

    /// Records a change of the length. `before` has the bytes from the new length on.
    pub fn resize(&mut self, file: Id, length: u64, before: Before<'_>) -> Stamp {
        if let Some(copy) = self.mapped.get_mut(&file) {
            Arc::make_mut(copy).truncate(length as usize);
        }
        if length == 0 && self.is_ext4() {
            self.ext4.emptied.insert(file);
            self.inode(file).is_preallocated = false;
        }
        self.record(file, Kind::Resize, length..before.length.max(length), length, before);
        self.touch(file);
        self.stamp
    }

    /// Records an allocation of blocks, which makes the file at least as long as `end`.
    pub fn allocate(&mut self, file: Id, end: u64, old_length: u64) -> Stamp {
        self.record(file, Kind::Extend, 0..0, end, Before { length: old_length, bytes: &[] });
        if self.is_ext4() {
            self.inode(file).is_preallocated = true;
        }
        self.touch(file);
        self.stamp
    }

    /// Records a call that frees, clears or moves the blocks of a range.
    pub fn punch(&mut self, file: Id, range: Range<u64>, before: Before<'_>) -> Stamp {
        if let Some(copy) = self.mapped.get_mut(&file) {
            let end = copy.len().min(range.end as usize);
            Arc::make_mut(copy)[end.min(range.start as usize)..end].fill(0);
        }
        let end = range.end.min(before.length);
        let from = |offset: u64| Before {
            bytes: before.bytes.get((offset - range.start) as usize..).unwrap_or_default(),
            ..before
        };
        let pages = inner_pages(&(range.start..if range.end > before.length { u64::MAX } else { end }));
        let pages = pages.start..pages.end.max(pages.start);

        // Partial pages are cleared in the cache, as by a write. The length up to the hole may reach the journal too.
        let stamp = self.stamp + 1;
        self.edit(file, |log| {
            for edge in [range.start..pages.start.min(end), pages.end..end].into_iter().filter(|edge| !edge.is_empty())
            {
                log.push(Change::new(stamp, Kind::Write, edge.clone(), 0, from(edge.start)));
            }
            log.push(Change::new(stamp, Kind::Write, 0..0, end, before));
        });

        self.record(file, Kind::Punch, pages.clone(), 0, from(pages.start));
        if range.start < before.length {
            self.touch(file);
        }
        self.stamp
    }

    /// Records a directory operation that has happened.
    pub fn change_name(&mut self, change: NameChange) -> Stamp {
        if let NameChange::Rename { object, replaced: Some(_), .. } = change {
            self.flush(object.id);
        }

        self.stamp += 1;
        for object in change.objects().filter(|object| !object.is_directory) {
            self.touch(object.id);
            if self.is_ext4() && matches!(change, NameChange::Create { .. }) {
                self.inode(object.id).created = self.stamp;
            }
        }
        self.names.push(Stamped { stamp: self.stamp, change: Arc::new(change) });
        self.stamp
    }

    /// Records a change of a file's attributes. It is never lost, but makes `fsync` commit ext4's journal.
    pub fn touch(&mut self, file: Id) {
        if self.is_ext4() {
            self.inode(file).changed = self.stamp;
            self.inode(file).changed_at = Some(self.ext4.now);
        }
    }

    /// Records that a file of this length was closed.
    pub fn close(&mut self, file: Id, length: u64) {
        if self.ext4.emptied.remove(&file) && length > 0 {
            self.flush(file);
        }
    }

    /// Starts to follow a file that is mapped for writing. From now on, its bytes change only when they are observed.
    pub fn map(&mut self, file: Id, contents: Vec<u8>) {
        self.mapped.entry(file).or_insert_with(|| Arc::new(contents));
    }

    /// Stops following a mapped file.
    pub fn unmap(&mut self, file: Id) {
        self.mapped.remove(&file);
    }

    /// Records a write for each page of a mapped file that has changed. Call it with whole pages before a sync of them
    /// begins, before any other use of the file than a write, and regularly, since the age of a store counts from here.
    pub fn observe(&mut self, file: Id, offset: u64, bytes: &[u8], length: u64) {
        let Some(mut copy) = self.mapped.remove(&file) else { return };
        for part in split(offset..offset + bytes.len() as u64, PAGE) {
            let new = &bytes[indices(&part, offset)];
            let target = indices(&part, 0);
            if copy.get(target.clone()) != Some(new) {
                let copy = Arc::make_mut(&mut copy);
                copy.resize(copy.len().max(target.end), 0);
                self.write(file, part, Before { length, bytes: &copy[target.clone()] });
                copy[target].copy_from_slice(new);
            }
        }
        self.mapped.insert(file, copy);
    }

    /// Drops all knowledge of a file that can never get a name again.
    pub fn forget(&mut self, file: Id) {
        self.memory -= self.files.remove(&file).map_or(0, |log| log.memory);
        self.unsynced.remove(&file);
        self.mapped.remove(&file);
        self.ext4.inodes.remove(&file);
        self.ext4.emptied.remove(&file);
    }

    fn record_write(&mut self, file: Id, kind: Kind, range: Range<u64>, before: Before<'_>) -> Stamp {
        let end = if range.is_empty() { 0 } else { range.end };
        let range = if self.mapped.contains_key(&file) { 0..0 } else { range };
        self.record(file, kind, range, end, before);

        // `file_update_time` changes the inode only if the coarse clock has moved.
        let now = self.ext4.now;
        if self.is_ext4() && self.inode(file).changed_at.is_none_or(|at| at + TICK <= now) {
            self.touch(file);
        }
        self.stamp
    }

    fn record(&mut self, file: Id, kind: Kind, range: Range<u64>, end: u64, before: Before<'_>) {
        self.stamp += 1;
        let mut change = Change::new(self.stamp, kind, range, end, before);
        let is_ext4 = self.is_ext4();
        self.edit(file, |log| {
            if is_ext4 {
                log.track_pages(&mut change);
            }
            log.push(change);
        });
    }

    /// Begins the writeback of delayed blocks, as `ext4_alloc_da_blocks` does. That puts their length into the journal.
    /// With `dioread_nolock`, a commit does not wait for their data.
    fn flush(&mut self, file: Id) {
        if !self.is_ext4() || self.is_synced(file) || self.inode(file).is_preallocated {
            return;
        }
        let changes = &self.files[&file].changes;
        if changes.iter().all(|change| change.new_pages.is_empty()) {
            return;
        }

        self.ext4.flushed.push_back((self.stamp, file));
        let since_resize = changes.iter().rev().take_while(|change| change.kind == Kind::Write);
        if since_resize.clone().any(|change| change.end > 0 && !change.new_pages.is_empty()) {
            let end = since_resize.map(|change| change.end).max().unwrap_or(0);
            self.record(file, Kind::Extend, 0..0, end, Before { length: Change::SAME_LENGTH, bytes: &[] });
        }
    }

    fn edit<T>(&mut self, file: Id, edit: impl FnOnce(&mut File) -> T) -> T {
        let log = Arc::make_mut(self.files.entry(file).or_default());
        self.memory -= log.memory;
        let result = edit(log);
        self.memory += log.memory;

        if log.changes.is_empty() {
            self.unsynced.remove(&file);
            if !self.is_ext4() {
                self.files.remove(&file);
            }
        } else {
            self.unsynced.insert(file);
        }
        result
    }

    fn inode(&mut self, file: Id) -> &mut Inode {
        self.ext4.inodes.entry(file).or_default()
    }
}

/// Syncs.
impl Disk {
    /// Records an `fsync` of a file.
    pub fn fsync(&mut self, file: Id, until: Stamp) {
        self.fdatasync(file, until);
        self.sync_inode(file, until);
    }

    /// Records an `fdatasync` of a file.
    pub fn fdatasync(&mut self, file: Id, until: Stamp) {
        self.sync_metadata(file, &ALL, until);
        self.edit(file, |log| log.commit(until));
    }

    /// Records an `fdatasync` of the pages of a range, as by `msync` or a write with `O_DSYNC`.
    pub fn sync_range(&mut self, file: Id, range: Range<u64>, until: Stamp) {
        let pages = outer_pages(&range);
        self.sync_metadata(file, &pages, until);
        self.edit(file, |log| log.commit_range(&pages, until));
    }

    /// Records what `fsync` adds to `fdatasync`, and `O_SYNC` to `O_DSYNC`.
    pub fn sync_inode(&mut self, file: Id, until: Stamp) {
        if let Some(inode) = self.ext4.inodes.get(&file) {
            self.commit_journal(inode.changed.min(until));
        }
    }

    /// Records a sync of a directory.
    pub fn sync_directory(&mut self, directory: Id, until: Stamp) {
        self.commit_names(until, |change| change.directories().contains(&directory));
    }

    /// Records a sync of a directory that also covers its own name, and the directories at the other end of a rename.
    pub fn sync_directory_and_origin(&mut self, directory: Id, until: Stamp) {
        let mut covered = BTreeSet::from([directory]);
        self.commit_names(until, |change| {
            let is_covered = change.directories().iter().chain([&change.object().id]).any(|id| covered.contains(id));
            if is_covered {
                covered.extend(change.directories());
            }
            is_covered
        });
    }

    /// Records a sync of all directories.
    pub fn sync_names(&mut self, until: Stamp) {
        self.commit_names(until, |_| true);
    }

    /// Records a sync of everything.
    pub fn sync_all(&mut self, until: Stamp) {
        for file in self.unsynced.clone() {
            self.edit(file, |log| log.commit(until));
        }
        self.sync_names(until);
    }

    /// Records a failed sync after which the kernel drops the written pages. The file keeps its length. Returns the
    /// patches that the caller must apply, or `None` if the sync covered no write.
    pub fn discard(&mut self, file: Id, until: Stamp, length: u64) -> Option<Vec<Patch>> {
        if !self.files.get(&file)?.until(until).any(|change| change.kind == Kind::Write) {
            return None;
        }
        let patches = self.edit(file, |log| log.discard(until, length));
        let committed = self.ext4.committed;
        self.edit(file, |log| log.commit_metadata(committed));

        if let Some(copy) = self.mapped.get_mut(&file).map(Arc::make_mut) {
            copy.resize(length as usize, 0);
            for patch in &patches {
                patch.apply(copy);
            }
        }
        Some(patches)
    }

    /// Sets the time of the following changes, and makes durable what ext4 has written by itself until then.
    pub fn advance(&mut self, now: Duration) {
        if !self.is_ext4() || now <= self.ext4.now {
            return;
        }
        let before = std::mem::replace(&mut self.ext4.now, now);
        match self.ext4.ticks.back_mut() {
            Some((start, last)) if before < *start + TICK || *last == self.stamp => *last = self.stamp,
            _ => self.ext4.ticks.push_back((before, self.stamp)),
        }

        let old = self.ext4.ticks.partition_point(|&(start, _)| start + COMMIT_INTERVAL <= now);
        if let Some(&(_, until)) = self.ext4.ticks.range(..old).next_back() {
            self.commit_journal(until);
            while let Some((stamp, file)) = self.ext4.flushed.pop_front_if(|(stamp, _)| *stamp <= until) {
                if !self.is_synced(file) {
                    self.edit(file, |log| log.commit(stamp));
                }
            }
        }
        while let Some((_, until)) = self.ext4.ticks.pop_front_if(|(start, _)| *start + WRITEBACK_AGE <= now) {
            self.sync_all(until);
        }
    }

    /// Makes the metadata durable that is needed to read a range.
    ///
    /// ext4 waits for the transaction with the last such change (`i_datasync_tid`). That may have been committed right
    /// after the change, so the sync promises nothing about later entries of the journal.
    fn sync_metadata(&mut self, file: Id, range: &Range<u64>, until: Stamp) {
        let last_resize = self.edit(file, |log| log.commit_metadata(until));
        if self.is_ext4() {
            let last_allocation = self.files[&file].last_allocation(range, until);
            let created = self.inode(file).created;
            self.commit_journal(last_resize.max(last_allocation).max(created));

            // Even without a commit, it flushes the cache of the device.
            let direct: Vec<_> = self.unsynced_files().filter(|file| self.files[file].has_direct_writes).collect();
            for file in direct {
                self.edit(file, |log| log.commit_direct_overwrites(until));
            }
        }
    }

    /// Makes the chosen directory operations durable, with those that they need. It asks about the latest first.
    fn commit_names(&mut self, until: Stamp, mut is_chosen: impl FnMut(&NameChange) -> bool) {
        // `ext4_fsync_journal` forces a commit for any directory.
        if self.is_ext4() {
            return self.commit_journal(until);
        }
        let mut stays: Vec<_> = self.names.iter().rev().map(|it| it.stamp > until || !is_chosen(&it.change)).collect();
        stays.reverse();
        names::keep_needed(&self.names, &mut stays);

        let mut stays = stays.into_iter();
        self.names.retain(|_| stays.next() == Some(true));
    }

    /// Makes ext4's journal durable up to a stamp. That writes no buffered data.
    fn commit_journal(&mut self, until: Stamp) {
        let until = until.min(self.stamp);
        if until <= self.ext4.committed {
            return;
        }
        self.ext4.committed = until;

        self.names.retain(|change| change.stamp > until);
        let files: Vec<_> = self.unsynced_files().filter(|file| self.files[file].has_metadata(until)).collect();
        for file in files {
            self.edit(file, |log| log.commit_metadata(until));
        }
    }
}

/// Queries.
impl Disk {
    /// Returns the states in which a crash may leave the disk now.
    pub fn crash_states(&self, contents: &impl Contents) -> CrashStates {
        let files = self.unsynced_files().map(|file| (file, Arc::clone(&self.files[&file])));
        CrashStates::new(self.settings, self.names.clone(), files, contents)
    }

    /// Returns the settings with which it was created.
    pub fn settings(&self) -> Settings {
        self.settings
    }

    /// Returns the stamp of the latest change, or 0.
    pub fn stamp(&self) -> Stamp {
        self.stamp
    }

    /// Returns whether the bytes and the length of a file are durable.
    pub fn is_synced(&self, file: Id) -> bool {
        !self.unsynced.contains(&file)
    }

    /// Returns the files whose bytes or lengths are not durable.
    pub fn unsynced_files(&self) -> impl ExactSizeIterator<Item = Id> {
        self.unsynced.iter().copied()
    }

    /// Returns the directory operations that are not durable, the oldest first.
    pub fn unsynced_names(&self) -> impl ExactSizeIterator<Item = (Stamp, &NameChange)> + DoubleEndedIterator {
        self.names.iter().map(|it| (it.stamp, &*it.change))
    }

    /// Returns the files for which [`close`](Self::close) has an effect.
    pub fn awaiting_close(&self) -> impl ExactSizeIterator<Item = Id> {
        self.ext4.emptied.iter().copied()
    }

    /// Returns the files that must be [observed](Self::observe).
    pub fn mapped_files(&self) -> impl ExactSizeIterator<Item = Id> {
        self.mapped.keys().copied()
    }

    /// Returns the approximate number of bytes in the undo logs.
    pub fn memory(&self) -> usize {
        self.memory
    }

    /// Returns the approximate number of entries that a clone copies, at once or when their files change.
    pub fn entries(&self) -> usize {
        let changes: usize = self.files.values().map(|log| log.changes.len()).sum();
        changes + self.files.len() + self.names.len() + self.ext4.inodes.len()
    }

    fn is_ext4(&self) -> bool {
        self.settings.durability == Durability::Ext4
    }
}

/// The unit in which a device writes.
pub const SECTOR: u64 = 512;
/// The unit in which the kernel writes, and the size of ext4's blocks.
pub const PAGE: u64 = 4096;
/// The longest step of the kernel's coarse clock.
const TICK: Duration = Duration::from_millis(10);
/// The time after which ext4 commits its journal without a sync.
const COMMIT_INTERVAL: Duration = Duration::from_secs(5);
/// The age at which Linux writes data back without a sync.
const WRITEBACK_AGE: Duration = Duration::from_secs(30);
