//! The directories and files of a host.
//!
//! A disk keeps only their current state, and records each change in the model of `proofmark_scenario::disk`. That model has all
//! rules of durability.

mod crash;
mod mirrors;
mod model;
mod names;
mod unwritten;

pub(crate) use crash::Loss;
#[cfg(feature = "crash-points")]
pub(crate) use crash::Snapshot;

use super::blocking::Open;
use super::call::SyncScope;
use super::contents::Contents;
use super::real::Underlay;
use crate::kernel::clock;
use mirrors::{Mirror, Store};
use model::Model;
use proofmark_scenario::disk::{Before, Durability, Settings, Stamp};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io::{self, ErrorKind};
use std::mem::take;
use std::ops::Range;
use std::path::Path;
use std::sync::{Arc, Weak};
use std::time::Duration;
use unwritten::Unwritten;

pub(crate) struct Disk {
    model: Model,
    entries: SharedMap<Name, Inode>,
    /// The files and directories by their numbers, except the root.
    nodes: SharedMap<u64, Node>,
    /// The highest number so far. No number is used twice.
    last_number: u64,
    /// The nodes that have neither a name nor a handle. They are kept while a crash could give them a name again.
    removed: SharedMap<u64, ()>,
    /// The space that has become free since [`take_freed_bytes`](Self::take_freed_bytes).
    freed_bytes: u64,
    /// The handles whose closing has not been recorded, each with the number of its node.
    handles: Vec<(Weak<Open>, u64)>,
    /// The open files that hold a lock, each with whether that is exclusive.
    pub(super) locks: Vec<(Weak<Open>, bool)>,
    /// The files that the process has mapped and still has open, by their numbers.
    mirrors: BTreeMap<u64, Mirror>,
    /// The writes with `O_DSYNC` that wait for their syncs, by their stamps.
    synchronous_writes: BTreeMap<Stamp, (Inode, SyncScope)>,
    pub(super) underlay: Underlay,
    /// Whether the data that a failed sync discards can still be read until the next crash.
    pub(crate) caches_discards: bool,
    /// Whether the sync of a directory also covers its own name. Saved plans depend on that.
    pub(crate) syncs_origins: bool,
    /// The stores through mappings that an observer has not taken yet; `None` if there is no observer.
    pub(crate) stores: Option<Vec<Store>>,
    /// The time since 1970 that changes get. It advances only if there is an observer, since saved plans depend on it.
    pub(super) wall_time: Duration,
}

/// The identity of a file or a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Inode {
    pub(crate) number: u64,
    is_directory: bool,
}

/// The state of a file or a directory.
#[derive(Clone)]
struct Node {
    /// `None` for a directory.
    contents: Option<Contents>,
    /// The number of its names.
    links: u64,
    /// The number of syncs that have discarded writes.
    discards: u64,
    unwritten: Unwritten,
    /// The path under which it got its latest name.
    path: Arc<Path>,
    /// The time of the latest change of its contents or its entries. No crash undoes it.
    modified: Duration,
    created: Duration,
    /// The permission bits, once a hook has set them. They restrict nothing, and no crash undoes them.
    mode: Option<u32>,
}

/// The number of a directory, and a name in it.
pub(super) type Name = (u64, OsString);

/// An ordered map whose clones share all but the changed entries and their few neighbours.
pub(super) type SharedMap<K, V> = immutable_chunkmap::map::Map<K, V, 8>;

impl Disk {
    pub(crate) fn new(settings: Settings) -> Self {
        Self {
            model: Model::new(proofmark_scenario::disk::Disk::new(settings)),
            entries: SharedMap::new(),
            nodes: SharedMap::new(),
            last_number: ROOT.number,
            removed: SharedMap::new(),
            freed_bytes: 0,
            handles: Vec::new(),
            locks: Vec::new(),
            mirrors: BTreeMap::new(),
            synchronous_writes: BTreeMap::new(),
            underlay: Underlay::default(),
            caches_discards: false,
            syncs_origins: true,
            stores: None,
            wall_time: clock::START,
        }
    }

    /// Returns the stamp of the latest change.
    pub(crate) fn stamp(&self) -> Stamp {
        self.model.stamp()
    }

    /// Returns the length of a file, or `None` for a directory.
    pub(crate) fn length(&self, inode: Inode) -> Option<u64> {
        self.contents(inode.number).ok().map(Contents::len)
    }

    /// Returns the number of names of a file. As on Btrfs, a directory has one until it is removed.
    pub(crate) fn links(&self, number: u64) -> u64 {
        self.nodes.get(&number).map_or(1, |node| node.links)
    }

    /// Returns the time at which a file or a directory was last modified, since 1970.
    pub(crate) fn modified(&self, number: u64) -> Duration {
        self.nodes.get(&number).map_or(clock::START, |node| node.modified)
    }

    /// Returns the time at which a file or a directory was created, since 1970.
    pub(crate) fn created(&self, number: u64) -> Duration {
        self.nodes.get(&number).map_or(clock::START, |node| node.created)
    }

