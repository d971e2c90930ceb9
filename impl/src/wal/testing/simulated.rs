//! A deterministic in-memory file system with a page cache and fault injection.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fmt, mem};

use fastrand::Rng;
use parking_lot::Mutex;

use crate::wal::format::SECTOR_BYTES;
use crate::wal::{File, FileId, FileSystem, Lock};

/// A simulated file system. Clones refer to the same one.
///
/// A power loss keeps a random subset of the unsynced sector writes, file lengths and directory changes. As on Linux, a
/// failed sync discards unsynced writes but leaves them readable, and the next sync succeeds. All directories exist,
/// and background jobs run immediately.
#[derive(Clone)]
pub struct SimulatedDisk(Arc<Mutex<State>>);

/// A fault at one operation. A write or a file sync that fails takes partial effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// This operation fails, and later ones fail without effect.
    Crash,
    /// Only this operation fails.
    Error(ErrorKind),
}

impl SimulatedDisk {
    /// Returns an empty file system of unlimited capacity.
    pub fn new(seed: u64) -> Self {
        Self::with(Storage { birth: Some(1), ..Storage::default() }, Rng::with_seed(seed), u64::MAX)
    }

    /// Limits the total length of all files. Overwriting needs no space.
    pub fn set_capacity(&self, bytes: u64) {
        self.0.lock().capacity = bytes;
    }

    /// Returns the number of creations, writes, syncs, renames and deletions attempted so far.
    pub fn operations(&self) -> u64 {
        self.0.lock().operations
    }

    /// Schedules a fault for the operation with this number, counted from zero. Replaces any scheduled fault.
    pub fn inject(&self, operation: u64, fault: Fault) {
        self.0.lock().fault = Some((operation, fault));
    }

    /// Returns the kind of operation that the fault hit, once it has occurred.
    pub fn failed_operation(&self) -> Option<&'static str> {
        self.0.lock().failed_operation
    }

    /// Returns an independent copy as the next process finds it: with the page cache, but without locks and faults.
    #[must_use]
    pub fn after_kill(&self) -> Self {
        let mut state = self.0.lock();
        Self::with(state.storage.clone(), state.rng.fork(), state.capacity)
    }

    /// Returns an independent copy as it is after a reboot. Each call draws a new outcome.
    #[must_use]
    pub fn after_power_loss(&self) -> Self {
        let state = &mut *self.0.lock();
        Self::with(state.storage.after_power_loss(&mut state.rng), state.rng.fork(), state.capacity)
    }

    /// Returns a file system to which all files have been copied, as with `cp -a`. The log notices such a copy, whereas
    /// one from [`Self::after_kill`] or [`Self::after_power_loss`] is like a disk image.
    #[must_use]
    pub fn copy(&self) -> Self {
        let files = self.files();
        let state = &mut *self.0.lock();
        let storage = Storage { birth: Some(state.rng.u64(1..)), ..Storage::from_files(files) };
        Self::with(storage, state.rng.fork(), state.capacity)
    }

    /// Returns the paths and contents of all files.
    pub fn files(&self) -> BTreeMap<PathBuf, Vec<u8>> {
        let storage = &self.0.lock().storage;
        storage.names.iter().map(|(path, inode)| (path.clone(), storage.inodes[inode].cached.clone())).collect()
    }

    /// Returns a file system in which these files are durable. It identifies no files, so the log notices no copy.
    pub fn from_files(seed: u64, files: BTreeMap<PathBuf, Vec<u8>>) -> Self {
        Self::with(Storage::from_files(files), Rng::with_seed(seed), u64::MAX)
    }

    fn with(storage: Storage, rng: Rng, capacity: u64) -> Self {
        let locked = BTreeSet::new();
        let state = State { storage, rng, capacity, locked, operations: 0, fault: None, failed_operation: None };
        Self(Arc::new(Mutex::new(state)))
    }
}

impl fmt::Debug for SimulatedDisk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SimulatedDisk").finish_non_exhaustive()
    }
}

impl FileSystem for SimulatedDisk {
    fn create_directory(&self, _: &Path) -> io::Result<()> {
        Ok(())
    }

    fn lock(&self, path: &Path) -> io::Result<Lock> {
        if !self.0.lock().locked.insert(path.into()) {
            return Err(ErrorKind::WouldBlock.into());
        }
        Ok(Box::new(SimulatedLock { disk: self.clone(), path: path.into() }))
    }

    fn list(&self, path: &Path) -> io::Result<Vec<OsString>> {
        let state = self.0.lock();
        let files = state.storage.names.keys().filter(|file| file.parent() == Some(path));
        Ok(files.filter_map(|file| file.file_name()).map(OsString::from).collect())
    }

