//! Opens, describes, syncs and resizes files.

use super::{fail, number_of, owner, owner_or_escape, refuse, set_attribute, status, system, value};
use crate::{At, Escape, OpenFlags, Outcome, Status, outside};
use libc::{AT_FDCWD, c_char, c_int, c_uint, c_void, off_t};
use std::ffi::{CStr, OsStr};
use std::io::{self, ErrorKind, SeekFrom};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

hooks! {
    fn open | open64 | __open_2 | __open64_2(path: *const c_char, flags: c_int, _mode: c_uint) -> c_int {
        open_at(AT_FDCWD, path, flags).map(value)
    }

    fn openat | openat64 | __openat_2 | __openat64_2(
        directory: c_int, path: *const c_char, flags: c_int, _mode: c_uint
    ) -> c_int {
        open_at(directory, path, flags).map(value)
    }

    fn creat | creat64(path: *const c_char, _mode: c_uint) -> c_int {
        open_at(AT_FDCWD, path, libc::O_WRONLY | libc::O_CREAT | libc::O_TRUNC).map(value)
    }

    // The C library's streams do not call our functions.
    fn fopen | fopen64(path: *const c_char, mode: *const c_char) -> *mut libc::FILE {
        let (system, at) = (system()?, at(AT_FDCWD, path)?);
        let writes = CStr::from_ptr(mode).to_bytes().iter().any(|letter| b"wa+".contains(letter));
        if writes || system.status(at).is_some_and(|found| found.is_ok()) {
            return refuse(Escape::File("fopen", at.path));
        }
        None
    }

    fn mkstemp | mkstemp64 | mkostemp | mkostemp64(template: *const c_char, _flags: c_int) -> c_int {
        refuse(Escape::File("mkstemp", at(AT_FDCWD, template)?.path))
    }

    fn mkdtemp(template: *const c_char) -> *mut c_char {
        refuse(Escape::File("mkdtemp", at(AT_FDCWD, template)?.path))
    }

    fn stat | stat64 | lstat | lstat64(path: *const c_char, buffer: *mut libc::stat) -> c_int {
        Some(status(describe(AT_FDCWD, path, 0)?.map(|found| buffer.write(as_stat(found)))))
    }

    fn fstat | fstat64(descriptor: c_int, buffer: *mut libc::stat) -> c_int {
        Some(status(owner(descriptor)?.status_of(descriptor).map(|found| buffer.write(as_stat(found)))))
    }

    fn fstatat | fstatat64(directory: c_int, path: *const c_char, buffer: *mut libc::stat, flags: c_int) -> c_int {
        Some(status(describe(directory, path, flags)?.map(|found| buffer.write(as_stat(found)))))
    }

    fn statx(directory: c_int, path: *const c_char, flags: c_int, _mask: c_uint, buffer: *mut libc::statx) -> c_int {
        Some(status(describe(directory, path, flags)?.map(|found| buffer.write(as_statx(found)))))
    }

    fn access(path: *const c_char, _mode: c_int) -> c_int {
        describe(AT_FDCWD, path, 0).map(status)
    }

    fn faccessat(directory: c_int, path: *const c_char, _mode: c_int, flags: c_int) -> c_int {
        describe(directory, path, flags).map(status)
    }

    fn readlink(path: *const c_char, _buffer: *mut c_char, _size: usize) -> isize {
        Some(value(describe(AT_FDCWD, path, 0)?.and(Err(ErrorKind::InvalidInput.into()))))
    }

    fn realpath(path: *const c_char, buffer: *mut c_char) -> *mut c_char {
        let Some(found) = system().zip(at(AT_FDCWD, path)).and_then(|(system, at)| system.canonicalize(at)) else {
            // Before glibc 2.36, `dlsym` finds a version of this function that needs a buffer.
            return buffer.is_null().then(|| canonicalize_file_name(path));
        };
        Some(value(found.map(|found| {
            let bytes = [found.as_os_str().as_bytes(), b"\0"].concat();
            if buffer.is_null() {
                libc::strdup(bytes.as_ptr().cast())
            } else if bytes.len() <= libc::PATH_MAX as usize {
                libc::strcpy(buffer, bytes.as_ptr().cast())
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
            _ => return owner(descriptor).map(|_| fail(libc::EINVAL)),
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
        Some(status(owner_or_escape("ftruncate", descriptor)?.resize(descriptor, length as u64)))
    }

    fn fallocate | fallocate64(descriptor: c_int, mode: c_int, offset: off_t, length: off_t) -> c_int {
        let system = owner_or_escape("fallocate", descriptor)?;
        if offset < 0 || length <= 0 {
            return Some(fail(libc::EINVAL));
        }
        if mode & !libc::FALLOC_FL_KEEP_SIZE != 0 {
            return Some(fail(libc::EOPNOTSUPP));
        }
        let range = offset as u64..offset.saturating_add(length) as u64;
        Some(status(system.allocate(descriptor, range, mode == libc::FALLOC_FL_KEEP_SIZE)))
    }

    fn posix_fallocate | posix_fallocate64(descriptor: c_int, offset: off_t, length: off_t) -> c_int {
        owner_or_escape("fallocate", descriptor)?;
        Some(if fallocate(descriptor, 0, offset, length) == 0 { 0 } else { number_of(&io::Error::last_os_error()) })
    }

    fn flock(descriptor: c_int, operation: c_int) -> c_int {
        let is_exclusive = (operation & libc::LOCK_UN == 0).then_some(operation & libc::LOCK_EX != 0);
        let system = owner_or_escape("flock", descriptor)?;
        Some(status(system.lock(descriptor, is_exclusive, operation & libc::LOCK_NB == 0)))
    }

    fn mmap | mmap64(
        address: *mut c_void, length: usize, access: c_int, flags: c_int, descriptor: c_int, _offset: off_t
    ) -> *mut c_void {
        if flags & libc::MAP_ANONYMOUS != 0 {
            return None;
        }
        let writes = access & libc::PROT_WRITE != 0 && flags & libc::MAP_SHARED != 0;
        let system = if writes { owner_or_escape("mmap", descriptor) } else { owner(descriptor) }?;
        if status(system.map(descriptor)) != 0 {
            return Some(libc::MAP_FAILED);
        }
        let flags = flags & libc::MAP_FIXED | libc::MAP_PRIVATE | libc::MAP_ANONYMOUS;
        Some(outside(|| mmap(address, length, access, flags, -1, 0)))
    }

    fn fchmod(descriptor: c_int, _mode: c_uint) -> c_int {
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
    fn canonicalize_file_name(path: *const c_char) -> *mut c_char;
}

/// Returns `None` for a null pointer and for an empty path, which the real call refuses.
pub(super) unsafe fn at<'a>(directory: c_int, path: *const c_char) -> Option<At<'a>> {
    // SAFETY: The caller has given a text that ends with a NUL.
    let bytes = (!path.is_null()).then(|| unsafe { CStr::from_ptr(path) })?.to_bytes();
    let directory = (directory != AT_FDCWD && !bytes.starts_with(b"/")).then_some(directory);
    (!bytes.is_empty()).then(|| At { directory, path: Path::new(OsStr::from_bytes(bytes)) })
}

/// Opens a simulated file or directory.
///
/// # Safety
/// `path` must be null, or a string that ends with a NUL.
pub(super) unsafe fn open_at(directory: c_int, path: *const c_char, flags: c_int) -> Outcome<c_int> {
    // SAFETY: The path is null or ends with a NUL, and is borrowed only during this call.
    let (system, at) = (system()?, unsafe { at(directory, path) }?);
    let has = |flag| flags & flag == flag;
    if has(libc::O_TMPFILE) {
        // Programs then create a file with a name, and remove that.
        return system.is_process().then(|| Err(ErrorKind::Unsupported.into()));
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
    };
    system.open_with(at, flags, has(libc::O_SYNC), has(libc::O_DIRECT))
}

unsafe fn describe(directory: c_int, path: *const c_char, flags: c_int) -> Outcome<Status> {
    // SAFETY: The caller has given a path.
    match unsafe { at(directory, path) } {
        Some(at) => system()?.status(at),
        None if flags & libc::AT_EMPTY_PATH != 0 => Some(owner(directory)?.status_of(directory)),
        None => None,
    }
}

fn as_stat(Status { device, inode, length, time }: Status) -> libc::stat {
    // SAFETY: The structure has only numbers, and the two calls have no arguments.
    let (mut stat, user, group) = unsafe { (std::mem::zeroed::<libc::stat>(), libc::geteuid(), libc::getegid()) };
    (stat.st_dev, stat.st_ino, stat.st_nlink, stat.st_uid, stat.st_gid) = (device, inode, 1, user, group);
    stat.st_mode = if length.is_some() { libc::S_IFREG | 0o644 } else { libc::S_IFDIR | 0o755 };
    let length = length.unwrap_or(0);
    (stat.st_size, stat.st_blocks, stat.st_blksize) = (length as _, length.div_ceil(512) as _, 4096);
    [stat.st_atime, stat.st_mtime, stat.st_ctime] = [time.as_secs() as _; 3];
    stat
}

fn as_statx(status: Status) -> libc::statx {
    // SAFETY: The structure has only numbers.
    let (stat, mut statx) = (as_stat(status), unsafe { std::mem::zeroed::<libc::statx>() });
    statx.stx_mask = libc::STATX_BASIC_STATS | libc::STATX_BTIME;
    (statx.stx_dev_major, statx.stx_dev_minor) = (libc::major(stat.st_dev), libc::minor(stat.st_dev));
    (statx.stx_ino, statx.stx_nlink, statx.stx_mode) = (stat.st_ino, 1, stat.st_mode as _);
    (statx.stx_uid, statx.stx_gid) = (stat.st_uid, stat.st_gid);
    (statx.stx_size, statx.stx_blocks, statx.stx_blksize) = (stat.st_size as _, stat.st_blocks as _, 4096);
    for time in [&mut statx.stx_atime, &mut statx.stx_btime, &mut statx.stx_ctime, &mut statx.stx_mtime] {
        time.tv_sec = stat.st_mtime;
    }
    statx
}
