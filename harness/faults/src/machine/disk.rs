//! Records the changes of a node's directory in the model of a disk, and applies what a crash leaves.
//!
//! The node writes to its real files. `proofmark_scenario::disk` keeps the bytes that each change replaces, and has all rules.

use super::file::{File, id_of};
use super::names::{Change, Copies, Entry};
use super::space::Reservations;
use proofmark_scenario::disk::{
    Before, Contents, CrashStates, Id, NameChange, PAGE, Patch, SECTOR, Settings, Stamp, State,
};
use std::cell::OnceCell;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, io, mem};

/// The directory of a node.
pub(super) struct Disk {
    /// Its path, without symbolic links.
    pub(super) root: PathBuf,
    model: proofmark_scenario::disk::Disk,
    /// Invariant: it has each file that is unsynced or mapped in the model.
    files: BTreeMap<Id, File>,
    /// Invariant: it has each directory operation that is unsynced in the model.
    names: BTreeMap<Stamp, Change>,
    /// The end of the data that the node has written to each file.
    pub(super) extents: BTreeMap<Id, u64>,
    pub(super) reservations: Reservations,
    /// The origin of the model's time.
    started: Instant,
    /// The time of the last regular look at the mapped files.
    observed: Instant,
}

/// The way in which a call changes a file.
pub(super) enum Edit {
    Write(Range<u64>),
    DirectWrite(Range<u64>),
    Resize(u64),
    Allocate {
        range: Range<u64>,
        keeps_length: bool,
    },
    /// The blocks of a range are freed, cleared or moved.
    Punch(Range<u64>),
}

/// The things that a call asks to be synced.
pub(super) enum Scope {
    /// A file, as by `fsync`.
    File(Id),
    /// The data of a file, as by `fdatasync`.
    Data(Id),
    Range(Id, Range<u64>),
    /// The attributes of a file, which `O_SYNC` adds to `O_DSYNC`.
    Inode(Id),
    Directory(Id),
    All,
}

/// Gives the model the current contents of files, and keeps the first error.
struct Reader<'a> {
    files: &'a BTreeMap<Id, File>,
    error: OnceCell<io::Error>,
}

/// Changes.
impl Disk {
    pub(super) fn new(root: PathBuf, settings: Settings) -> Self {
        Self {
            root,
            model: proofmark_scenario::disk::Disk::new(settings),
            files: BTreeMap::new(),
            names: BTreeMap::new(),
            extents: BTreeMap::new(),
            reservations: Reservations::default(),
            started: Instant::now(),
            observed: Instant::now(),
        }
    }

    /// Returns a file if it is open, and so known to lie in the directory.
    pub(super) fn file(&self, id: Id) -> Option<&File> {
        self.files.get(&id)
    }

    /// Returns the open file with this number of an inode.
    pub(super) fn with_inode(&self, inode: u64) -> Option<Id> {
        let mut all = self.files.values().filter_map(|file| file.handle.metadata().ok());
        all.find(|metadata| metadata.ino() == inode).as_ref().map(id_of)
    }

    /// Opens a file of the directory, so that its changes can be recorded.
    pub(super) fn open(&mut self, id: Id, path: &Path) -> io::Result<()> {
        if self.files.contains_key(&id) {
            return Ok(());
        }
        if self.files.len() >= MAX_FILES {
            self.close_synced_files();
        }
        if self.files.len() >= MAX_FILES {
            self.sync(&[Scope::All])?;
            self.close_synced_files();
        }
        if self.files.len() >= MAX_FILES {
            return Err(io::Error::other(format!("over {MAX_FILES} files are mapped for writing")));
        }
        self.files.insert(id, File::new(fs::File::open(path)?));
        Ok(())
    }

    /// Records a change of an open file before its call is made, and returns its stamp. If the undo log has no room
    /// for it, all changes are written back, as the kernel may do at any time.
    pub(super) fn edit(&mut self, id: Id, edit: Edit) -> io::Result<Stamp> {
        self.advance();
        if matches!(edit, Edit::Resize(_) | Edit::Punch(_)) {
            self.observe(id, WHOLE_FILE)?;
        }
        if let Edit::Write(range) | Edit::DirectWrite(range) = &edit {
            let extent = self.extents.entry(id).or_default();
            *extent = range.end.max(*extent);
        }

        let Some(file) = self.files.get_mut(&id) else { return Ok(0) };
        let metadata = file.handle.metadata()?;
        if self.model.is_synced(id) || file.old_mtime.is_none() {
            file.old_mtime = Some(metadata.modified()?);
        }

        let length = metadata.len();
        self.reservations.update(id, &edit, length);

        let replaced = edit.replaced(length);
        let fits = replaced.end.saturating_sub(replaced.start) <= MAX_CHANGE && self.model.memory() <= MAX_MEMORY;
        let bytes = if fits { file.read(replaced)? } else { Vec::new() };
        let before = Before { length, bytes: &bytes };
        let stamp = match edit {
            Edit::Write(range) => self.model.write(id, range, before),
            Edit::DirectWrite(range) => self.model.write_direct(id, range, before),
            Edit::Resize(new_length) => self.model.resize(id, new_length, before),
            Edit::Allocate { keeps_length: true, .. } => self.model.allocate(id, 0, length),
            Edit::Allocate { range, .. } => self.model.allocate(id, range.end, length),
            Edit::Punch(range) => self.model.punch(id, range, before),
        };
        file.last_change = stamp;

        if !fits {
            self.sync(&[Scope::All])?;
        }
        Ok(stamp)
    }

