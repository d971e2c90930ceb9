//! The state of a node's directory that is not on its disk yet, and the rules by which a sync puts it there.
//!
//! Wherever it is in doubt, it keeps data. That can hide a bug, but cannot cause a false alarm.
//! docs/reference/disks-and-clocks.md has the rules and their sources.

use super::file::{File, Kind, Tearing};
use super::names::{Change, Entry, Id, Names};
use proofmark_scenario::Rng;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, io};

/// The rules that decide what survives a crash.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Durability {
    /// Those of ext4 with its default options.
    #[default]
    Ext4,
    /// Only those of the manual pages.
    Strict,
}

/// The directory of a node.
pub(super) struct Disk {
    /// Its path, without symbolic links.
    pub(super) root: PathBuf,
    durability: Durability,
    files: BTreeMap<Id, File>,
    names: Names,
    /// The times until which ext4's next commit of its journal makes the changes of a file durable, the oldest first.
    ordered: VecDeque<(Instant, Id)>,
    /// The files that were truncated to nothing on ext4, and have not been closed since.
    emptied: BTreeSet<Id>,
    /// The end of the data that the node has written to each file.
    pub(super) extents: BTreeMap<Id, u64>,
    /// At least the memory of the files' changes.
    bytes: usize,
}

impl Disk {
    pub(super) fn new(root: PathBuf, durability: Durability) -> Self {
        Self {
            root,
            durability,
            files: BTreeMap::new(),
            names: Names::default(),
            ordered: VecDeque::new(),
            emptied: BTreeSet::new(),
            extents: BTreeMap::new(),
            bytes: 0,
        }
    }

    /// Returns whether a file is known to lie in the directory.
    pub(super) fn has(&self, id: Id) -> bool {
        self.files.contains_key(&id)
    }

    /// Returns the open file with this number of an inode.
    pub(super) fn with_inode(&self, inode: u64) -> Option<Id> {
        self.files.keys().copied().find(|id| id.inode == inode)
    }

    /// Opens a file of the directory, so that its changes can be recorded.
    pub(super) fn open(&mut self, id: Id, path: &Path) -> io::Result<()> {
        if self.has(id) {
            return Ok(());
        }
        if self.files.len() >= MOST_FILES {
            self.files.retain(|_, file| !file.is_synced());
        }
        if self.files.len() >= MOST_FILES {
            self.sync_all(Instant::now())?;
            self.files.retain(|_, file| !file.is_synced());
        }
        if self.files.len() >= MOST_FILES {
            return Err(io::Error::other(format!("over {MOST_FILES} files are mapped for writing")));
        }
        self.files.insert(id, File::new(fs::File::open(path)?));
        Ok(())
    }

    /// Prepares for a write to an open file.
    pub(super) fn write(&mut self, id: Id, range: Range<u64>) -> io::Result<()> {
        let extent = self.extents.entry(id).or_default();
        *extent = range.end.max(*extent);
        self.record(id, Kind::Write, range)
    }

    /// Prepares for a call that sets the size of an open file, or allocates or frees its blocks within a range.
    pub(super) fn resize(&mut self, id: Id, range: Range<u64>) -> io::Result<()> {
        let is_emptied = range == (0..u64::MAX);
        self.record(id, Kind::Resize, range)?;
        self.order(id, Instant::now());
        self.emptied.extend((is_emptied && self.durability == Durability::Ext4).then_some(id));
        Ok(())
    }

    /// Lets ext4 write a file's changes up to this time before its journal. The time must be the latest so far.
    pub(super) fn order(&mut self, id: Id, until: Instant) {
        if self.durability == Durability::Ext4 {
            self.ordered.push_back((until, id));
        }
    }

    /// Returns whether closing some file would have an effect.
    pub(super) fn awaits_close(&self) -> bool {
        !self.emptied.is_empty()
    }

    /// Notes that a file is closed, or that any may be. With `auto_da_alloc`, that writes one which was emptied.
    pub(super) fn close(&mut self, id: Option<Id>) {
        let closed = self.emptied.extract_if(.., |&emptied| id.is_none_or(|id| id == emptied));
        self.ordered.extend(closed.map(|id| (Instant::now(), id)));
    }

    /// Prepares for stores through a mapping of an open file.
    pub(super) fn map(&mut self, id: Id) -> io::Result<()> {
        let Some(file) = self.files.get_mut(&id).filter(|file| !file.is_mapped) else { return Ok(()) };
        self.extents.insert(id, u64::MAX);
        file.record_mapping()?;
        file.is_mapped = true;
        Ok(())
    }

    /// Notes that all processes of the node have ended.
    pub(super) fn unmap_all(&mut self) {
        for file in self.files.values_mut() {
            file.is_mapped = false;
        }
    }

    /// Records what a call has done to one name, or to the two of a rename.
    pub(super) fn change_names(&mut self, before: Vec<Entry>) -> io::Result<()> {
        let Some(change) = Change::since(before) else { return Ok(()) };
        // With `auto_da_alloc`, the data of a file that replaces another is written before the rename.
        if let Some(id) = change.replacement() {
            self.order(id, change.at);
        }
        self.names.push(change);
        let oldest = self.names.times().next().filter(|_| self.names.times().len() > MOST_FILES);
        oldest.map_or(Ok(()), |oldest| self.commit_journal(oldest))
    }