    pub(crate) fn mode(&self, number: u64) -> Option<u32> {
        self.nodes.get(&number)?.mode
    }

    pub(crate) fn set_mode(&mut self, number: u64, mode: u32) {
        if let Some(node) = self.nodes.get_mut_cow(&number) {
            node.mode = Some(mode & PERMISSION_BITS);
        }
    }

    pub(super) fn contents(&self, number: u64) -> io::Result<&Contents> {
        Ok(self.nodes.get(&number).and_then(|node| node.contents.as_ref()).ok_or(ErrorKind::IsADirectory)?)
    }

    pub(super) fn write(&mut self, file: u64, offset: u64, bytes: &[u8], is_direct: bool) -> io::Result<()> {
        let range = offset..offset + bytes.len() as u64;
        let contents = self.contents_mut(file)?;
        let length = contents.len();
        let old = contents.stored(range.clone());
        contents.write(offset, bytes);
        self.mark_dirty(file, &range);
        self.mark_modified(file);
        self.update_mirror(file, range.clone())?;
        self.model.edit(move |model| {
            let before = Before { length, bytes: &old };
            if is_direct {
                model.write_direct(file, range.clone(), before)
            } else {
                model.write(file, range.clone(), before)
            }
        });
        Ok(())
    }

    pub(super) fn resize(&mut self, file: u64, length: u64) -> io::Result<()> {
        let contents = self.contents_mut(file)?;
        let old_length = contents.len();
        let old = contents.stored(length..u64::MAX);
        let space = contents.space_from(length);
        contents.resize(length);
        self.freed_bytes += space - contents.space_from(length);
        if length < old_length {
            self.mark_dirty(file, &(length..u64::MAX));
        }
        self.mark_modified(file);
        self.model.edit(move |model| model.resize(file, length, Before { length: old_length, bytes: &old }));
        self.update_mirror(file, 0..0)
    }

    /// Reserves the space of a range. With `extends`, the end of the range becomes the length.
    pub(super) fn allocate(&mut self, file: u64, range: Range<u64>, extends: bool) -> io::Result<()> {
        let contents = self.contents_mut(file)?;
        let length = contents.len();
        let end = if extends { range.end } else { 0 };
        contents.resize(length.max(end));
        contents.reserve(range);
        self.mark_modified(file);
        self.model.edit(move |model| model.allocate(file, end, length));
        self.update_mirror(file, 0..0)
    }

    /// Clears a range. Its space stays in use.
    pub(super) fn punch_hole(&mut self, file: u64, range: Range<u64>) -> io::Result<()> {
        let contents = self.contents_mut(file)?;
        let length = contents.len();
        let old = contents.stored(range.clone());
        contents.write(range.start, &vec![0; old.len()]);
        self.mark_dirty(file, &range);
        self.mark_modified(file);
        let hole = range.clone();
        self.model.edit(move |model| model.punch(file, hole.clone(), Before { length, bytes: &old }));
        self.update_mirror(file, range)
    }

    /// Records a change of the mode, the owner or the times.
    pub(crate) fn touch(&mut self, inode: Inode) {
        self.model.edit(move |model| model.touch(inode.number));
    }

    /// Records a sync that began after the change with the stamp `last`.
    pub(super) fn sync(&mut self, number: u64, scope: &SyncScope, last: Stamp) {
        let is_directory = self.contents(number).is_err();
        let syncs_origins = self.syncs_origins;
        let scope = scope.clone();
        self.model.edit(move |model| match &scope {
            SyncScope::Disk => model.sync_all(last),
            _ if is_directory && syncs_origins => model.sync_directory_and_origin(number, last),
            _ if is_directory => model.sync_directory(number, last),
            SyncScope::File => model.fsync(number, last),
            SyncScope::Data => model.fdatasync(number, last),
            SyncScope::Range { range, with_inode } => {
                model.sync_range(number, range.clone(), last);
                if *with_inode {
                    model.sync_inode(number, last);
                }
            }
        });
        self.drop_removed();
    }

    /// Notes that the latest write waits for its own sync, and returns its stamp.
    pub(crate) fn begin_synchronous_write(&mut self, file: Inode, scope: &SyncScope) -> Stamp {
        self.synchronous_writes.insert(self.stamp(), (file, scope.clone()));
        self.stamp()
    }

    pub(crate) fn end_synchronous_write(&mut self, stamp: Stamp) {
        self.synchronous_writes.remove(&stamp);
    }

    /// Completes the synchronous writes of a process that is killed, since no signal interrupts their wait on Linux.
    pub(crate) fn complete_synchronous_writes(&mut self) {
        for (stamp, (file, scope)) in take(&mut self.synchronous_writes) {
            self.sync(file.number, &scope, stamp);
        }
    }

