//! The calls of the C library for files. A host sees the real files under its own, but changes only the latter.

use super::descriptors::{Object, add, find};
use super::{Caller, Kernel, escape, host};
use crate::fs::blocking::{self, File};
use crate::fs::call::SyncScope;
use crate::fs::disk::Inode;
use crate::world::{self, World};
use crate::{FaultKind, clock, fs, preemption, threads};
use proofmark_hooks::{At, Change, Escape, FIRST_DESCRIPTOR, Files, OpenFlags, Outcome, Status, outside};
use std::ffi::OsString;
use std::fs::TryLockError;
use std::io::{self, ErrorKind, Seek, SeekFrom};
use std::ops::Range;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

#[derive(Clone)]
pub(super) struct OpenFile {
    file: Arc<File>,
    /// Whether each write is synced.
    syncs: bool,
    /// Whether that sync includes the inode.
    syncs_inode: bool,
    /// Whether writes bypass the page cache.
    is_direct: bool,
}

impl Files for Kernel {
    fn open(&self, at: At<'_>, flags: OpenFlags) -> Outcome<i32> {
        self.open_with(at, flags, false, false)
    }

    fn open_with(&self, at: At<'_>, flags: OpenFlags, syncs_inode: bool, is_direct: bool) -> Outcome<i32> {
        if at.path == Path::new("/dev/urandom") || at.path == Path::new("/dev/random") {
            return Some(host()?.map(|host| add(host, Object::Random)));
        }
        let OpenFlags { read, write, append, truncate, create, exclusive, directory, sync } = flags;
        Some(locate(at, write || create || truncate)?.and_then(|(host, path)| {
            if directory {
                blocking::find(&path)?.expect(true)?;
            }
            let mut options = File::options();
            options.read(read).write(write).append(append && write).truncate(truncate && write);
            let file = options.create(create).create_new(create && exclusive).open_unchecked(&path)?;
            Ok(add(host, Object::File(OpenFile { file: Arc::new(file), syncs: sync, syncs_inode, is_direct })))
        }))
    }

    fn status(&self, at: At<'_>) -> Outcome<Status> {
        Some(locate(at, false)?.and_then(|(host, path)| Ok(status(host, blocking::find(&path)?))))
    }

    fn canonicalize(&self, at: At<'_>) -> Outcome<PathBuf> {
        Some(locate(at, false)?.and_then(|(_, path)| blocking::find(&path).map(|_| path)))
    }

    fn change(&self, at: At<'_>, change: Change<'_>) -> Outcome<()> {
        let target = if let Change::Rename(to) | Change::Link(to) = change { Some(locate(to, true)) } else { None };
        let (path, target) = match (locate(at, true), target) {
            (None, None | Some(None)) => return None,
            (None, _) | (_, Some(None)) => return Some(Err(ErrorKind::CrossesDevices.into())),
            (Some(Err(error)), _) | (_, Some(Some(Err(error)))) => return Some(Err(error)),
            (Some(Ok((_, path))), Some(Some(Ok((_, target))))) => (path, target),
            (Some(Ok((_, path))), None) => (path, PathBuf::new()),
        };
        Some(match change {
            Change::CreateDirectory => blocking::create_dir(path),
            Change::RemoveDirectory => expect_empty(&path).and_then(|()| blocking::remove_dir(path)),
            Change::RemoveFile => blocking::remove_file(path),
            Change::Rename(_) if path == target => blocking::find(&path).map(drop),
            Change::Rename(_) => expect_empty(&target).and_then(|()| blocking::rename(path, target)),
            Change::Link(_) => blocking::hard_link(path, target),
            Change::Resize(length) => File::options().write(true).open(path).and_then(|file| file.set_len(length)),
            Change::Attributes => blocking::find(&path).map(touch),
        })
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
        let mut entries = world::with(|world| world.hosts[host].disk.list_with_real(directory));
        let mut rng = world::with(|world| world.rng(host));
        entries.sort_by_cached_key(|_| rng.next_u64());
        let status =
            |is_directory: bool| Status { inode: 1, length: (!is_directory).then_some(0), ..Status::default() };
        Ok(entries.into_iter().map(|(name, is_directory)| (name, status(is_directory))).collect())
    }