    fn sync_directory(&self, path: &Path) -> io::Result<()> {
        let mut state = self.0.lock();
        state.attempt("directory sync")?;
        state.storage.sync_directory(path);
        Ok(())
    }

    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        let storage = &self.0.lock().storage;
        Ok(storage.inodes[&storage.find(path)?].cached.clone())
    }

    fn create(&self, path: &Path) -> io::Result<Box<dyn File>> {
        let mut state = self.0.lock();
        state.attempt("create")?;
        let inode = state.storage.add(Inode::default());
        state.storage.change(Change { unlink: path.into(), link: Some((path.into(), inode)) });
        Ok(Box::new(SimulatedFile { disk: self.clone(), inode }))
    }

    fn open(&self, path: &Path) -> io::Result<Box<dyn File>> {
        Ok(Box::new(SimulatedFile { disk: self.clone(), inode: self.0.lock().storage.find(path)? }))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let mut state = self.0.lock();
        state.attempt("rename")?;
        let inode = state.storage.find(from)?;
        state.storage.change(Change { unlink: from.into(), link: Some((to.into(), inode)) });
        Ok(())
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        let mut state = self.0.lock();
        state.attempt("delete")?;
        state.storage.find(path)?;
        state.storage.change(Change { unlink: path.into(), link: None });
        Ok(())
    }

    /// Paths that are not files are directories, which all have the same number.
    fn identify(&self, path: &Path) -> io::Result<Option<FileId>> {
        let storage = &self.0.lock().storage;
        let inode = storage.find(path).unwrap_or(u64::MAX);
        Ok(storage.birth.map(|birth_nanos| FileId { inode, birth_nanos }))
    }

    fn spawn(&self, job: Box<dyn FnOnce() + Send>) -> io::Result<()> {
        job();
        Ok(())
    }

    fn random(&self) -> u64 {
        self.0.lock().rng.u64(..)
    }
}

#[derive(Debug)]
struct SimulatedFile {
    disk: SimulatedDisk,
    inode: u64,
}

impl File for SimulatedFile {
    fn write(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let state = &mut *self.disk.0.lock();
        state.check_running()?;
        let result = state.attempt("write");
        let free = state.capacity.saturating_sub(state.storage.used());
        let inode = state.storage.inode(self.inode)?;
        let start = offset as usize;
        let mut end = start + bytes.len();
        if result.is_err() {
            end = start.max(state.rng.usize(start..=end) / SECTOR_BYTES * SECTOR_BYTES);
        }
        if end.saturating_sub(inode.cached.len()) as u64 > free {
            return Err(ErrorKind::StorageFull.into());
        }
        inode.write(start, &bytes[..end - start]);
        result
    }

    fn sync(&mut self) -> io::Result<()> {
        let state = &mut *self.disk.0.lock();
        let result = state.attempt("sync");
        // A crash leaves the pages dirty; only an error marks them clean without writing them.
        state.check_running()?;
        state.storage.inode(self.inode)?.write_back(|| result.is_ok() || state.rng.bool());
        result
    }

    /// Empties the file durably. That shows only if a crash brings its name back.
    fn close_deleted(self: Box<Self>) {
        let state = &mut *self.disk.0.lock();
        if let (Ok(()), Ok(inode)) = (state.check_running(), state.storage.inode(self.inode)) {
            *inode = Inode::default();
        }
    }
}

#[derive(Debug)]
struct SimulatedLock {
    disk: SimulatedDisk,
    path: PathBuf,
}

impl Drop for SimulatedLock {
    fn drop(&mut self) {
        self.disk.0.lock().locked.remove(&self.path);
    }
}

struct State {
    storage: Storage,
    rng: Rng,
    capacity: u64,
    locked: BTreeSet<PathBuf>,
    operations: u64,
    fault: Option<(u64, Fault)>,
    failed_operation: Option<&'static str>,
}

impl State {
    /// Counts an operation, and fails it if a fault is due.
    fn attempt(&mut self, operation: &'static str) -> io::Result<()> {
        self.check_running()?;
        let due = self.fault.filter(|(at, _)| *at == self.operations);
        self.operations += 1;
        let Some((_, fault)) = due else { return Ok(()) };
        self.failed_operation = Some(operation);
        match fault {
            Fault::Crash => self.check_running(),
            Fault::Error(kind) => Err(io::Error::new(kind, "injected error")),
        }
    }

    fn check_running(&self) -> io::Result<()> {
        match self.fault {
            Some((at, Fault::Crash)) if at < self.operations => Err(io::Error::other("injected crash")),
            _ => Ok(()),
        }
    }
}

