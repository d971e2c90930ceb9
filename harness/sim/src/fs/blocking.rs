//! Replaces `std::fs`, with the same files as the [async functions](super).
//!
//! These calls take no time, so a slow disk does not affect them.
//!
//! A crash can fall between a write and its sync. Since a blocking call must return, the sync then fails, and the host
//! crashes at the end of that millisecond. This happens only if the simulation allows [`FaultKind::FailingDisk`].

#![expect(clippy::missing_errors_doc, reason = "the errors are those of the standard library")]

use super::disk::{Change, Disk, Inode};
use crate::FaultKind;
use crate::event::EventKind;
use crate::world::{self, Injection, World};
use std::ffi::OsString;
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Replaces `std::fs::File`.
#[derive(Debug)]
pub struct File {
    inode: Inode,
    options: OpenOptions,
    position: u64,
    /// The path with which it was opened, for events.
    path: Arc<Path>,
}

/// Replaces `std::fs::OpenOptions`.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "these are the options of the standard library")]
pub struct OpenOptions {
    pub(super) read: bool,
    pub(super) write: bool,
    pub(super) append: bool,
    pub(super) truncate: bool,
    pub(super) create: bool,
    pub(super) create_new: bool,
}

/// Replaces `std::fs::Metadata`.
#[derive(Clone, Debug)]
pub struct Metadata {
    /// `None` for a directory.
    length: Option<u64>,
}

/// Replaces `std::fs::ReadDir`.
#[derive(Debug)]
pub struct ReadDir(Vec<PathBuf>);

/// Replaces `std::fs::DirEntry`.
#[derive(Debug)]
pub struct DirEntry(PathBuf);

/// Returns the contents of a file.
pub fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Returns the text of a file.
pub fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path)?).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}

/// Replaces the contents of a file, and does not sync it.
pub fn write(path: impl AsRef<Path>, contents: impl AsRef<[u8]>) -> io::Result<()> {
    File::create(path)?.write_all(contents.as_ref())
}

/// Lists a directory, in an order that the seed decides.
pub fn read_dir(path: impl AsRef<Path>) -> io::Result<ReadDir> {
    let path = path.as_ref();
    with_disk(|disk| Ok(ReadDir(disk.list(&disk.find(path)?.expect(true)?).map(|name| path.join(name)).collect())))
}

/// Returns the length and the type of a file or a directory.
pub fn metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    Ok(Metadata::of(&find(path.as_ref())?))
}

/// Returns whether there is such a file or directory. Use it instead of `Path::exists`, which looks at real files.
pub fn exists(path: impl AsRef<Path>) -> io::Result<bool> {
    match find(path.as_ref()) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        found => found.map(|_| true),
    }
}

/// Creates a directory.
pub fn create_dir(path: impl AsRef<Path>) -> io::Result<()> {
    change("creates", path.as_ref(), |disk, path| disk.create(path, true).map(drop))
}

/// Creates a directory and those above it, unless they exist.
pub fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    let ancestors: Vec<_> = path.as_ref().ancestors().collect();
    let is_missing = |directory: &&Path| !find(directory).is_ok_and(|inode| inode.is_directory());
    ancestors.into_iter().rev().filter(is_missing).try_for_each(create_dir)
}

/// Removes the name of a file. Those who have it open can still use it.
pub fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    change("removes", path.as_ref(), |disk, path| disk.remove(path, false))
}

/// Removes an empty directory.
pub fn remove_dir(path: impl AsRef<Path>) -> io::Result<()> {
    with_disk(|disk| disk.expect_empty(&disk.find(path.as_ref())?))?;
    remove_dir_all(path)
}

/// Removes a directory with all that it contains.
pub fn remove_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    change("removes", path.as_ref(), |disk, path| disk.remove(path, true))
}

/// Renames a file or a directory, and replaces what has the new name.
pub fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    change("renames a file to", to.as_ref(), |disk, to| disk.rename(from.as_ref(), to))
}