    fn require_directory(&self, descriptor: i32) -> io::Result<()> {
        let (_, Object::File(open)) = find(descriptor)? else { return Err(ErrorKind::NotADirectory.into()) };
        open.file.inode().expect(true).map(drop)
    }

    fn seek(&self, descriptor: i32, position: SeekFrom) -> io::Result<u64> {
        preemption::switch_threads();
        (&*find_file(descriptor)?.1).seek(position)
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
        Some(host()?.and_then(wait_for_sync).and_then(blocking::sync_disk))
    }

    fn allocate(&self, descriptor: i32, range: Range<u64>, keeps_length: bool) -> io::Result<()> {
        preemption::switch_threads();
        find_file(descriptor)?.1.allocate(range, keeps_length)
    }

    fn set_attribute(&self, descriptor: i32) {
        if let Ok((_, file)) = find_file(descriptor) {
            touch(file.inode());
        }
    }

    fn resize(&self, descriptor: i32, length: u64) -> io::Result<()> {
        preemption::switch_threads();
        find_file(descriptor)?.1.set_len(length)
    }

    fn lock(&self, descriptor: i32, is_exclusive: Option<bool>, waits: bool) -> io::Result<()> {
        loop {
            let (host, file) = find_file(descriptor)?;
            match file.set_lock(is_exclusive) {
                Err(TryLockError::WouldBlock) if waits => threads::sleep(host, Duration::from_millis(1)),
                result => return Ok(result?),
            }
        }
    }

    fn map(&self, descriptor: i32) -> io::Result<()> {
        // SQLite's index of its log only serves to share memory between processes, and the first one clears it.
        if find_file(descriptor)?.1.path().as_os_str().as_encoded_bytes().ends_with(b"-shm") {
            return Ok(());
        }
        escape::refuse(Escape::Unsupported("mmap", descriptor)).map_or(Ok(()), Err)
    }
}

impl OpenFile {
    pub(super) fn read(&self, length: usize, offset: Option<u64>) -> io::Result<Vec<u8>> {
        preemption::switch_threads();
        let mut bytes = vec![0; length.min(self.file.metadata()?.len() as usize)];
        let length = self.file.read_from(&mut bytes, offset)?;
        bytes.truncate(length);
        Ok(bytes)
    }

    pub(super) fn write(&self, host: usize, bytes: &[u8], offset: Option<u64>) -> io::Result<usize> {
        preemption::switch_threads();
        let range = self.file.write_range(bytes, offset, self.is_direct)?;
        let count = (range.end - range.start) as usize;
        if self.syncs && count > 0 {
            sync(host, &self.file, &SyncScope::Range { range, with_inode: self.syncs_inode })?;
        }
        Ok(count)
    }
}

/// Returns the path with which a simulated file was opened.
pub(super) fn path_of(descriptor: i32) -> Option<PathBuf> {
    find_file(descriptor).ok().map(|(_, file)| file.path().to_owned())
}

/// Returns a path from the root, without `.` and `..`.
pub(super) fn absolute(At { directory, path }: At<'_>) -> io::Result<PathBuf> {
    let mut whole = match directory {
        _ if path.is_absolute() => PathBuf::new(),
        None => std::env::current_dir()?,
        Some(real) if real < FIRST_DESCRIPTOR => escape::target(real).ok_or(ErrorKind::NotFound)?,
        Some(simulated) => directory_path(simulated)?,
    };
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir => _ = whole.pop(),
            _ => whole.push(component),
        }
    }
    Ok(whole)
}

/// Returns the current path of an open directory, which may have been renamed.
fn directory_path(descriptor: i32) -> io::Result<PathBuf> {
    let (host, file) = find_file(descriptor).map_err(|_| ErrorKind::NotADirectory)?;
    let number = file.inode().expect(true)?.number;
    Ok(world::with(|world| world.hosts[host].disk.path_of(number)).ok_or(ErrorKind::NotFound)?)
}

/// Returns whether a call for an absolute path is real.
pub(super) fn is_real(path: &Path, changes: bool) -> bool {
    let devices: &[_] = if changes { &OUTPUTS } else { &["/dev", "/proc", "/sys"] };
    let is_device = devices.iter().any(|it| path.starts_with(it)) && !path.starts_with("/dev/shm");
    is_device || world::peek(|world| world.options.real_files.iter().any(|it| path.starts_with(it))) == Some(true)
}

