//! Append-only files with checksums, and the directories that hold them.

use super::Disk;
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use tempfile::TempPath;

/// The directory of one partition or of the frontier.
pub(super) struct Directory {
    path: PathBuf,
    /// The lock of a directory that is part of a checkpoint. Files of other directories have no names.
    lock: Option<File>,
    /// Files that only the last checkpoint needs.
    retired: Vec<Stored>,
    usage: Arc<Usage>,
}

/// An append-only file. It is deleted when it is dropped, unless it was saved for a checkpoint.
pub(super) struct Stored {
    file: File,
    /// The file's path, or the directory of a file without a name.
    path: PathBuf,
    /// Deletes a named file that was never saved.
    unsaved: Option<TempPath>,
    len: u64,
    /// The length that is known to be durable.
    synced: u64,
    checksum: crc32fast::Hasher,
    usage: Arc<Usage>,
}

/// A file as a checkpoint names it. Bytes beyond its length were written later, and do not count.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct FileRecord {
    name: String,
    len: u64,
    checksum: u32,
}

/// The size of all files of a process.
#[derive(Default)]
pub(super) struct Usage {
    now: AtomicU64,
    peak: AtomicU64,
    /// The size of the files that only the last checkpoint needs.
    retired: AtomicU64,
}

impl Directory {
    /// Opens the directory for one part of a search, and creates it if needed. Returns `None` without a disk.
    pub(super) fn open(disk: &Disk, part: &str, usage: &Arc<Usage>) -> Result<Option<Self>, String> {
        let path = match disk {
            Disk::Unused => return Ok(None),
            Disk::Spill(path) => path.clone(),
            Disk::Checkpoint(path) | Disk::Resume(path) => path.join(part),
        };
        fs::create_dir_all(&path).map_err(|error| failed("create the directory", &path, &error))?;
        let lock = disk.checkpoints().map(|_| lock(&path)).transpose()?;
        if let Some(root) = disk.checkpoints() {
            // Also completes the last checkpoint of a killed search, before the files of the previous one are deleted.
            sync_directory(root)?;
        }
        let directory = Self { path, lock, retired: Vec::new(), usage: Arc::clone(usage) };
        // A directory that cannot be written is refused now, and not hours later.
        directory.create()?;
        Ok(Some(directory))
    }

    /// Returns whether the files are part of checkpoints.
    pub(super) fn is_durable(&self) -> bool {
        self.lock.is_some()
    }

    /// Creates an empty file.
    pub(super) fn create(&self) -> Result<Stored, String> {
        let cannot = |error| failed("create a file in", &self.path, &error);
        if !self.is_durable() {
            return Ok(self.stored(tempfile::tempfile_in(&self.path).map_err(cannot)?, self.path.clone()));
        }
        let named = tempfile::Builder::new().prefix("").rand_bytes(12).suffix(SUFFIX).tempfile_in(&self.path);
        let (file, unsaved) = named.map_err(cannot)?.into_parts();
        let mut stored = self.stored(file, self.path.join(unsaved.file_name().unwrap_or_default()));
        stored.unsaved = Some(unsaved);
        Ok(stored)
    }

    /// Opens a file of a checkpoint and verifies it. `see` gets all its bytes, in chunks of [`CHUNK`].
    pub(super) fn reopen(&self, record: &FileRecord, mut see: impl FnMut(&[u8])) -> Result<Stored, String> {
        let path = self.path.join(Path::new(&record.name).file_name().unwrap_or_default());
        let damaged = |why: &str| format!("the checkpoint is damaged: {} {why}", path.display());
        let file = File::options().read(true).write(true).open(&path).map_err(|error| match error.kind() {
            ErrorKind::NotFound => {
                format!("the checkpoint lacks {}; if several hosts wrote it, merge their directories", path.display())
            }
            _ => failed("open", &path, &error),
        })?;
        if file.metadata().map_err(|error| failed("read", &path, &error))?.len() < record.len {
            return Err(damaged("is too short"));
        }
        let mut stored = self.stored(file, path.clone());
        let mut chunk = vec![0; CHUNK];
        while stored.len < record.len {
            let chunk = &mut chunk[..CHUNK.min((record.len - stored.len) as usize)];
            stored.read(stored.len, chunk)?;
            stored.count(chunk);
            see(chunk);
        }
        if stored.checksum.clone().finalize() != record.checksum {
            return Err(damaged("has another checksum"));
        }
        stored.synced = stored.len;
        Ok(stored)
    }

    /// Deletes a file as soon as no checkpoint needs it.
    pub(super) fn retire(&mut self, file: Stored) {
        if file.synced > 0 {
            self.usage.retired.fetch_add(file.len, Ordering::Relaxed);
            self.retired.push(file);
        }
    }

    /// Makes the names of the files durable.
    pub(super) fn sync(&self) -> Result<(), String> {
        sync_directory(&self.path)
    }

