//! The calls of the C library for files.

use super::descriptors::{Object, add, find};
use super::paths::{self, Ending, Located, locate};
use super::{Kernel, host, names};
use crate::kernel::fs::blocking::{self, File};
use crate::kernel::fs::call::{Access, Call, CallKind, SyncScope};
use crate::kernel::fs::disk::Inode;
use crate::kernel::fs::{self};
use crate::kernel::threads::{overtaking, polling};
use crate::kernel::world;
use crate::kernel::{preemption, threads};
use proofmark_hooks::{At, Change, Descriptors, Files, OpenFlags, Outcome, Status, Transfer};
use proofmark_scenario::FaultKind;
use std::ffi::OsString;
use std::io::{self, ErrorKind, Seek, SeekFrom};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

#[derive(Clone)]
pub(super) struct OpenFile {
    pub(super) file: Arc<File>,
    /// The flags with which it was opened. The file knows whether it appends now.
    pub(super) flags: OpenFlags,
    /// Whether transfers bypass the page cache now. Duplicates of the descriptor share this.
    is_direct: Arc<AtomicBool>,
}

impl Files for Kernel {
    fn open(&self, at: At<'_>, flags: OpenFlags) -> Outcome<i32> {
        if at.path == Path::new("/dev/urandom") || at.path == Path::new("/dev/random") {
            return Some(host()?.map(|host| add(host, Object::Random)));
        }
        let OpenFlags { read, write, append, truncate, create, exclusive, .. } = flags;
        Some(locate(at, write || create || truncate)?.and_then(|found| {
            check_type(&found, flags)?;
            let mut options = File::options();
            options.read(read).write(write).truncate(truncate).create(create).create_new(create && exclusive);
            let file = Arc::new(options.open_unchecked(&found.path)?);
            file.set_appends(append);
            Ok(add(found.host, Object::File(OpenFile { file, flags, is_direct: Arc::new(flags.direct.into()) })))
        }))
    }

    fn status(&self, at: At<'_>) -> Outcome<Status> {
        Some(locate(at, false)?.and_then(|found| {
            let inode = found.find()?;
            look_up(found.host, CallKind::Status, &found.path)?;
            Ok(status(found.host, inode))
        }))
    }

    fn canonicalize(&self, at: At<'_>) -> Outcome<PathBuf> {
        Some(locate(at, false)?.and_then(|found| found.find().map(|_| found.path)))
    }

    fn change(&self, at: At<'_>, change: Change<'_>) -> Outcome<()> {
        names::change(at, change)
    }

    fn status_of(&self, descriptor: i32) -> io::Result<Status> {
        preemption::switch_threads();
        Ok(match find(descriptor)? {
            (host, Object::File(open)) => status(host, open.file.inode()),
            _ => Status { length: Some(0), ..Status::default() },
        })
    }

    fn list(&self, descriptor: i32) -> io::Result<Vec<(OsString, Status)>> {
        let (host, file) = find_file(descriptor)?;
        let directory = file.inode().expect(true)?;
        look_up(host, CallKind::List, file.path())?;
        let mut entries = world::with(|world| world.hosts[host].disk.list_with_real(directory));
        let mut rng = world::with(|world| world.rng(host));
        entries.sort_by_cached_key(|_| rng.next_u64());

        let describe = |(name, is_directory): (OsString, bool)| {
            let entry = (directory.number, name);
            let inode = world::with(|world| world.hosts[host].disk.entry(&entry));
            let real = Status { inode: 1, length: if is_directory { None } else { Some(0) }, ..Status::default() };
            (entry.1, inode.map_or(real, |inode| status(host, inode)))
        };
        Ok(entries.into_iter().map(describe).collect())
    }

    fn require_directory(&self, descriptor: i32) -> io::Result<()> {
        let (_, Object::File(open)) = find(descriptor)? else { return Err(ErrorKind::NotADirectory.into()) };
        open.file.inode().expect(true).map(drop)
    }

    fn seek(&self, descriptor: i32, position: SeekFrom) -> io::Result<u64> {
        preemption::switch_threads();
        let (_, Object::File(open)) = find(descriptor)? else { return Err(ErrorKind::NotSeekable.into()) };
        (&*open.file).seek(position)
    }

    fn sync(&self, descriptor: i32) -> io::Result<()> {
        find_file(descriptor).and_then(|(host, file)| sync(host, &file, &SyncScope::File))
    }

    fn sync_data(&self, descriptor: i32) -> io::Result<()> {
        find_file(descriptor).and_then(|(host, file)| sync(host, &file, &SyncScope::Data))
    }

    fn sync_disk_of(&self, descriptor: i32) -> io::Result<()> {
        // Sockets and the like belong to other file systems.
        let (host, Object::File(open)) = find(descriptor)? else { return Ok(()) };
        sync(host, &open.file, &SyncScope::Disk)
    }

