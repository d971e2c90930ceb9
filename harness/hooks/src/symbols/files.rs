//! Opens, describes, syncs and resizes files.

use super::fence::changes::check_open;
use super::pointers::{Out, Text};
use super::{fail, number_of, owner, owner_of_change, owner_or_escape, refuse, set_attribute, status, system, value};
use crate::{Escape, OpenFlags, Outcome, Status, System, outside};
use libc::{AT_FDCWD, c_char, c_int, c_uint, off_t};
use std::io::{self, ErrorKind, SeekFrom};
use std::os::unix::ffi::OsStrExt;

hooks! {
    fn open | open64 | __open_2 | __open64_2(path: Text<'_>, flags: c_int, mode: c_uint) -> c_int {
        open_with_mode(AT_FDCWD, path, flags, mode)
    }

    fn openat | openat64 | __openat_2 | __openat64_2(
        directory: c_int, path: Text<'_>, flags: c_int, mode: c_uint
    ) -> c_int {
        open_with_mode(directory, path, flags, mode)
    }

    fn creat | creat64(path: Text<'_>, mode: c_uint) -> c_int {
        open_with_mode(AT_FDCWD, path, libc::O_WRONLY | libc::O_CREAT | libc::O_TRUNC, mode)
    }

    // The buffer of a stream would outlive its process.
    fn fopen | fopen64(path: Text<'_>, mode: Text<'_>) -> *mut libc::FILE {
        let at = path.path()?;
        let writes = mode.get()?.to_bytes().iter().any(|letter| b"wa+".contains(letter));
        if writes || system()?.status(at).is_some_and(|found| found.is_ok()) {
            return refuse(Escape::File("fopen", at.path));
        }
        None
    }

    fn mkstemp | mkstemp64 | mkostemp | mkostemp64(template: Text<'_>, _flags: c_int) -> c_int {
        refuse(Escape::File("mkstemp", template.path()?.path))
    }

    fn mkdtemp(template: Text<'_>) -> *mut c_char {
        refuse(Escape::File("mkdtemp", template.path()?.path))
    }

    fn stat | stat64 | lstat | lstat64(path: Text<'_>, buffer: Out<'_, libc::stat>) -> c_int {
        Some(status(describe(AT_FDCWD, path, 0)?.and_then(|found| buffer.set(as_stat(found)))))
    }

    fn fstat | fstat64(descriptor: c_int, buffer: Out<'_, libc::stat>) -> c_int {
        Some(status(owner(descriptor)?.status_of(descriptor).and_then(|found| buffer.set(as_stat(found)))))
    }

    fn fstatat | fstatat64(directory: c_int, path: Text<'_>, buffer: Out<'_, libc::stat>, flags: c_int) -> c_int {
        Some(status(describe(directory, path, flags)?.and_then(|found| buffer.set(as_stat(found)))))
    }

    fn statx(directory: c_int, path: Text<'_>, flags: c_int, _mask: c_uint, buffer: Out<'_, libc::statx>) -> c_int {
        Some(status(describe(directory, path, flags)?.and_then(|found| buffer.set(as_statx(found)))))
    }

    fn statfs | statfs64(path: Text<'_>, buffer: Out<'_, libc::statfs>) -> c_int {
        Some(status(describe(AT_FDCWD, path, 0)?.and_then(|_| buffer.set(file_system()))))
    }

    fn fstatfs | fstatfs64(descriptor: c_int, buffer: Out<'_, libc::statfs>) -> c_int {
        Some(status(owner(descriptor)?.status_of(descriptor).and_then(|_| buffer.set(file_system()))))
    }

    fn access(path: Text<'_>, _mode: c_int) -> c_int {
        describe(AT_FDCWD, path, 0).map(status)
    }

    fn faccessat(directory: c_int, path: Text<'_>, _mode: c_int, flags: c_int) -> c_int {
        describe(directory, path, flags).map(status)
    }

    fn readlink(path: Text<'_>, _buffer: *mut c_char, _size: usize) -> isize {
        // `Debug` for Rust's `File` tries this link, and ignores an error. Printing a file must not be an escape.
        if path.path()?.path.parent() == Some("/proc/self/fd".as_ref()) {
            return None;
        }
        Some(value(describe(AT_FDCWD, path, 0)?.and(Err(ErrorKind::InvalidInput.into()))))
    }

    fn readlinkat(directory: c_int, path: Text<'_>, _buffer: *mut c_char, _size: usize) -> isize {
        Some(value(describe(directory, path, 0)?.and(Err(ErrorKind::InvalidInput.into()))))
    }

    fn realpath(path: Text<'_>, buffer: *mut c_char) -> *mut c_char {
        let Some(found) = system().zip(path.path()).and_then(|(system, at)| system.canonicalize(at)) else {
            // Before glibc 2.36, `dlsym` finds a version of this function that needs a buffer.
            if !buffer.is_null() {
                return None;
            }
            // SAFETY: The function takes the same path as `realpath`.
            return Some(outside(|| unsafe { canonicalize_file_name(path) }));
        };
        Some(value(found.map(|found| {
            let bytes = [found.as_os_str().as_bytes(), b"\0"].concat();
            if buffer.is_null() {
                // SAFETY: The bytes end with a NUL.
                unsafe { libc::strdup(bytes.as_ptr().cast()) }
            } else if bytes.len() <= libc::PATH_MAX as usize {
                // SAFETY: The bytes end with a NUL, and `realpath` requires room for `PATH_MAX` of them.
                unsafe { libc::strcpy(buffer, bytes.as_ptr().cast()) }
            } else {
                fail(libc::ENAMETOOLONG)
            }
        })))
    }

    fn lseek | lseek64(descriptor: c_int, offset: off_t, origin: c_int) -> off_t {
        let position = match origin {
            libc::SEEK_SET if offset >= 0 => SeekFrom::Start(offset as u64),
            libc::SEEK_CUR => SeekFrom::Current(offset),
            libc::SEEK_END => SeekFrom::End(offset),
            _ => {
                let position = owner(descriptor)?.seek(descriptor, SeekFrom::Current(0));
                return Some(value(position.and(Err(ErrorKind::InvalidInput.into()))));
            }
        };
        Some(value(owner(descriptor)?.seek(descriptor, position).map(|position| position as off_t)))
    }

    fn fsync(descriptor: c_int) -> c_int {
        Some(status(owner_or_escape("fsync", descriptor)?.sync(descriptor)))
    }

    fn fdatasync(descriptor: c_int) -> c_int {
        Some(status(owner_or_escape("fsync", descriptor)?.sync_data(descriptor)))
    }

    fn sync() -> () {
        system()?.sync_all_disks().map(drop)
    }

    fn syncfs(descriptor: c_int) -> c_int {
        Some(status(owner_or_escape("syncfs", descriptor)?.sync_disk_of(descriptor)))
    }

    fn ftruncate | ftruncate64(descriptor: c_int, length: off_t) -> c_int {
        Some(status(owner_of_change("ftruncate", descriptor)?.resize(descriptor, length.try_into().ok()?)))
    }

    fn fallocate | fallocate64(descriptor: c_int, mode: c_int, offset: off_t, length: off_t) -> c_int {
        Some(status(allocate(owner_of_change("fallocate", descriptor)?, descriptor, mode, offset, length)))
    }

    fn posix_fallocate | posix_fallocate64(descriptor: c_int, offset: off_t, length: off_t) -> c_int {
        let result = allocate(owner_of_change("fallocate", descriptor)?, descriptor, 0, offset, length);
        Some(result.map_or_else(|error| number_of(&error), |()| 0))
    }

    fn flock(descriptor: c_int, operation: c_int) -> c_int {
        let is_exclusive = (operation & libc::LOCK_UN == 0).then_some(operation & libc::LOCK_EX != 0);
        let system = owner_or_escape("flock", descriptor)?;
        Some(status(system.lock(descriptor, is_exclusive, operation & libc::LOCK_NB == 0)))
    }

    fn fchmod(descriptor: c_int, mode: c_uint) -> c_int {
        set_mode_of(descriptor, mode, true);
        set_attribute("fchmod", descriptor)
    }

    fn fchown(descriptor: c_int, _user: c_uint, _group: c_uint) -> c_int {
        set_attribute("fchown", descriptor)
    }

    fn futimens(descriptor: c_int, _times: usize) -> c_int {
        set_attribute("futimens", descriptor)
    }

    // These promise nothing.
    fn posix_fadvise | posix_fadvise64 | sync_file_range(
        descriptor: c_int, _offset: off_t, _length: off_t, _how: c_int
    ) -> c_int {
        owner(descriptor).map(|_| 0)
    }
}