    /// Deletes all files of searches but those in `live`: retired ones, and those that a killed process left.
    pub(super) fn prune<'a>(&mut self, live: impl Iterator<Item = &'a Stored>) -> Result<(), String> {
        self.forget_retired();
        let live: Vec<_> = live.map(|file| &file.path).collect();
        let cannot_list = |error| failed("list", &self.path, &error);
        for entry in fs::read_dir(&self.path).map_err(cannot_list)? {
            let path = entry.map_err(cannot_list)?.path();
            if path.to_string_lossy().ends_with(SUFFIX) && !live.contains(&&path) {
                fs::remove_file(&path).map_err(|error| failed("delete", &path, &error))?;
            }
        }
        Ok(())
    }

    fn forget_retired(&mut self) {
        self.usage.retired.fetch_sub(self.retired.drain(..).map(|file| file.len).sum(), Ordering::Relaxed);
    }

    fn stored(&self, file: File, path: PathBuf) -> Stored {
        let (checksum, usage) = (crc32fast::Hasher::new(), Arc::clone(&self.usage));
        Stored { file, path, unsaved: None, len: 0, synced: 0, checksum, usage }
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        self.forget_retired();
    }
}

impl Stored {
    pub(super) fn len(&self) -> u64 {
        self.len
    }

    pub(super) fn append(&mut self, bytes: &[u8]) -> Result<(), String> {
        let written = self.file.seek(SeekFrom::Start(self.len)).and_then(|_| self.file.write_all(bytes));
        written.map_err(|error| failed("write to", &self.path, &error))?;
        self.count(bytes);
        Ok(())
    }

    /// Fills `bytes` from that offset.
    pub(super) fn read(&mut self, offset: u64, bytes: &mut [u8]) -> Result<(), String> {
        let read = self.file.seek(SeekFrom::Start(offset)).and_then(|_| self.file.read_exact(bytes));
        read.map_err(|error| failed("read", &self.path, &error))
    }

    /// Makes the file durable, and returns its record for a checkpoint.
    pub(super) fn save(&mut self) -> Result<FileRecord, String> {
        if self.synced < self.len {
            self.file.sync_data().map_err(|error| failed("write to", &self.path, &error))?;
            self.synced = self.len;
        }
        if let Some(unsaved) = self.unsaved.take() {
            unsaved.keep().map_err(|error| failed("keep", &self.path, &error.error))?;
        }
        let name = self.path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Ok(FileRecord { name, len: self.len, checksum: self.checksum.clone().finalize() })
    }

    fn count(&mut self, bytes: &[u8]) {
        let more = bytes.len() as u64;
        self.checksum.update(bytes);
        self.len += more;
        self.usage.peak.fetch_max(self.usage.now.fetch_add(more, Ordering::Relaxed) + more, Ordering::Relaxed);
    }
}

impl Drop for Stored {
    fn drop(&mut self) {
        self.usage.now.fetch_sub(self.len, Ordering::Relaxed);
    }
}

impl Usage {
    /// Returns whether a checkpoint would free a good part of the disk.
    pub(super) fn has_garbage(&self) -> bool {
        self.retired.load(Ordering::Relaxed) > (self.now.load(Ordering::Relaxed) / 12).max(32 << 20)
    }

    pub(super) fn peak(&self) -> u64 {
        self.peak.load(Ordering::Relaxed)
    }
}

/// Locks a directory. It waits a while, because the workers of a killed search need a moment to end.
fn lock(directory: &Path) -> Result<File, String> {
    let path = directory.join("lock");
    let started = Instant::now();
    loop {
        match try_lock(&path)? {
            Some(file) => return Ok(file),
            None if started.elapsed() < LOCK_WAIT => std::thread::sleep(LOCK_WAIT / 100),
            None => return Err(format!("another search is using {}", directory.display())),
        }
    }
}

/// Opens a file, and locks it until it is closed. Returns `None` if it is already locked.
fn try_lock(path: &Path) -> Result<Option<File>, String> {
    // Windows locks only a file that is open for reading or writing.
    let opened = File::options().create(true).read(true).append(true).open(path);
    let file = opened.map_err(|error| failed("open", path, &error))?;
    match file.try_lock() {
        Ok(()) => Ok(Some(file)),
        Err(fs::TryLockError::WouldBlock) => Ok(None),
        Err(fs::TryLockError::Error(error)) => Err(failed("lock", path, &error)),
    }
}

/// Makes the entries of a directory durable, on systems that need it.
pub(super) fn sync_directory(path: &Path) -> Result<(), String> {
    if cfg!(unix) {
        File::open(path).and_then(|file| file.sync_all()).map_err(|error| failed("write to", path, &error))?;
    }
    Ok(())
}

/// Returns the message for an operation that failed.
pub(super) fn failed(operation: &str, path: &Path, error: &io::Error) -> String {
    match error.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
            format!("the disk is full (cannot {operation} {})", path.display())
        }
        _ => format!("cannot {operation} {}: {error}", path.display()),
    }
}

/// Bytes that are read or written at once.
pub(super) const CHUNK: usize = 128 << 10;

/// The end of the name of every file that a search may delete.
const SUFFIX: &str = ".proofmark";

const LOCK_WAIT: Duration = Duration::from_secs(3);