    fn sync_all_disks(&self) -> Outcome<()> {
        Some(host()?.and_then(|host| wait_for_sync(host, None)).and_then(|last| {
            overtaking::offer(Access::Sync, Path::new("/"));
            blocking::sync_disk(last)
        }))
    }

    fn allocate(&self, descriptor: i32, range: Range<u64>, keeps_length: bool) -> io::Result<()> {
        begin_change(descriptor)?.allocate(range, keeps_length)
    }

    fn set_attribute(&self, descriptor: i32) {
        if let Ok((_, file)) = find_file(descriptor) {
            touch(file.inode());
        }
    }

    fn resize(&self, descriptor: i32, length: u64) -> io::Result<()> {
        let file = begin_change(descriptor)?;
        if file.is_writable() { file.set_len(length) } else { Err(ErrorKind::InvalidInput.into()) }
    }

    fn lock(&self, descriptor: i32, is_exclusive: Option<bool>, waits: bool) -> io::Result<()> {
        polling::note_call();
        loop {
            let (host, file) = find_file(descriptor)?;
            if file.set_lock(is_exclusive)? {
                return Ok(());
            }
            if !waits {
                return Err(ErrorKind::WouldBlock.into());
            }
            threads::sleep(host, Duration::from_millis(1));
        }
    }

    fn map(&self, descriptor: i32) -> io::Result<()> {
        // SQLite's index of its log only serves to share memory between processes, and the first one clears it.
        if find_file(descriptor)?.1.path().as_os_str().as_encoded_bytes().ends_with(b"-shm") {
            return Ok(());
        }
        Err(ErrorKind::Unsupported.into())
    }

    fn is_simulated(&self, at: At<'_>, changes: bool) -> bool {
        paths::is_simulated(at, changes)
    }

    fn links(&self, inode: u64) -> u64 {
        let (Some(Ok(host)), Some(number)) = (host(), inode.checked_sub(1)) else { return 1 };
        world::with(|world| world.hosts[host].disk.links(number))
    }

    fn mode(&self, inode: u64) -> Option<u32> {
        let (Some(Ok(host)), Some(number)) = (host(), inode.checked_sub(1)) else { return None };
        world::with(|world| world.hosts[host].disk.mode(number))
    }

    fn set_mode(&self, at: At<'_>, mode: u32) {
        if let Ok(inode) = paths::absolute(at).and_then(|path| blocking::find(&path)) {
            world::with_host(|world, host| world.hosts[host].disk.set_mode(inode.number, mode));
        }
    }

    fn set_mode_of(&self, descriptor: i32, mode: u32, replaces: bool) {
        let Ok((host, file)) = find_file(descriptor) else { return };
        world::with(|world| {
            let disk = &mut world.hosts[host].disk;
            if replaces || disk.mode(file.inode().number).is_none() {
                disk.set_mode(file.inode().number, mode);
            }
        });
    }

    fn flags(&self, descriptor: i32) -> Option<OpenFlags> {
        let (_, Object::File(open)) = find(descriptor).ok()? else { return None };
        Some(OpenFlags { append: open.file.appends(), direct: open.is_direct(), ..open.flags })
    }

    fn set_flags(&self, descriptor: i32, appends: bool, is_direct: bool) {
        if let Ok((_, Object::File(open))) = find(descriptor) {
            open.file.set_appends(appends);
            open.is_direct.store(is_direct, Ordering::Relaxed);
        }
    }

    fn rename_to_new(&self, from: At<'_>, to: At<'_>) -> Outcome<()> {
        names::rename_to_new(from, to)
    }

    fn punch_hole(&self, descriptor: i32, range: Range<u64>) -> io::Result<()> {
        begin_change(descriptor)?.punch_hole(range)
    }

    fn write_synced(&self, descriptor: i32, bytes: &[u8], offset: Option<u64>, with_inode: bool) -> io::Result<usize> {
        let (host, Object::File(mut open)) = find(descriptor)? else {
            return self.write(descriptor, bytes, Transfer { offset, ..Transfer::default() });
        };
        open.flags.sync = true;
        open.flags.sync_inode |= with_inode;
        open.write(host, bytes, offset)
    }
}

impl OpenFile {
    pub(super) fn read(&self, length: usize, offset: Option<u64>) -> io::Result<Vec<u8>> {
        preemption::switch_threads();
        if self.is_direct() {
            let start = offset.unwrap_or_else(|| self.file.position());
            if start < self.file.metadata()?.len() {
                check_alignment(start, length)?;
            }
        }
        let mut bytes = vec![0; length.min(self.file.metadata()?.len() as usize)];
        let length = self.file.read_from(&mut bytes, offset)?;
        bytes.truncate(length);
        Ok(bytes)
    }

