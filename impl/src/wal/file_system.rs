//! The interface between the log and the operating system.

use std::ffi::OsString;
use std::fmt::Debug;
use std::hash::{BuildHasher, RandomState};
use std::io::{self, ErrorKind};
use std::path::Path;
use std::{fs, thread};

use super::{FileId, identity};

/// Files, and the two other sources of nondeterminism that a simulation must replace: threads and random numbers.
pub trait FileSystem: Send + Sync + Debug {
    /// Creates a directory and its ancestors durably, unless they exist.
    ///
    /// # Errors
    /// Fails like `mkdir` and `fsync`.
    fn create_directory(&self, path: &Path) -> io::Result<()>;

    /// Locks a directory exclusively.
    ///
    /// # Errors
    /// Fails with [`ErrorKind::WouldBlock`] if it is already locked.
    fn lock(&self, path: &Path) -> io::Result<Lock>;

    /// Returns the names in a directory, in any order.
    ///
    /// # Errors
    /// Fails like `readdir`.
    fn list(&self, path: &Path) -> io::Result<Vec<OsString>>;

    /// Makes the entries of a directory durable.
    ///
    /// # Errors
    /// Fails like `fsync`.
    fn sync_directory(&self, path: &Path) -> io::Result<()>;

    /// Reads a whole file.
    ///
    /// # Errors
    /// Fails like `open` and `read`.
    fn read(&self, path: &Path) -> io::Result<Vec<u8>>;

    /// Creates an empty file, or truncates an existing one.
    ///
    /// # Errors
    /// Fails like `creat`.
    fn create(&self, path: &Path) -> io::Result<Box<dyn File>>;

    /// Opens an existing file for writing.
    ///
    /// # Errors
    /// Fails like `open`.
    fn open(&self, path: &Path) -> io::Result<Box<dyn File>>;

    /// Renames a file within its directory, replacing `to` atomically.
    ///
    /// # Errors
    /// Fails like `rename`.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;

    /// Deletes a file.
    ///
    /// # Errors
    /// Fails like `unlink`.
    fn remove(&self, path: &Path) -> io::Result<()>;

    /// Returns the identity of a file or a directory. By default there is none, and the log then neither keeps a mark
    /// nor notices a copy. So a wrapper of [`Disk`] should pass this call on.
    ///
    /// # Errors
    /// Fails like `stat`.
    fn identify(&self, path: &Path) -> io::Result<Option<FileId>> {
        let _ = path;
        Ok(None)
    }

    /// Runs `job` in the background, or before returning.
    ///
    /// # Errors
    /// Fails, and drops the job, if no thread can be started.
    fn spawn(&self, job: Box<dyn FnOnce() + Send>) -> io::Result<()> {
        thread::Builder::new().name("wal-preallocate".into()).spawn(job).map(drop)
    }

    /// Returns a number that the authors of payloads cannot predict.
    fn random(&self) -> u64 {
        // The standard library seeds this keyed hash from the operating system, and changes the key for each instance.
        RandomState::new().hash_one(())
    }
}

/// A file that is open for writing.
pub trait File: Send + Debug {
    /// Writes all of `bytes` at `offset`.
    ///
    /// # Errors
    /// Fails like `pwrite`, possibly after writing some of the bytes.
    fn write(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()>;

    /// Makes the contents and the length of the file durable.
    ///
    /// # Errors
    /// Fails like `fdatasync`. Unsynced writes may then be lost, even if a later call succeeds.
    fn sync(&mut self) -> io::Result<()>;

    /// Closes a file whose deletion is durable. It may free the space gradually, so that other files need not wait.
    fn close_deleted(self: Box<Self>) {}
}

/// A guard that unlocks a directory when it is dropped.
pub type Lock = Box<dyn Debug + Send + Sync>;

/// The real file system. Requires Unix.
#[derive(Clone, Copy, Debug, Default)]
pub struct Disk;

impl FileSystem for Disk {
    fn create_directory(&self, path: &Path) -> io::Result<()> {
        use ErrorKind::{InvalidInput, PermissionDenied, ReadOnlyFilesystem};

        let path = std::path::absolute(path)?;
        let Some(parent) = path.parent() else { return Ok(()) };
        if !path.is_dir() {
            self.create_directory(parent)?;
            // Unlike `create_dir`, this tolerates a process that creates the same directory at the same time.
            fs::create_dir_all(&path)?;
            return self.sync_directory(parent);
        }
        // An earlier process may have died between the two steps above, but not in a parent that is closed to it.
        match self.sync_directory(parent) {
            Err(error) if matches!(error.kind(), PermissionDenied | ReadOnlyFilesystem | InvalidInput) => Ok(()),
            result => result,
        }
    }

