//! Open files.

use super::{Metadata, OpenOptions, with_disk, with_host};
use crate::kernel::event::EventKind;
use crate::kernel::fs::call::{Call, CallFault, CallKind, SyncScope};
use crate::kernel::fs::disk::{Inode, LONGEST_FILE};
use crate::kernel::system::note_large_file;
use crate::kernel::world::{self, World};
use proofmark_hooks::Errno;
use proofmark_scenario::FaultKind;
use std::fs::TryLockError;
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

/// Replaces `std::fs::File`.
#[derive(Debug)]
pub struct File(Arc<Open>);

/// The state that the clones of a file share.
#[derive(Debug)]
pub(crate) struct Open {
    /// The host on whose disk it is.
    host: usize,
    inode: Inode,
    options: OpenOptions,
    position: AtomicU64,
    /// Whether each write goes to the end. `fcntl` can change that.
    appends: AtomicBool,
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
        self.sync_now(&SyncScope::File)
    }

    /// Like [`sync_all`](Self::sync_all), but syncs only the metadata that a read needs.
    pub fn sync_data(&self) -> io::Result<()> {
        self.sync_now(&SyncScope::Data)
    }

    /// Truncates the file, or extends it with zeros.
    pub fn set_len(&self, length: u64) -> io::Result<()> {
        allow(self.0.options.writes())?;
        within_limit(length)?;
        self.resize(CallKind::Resize(length), length)
    }

    /// Returns the length and the type.
    pub fn metadata(&self) -> io::Result<Metadata> {
        // The checks of a test may call this too.
        let length = world::peek(|world| Some(world.hosts.get(self.0.host)?.disk.length(self.0.inode))).flatten();
        Ok(Metadata { length: length.ok_or_else(|| io::Error::other("the run of this file has ended"))? })
    }

    /// Returns another handle, which shares the position and the lock.
    pub fn try_clone(&self) -> io::Result<Self> {
        Ok(Self(Arc::clone(&self.0)))
    }

    /// Takes an exclusive lock, unless the file is locked through another handle.
    pub fn try_lock(&self) -> Result<(), TryLockError> {
        if self.set_lock(Some(true)).map_err(TryLockError::Error)? { Ok(()) } else { Err(TryLockError::WouldBlock) }
    }

    /// Takes a shared lock, unless another handle has an exclusive one.
    pub fn try_lock_shared(&self) -> Result<(), TryLockError> {
        if self.set_lock(Some(false)).map_err(TryLockError::Error)? { Ok(()) } else { Err(TryLockError::WouldBlock) }
    }

    /// Releases the lock.
    pub fn unlock(&self) -> io::Result<()> {
        self.set_lock(None).map(drop)
    }

    /// Makes a sync that takes no time.
    pub(crate) fn sync_now(&self, scope: &SyncScope) -> io::Result<()> {
        let last = self.with_world(|world, host| {
            if world.interrupts_sync(host) {
                let path = Arc::clone(&self.0.path).into();
                world.record(host, EventKind::Disk { action: "loses power during a sync of", path });
                return Err(world.device(host).disk_error(CallFault::Io));
            }
            Ok(world.hosts[host].disk.stamp())
        })?;
        self.sync_until(scope, last)
    }

    /// Syncs the changes up to a stamp of the disk.
    pub(crate) fn sync_until(&self, scope: &SyncScope, last: u64) -> io::Result<()> {
        let call = self.call(CallKind::Sync(scope.clone()));
        self.with_world(|world, host| {
            let fault = world.device(host).begin_call(&call);
            let mut error = fault.map(|fault| world.device(host).fail_call(&call, fault));
            if fault == Some(CallFault::DiscardingSync) {
                self.discard(world, host, last);
            }

            // As on Linux, each handle reports once that writes were discarded, even by a sync through another.
            let discards = world.hosts[host].disk.discards(self.0.inode.number);
            if self.0.known_discards.swap(discards, Ordering::Relaxed) != discards {
                error = Some(world.device(host).disk_error(CallFault::Io));
            }
            if let Some(error) = error {
                return Err(error);
            }

            world.hosts[host].disk.sync(self.0.inode.number, scope, last);
            world.device(host).record_call(&call);
            Ok(())
        })
    }

    /// Reads at an offset, or else at the position.
    pub(crate) fn read_from(&self, buffer: &mut [u8], offset: Option<u64>) -> io::Result<usize> {
        allow(self.0.options.read)?;
        let number = self.0.inode.expect(false)?.number;
        let start = offset.unwrap_or_else(|| self.position());
        let call = self.call(CallKind::Read(start..start.saturating_add(buffer.len() as u64)));

        let count = self.with_world(|world, host| {
            world.device(host).admit_call(&call)?;
            Ok(world.hosts[host].disk.contents(number)?.read(start, buffer))
        })?;
        if offset.is_none() {
            self.move_to(SeekFrom::Start(start + count as u64))?;
        }
        Ok(count)
    }

    /// Appends, or writes at an offset, or else at the position. Returns the range that it has written.
    pub(crate) fn write_range(&self, bytes: &[u8], offset: Option<u64>, is_direct: bool) -> io::Result<Range<u64>> {
        allow(self.0.options.writes())?;
        if bytes.is_empty() {
            return Ok(0..0);
        }
        let start = self.start_of_write(offset)?;
        let end = start.saturating_add(bytes.len() as u64);
        within_limit(end)?;
        let call = self.call(CallKind::Write(start..end));

        let count = self.with_world(|world, host| {
            let count = match world.device(host).begin_call(&call) {
                None => end - start,
                Some(CallFault::ShortWrite(count)) => count.clamp(1, end - start),
                Some(fault) => return Err(world.device(host).fail_call(&call, fault)),
            };
            world.device(host).record_call(&call);
            world.hosts[host].disk.write(self.0.inode.number, start, &bytes[..count as usize], is_direct)?;
            Ok(count)
        })?;
        if offset.is_none() {
            self.move_to(SeekFrom::Start(start + count))?;
        }
        Ok(start..start + count)
    }

    /// Reserves the space of a range, as `fallocate` does.
    pub(crate) fn allocate(&self, range: Range<u64>, keeps_length: bool) -> io::Result<()> {
        allow(self.0.options.writes())?;
        within_limit(range.end)?;
        let extends = !keeps_length && range.end > self.metadata()?.len();
        self.with_world(|world, host| {
            world.device(host).admit_call(&self.call(CallKind::Allocate { range: range.clone(), extends }))?;
            world.hosts[host].disk.allocate(self.0.inode.number, range, extends)
        })
    }

    /// Clears a range, and keeps the length.
    pub(crate) fn punch_hole(&self, range: Range<u64>) -> io::Result<()> {
        allow(self.is_writable())?;
        self.with_world(|world, host| {
            world.device(host).admit_call(&self.call(CallKind::PunchHole(range.clone())))?;
            world.hosts[host].disk.punch_hole(self.0.inode.number, range)
        })
    }

    /// Returns the end if it appends, or else the offset, or else the position.
    pub(crate) fn start_of_write(&self, offset: Option<u64>) -> io::Result<u64> {
        Ok(if self.appends() { self.metadata()?.len() } else { offset.unwrap_or_else(|| self.position()) })
    }

    pub(crate) fn is_writable(&self) -> bool {
        self.0.options.writes()
    }

    pub(crate) fn appends(&self) -> bool {
        self.0.appends.load(Ordering::Relaxed)
    }

    pub(crate) fn set_appends(&self, appends: bool) {
        self.0.appends.store(appends, Ordering::Relaxed);
    }

    /// Takes an exclusive or a shared lock, or releases it. Returns false if another handle has a conflicting lock.
    pub(crate) fn set_lock(&self, is_exclusive: Option<bool>) -> io::Result<bool> {
        with_disk(|disk| {
            disk.locks.retain(|(holder, _)| holder.upgrade().is_some_and(|holder| !Arc::ptr_eq(&holder, &self.0)));
            let Some(is_exclusive) = is_exclusive else { return Ok(true) };
            let is_same = |holder: Arc<Open>| holder.inode.number == self.0.inode.number;
            let mut others = disk.locks.iter().filter(|(holder, _)| holder.upgrade().is_some_and(is_same));
            let is_free = others.all(|&(_, is_other_exclusive)| !is_exclusive && !is_other_exclusive);
            disk.locks.extend(is_free.then(|| (Arc::downgrade(&self.0), is_exclusive)));
            Ok(is_free)
        })
    }

    pub(crate) fn inode(&self) -> Inode {
        self.0.inode
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0.path
    }

    pub(super) fn new(inode: Inode, options: &OpenOptions, path: &Path) -> io::Result<Self> {
        let file = with_host(|world, host| {
            let disk = &mut world.hosts[host].disk;
            let open = Arc::new(Open {
                host,
                inode,
                options: options.clone(),
                position: 0.into(),
                appends: options.append.into(),
                known_discards: disk.discards(inode.number).into(),
                path: path.into(),
            });
            disk.add_handle(&open, inode);
            Self(open)
        })?;
        if options.truncate && file.metadata()?.len() > 0 {
            file.resize(CallKind::Truncate, 0)?;
        }
        Ok(file)
    }

    pub(crate) fn position(&self) -> u64 {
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

    fn write_to(&self, bytes: &[u8], offset: Option<u64>) -> io::Result<usize> {
        self.write_range(bytes, offset, false).map(|range| (range.end - range.start) as usize)
    }

    fn resize(&self, kind: CallKind, length: u64) -> io::Result<()> {
        self.with_world(|world, host| {
            world.device(host).admit_call(&self.call(kind))?;
            world.hosts[host].disk.resize(self.0.inode.number, length)
        })
    }

    /// Discards the writes that a failed sync covers.
    fn discard(&self, world: &mut World, host: usize, last: u64) {
        if world.hosts[host].disk.discard(self.0.inode.number, last) {
            if let Some(fault) = world.faults.lasting_fault(FaultKind::DiscardingSync) {
                fault.fire();
            }
            world.record(host, EventKind::Discard(Arc::clone(&self.0.path).into()));
        }
    }

    fn call(&self, kind: CallKind) -> Call {
        Call { kind, path: Arc::clone(&self.0.path), number: Some(self.0.inode.number) }
    }

    /// Calls a function with the world and the host of the file.
    fn with_world<R>(&self, function: impl FnOnce(&mut World, usize) -> io::Result<R>) -> io::Result<R> {
        with_host(|world, _| function(world, self.0.host))?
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
    if is_allowed { Ok(()) } else { Err(Errno::BadDescriptor.into()) }
}

fn within_limit(length: u64) -> io::Result<()> {
    if length <= LONGEST_FILE { Ok(()) } else { Err(ErrorKind::FileTooLarge.into()).inspect_err(note_large_file) }
}