    pub(super) fn write(&self, host: usize, bytes: &[u8], offset: Option<u64>) -> io::Result<usize> {
        preemption::switch_threads();
        overtaking::offer(Access::Change, self.file.path());
        if self.is_direct() {
            check_alignment(self.file.start_of_write(offset)?, bytes.len())?;
        }
        let range = self.file.write_range(bytes, offset, self.is_direct())?;
        let count = (range.end - range.start) as usize;
        if self.flags.sync && count > 0 {
            let scope = SyncScope::Range { range, with_inode: self.flags.sync_inode };
            let stamp = world::with(|world| world.hosts[host].disk.begin_synchronous_write(self.file.inode(), &scope));
            let result = sync(host, &self.file, &scope);
            world::try_with(|world| world.hosts[host].disk.end_synchronous_write(stamp));
            result?;
        }
        Ok(count)
    }

    fn is_direct(&self) -> bool {
        self.is_direct.load(Ordering::Relaxed)
    }
}

fn check_alignment(offset: u64, length: usize) -> io::Result<()> {
    let is_aligned = offset.is_multiple_of(DIRECT_ALIGNMENT) && (length as u64).is_multiple_of(DIRECT_ALIGNMENT);
    if is_aligned || length == 0 { Ok(()) } else { Err(ErrorKind::InvalidInput.into()) }
}

/// Fails if `open` finds a file where it needs a directory, or the reverse.
fn check_type(found: &Located, flags: OpenFlags) -> io::Result<()> {
    if flags.create {
        if flags.directory {
            return Err(ErrorKind::InvalidInput.into());
        }
        if found.ending == Ending::Slash {
            return Err(ErrorKind::IsADirectory.into());
        }
        if flags.exclusive || !found.exists()? {
            return Ok(());
        }
    }

    let inode = found.find()?;
    if flags.directory {
        inode.expect(true)?;
    }
    if flags.create || flags.truncate {
        inode.expect(false)?;
    }
    Ok(())
}

/// Returns the path with which a simulated file was opened.
pub(super) fn path_of(descriptor: i32) -> Option<PathBuf> {
    find_file(descriptor).ok().map(|(_, file)| file.path().to_owned())
}

pub(super) fn find_file(descriptor: i32) -> io::Result<(usize, Arc<File>)> {
    if let (host, Object::File(open)) = find(descriptor)? {
        Ok((host, open.file))
    } else {
        Err(ErrorKind::InvalidInput.into())
    }
}

/// Returns the file that a call is about to change. Other threads may run first.
fn begin_change(descriptor: i32) -> io::Result<Arc<File>> {
    preemption::switch_threads();
    let (_, file) = find_file(descriptor)?;
    overtaking::offer(Access::Change, file.path());
    Ok(file)
}

/// Passes a call that only reads names to the observer of the disk. Plans do not know such calls.
fn look_up(host: usize, kind: CallKind, path: &Path) -> io::Result<()> {
    world::with(|world| {
        if world.disk_observer.is_none() {
            return Ok(());
        }
        world.device(host).admit_call(&Call { kind, path: path.into(), number: None })
    })
}

pub(super) fn sync(host: usize, file: &File, scope: &SyncScope) -> io::Result<()> {
    let last = wait_for_sync(host, if *scope == SyncScope::Disk { None } else { Some(file.inode()) })?;
    // The sync does not cover what other threads write meanwhile.
    let is_overtaken = overtaking::offer(Access::Sync, file.path());
    if threads::is_secondary() || is_overtaken { file.sync_until(scope, last) } else { file.sync_now(scope) }
}

/// Waits for the latency of a sync of an inode or of everything, and returns the stamp of the last change before it.
///
/// On a further thread, a sync takes time, and a crash or a kill can interrupt it. In a task, it takes time only
/// on a slow disk, and then stalls the whole host.
fn wait_for_sync(host: usize, inode: Option<Inode>) -> io::Result<u64> {
    world::with(|world| match inode {
        Some(inode) => world.hosts[host].disk.observe_stores(inode.number),
        None => world.hosts[host].disk.observe_all_stores(),
    });
    if !threads::is_secondary() && world::with(|world| world.faults.server_fault(FaultKind::SlowDisk, host).is_none()) {
        return Ok(world::with(|world| world.hosts[host].disk.stamp()));
    }
    let (latency, last) = fs::begin_sync();
    threads::sleep(host, latency);
    super::host().transpose()?;
    Ok(last)
}

pub(super) fn touch(inode: Inode) {
    world::with_host(|world, host| world.hosts[host].disk.touch(inode));
}

fn status(host: usize, inode: Inode) -> Status {
    let device = world::with(|world| world.hosts[host].descriptors.device).unsigned_abs().into();
    let length = world::with(|world| world.hosts[host].disk.length(inode));
    let time = world::with(|world| world.hosts[host].disk.modified(inode.number));
    let birth = world::with(|world| world.hosts[host].disk.created(inode.number));
    // Some programs take the number 0 for a missing file.
    Status { device, inode: inode.number + 1, length, time, birth }
}

/// The unit of the offsets and lengths of `O_DIRECT`.
const DIRECT_ALIGNMENT: u64 = proofmark_scenario::disk::SECTOR;
