//! A file system for real processes, on which `kill -9` has the effect of a power loss.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;

use crate::wal::format::SECTOR_BYTES;
use crate::wal::{Disk, File, FileId, FileSystem, Lock};

/// Real files that receive a write or a rename only when it is synced. Until then it is in the memory of the process.
///
/// The kernel's page cache plays the part of the disk: files are never really synced, so this is for tests only.
/// Creations and deletions take effect immediately. Reads see only synced data, which is all that the log reads.
#[derive(Debug, Default)]
pub struct VolatileDisk {
    renames: Mutex<Vec<(PathBuf, PathBuf)>>,
}

impl VolatileDisk {
    /// Loses an unsynced rename whose old name is used again.
    fn forget_rename(&self, path: &Path) {
        self.renames.lock().retain(|(from, _)| from != path);
    }
}

impl FileSystem for VolatileDisk {
    fn create_directory(&self, path: &Path) -> io::Result<()> {
        std::fs::create_dir_all(path)
    }

    fn lock(&self, path: &Path) -> io::Result<Lock> {
        Disk.lock(path)
    }

    fn list(&self, path: &Path) -> io::Result<Vec<OsString>> {
        Disk.list(path)
    }

    fn sync_directory(&self, path: &Path) -> io::Result<()> {
        let mut renames = self.renames.lock();
        renames
            .extract_if(.., |(from, _)| from.parent() == Some(path))
            .try_for_each(|(from, to)| Disk.rename(&from, &to))
    }

    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        Disk.read(path)
    }

    fn create(&self, path: &Path) -> io::Result<Box<dyn File>> {
        self.forget_rename(path);
        Ok(Box::new(VolatileFile { file: Disk.create(path)?, unsynced: Vec::new() }))
    }

    fn open(&self, path: &Path) -> io::Result<Box<dyn File>> {
        Ok(Box::new(VolatileFile { file: Disk.open(path)?, unsynced: Vec::new() }))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.renames.lock().push((from.into(), to.into()));
        Ok(())
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.forget_rename(path);
        Disk.remove(path)
    }

    fn identify(&self, path: &Path) -> io::Result<Option<FileId>> {
        Disk.identify(path)
    }
}

#[derive(Debug)]
struct VolatileFile {
    file: Box<dyn File>,
    unsynced: Vec<(u64, Vec<u8>)>,
}

impl File for VolatileFile {
    fn write(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.unsynced.push((offset, bytes.to_vec()));
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        for (offset, bytes) in self.unsynced.drain(..) {
            // The later sectors go first, so that a kill in between leaves a torn and reordered write.
            let middle = (offset + bytes.len() as u64 / 2).next_multiple_of(SECTOR_BYTES as u64);
            let (front, back) = bytes.split_at(bytes.len().min((middle - offset) as usize));
            self.file.write(middle, back)?;
            self.file.write(offset, front)?;
        }
        Ok(())
    }
}