/// Files and directory entries, both cached and durable.
#[derive(Clone, Default)]
struct Storage {
    inodes: BTreeMap<u64, Inode>,
    last_inode: u64,
    /// Birth time of all files, unless they have no identities.
    birth: Option<u64>,
    names: BTreeMap<PathBuf, u64>,
    durable_names: BTreeMap<PathBuf, u64>,
    unsynced: Vec<Change>,
}

impl Storage {
    fn from_files(files: impl IntoIterator<Item = (PathBuf, Vec<u8>)>) -> Self {
        let mut storage = Self::default();
        for (path, bytes) in files {
            let inode = storage.add(Inode { cached: bytes.clone(), durable: bytes, dirty: Vec::new() });
            storage.names.insert(path, inode);
        }
        Self { durable_names: storage.names.clone(), ..storage }
    }

    fn after_power_loss(&self, rng: &mut Rng) -> Self {
        // The odds vary, so that losing everything, nothing and single sectors are all common.
        let eighths = rng.u8(0..=8);
        let mut survives = || rng.u8(0..8) < eighths;
        let mut names = self.durable_names.clone();
        self.unsynced.iter().filter(|_| survives()).for_each(|change| change.apply(&mut names));
        let mut storage = Self { last_inode: self.last_inode, birth: self.birth, ..Self::default() };
        for (path, number) in names {
            let mut inode = self.inodes[&number].clone();
            inode.write_back(&mut survives);
            inode.cached.clone_from(&inode.durable);
            // Of two names of a file with data, the second gets a file of its own.
            let number = if storage.inodes.contains_key(&number) && !inode.durable.is_empty() {
                storage.add(inode)
            } else {
                storage.inodes.insert(number, inode);
                number
            };
            storage.names.insert(path, number);
        }
        Self { durable_names: storage.names.clone(), ..storage }
    }

    fn add(&mut self, inode: Inode) -> u64 {
        self.last_inode += 1;
        self.inodes.insert(self.last_inode, inode);
        self.last_inode
    }

    fn find(&self, path: &Path) -> io::Result<u64> {
        Ok(*self.names.get(path).ok_or(ErrorKind::NotFound)?)
    }

    fn inode(&mut self, number: u64) -> io::Result<&mut Inode> {
        Ok(self.inodes.get_mut(&number).ok_or(ErrorKind::NotFound)?)
    }

    fn used(&self) -> u64 {
        self.names.values().map(|inode| self.inodes[inode].cached.len() as u64).sum()
    }

    fn change(&mut self, change: Change) {
        change.apply(&mut self.names);
        self.unsynced.push(change);
    }

    fn sync_directory(&mut self, path: &Path) {
        for change in self.unsynced.extract_if(.., |change| change.unlink.parent() == Some(path)) {
            change.apply(&mut self.durable_names);
        }
        if self.unsynced.is_empty() {
            self.inodes.retain(|number, _| self.names.values().any(|linked| linked == number));
        }
    }
}

/// An atomic change of a directory.
#[derive(Clone)]
struct Change {
    unlink: PathBuf,
    link: Option<(PathBuf, u64)>,
}

impl Change {
    fn apply(&self, names: &mut BTreeMap<PathBuf, u64>) {
        names.remove(&self.unlink);
        names.extend(self.link.clone());
    }
}

#[derive(Clone, Default)]
struct Inode {
    cached: Vec<u8>,
    durable: Vec<u8>,
    /// Offset and contents of every unsynced version of a sector, oldest first.
    dirty: Vec<(usize, Vec<u8>)>,
}

impl Inode {
    fn write(&mut self, offset: usize, bytes: &[u8]) {
        overwrite(&mut self.cached, offset, bytes);
        for sector in (offset - offset % SECTOR_BYTES..offset + bytes.len()).step_by(SECTOR_BYTES) {
            self.dirty.push((sector, self.cached[sector..self.cached.len().min(sector + SECTOR_BYTES)].to_vec()));
        }
    }

    /// Marks all sectors clean, and makes those durable that survive.
    fn write_back(&mut self, mut survives: impl FnMut() -> bool) {
        if survives() {
            self.durable.resize(self.cached.len(), 0);
        }
        for (offset, sector) in mem::take(&mut self.dirty).into_iter().filter(|_| survives()) {
            overwrite(&mut self.durable, offset, &sector);
        }
    }
}

fn overwrite(file: &mut Vec<u8>, offset: usize, bytes: &[u8]) {
    let end = offset + bytes.len();
    file.resize(file.len().max(end), 0);
    file[offset..end].copy_from_slice(bytes);
}
