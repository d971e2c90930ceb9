//! Small files beside the log, in which the driver keeps what it knows of its peers. Programs without it ignore them.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};

use super::directory::Directory;
use super::format::{Name, Progress};
use super::{Error, Wal};

/// The writer of such a file. It can run on any thread, and keeps the directory locked only while it writes.
pub(crate) struct PeersFile {
    directory: Weak<Directory>,
    name: Name,
}

/// The end of a log's synced frames, which any thread can read. It never falls, not even in a crash.
#[derive(Clone)]
pub(crate) struct Synced(Arc<AtomicU64>);

impl Wal {
    /// Returns the writer of `peers.wal`, and the file's data if it exists.
    pub(crate) fn open_peers(&self) -> Result<(PeersFile, Option<Vec<u8>>), Error> {
        self.open_small(Name::Peers)
    }

    /// Does the same for `progress.wal`.
    pub(crate) fn open_progress(&self) -> Result<(PeersFile, Option<Vec<u8>>), Error> {
        self.open_small(Name::Progress)
    }

    /// Deletes both files durably, if they exist.
    pub(crate) fn remove_peers(&self) -> Result<(), Error> {
        let is_of_driver = |name| matches!(name, Name::Peers | Name::Progress);
        if !self.directory.list()?.into_iter().any(is_of_driver) {
            return Ok(());
        }
        self.directory.remove(is_of_driver)?;
        self.directory.sync()
    }

    pub(crate) fn synced(&self) -> Synced {
        Synced(Arc::clone(&self.directory.synced))
    }

    /// Returns a random number from the file system, so that a simulation can choose it.
    pub(crate) fn random(&self) -> u64 {
        self.directory.file_system.random()
    }

    fn open_small(&self, name: Name) -> Result<(PeersFile, Option<Vec<u8>>), Error> {
        let data = if self.directory.list()?.contains(&name) { Some(self.directory.read_small(name)?) } else { None };
        Ok((PeersFile { directory: Arc::downgrade(&self.directory), name }, data))
    }
}

impl PeersFile {
    /// Replaces the file atomically and durably. Returns `None` if the log is closed. Errors other than
    /// [`Error::Full`] poison the log.
    pub(crate) fn write(&self, data: &[u8]) -> Option<Result<(), Error>> {
        Some(self.directory.upgrade()?.write_small(self.name, data))
    }
}

impl Synced {
    pub(crate) fn get(&self) -> Progress {
        self.0.load(Ordering::Acquire)
    }
}