    /// Records a change of a file's mode, owner, times or extended attributes.
    pub(super) fn touch(&mut self, id: Id) {
        self.advance();
        self.model.touch(id);
        self.keep_mtime(id);
    }

    /// Records what a call has done to one name, or to the two of a rename.
    pub(super) fn change_names(&mut self, before: Vec<Entry>) {
        let Some(mut change) = Change::since(before, |id| self.files.contains_key(&id)) else { return };
        if let Some((_, earlier)) = self.names.last_key_value() {
            change.share_directories(earlier);
        }
        // File systems reuse the numbers of inodes.
        if let NameChange::Create { object, .. } = change.recorded {
            self.forget(object.id);
        }

        self.advance();
        let stamp = self.model.change_name(change.recorded.clone());
        if !change.can_undo(&self.root) {
            self.model.sync_names(stamp);
        }
        self.names.insert(stamp, change);

        let excess = self.model.unsynced_names().nth_back(MAX_NAMES).map(|(stamp, _)| stamp);
        if let Some(stamp) = excess {
            self.model.sync_names(stamp);
        }
        self.drop_durable_names();
    }

    /// Returns whether closing some file would have an effect.
    pub(super) fn awaits_close(&self) -> bool {
        self.model.awaiting_close().len() > 0
    }

    /// Records that a file is closed.
    pub(super) fn close(&mut self, id: Id) -> io::Result<()> {
        let length = self.files.get(&id).map_or(Ok(0), File::length)?;
        self.advance();
        self.model.close(id, length);
        Ok(())
    }

    /// Records that any file may have been closed.
    pub(super) fn close_all(&mut self) -> io::Result<()> {
        let ids: Vec<_> = self.model.awaiting_close().collect();
        ids.into_iter().try_for_each(|id| self.close(id))
    }

    fn advance(&mut self) {
        self.model.advance(self.started.elapsed());
    }

    fn keep_mtime(&mut self, id: Id) {
        if let Some(file) = self.files.get_mut(&id) {
            file.old_mtime = None;
        }
    }

    fn close_synced_files(&mut self) {
        let needed: BTreeSet<_> = self.model.unsynced_files().chain(self.model.mapped_files()).collect();
        self.files.retain(|id, _| needed.contains(id));
    }

    /// Closes what only durable directory operations hold open, since an open file keeps its blocks.
    fn drop_durable_names(&mut self) {
        if self.names.len() == self.model.unsynced_names().len() {
            return;
        }
        let unsynced: BTreeSet<_> = self.model.unsynced_names().map(|(stamp, _)| stamp).collect();
        let durable = self.names.extract_if(.., |stamp, _| !unsynced.contains(stamp));
        let removed = durable.filter_map(|(_, change)| change.removed()).collect();
        self.forget_unreachable(removed);
    }

    /// Forgets those of these files that have no name, and that a crash would not give one.
    fn forget_unreachable(&mut self, ids: Vec<Id>) {
        for id in ids {
            let is_nameless = self.files.get(&id).is_some_and(File::is_nameless);
            if is_nameless && self.names.values().all(|change| change.removed() != Some(id)) {
                self.forget(id);
            }
        }
    }

    fn forget(&mut self, id: Id) {
        self.model.forget(id);
        self.files.remove(&id);
        self.extents.remove(&id);
        self.reservations.forget(id);
    }
}

/// Mappings. No system call shows a store, so the model compares the file with a copy.
impl Disk {
    /// Prepares for stores through a mapping of an open file.
    pub(super) fn map(&mut self, id: Id) -> io::Result<()> {
        if !self.is_mapped(id) {
            let file = &self.files[&id];
            self.model.map(id, file.read(0..mapped_length(file)?)?);
            self.extents.insert(id, u64::MAX);
        }
        Ok(())
    }