/// Returns the calling host and the absolute path, or `None` if the call is real. That includes one which only reads a
/// real file that the host has not changed.
fn locate(at: At<'_>, changes: bool) -> Outcome<(usize, PathBuf)> {
    if Caller::current()? == Caller::Test {
        return if changes { absolute(at).ok().and_then(|path| check_change_of_test(&path)) } else { None };
    }
    let located = host()?.and_then(|host| Ok((host, absolute(at)?)));
    let Ok((host, path)) = &located else { return Some(located) };
    // The real call would not know that directory.
    let must_copy = at.directory.is_some_and(|directory| directory >= FIRST_DESCRIPTOR);
    if is_real(path, changes) && !must_copy {
        return None;
    }
    escape::check_access(path);
    preemption::switch_threads();
    let copy = |world: &mut World| {
        // The host may change a file of the setup while it reads that through this call's descriptor.
        let with_file = changes || must_copy || world.test_paths.iter().any(|it| path.starts_with(it));
        let disk = &mut world.hosts[*host].disk;
        let is_only_real = disk.copy_real(path, with_file)?;
        if changes {
            disk.reveal(path);
        }
        Ok(is_only_real)
    };
    match outside(|| world::with(copy)) {
        Ok(is_only_real) => (!is_only_real).then_some(located),
        Err(error) => Some(Err(error)),
    }
}

/// Notes a path that the test changes. After the run, it refuses all but those: the state that the test drops may
/// include that of a host, whose destructor means its simulated files.
fn check_change_of_test<T>(path: &Path) -> Outcome<T> {
    let is_allowed = is_real(path, true)
        || world::with(|world| {
            if !world.is_dropping {
                world.test_paths.insert(path.to_owned());
            }
            path.ancestors().any(|it| world.test_paths.contains(it))
        });
    (!is_allowed).then(|| Err(ErrorKind::PermissionDenied.into()))
}

/// Fails if a directory has real files, which the host's disk does not know.
fn expect_empty(path: &Path) -> io::Result<()> {
    let Ok(directory) = blocking::find(path).and_then(|inode| inode.expect(true)) else { return Ok(()) };
    let is_empty = world::with_host(|world, host| world.hosts[host].disk.list_with_real(directory).is_empty());
    if is_empty { Ok(()) } else { Err(ErrorKind::DirectoryNotEmpty.into()) }
}

fn find_file(descriptor: i32) -> io::Result<(usize, Arc<File>)> {
    if let (host, Object::File(open)) = find(descriptor)? {
        Ok((host, open.file))
    } else {
        Err(ErrorKind::InvalidInput.into())
    }
}

fn sync(host: usize, file: &File, scope: &SyncScope) -> io::Result<()> {
    let last = wait_for_sync(host)?;
    if threads::is_secondary() { file.sync_until(scope, last) } else { file.sync_now(scope) }
}

/// Waits for the latency of a sync, and returns the stamp of the last change before it.
///
/// On a further thread, a sync takes time, and a crash or a kill can interrupt it. In a task, it takes time only
/// on a slow disk, and then stalls the whole host.
fn wait_for_sync(host: usize) -> io::Result<u64> {
    if !threads::is_secondary() && world::with(|world| world.server_fault(FaultKind::SlowDisk, host).is_none()) {
        return Ok(world::with(|world| world.hosts[host].disk.stamp()));
    }
    let (latency, last) = fs::begin_sync();
    threads::sleep(host, latency);
    super::host().transpose()?;
    Ok(last)
}

fn touch(inode: Inode) {
    world::with_host(|world, host| world.hosts[host].disk.touch(inode));
}

fn status(host: usize, inode: Inode) -> Status {
    let device = world::with(|world| world.hosts[host].descriptors.device).unsigned_abs().into();
    let length = world::with(|world| world.hosts[host].disk.length(inode));
    // Some programs take the number 0 for a missing file.
    Status { device, inode: inode.number + 1, length, time: clock::START }
}

/// The devices to which a host may write.
const OUTPUTS: [&str; 6] = ["/dev/null", "/dev/zero", "/dev/tty", "/dev/pts", "/dev/stdout", "/dev/stderr"];
