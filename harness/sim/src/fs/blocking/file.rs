//! Open files, and the faults of their reads, writes and syncs.

use super::{Metadata, OpenOptions, with_disk, with_host};
use crate::FaultKind;
use crate::event::EventKind;
use crate::fs::disk::{Change, Inode, LONGEST_FILE};
use crate::world::{Injection, World};
use std::fs::TryLockError;
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// Replaces `std::fs::File`.
#[derive(Debug)]
pub struct File(Arc<Open>);

/// The state that the clones of a file share.
#[derive(Debug)]
pub(crate) struct Open {
    inode: Inode,
    options: OpenOptions,
    position: AtomicU64,
    /// The number of the file's discarding syncs that it has reported, or that came before it was opened.
    known_discards: AtomicU64,
    /// The path with which it was opened, for events.
    path: Arc<Path>,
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
        allow(self.0.options.writes())?;
        self.fail_sometimes("cannot resize")?;
        self.change("resizes", Change::Resize(within_limit(length)?))
    }

    /// Returns the length and the type.
    pub fn metadata(&self) -> io::Result<Metadata> {
        Ok(Metadata::of(&self.0.inode))
    }

    /// Returns another handle, which shares the position and the lock.
    pub fn try_clone(&self) -> io::Result<Self> {
        Ok(Self(Arc::clone(&self.0)))
    }

    /// Takes an exclusive lock, unless the file is locked through another handle.
    pub fn try_lock(&self) -> Result<(), TryLockError> {
        self.set_lock(Some(true))
    }

    /// Takes a shared lock, unless another handle has an exclusive one.
    pub fn try_lock_shared(&self) -> Result<(), TryLockError> {
        self.set_lock(Some(false))
    }

    /// Releases the lock.
    pub fn unlock(&self) -> io::Result<()> {
        Ok(self.set_lock(None)?)
    }

    /// Syncs the changes up to a stamp of the disk.
    pub(crate) fn sync_until(&self, last: u64) -> io::Result<()> {
        let result = self.fail_sometimes("cannot sync").inspect_err(|_| self.discard(last));
        result.and(self.report_discards())?;
        with_host(|world, host| {
            world.hosts[host].disk.sync(&self.0.inode, last);
            if world.options.sync_covers_names {
                world.hosts[host].disk.sync_names(last);
            }
            self.record(world, host, "syncs");
        })
    }

    /// Reads at an offset, or else at the position.
    pub(crate) fn read_from(&self, buffer: &mut [u8], offset: Option<u64>) -> io::Result<usize> {
        allow(self.0.options.read)?;
        self.fail_sometimes("cannot read")?;
        let (contents, start) = (self.0.inode.contents()?, offset.unwrap_or_else(|| self.position()));
        let mut rest = usize::try_from(start).ok().and_then(|at| contents.current.get(at..)).unwrap_or_default();
        let length = rest.read(buffer)?;
        offset.is_none().then(|| self.move_to(SeekFrom::Start(start + length as u64))).transpose()?;
        Ok(length)
    }

    /// Appends, or writes at an offset, or else at the position.
    pub(crate) fn write_to(&self, bytes: &[u8], offset: Option<u64>) -> io::Result<usize> {
        allow(self.0.options.writes())?;
        if bytes.is_empty() {
            return Ok(0);
        }
        let start =
            if self.0.options.append { self.metadata()?.len() } else { offset.unwrap_or_else(|| self.position()) };
        within_limit(start.saturating_add(bytes.len() as u64))?;
        let bytes = self.accept(bytes)?;
        self.change("writes to", Change::Write { offset: start as usize, bytes: bytes.to_vec() })?;
        offset.is_none().then(|| self.move_to(SeekFrom::Start(start + bytes.len() as u64))).transpose()?;
        Ok(bytes.len())
    }

    /// Takes an exclusive or a shared lock, or releases it.
    pub(crate) fn set_lock(&self, is_exclusive: Option<bool>) -> Result<(), TryLockError> {
        let is_free = with_disk(|disk| {
            disk.locks.retain(|(holder, _)| holder.upgrade().is_some_and(|holder| !Arc::ptr_eq(&holder, &self.0)));
            let Some(is_exclusive) = is_exclusive else { return Ok(true) };
            let is_same = |holder: Arc<Open>| holder.inode.number == self.0.inode.number;
            let mut others = disk.locks.iter().filter(|(holder, _)| holder.upgrade().is_some_and(is_same));
            let is_free = others.all(|&(_, is_other_exclusive)| !is_exclusive && !is_other_exclusive);
            disk.locks.extend(is_free.then(|| (Arc::downgrade(&self.0), is_exclusive)));
            Ok(is_free)
        });
        if is_free.map_err(TryLockError::Error)? { Ok(()) } else { Err(TryLockError::WouldBlock) }
    }

    pub(crate) fn inode(&self) -> &Inode {
        &self.0.inode
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0.path
    }

    pub(super) fn new(inode: Inode, options: &OpenOptions, path: &Path) -> io::Result<Self> {
        let known_discards = inode.contents().map_or(0, |contents| contents.discards).into();
        let file = Self(Arc::new(Open {
            inode,
            options: options.clone(),
            position: 0.into(),
            known_discards,
            path: path.into(),
        }));
        if options.truncate && file.metadata()?.len() > 0 {
            file.change("truncates", Change::Resize(0))?;
        }
        Ok(file)
    }

    fn position(&self) -> u64 {
        self.0.position.load(Ordering::Relaxed)
    }

    fn move_to(&self, position: SeekFrom) -> io::Result<u64> {
        let position = match position {
            SeekFrom::Start(offset) => Some(offset),
            SeekFrom::End(offset) => self.metadata()?.len().checked_add_signed(offset),
            SeekFrom::Current(offset) => self.position().checked_add_signed(offset),
        };
        Ok(position.inspect(|&it| self.0.position.store(it, Ordering::Relaxed)).ok_or(ErrorKind::InvalidInput)?)
    }

    fn change(&self, action: &'static str, change: Change) -> io::Result<()> {
        with_host(|world, host| {
            self.record(world, host, action);
            world.hosts[host].disk.change_file(&self.0.inode, &self.0.path, change)
        })?
    }

    fn record(&self, world: &mut World, host: usize, action: &'static str) {
        world.record(host, EventKind::Disk { action, path: Arc::clone(&self.0.path).into() });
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

    /// Discards the writes that a failed sync covers, if the plan says so.
    fn discard(&self, last: u64) {
        _ = with_host(|world, host| {
            if let Some(fault) = world.lasting_fault(FaultKind::DiscardingSync)
                && self.0.inode.contents().is_ok_and(|mut contents| contents.discard(last))
            {
                fault.fire();
                world.record(host, EventKind::Discard(Arc::clone(&self.0.path).into()));
            }
        });
    }

    /// Fails once after writes were discarded. As on Linux, that includes a sync through another handle.
    fn report_discards(&self) -> io::Result<()> {
        let discards = self.0.inode.contents().map_or(0, |contents| contents.discards);
        if self.0.known_discards.swap(discards, Ordering::Relaxed) == discards {
            return Ok(());
        }
        with_host(|world, host| world.hosts[host].has_disk_error = true)?;
        Err(io::Error::other("input/output error"))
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

/// Implements the traits of I/O for a file and for a reference to one.
macro_rules! traits {
    ($($type:ty),*) => {$(
        impl Read for $type {
            fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
                self.read_from(buffer, None)
            }
        }

        impl Write for $type {
            fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
                self.write_to(bytes, None)
            }

            fn flush(&mut self) -> io::Result<()> {
                Ok(())
            }
        }

        impl Seek for $type {
            fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
                self.move_to(position)
            }
        }
    )*};
}

traits!(File, &File);

#[cfg(unix)]
impl std::os::unix::fs::FileExt for File {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        self.read_from(buffer, Some(offset))
    }

    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<usize> {
        self.write_to(bytes, Some(offset))
    }
}

fn allow(is_allowed: bool) -> io::Result<()> {
    if is_allowed { Ok(()) } else { Err(io::Error::other("the file was not opened for this operation")) }
}

fn within_limit(length: u64) -> io::Result<usize> {
    if length <= LONGEST_FILE { Ok(length as usize) } else { Err(ErrorKind::FileTooLarge.into()) }
}