impl File {
    /// Opens a file or a directory for reading.
    pub fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        OpenOptions::new().read(true).open(path)
    }

    /// Opens a file for writing, and creates or empties it.
    pub fn create(path: impl AsRef<Path>) -> io::Result<Self> {
        OpenOptions::new().write(true).create(true).truncate(true).open(path)
    }

    /// Returns options with which nothing is allowed yet.
    pub fn options() -> OpenOptions {
        OpenOptions::new()
    }

    /// Makes the contents of a file durable, or the entries of a directory.
    pub fn sync_all(&self) -> io::Result<()> {
        with_host(|world, host| {
            if world.interrupts_sync(host) {
                self.fail(world, host, "loses power during a sync of");
                return Err(io::Error::other("input/output error"));
            }
            Ok(())
        })??;
        self.sync_until(u64::MAX)
    }

    /// Does the same as [`sync_all`](Self::sync_all).
    pub fn sync_data(&self) -> io::Result<()> {
        self.sync_all()
    }

    /// Truncates the file, or extends it with zeros.
    pub fn set_len(&self, length: u64) -> io::Result<()> {
        allow(self.options.writes())?;
        self.fail_sometimes("cannot resize")?;
        self.change("resizes", Change::Resize(within_limit(length)?))
    }

    /// Returns the length and the type.
    pub fn metadata(&self) -> io::Result<Metadata> {
        Ok(Metadata::of(&self.inode))
    }

    /// Syncs the changes up to a stamp of the disk.
    pub(super) fn sync_until(&self, last: u64) -> io::Result<()> {
        self.fail_sometimes("cannot sync")?;
        with_host(|world, host| {
            world.hosts[host].disk.sync(&self.inode, last);
            self.record(world, host, "syncs");
        })
    }

    fn read_from(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        allow(self.options.read)?;
        self.fail_sometimes("cannot read")?;
        let contents = self.inode.contents()?;
        let mut rest = usize::try_from(offset).ok().and_then(|at| contents.current.get(at..)).unwrap_or_default();
        rest.read(buffer)
    }

    /// Writes at an offset or appends, and returns the offset and the length.
    fn write_to(&self, bytes: &[u8], offset: u64) -> io::Result<(u64, usize)> {
        allow(self.options.writes())?;
        if bytes.is_empty() {
            return Ok((offset, 0));
        }
        let offset = if self.options.append { self.metadata()?.len() } else { offset };
        within_limit(offset.saturating_add(bytes.len() as u64))?;
        let bytes = self.accept(bytes)?;
        self.change("writes to", Change::Write { offset: offset as usize, bytes: bytes.to_vec() })?;
        Ok((offset, bytes.len()))
    }

    fn change(&self, action: &'static str, change: Change) -> io::Result<()> {
        with_host(|world, host| {
            self.record(world, host, action);
            world.hosts[host].disk.change_file(&self.inode, &self.path, change)
        })?
    }

    fn record(&self, world: &mut World, host: usize, action: &'static str) {
        world.record(host, EventKind::Disk { action, path: Arc::clone(&self.path) });
    }

    fn fail(&self, world: &mut World, host: usize, action: &'static str) {
        world.hosts[host].has_disk_error = true;
        self.record(world, host, action);
    }

    fn fail_sometimes(&self, action: &'static str) -> io::Result<()> {
        with_host(|world, host| {
            let is_unlucky = world.rng(host).one_in(2);
            if is_unlucky && world.server_fault(FaultKind::FailingDisk, host).map(Injection::fire).is_some() {
                self.fail(world, host, action);
                return Err(io::Error::other("input/output error"));
            }
            Ok(())
        })?
    }

    /// Returns the bytes for which the disk has space.
    fn accept<'a>(&self, bytes: &'a [u8]) -> io::Result<&'a [u8]> {
        self.fail_sometimes("cannot write to")?;
        with_host(|world, host| {
            if world.server_fault(FaultKind::FullDisk, host).map(Injection::fire).is_none() {
                return Ok(bytes);
            }
            let length = world.rng(host).below(bytes.len() as u64) as usize;
            if length == 0 {
                self.fail(world, host, "has no space for");
                return Err(ErrorKind::StorageFull.into());
            }
            Ok(&bytes[..length])
        })?
    }
}

impl Read for File {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.read_from(buffer, self.position).inspect(|&length| self.position += length as u64)
    }
}