    fn lock(&self, path: &Path) -> io::Result<Lock> {
        // Unlike a lock file, the directory itself needs no space and is not deleted as stale.
        let directory = fs::File::open(path)?;
        directory.try_lock()?;
        Ok(Box::new(DiskLock(directory)))
    }

    fn list(&self, path: &Path) -> io::Result<Vec<OsString>> {
        fs::read_dir(path)?.map(|entry| Ok(entry?.file_name())).collect()
    }

    fn sync_directory(&self, path: &Path) -> io::Result<()> {
        fs::File::open(path)?.sync_all()
    }

    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        fs::read(path)
    }

    fn create(&self, path: &Path) -> io::Result<Box<dyn File>> {
        let mut options = fs::File::options();
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        Ok(Box::new(DiskFile::new(options.write(true).create(true).truncate(true).open(path)?)))
    }

    fn open(&self, path: &Path) -> io::Result<Box<dyn File>> {
        Ok(Box::new(DiskFile::new(fs::File::options().write(true).open(path)?)))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        fs::rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        fs::remove_file(path)
    }

    fn identify(&self, path: &Path) -> io::Result<Option<FileId>> {
        identity::identify(path).map(Some)
    }
}

#[derive(Debug)]
struct DiskFile {
    file: fs::File,
    /// Whether the file system counts the names of this file. Some report none for every file.
    counts_names: bool,
}

impl DiskFile {
    fn new(file: fs::File) -> Self {
        Self { counts_names: has_name(&file).unwrap_or(false), file }
    }
}

impl File for DiskFile {
    #[cfg(unix)]
    fn write(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        std::os::unix::fs::FileExt::write_all_at(&self.file, bytes, offset)
    }

    #[cfg(not(unix))]
    fn write(&mut self, _: u64, _: &[u8]) -> io::Result<()> {
        Err(ErrorKind::Unsupported.into())
    }

    fn sync(&mut self) -> io::Result<()> {
        self.file.sync_data()?;
        // The sync of a deleted file succeeds, although no later process can read it.
        if self.counts_names && !has_name(&self.file)? {
            return Err(io::Error::new(ErrorKind::NotFound, "the file was deleted or replaced while it was in use"));
        }
        Ok(())
    }

    /// Freeing gigabytes at once can delay the syncs of other files for seconds, above all if the blocks are discarded.
    #[cfg(unix)]
    fn close_deleted(self: Box<Self>) {
        // A file with another name may be someone's backup.
        if has_name(&self.file).unwrap_or(true) {
            return;
        }
        let bytes = self.file.metadata().map_or(0, |metadata| metadata.len());
        let mut lengths = (1..bytes.div_ceil(FREE_STEP_BYTES)).rev().map(|steps| steps * FREE_STEP_BYTES);
        // After an error, closing frees the rest.
        let _ = lengths.try_for_each(|length| self.file.set_len(length).and_then(|()| self.file.sync_data()));
    }
}

/// Asks only for the number of links. Once a file's times were read, as `fstat` does, Linux 6.13 gives its next write
/// a new time. The next sync may then have to write the inode too, and take half as long again.
#[cfg(target_os = "linux")]
fn has_name(file: &fs::File) -> io::Result<bool> {
    use rustix::fs::{AtFlags, StatxFlags, statx};

    Ok(statx(file, c"", AtFlags::EMPTY_PATH, StatxFlags::NLINK)?.stx_nlink > 0)
}

#[cfg(all(unix, not(target_os = "linux")))]
fn has_name(file: &fs::File) -> io::Result<bool> {
    Ok(std::os::unix::fs::MetadataExt::nlink(&file.metadata()?) > 0)
}

#[cfg(not(unix))]
fn has_name(_: &fs::File) -> io::Result<bool> {
    Err(ErrorKind::Unsupported.into())
}

#[derive(Debug)]
struct DiskLock(fs::File);

impl Drop for DiskLock {
    fn drop(&mut self) {
        // Closing alone would leave the lock with a child process that is between `fork` and `exec`.
        let _ = self.0.unlock();
    }
}

/// Bytes of a deleted file that are freed between two syncs.
#[cfg(unix)]
const FREE_STEP_BYTES: u64 = 8 << 20;