    /// Records that all processes of the node have ended.
    pub(super) fn unmap_all(&mut self) -> io::Result<()> {
        let result = self.observe_all();
        for id in self.model.mapped_files().collect::<Vec<_>>() {
            self.model.unmap(id);
        }
        result
    }

    /// Records the recent stores if that is due, so that they age.
    pub(super) fn tick(&mut self) -> io::Result<()> {
        if self.observed.elapsed() < OBSERVATION_INTERVAL {
            return Ok(());
        }
        self.observed = Instant::now();
        if self.model.memory() > MAX_MEMORY { self.sync(&[Scope::All]) } else { self.observe_all() }
    }

    fn is_mapped(&self, id: Id) -> bool {
        self.model.mapped_files().any(|mapped| mapped == id)
    }

    fn observe_all(&mut self) -> io::Result<()> {
        let ids: Vec<_> = self.model.mapped_files().collect();
        ids.into_iter().try_for_each(|id| self.observe(id, WHOLE_FILE))
    }

    /// Records the stores to the pages of a range, if the file is mapped.
    fn observe(&mut self, id: Id, range: Range<u64>) -> io::Result<()> {
        if !self.is_mapped(id) {
            return Ok(());
        }
        self.advance();
        let file = &self.files[&id];
        let length = mapped_length(file)?;
        let start = range.start / PAGE * PAGE;
        let end = range.end.min(length).next_multiple_of(PAGE).min(length);
        self.model.observe(id, start, &file.read(start..end)?, length);
        Ok(())
    }
}

/// Syncs and losses.
impl Disk {
    /// Returns the stamp of the last change that a sync covers which begins now.
    pub(super) fn begin_sync(&mut self, scopes: &[Scope]) -> io::Result<Stamp> {
        for scope in scopes {
            match scope {
                Scope::File(id) | Scope::Data(id) => self.observe(*id, WHOLE_FILE)?,
                Scope::Range(id, range) => self.observe(*id, range.clone())?,
                Scope::All => self.observe_all()?,
                Scope::Inode(_) | Scope::Directory(_) => {}
            }
        }
        Ok(self.model.stamp())
    }

    /// Records that a sync has succeeded.
    pub(super) fn end_sync(&mut self, scopes: &[Scope], until: Stamp) {
        for scope in scopes {
            match scope {
                Scope::File(id) => self.model.fsync(*id, until),
                Scope::Data(id) => self.model.fdatasync(*id, until),
                Scope::Range(id, range) => self.model.sync_range(*id, range.clone(), until),
                Scope::Inode(id) => self.model.sync_inode(*id, until),
                Scope::Directory(id) => self.model.sync_directory(*id, until),
                Scope::All => self.model.sync_all(until),
            }
            if let Some(id) = scope.file() {
                self.keep_mtime(id);
            }
        }
        self.drop_durable_names();
    }

    /// Records a sync that covers all changes so far.
    pub(super) fn sync(&mut self, scopes: &[Scope]) -> io::Result<()> {
        let until = self.begin_sync(scopes)?;
        self.end_sync(scopes, until);
        Ok(())
    }

    /// Takes the unsynced writes out of a file whose sync fails. Returns a phrase for the loss, if there is one.
    pub(super) fn discard(&mut self, id: Id) -> io::Result<Option<String>> {
        self.advance();
        let until = self.begin_sync(&[Scope::Data(id)])?;
        let Some(file) = self.files.get(&id) else { return Ok(None) };
        let patches = self.model.discard(id, until, file.length()?).unwrap_or_default();
        if patches.is_empty() {
            return Ok(None);
        }
        file.patch(None, &patches)?;
        self.describe(file, &lost_ranges(&patches, 0..0)).map(Some)
    }

    /// Puts the directory into the chosen one of the states that a crash may leave. Returns a phrase for each loss,
    /// with the files first and the largest loss first among them.
    pub(super) fn crash(&mut self, choose: impl FnOnce(&CrashStates) -> State) -> io::Result<Vec<String>> {
        self.unmap_all()?;
        self.advance();
        self.drop_durable_names();
        self.forget_unreachable(self.files.keys().copied().collect());

        let files = mem::take(&mut self.files);
        let names = mem::take(&mut self.names);
        let reader = Reader { files: &files, error: OnceCell::new() };
        let states = self.model.crash_states(&reader);
        let mut unreported: BTreeSet<_> = self.model.unsynced_files().collect();
        self.model = proofmark_scenario::disk::Disk::new(self.model.settings());
        if let Some(error) = reader.error.into_inner() {
            return Err(error);
        }
        let outcome = states.outcome(&choose(&states));

        // The contents come first, since a removed file returns as a copy.
        let mut losses = Vec::new();
        for after in &outcome.files {
            let file = &files[&after.file];
            let length = file.length()?;
            file.patch(Some(after.length), &after.patches)?;

            let ranges = lost_ranges(&after.patches, length.min(after.length)..length.max(after.length));
            let size: u64 = ranges.iter().map(|range| range.end - range.start).sum();
            losses.push((Reverse(size), self.describe(file, &ranges)?));
            unreported.remove(&after.file);
        }

        let mut copies = Copies::default();
        for stamp in outcome.lost_names.iter().rev() {
            names[stamp].undo(&self.root, &mut copies)?;

            // The outcome omits the contents of a file that is lost as a whole.
            if let NameChange::Create { object, .. } = names[stamp].recorded
                && unreported.contains(&object.id)
            {
                let file = &files[&object.id];
                let length = file.length()?;
                if file.is_nameless() && length > 0 {
                    losses.push((Reverse(length), self.describe(file, &lost_ranges(&[], 0..length))?));
                }
            }
        }

        losses.sort();
        let lost_names = outcome.lost_names.iter().map(|stamp| names[stamp].describe(&self.root));
        Ok(losses.into_iter().map(|(_, phrase)| phrase).chain(lost_names).collect())
    }