unsafe extern "C" {
    fn canonicalize_file_name(path: Text<'_>) -> *mut c_char;
}

/// Like [`open_at`], and gives a new file its mode.
fn open_with_mode(directory: c_int, path: Text<'_>, flags: c_int, mode: c_uint) -> Option<c_int> {
    let opened = open_at(directory, path, flags)?;
    if flags & libc::O_CREAT != 0
        && let Ok(descriptor) = opened
    {
        set_mode_of(descriptor, mode & !UMASK, false);
    }
    Some(value(opened))
}

fn set_mode_of(descriptor: c_int, mode: c_uint, replaces: bool) {
    if let Some(system) = owner(descriptor) {
        system.set_mode_of(descriptor, mode, replaces);
    }
}

/// Opens a simulated file or directory, or refuses to open a real one.
pub(super) fn open_at(directory: c_int, path: Text<'_>, flags: c_int) -> Outcome<c_int> {
    let at = path.at(directory)?;
    let has = |flag| flags & flag == flag;
    if has(libc::O_TMPFILE) {
        // Programs then create a file with a name, and remove that.
        return system()?.is_process().then(|| Err(ErrorKind::Unsupported.into()));
    }
    let flags = OpenFlags {
        read: flags & libc::O_ACCMODE != libc::O_WRONLY,
        write: flags & libc::O_ACCMODE != libc::O_RDONLY,
        append: has(libc::O_APPEND),
        truncate: has(libc::O_TRUNC),
        create: has(libc::O_CREAT),
        exclusive: has(libc::O_EXCL),
        directory: has(libc::O_DIRECTORY),
        sync: has(libc::O_DSYNC),
        sync_inode: has(libc::O_SYNC),
        direct: has(libc::O_DIRECT),
    };
    let simulated = system().and_then(|system| system.open(at, flags));
    if simulated.is_none() && (flags.write || flags.create || flags.truncate) {
        return check_open(at, flags.create, !flags.read && !flags.exclusive);
    }
    simulated
}

fn allocate(system: &dyn System, descriptor: c_int, mode: c_int, offset: off_t, length: off_t) -> io::Result<()> {
    const PUNCH_HOLE: c_int = libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_KEEP_SIZE;
    if offset < 0 || length <= 0 {
        return Err(ErrorKind::InvalidInput.into());
    }
    let range = offset as u64..offset.saturating_add(length) as u64;
    match mode {
        0 | libc::FALLOC_FL_KEEP_SIZE => system.allocate(descriptor, range, mode != 0),
        PUNCH_HOLE => system.punch_hole(descriptor, range),
        // tmpfs also has no other modes.
        _ => Err(ErrorKind::Unsupported.into()),
    }
}

fn describe(directory: c_int, path: Text<'_>, flags: c_int) -> Outcome<Status> {
    match path.at(directory) {
        Some(at) => system()?.status(at),
        None if flags & libc::AT_EMPTY_PATH != 0 => Some(owner(directory)?.status_of(directory)),
        None => None,
    }
}

fn as_stat(Status { device, inode, length, time, .. }: Status) -> libc::stat {
    // SAFETY: The structure has only numbers.
    let mut stat: libc::stat = unsafe { std::mem::zeroed() };
    // SAFETY: The function has no precondition.
    stat.st_uid = outside(|| unsafe { libc::geteuid() });
    // SAFETY: The function has no precondition.
    stat.st_gid = outside(|| unsafe { libc::getegid() });
    stat.st_dev = device;
    stat.st_ino = inode;
    stat.st_nlink = system().map_or(1, |system| system.links(inode)) as _;
    let (kind, default_mode) = if length.is_some() { (libc::S_IFREG, 0o644) } else { (libc::S_IFDIR, 0o755) };
    stat.st_mode = kind | system().and_then(|system| system.mode(inode)).unwrap_or(default_mode);
    let length = length.unwrap_or(0);
    (stat.st_size, stat.st_blocks, stat.st_blksize) = (length as _, length.div_ceil(512) as _, 4096);
    [stat.st_atime, stat.st_mtime, stat.st_ctime] = [time.as_secs() as _; 3];
    [stat.st_atime_nsec, stat.st_mtime_nsec, stat.st_ctime_nsec] = [time.subsec_nanos().into(); 3];
    stat
}

fn as_statx(status: Status) -> libc::statx {
    // SAFETY: The structure has only numbers.
    let mut statx: libc::statx = unsafe { std::mem::zeroed() };
    let stat = as_stat(status);
    statx.stx_mask = libc::STATX_BASIC_STATS | libc::STATX_BTIME;
    (statx.stx_dev_major, statx.stx_dev_minor) = (libc::major(stat.st_dev), libc::minor(stat.st_dev));
    (statx.stx_ino, statx.stx_nlink, statx.stx_mode) = (stat.st_ino, stat.st_nlink as _, stat.st_mode as _);
    (statx.stx_uid, statx.stx_gid) = (stat.st_uid, stat.st_gid);
    (statx.stx_size, statx.stx_blocks, statx.stx_blksize) = (stat.st_size as _, stat.st_blocks as _, 4096);
    for time in [&mut statx.stx_atime, &mut statx.stx_ctime, &mut statx.stx_mtime] {
        time.tv_sec = stat.st_mtime;
        time.tv_nsec = status.time.subsec_nanos();
    }
    statx.stx_btime.tv_sec = status.birth.as_secs() as _;
    statx.stx_btime.tv_nsec = status.birth.subsec_nanos();
    statx
}

/// Describes an empty ext4 of 1 TiB.
fn file_system() -> libc::statfs {
    const BLOCKS: u64 = 1 << 28;
    // SAFETY: The structure has only numbers.
    let mut statfs: libc::statfs = unsafe { std::mem::zeroed() };
    statfs.f_type = libc::EXT4_SUPER_MAGIC;
    statfs.f_namelen = 255;
    [statfs.f_bsize, statfs.f_frsize] = [4096; 2];
    [statfs.f_blocks, statfs.f_bfree, statfs.f_bavail, statfs.f_files, statfs.f_ffree] = [BLOCKS; 5];
    statfs
}

/// The `umask` of each simulated process.
pub(super) const UMASK: c_uint = 0o022;
