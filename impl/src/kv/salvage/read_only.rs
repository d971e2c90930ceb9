//! A file system that reads the disk, and discards all changes.
//!
//! Opening a log repairs its end and creates a spare segment. The last copy of a store must stay as it is, and may be
//! on a disk that is full or mounted read-only. Recovery reads nothing that it has written, so it does not notice.

use crate::wal::{Disk, File, FileSystem, Lock};
use std::ffi::OsString;
use std::io;
use std::path::Path;

#[derive(Debug)]
pub(super) struct ReadOnly;

#[derive(Debug)]
struct Discard;

impl FileSystem for ReadOnly {
    fn create_directory(&self, _: &Path) -> io::Result<()> {
        Ok(())
    }

    /// The lock changes nothing on the disk, and shows whether the node is running.
    fn lock(&self, path: &Path) -> io::Result<Lock> {
        Disk.lock(path)
    }

    fn list(&self, path: &Path) -> io::Result<Vec<OsString>> {
        Disk.list(path)
    }

    fn sync_directory(&self, _: &Path) -> io::Result<()> {
        Ok(())
    }

    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        Disk.read(path)
    }

    fn create(&self, _: &Path) -> io::Result<Box<dyn File>> {
        Ok(Box::new(Discard))
    }

    fn open(&self, _: &Path) -> io::Result<Box<dyn File>> {
        Ok(Box::new(Discard))
    }

    fn rename(&self, _: &Path, _: &Path) -> io::Result<()> {
        Ok(())
    }

    fn remove(&self, _: &Path) -> io::Result<()> {
        Ok(())
    }
}

impl File for Discard {
    fn write(&mut self, _: u64, _: &[u8]) -> io::Result<()> {
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        Ok(())
    }
}