    /// Records the end of a sync of a file or a directory, which began at `start`.
    pub(super) fn sync(&mut self, id: Id, start: Instant) -> io::Result<()> {
        if let Some(file) = self.files.get_mut(&id) {
            file.commit(start)?;
        }
        match self.durability {
            Durability::Ext4 => self.commit_journal(start),
            Durability::Strict => {
                self.commit_names(|change| change.at <= start && change.is_in(id));
                Ok(())
            }
        }
    }

    /// Makes all changes up to this time durable.
    pub(super) fn sync_all(&mut self, until: Instant) -> io::Result<()> {
        self.files.values_mut().try_for_each(|file| file.commit(until))?;
        self.commit_journal(until)
    }

    /// Undoes the unsynced changes. With `tears`, a random part of them survives. Returns a phrase for each loss,
    /// with the files first and the largest loss first among them.
    pub(super) fn crash(&mut self, tears: bool, rng: &mut Rng) -> io::Result<Vec<String>> {
        let now = Instant::now();
        if self.durability == Durability::Ext4 {
            now.checked_sub(WRITEBACK_AGE).map(|old| self.sync_all(old)).transpose()?;
            now.checked_sub(COMMIT_INTERVAL).map(|old| self.commit_journal(old)).transpose()?;
        }
        let mut horizon = now;
        match self.durability {
            // A journal keeps the order of its changes, and the size that a write has given to a file is one of them.
            Durability::Ext4 if tears => {
                let times: Vec<_> = self.names.times().chain(self.ordered.iter().map(|&(at, _)| at)).collect();
                let first_lost = rng.pick(&times).copied().filter(|_| rng.one_in(2));
                horizon = first_lost.and_then(|at| at.checked_sub(Duration::from_nanos(1))).unwrap_or(now);
                self.commit_journal(horizon)?;
            }
            Durability::Strict if tears => self.commit_names(|_| rng.one_in(2)),
            Durability::Ext4 | Durability::Strict => {}
        }
        self.ordered.clear();
        self.emptied.clear();
        let mut losses = Vec::new();
        for (id, file) in std::mem::take(&mut self.files) {
            if file.is_nameless() && !self.names.can_restore(id) {
                continue;
            }
            let path = file.path()?;
            let ranges = file.lose(tears.then_some(Tearing { rng, horizon }))?;
            if !ranges.is_empty() {
                let name = path.strip_prefix(&self.root).unwrap_or(&path);
                let size: u64 = ranges.iter().map(|range| range.end - range.start).sum();
                losses.push((Reverse(size), format!("the bytes {} of {}", describe(&ranges), name.display())));
            }
        }
        losses.sort();
        Ok(losses.into_iter().map(|(_, phrase)| phrase).chain(self.names.lose(&self.root)?).collect())
    }

    /// Records a change. If there is no room for it, all changes are written back, as the kernel may do at any time.
    fn record(&mut self, id: Id, kind: Kind, range: Range<u64>) -> io::Result<()> {
        if self.bytes > MOST_BYTES {
            self.bytes = self.files.values().map(File::bytes).sum();
            if self.bytes > MOST_BYTES / 2 {
                self.sync_all(Instant::now())?;
            }
        }
        let Some(file) = self.files.get_mut(&id) else { return Ok(()) };
        let before = file.bytes();
        let is_recorded = file.record(kind, range)?;
        self.bytes += file.bytes() - before;
        if is_recorded { Ok(()) } else { self.sync_all(Instant::now()) }
    }

    /// Makes all changes of names and sizes up to this time durable, as a commit of ext4's journal does.
    fn commit_journal(&mut self, until: Instant) -> io::Result<()> {
        while let Some((at, id)) = self.ordered.pop_front_if(|(at, _)| *at <= until) {
            self.files.get_mut(&id).map(|file| file.commit(at)).transpose()?;
        }
        self.commit_names(|change| change.at <= until);
        Ok(())
    }

    fn commit_names(&mut self, is_chosen: impl FnMut(&Change) -> bool) {
        // An open file keeps its blocks.
        for id in self.names.commit(is_chosen).iter().filter_map(Change::removed) {
            if self.files.get(&id).is_some_and(File::is_nameless) && !self.names.can_restore(id) {
                self.files.remove(&id);
                self.emptied.remove(&id);
                self.extents.remove(&id);
            }
        }
    }
}

/// Returns a phrase such as `0..10, 4096..8192 and 3 further ranges`.
fn describe(ranges: &[Range<u64>]) -> String {
    let shown: Vec<_> = ranges.iter().take(SHOWN_RANGES).map(|range| format!("{range:?}")).collect();
    match ranges.len() - shown.len() {
        0 => shown.join(", "),
        further => format!("{} and {further} further ranges", shown.join(", ")),
    }
}

/// The time after which ext4 commits its journal without a sync.
const COMMIT_INTERVAL: Duration = Duration::from_secs(5);
/// The age at which Linux writes data back without a sync, by default.
const WRITEBACK_AGE: Duration = Duration::from_secs(30);
/// The most files with unsynced changes, and the most unsynced changes of names. Each holds a descriptor.
const MOST_FILES: usize = 512;
const MOST_BYTES: usize = 256 << 20;
const SHOWN_RANGES: usize = 4;