    /// Undoes the unsynced writes to a file up to a stamp, and returns whether there were any.
    pub(super) fn discard(&mut self, file: u64, last: Stamp) -> bool {
        let Some(Node { contents: Some(contents), discards, unwritten, .. }) = self.nodes.get_mut_cow(&file) else {
            return false;
        };
        let length = contents.len();
        let Some(patches) = self.model.edit(move |model| model.discard(file, last, length)) else { return false };
        for patch in patches {
            unwritten.add(patch);
        }
        if !self.caches_discards {
            unwritten.evict(contents);
        }
        *discards += 1;
        self.update_mirror(file, 0..u64::MAX).expect("a mirror can be overwritten");
        true
    }

    /// Returns the number of syncs that have discarded writes to a file.
    pub(super) fn discards(&self, file: u64) -> u64 {
        self.nodes.get(&file).map_or(0, |node| node.discards)
    }

    /// Returns whether a file has bytes or a length that are not durable.
    pub(super) fn is_dirty(&self, file: u64) -> bool {
        !self.model.is_synced(file)
    }

    pub(super) fn add_handle(&mut self, handle: &Arc<Open>, inode: Inode) {
        self.record_closes();
        self.handles.push((Arc::downgrade(handle), inode.number));
    }

    /// Tells the model what has happened since the previous call: files were closed, and time has passed.
    pub(crate) fn advance(&mut self, now_ms: u64) {
        self.record_closes();
        self.model.edit(move |model| model.advance(Duration::from_millis(now_ms)));
    }

    pub(super) fn take_freed_bytes(&mut self) -> u64 {
        take(&mut self.freed_bytes)
    }

    pub(crate) fn release_locks(&mut self) {
        self.locks.clear();
    }

    fn mark_dirty(&mut self, file: u64, range: &Range<u64>) {
        if let Some(node) = self.nodes.get_mut_cow(&file) {
            node.unwritten.mark_dirty(range);
        }
    }

    fn mark_modified(&mut self, number: u64) {
        if let Some(node) = self.nodes.get_mut_cow(&number) {
            node.modified = self.wall_time;
        }
    }

    fn contents_mut(&mut self, file: u64) -> io::Result<&mut Contents> {
        self.underlay.only_read.remove(&file);
        Ok(self.nodes.get_mut_cow(&file).and_then(|node| node.contents.as_mut()).ok_or(ErrorKind::IsADirectory)?)
    }

    /// Records the handles that were dropped. They cannot do so themselves, since the world may be in use then.
    pub(crate) fn record_closes(&mut self) {
        let closed: Vec<_> = self.handles.extract_if(.., |(handle, _)| handle.strong_count() == 0).collect();
        for (_, number) in closed {
            if self.mirrors.contains_key(&number) && self.handles.iter().all(|(_, open)| *open != number) {
                self.drop_mirror(number);
            }
            if let Ok(length) = self.contents(number).map(Contents::len) {
                self.model.edit(move |model| model.close(number, length));
            }
            self.release_if_unused(number);
        }
    }

    /// Frees the space of a node that has neither a name nor a handle.
    fn release_if_unused(&mut self, number: u64) {
        if let Some(Node { links: 0, contents, .. }) = self.nodes.get(&number)
            && self.handles.iter().all(|(_, open)| *open != number)
            && self.removed.insert_cow(number, ()).is_none()
        {
            self.freed_bytes += contents.as_ref().map_or(0, |contents| contents.space_from(0));
        }
    }

    /// Frees the memory of the removed nodes that no crash can bring back.
    fn drop_removed(&mut self) {
        if self.removed.len() == 0 || self.model.unsynced_names().len() > MAX_SCANNED_NAMES {
            return;
        }
        let unsynced = self.model.unsynced_names();
        let needed: BTreeSet<_> = unsynced.filter_map(|(_, change)| names::unlinked_by(change)).collect();
        let removed = self.removed.into_iter().map(|(&number, ())| number);
        for number in removed.filter(|number| !needed.contains(number)).collect::<Vec<_>>() {
            self.removed.remove_cow(&number);
            self.nodes.remove_cow(&number);
            self.model.edit(move |model| model.forget(number));
        }
    }
}

impl Default for Disk {
    fn default() -> Self {
        Self::new(DEFAULT_SETTINGS)
    }
}

impl Inode {
    pub(crate) fn is_directory(self) -> bool {
        self.is_directory
    }

    /// Fails unless it has the expected type.
    pub(crate) fn expect(self, is_directory: bool) -> io::Result<Self> {
        match (self.is_directory, is_directory) {
            (true, false) => Err(ErrorKind::IsADirectory.into()),
            (false, true) => Err(ErrorKind::NotADirectory.into()),
            _ => Ok(self),
        }
    }
}

pub(crate) const DEFAULT_SETTINGS: Settings = Settings { durability: Durability::Strict, atomic_sectors: false };
pub(super) const ROOT: Inode = Inode { number: 0, is_directory: true };
/// Files are kept in memory.
pub(super) const LONGEST_FILE: u64 = 1 << 30;
/// Without this limit, a program that never syncs its directories would take quadratic time.
const MAX_SCANNED_NAMES: usize = 1_000;
const PERMISSION_BITS: u32 = 0o7777;