    /// Returns a phrase such as `the bytes 0..10, 4096..8192 and 3 further ranges of log`.
    fn describe(&self, file: &File, ranges: &[Range<u64>]) -> io::Result<String> {
        let path = file.path()?;
        let name = path.strip_prefix(&self.root).unwrap_or(&path).display();
        let shown: Vec<_> = ranges.iter().take(SHOWN_RANGES).map(|range| format!("{range:?}")).collect();
        Ok(match ranges.len() - shown.len() {
            0 => format!("the bytes {} of {name}", shown.join(", ")),
            further => format!("the bytes {} and {further} further ranges of {name}", shown.join(", ")),
        })
    }
}

impl Edit {
    /// Returns the bytes that it replaces in a file of this length.
    fn replaced(&self, length: u64) -> Range<u64> {
        match self {
            Self::Write(range) | Self::DirectWrite(range) | Self::Punch(range) => range.start..range.end.min(length),
            Self::Resize(new_length) => *new_length..length,
            Self::Allocate { .. } => 0..0,
        }
    }
}

impl Scope {
    /// Returns the file whose data it syncs, if it is only one.
    pub(super) fn file(&self) -> Option<Id> {
        match *self {
            Self::File(id) | Self::Data(id) | Self::Range(id, _) => Some(id),
            Self::Inode(_) | Self::Directory(_) | Self::All => None,
        }
    }
}

impl Contents for Reader<'_> {
    fn length(&self, file: Id) -> u64 {
        self.files[&file].length().unwrap_or_else(|error| {
            _ = self.error.set(error);
            0
        })
    }

    fn read(&self, file: Id, offset: u64, buffer: &mut [u8]) {
        if let Err(error) = self.files[&file].handle.read_exact_at(buffer, offset) {
            _ = self.error.set(error);
        }
    }
}

/// Returns the length of a mapped file, or fails if it is too large to be copied.
fn mapped_length(file: &File) -> io::Result<u64> {
    let length = file.length()?;
    if length > MAX_CHANGE {
        let text = format!("{} is mapped for writing, and has over {} MiB", file.path()?.display(), MAX_CHANGE >> 20);
        return Err(io::Error::other(text));
    }
    Ok(length)
}

/// Returns the sorted ranges of patches and of a changed tail. Those with less than a sector between them are joined.
fn lost_ranges(patches: &[Patch], tail: Range<u64>) -> Vec<Range<u64>> {
    let rewritten = patches.iter().map(|patch| patch.offset..patch.offset + patch.bytes.len() as u64);
    let mut ranges: Vec<_> = rewritten.chain([tail]).filter(|range| !range.is_empty()).collect();
    ranges.sort_by_key(|range| range.start);
    ranges.dedup_by(|next, previous| {
        let is_near = next.start < previous.end + SECTOR;
        if is_near {
            previous.end = previous.end.max(next.end);
        }
        is_near
    });
    ranges
}

const WHOLE_FILE: Range<u64> = 0..u64::MAX;
/// A store is dated up to this much too late. The kernel's writeback may be as late (`vm.dirty_writeback_centisecs`).
const OBSERVATION_INTERVAL: Duration = Duration::from_secs(5);
/// The most files with unsynced changes. Each holds a descriptor.
const MAX_FILES: usize = 512;
/// The most unsynced directory operations. Each holds some descriptors.
const MAX_NAMES: usize = 512;
/// The most bytes in the undo log.
const MAX_MEMORY: usize = 128 << 20;
/// The most bytes that one change may replace, if it is to be undone.
const MAX_CHANGE: u64 = 64 << 20;
const SHOWN_RANGES: usize = 4;
