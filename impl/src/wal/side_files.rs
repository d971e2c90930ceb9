//! The small files that the driver keeps beside the log. Programs without the driver ignore them.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};

use super::directory::Directory;
use super::format::{Name, Progress, SideFile};
use super::{Error, Verified, Wal};

/// The writer of such a file. It can run on any thread, and keeps the directory locked only while it writes.
pub(crate) struct SideWriter {
    directory: Weak<Directory>,
    file: SideFile,
}

/// The end of a log's synced frames, which any thread can read. It never falls, not even in a crash.
#[derive(Clone)]
pub(crate) struct Synced(Arc<AtomicU64>);

impl Verified {
    /// Returns the data of a file, if that exists.
    pub(crate) fn read_side_file(&self, file: SideFile) -> Result<Option<Vec<u8>>, Error> {
        self.directory.read_side_file(file)
    }

    /// Returns the end of the frames, which is comparable with [`Synced`].
    #[cfg(feature = "kv")]
    pub(crate) fn end(&self) -> Progress {
        self.extent().map_or(0, |extent| extent.end)
    }
}

impl Wal {
    pub(crate) fn side_writer(&self, file: SideFile) -> SideWriter {
        SideWriter { directory: Arc::downgrade(&self.directory), file }
    }

    /// Deletes these files durably, if they exist.
    pub(crate) fn remove_side_files(&self, files: &[SideFile]) -> Result<(), Error> {
        let is_named = |name| matches!(name, Name::Side(file) if files.contains(&file));
        if !self.directory.list()?.into_iter().any(is_named) {
            return Ok(());
        }
        self.directory.remove(is_named)?;
        self.directory.sync()
    }

    pub(crate) fn synced(&self) -> Synced {
        Synced(Arc::clone(&self.directory.synced))
    }

    /// Returns a random number from the file system, so that a simulation can choose it.
    pub(crate) fn random(&self) -> u64 {
        self.directory.file_system.random()
    }
}

impl SideWriter {
    /// Replaces the file atomically and durably. Returns `None` if the log is closed. Errors other than
    /// [`Error::Full`] poison the log.
    pub(crate) fn write(&self, data: &[u8]) -> Option<Result<(), Error>> {
        Some(self.directory.upgrade()?.write_side_file(self.file, data))
    }

    /// Does the same, but returns false if the log is closed or the disk is full.
    pub(crate) fn write_if_possible(&self, data: &[u8]) -> Result<bool, Error> {
        match self.write(data) {
            Some(Err(Error::Full { .. })) | None => Ok(false),
            Some(result) => result.map(|()| true),
        }
    }
}

impl Synced {
    pub(crate) fn get(&self) -> Progress {
        self.0.load(Ordering::Acquire)
    }
}