impl Write for File {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let (offset, length) = self.write_to(bytes, self.position)?;
        self.position = offset + length as u64;
        Ok(length)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Seek for File {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        let position = match position {
            SeekFrom::Start(offset) => Some(offset),
            SeekFrom::End(offset) => self.metadata()?.len().checked_add_signed(offset),
            SeekFrom::Current(offset) => self.position.checked_add_signed(offset),
        };
        self.position = position.ok_or(ErrorKind::InvalidInput)?;
        Ok(self.position)
    }
}

#[cfg(unix)]
impl std::os::unix::fs::FileExt for File {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        self.read_from(buffer, offset)
    }

    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<usize> {
        self.write_to(bytes, offset).map(|(_, length)| length)
    }
}

impl OpenOptions {
    option_setters!();

    /// Opens a file, or a directory to sync it.
    pub fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        let path = path.as_ref();
        let creates = self.create || self.create_new;
        if !self.writes() && (!self.read || creates) || self.truncate && (!self.write || self.append) {
            return Err(ErrorKind::InvalidInput.into());
        }
        let inode = if self.create_new || self.create && !exists(path)? {
            change("creates", path, |disk, path| disk.create(path, false))?
        } else if self.writes() {
            find(path)?.expect(false)?
        } else {
            find(path)?
        };
        let file = File { inode, options: self.clone(), position: 0, path: path.into() };
        if self.truncate && file.metadata()?.len() > 0 {
            file.change("truncates", Change::Resize(0))?;
        }
        Ok(file)
    }

    fn writes(&self) -> bool {
        self.write || self.append
    }
}

#[expect(clippy::len_without_is_empty, reason = "the standard library has none")]
impl Metadata {
    fn of(inode: &Inode) -> Self {
        Self { length: inode.contents().ok().map(|contents| contents.current.len() as u64) }
    }

    /// Returns the length of a file, or 0 for a directory.
    pub fn len(&self) -> u64 {
        self.length.unwrap_or(0)
    }

    /// Returns whether it is a file.
    pub fn is_file(&self) -> bool {
        self.length.is_some()
    }

    /// Returns whether it is a directory.
    pub fn is_dir(&self) -> bool {
        self.length.is_none()
    }
}

impl Iterator for ReadDir {
    type Item = io::Result<DirEntry>;

    fn next(&mut self) -> Option<Self::Item> {
        let index = with_host(|world, host| world.rng(host).below(self.0.len() as u64) as usize).ok()?;
        (!self.0.is_empty()).then(|| Ok(DirEntry(self.0.swap_remove(index))))
    }
}

impl DirEntry {
    /// Returns the path of the directory, joined with the name.
    pub fn path(&self) -> PathBuf {
        self.0.clone()
    }

    /// Returns the name within the directory.
    pub fn file_name(&self) -> OsString {
        self.0.file_name().unwrap_or_default().to_owned()
    }

    /// Returns the length and the type.
    pub fn metadata(&self) -> io::Result<Metadata> {
        metadata(&self.0)
    }
}

fn allow(is_allowed: bool) -> io::Result<()> {
    if is_allowed { Ok(()) } else { Err(io::Error::other("the file was not opened for this operation")) }
}

fn within_limit(length: u64) -> io::Result<usize> {
    if length <= LONGEST_FILE { Ok(length as usize) } else { Err(ErrorKind::FileTooLarge.into()) }
}

/// Fails in the destructors of a process that has crashed or was killed, since a real one would not run them.
fn with_host<R>(function: impl FnOnce(&mut World, usize) -> R) -> io::Result<R> {
    if world::with(|world| world.is_dropping) {
        return Err(io::Error::other("the process has ended"));
    }
    Ok(world::with_host(function))
}

fn with_disk<R>(function: impl FnOnce(&mut Disk) -> io::Result<R>) -> io::Result<R> {
    with_host(|world, host| function(&mut world.hosts[host].disk))?
}

fn find(path: &Path) -> io::Result<Inode> {
    with_disk(|disk| disk.find(path))
}

/// Changes a directory, and records that.
fn change<R>(
    action: &'static str,
    path: &Path,
    function: impl FnOnce(&mut Disk, &Path) -> io::Result<R>,
) -> io::Result<R> {
    with_host(|world, host| {
        let result = function(&mut world.hosts[host].disk, path)?;
        world.record(host, EventKind::Disk { action, path: path.into() });
        Ok(result)
    })?
}

/// Files are kept in memory.
const LONGEST_FILE: u64 = 1 << 30;
