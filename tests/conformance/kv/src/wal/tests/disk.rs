//! Real files with torn writes and failed syncs.

use super::model::Loss;
use proofmark_impl::wal::testing::VolatileDisk;
use proofmark_impl::wal::{File, FileSystem, Lock};
use std::ffi::OsString;
use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

/// A [`VolatileDisk`] that fails on request. It has no threads and no random salts, so that runs are repeatable.
#[derive(Debug, Default)]
pub(super) struct FaultyDisk {
    files: VolatileDisk,
    fault: Arc<Mutex<Option<Loss>>>,
    salts: AtomicU64,
}

impl FaultyDisk {
    /// Makes the next sync of a file fail, and tears the writes before it.
    pub(super) fn fail_next_sync(&self, loss: Loss) {
        *self.fault.lock().unwrap() = Some(loss);
    }

    /// Returns the disk without its unsynced renames. Unsynced writes are lost when their file is closed.
    pub(super) fn after_power_loss(&self) -> Self {
        Self { salts: self.salts.load(Ordering::Relaxed).into(), ..Self::default() }
    }
}

impl FileSystem for FaultyDisk {
    fn create_directory(&self, path: &Path) -> io::Result<()> {
        self.files.create_directory(path)
    }

    fn lock(&self, path: &Path) -> io::Result<Lock> {
        self.files.lock(path)
    }

    fn list(&self, path: &Path) -> io::Result<Vec<OsString>> {
        self.files.list(path)
    }

    fn sync_directory(&self, path: &Path) -> io::Result<()> {
        self.files.sync_directory(path)
    }

    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        self.files.read(path)
    }

    fn create(&self, path: &Path) -> io::Result<Box<dyn File>> {
        Ok(Box::new(FaultyFile { file: self.files.create(path)?, fault: Arc::clone(&self.fault) }))
    }

    fn open(&self, path: &Path) -> io::Result<Box<dyn File>> {
        Ok(Box::new(FaultyFile { file: self.files.open(path)?, fault: Arc::clone(&self.fault) }))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.files.rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.files.remove(path)
    }

    fn spawn(&self, job: Box<dyn FnOnce() + Send>) -> io::Result<()> {
        job();
        Ok(())
    }

    fn random(&self) -> u64 {
        // The log overwrites the lowest byte.
        self.salts.fetch_add(1 << 8, Ordering::Relaxed)
    }
}

#[derive(Debug)]
struct FaultyFile {
    file: Box<dyn File>,
    fault: Arc<Mutex<Option<Loss>>>,
}

impl File for FaultyFile {
    fn write(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let start = offset as usize;
        let end = start + bytes.len();
        let kept = match *self.fault.lock().unwrap() {
            None | Some(Loss::Nothing) => start..end,
            Some(Loss::FirstSector) => (start + 1).next_multiple_of(SECTOR_BYTES).min(end)..end,
            Some(Loss::LastSector) => start..(end.next_multiple_of(SECTOR_BYTES) - SECTOR_BYTES).max(start),
        };
        self.file.write(kept.start as u64, &bytes[kept.start - start..kept.end - start])
    }

    fn sync(&mut self) -> io::Result<()> {
        self.file.sync()?;
        match self.fault.lock().unwrap().take() {
            Some(_) => Err(io::Error::other("injected fault")),
            None => Ok(()),
        }
    }
}

const SECTOR_BYTES: usize = 512;
