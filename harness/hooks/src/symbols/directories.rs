//! Changes the names in directories.

use super::files::at;
use super::{fail, refuse, status, system};
use crate::{Change, Escape, Status};
use libc::{AT_FDCWD, c_char, c_int, c_uint, off_t};

hooks! {
    fn mkdir(path: *const c_char, _mode: c_uint) -> c_int {
        change(AT_FDCWD, path, Change::CreateDirectory)
    }

    fn mkdirat(directory: c_int, path: *const c_char, _mode: c_uint) -> c_int {
        change(directory, path, Change::CreateDirectory)
    }

    fn rmdir(path: *const c_char) -> c_int {
        change(AT_FDCWD, path, Change::RemoveDirectory)
    }

    fn unlink(path: *const c_char) -> c_int {
        change(AT_FDCWD, path, Change::RemoveFile)
    }

    fn unlinkat(directory: c_int, path: *const c_char, flags: c_int) -> c_int {
        let is_file = flags & libc::AT_REMOVEDIR == 0;
        change(directory, path, if is_file { Change::RemoveFile } else { Change::RemoveDirectory })
    }

    fn remove(path: *const c_char) -> c_int {
        let found = system()?.status(at(AT_FDCWD, path)?);
        let is_directory = matches!(found, Some(Ok(Status { length: None, .. })));
        change(AT_FDCWD, path, if is_directory { Change::RemoveDirectory } else { Change::RemoveFile })
    }

    fn rename(from: *const c_char, to: *const c_char) -> c_int {
        change(AT_FDCWD, from, Change::Rename(at(AT_FDCWD, to)?))
    }

    fn renameat(source: c_int, from: *const c_char, target: c_int, to: *const c_char) -> c_int {
        change(source, from, Change::Rename(at(target, to)?))
    }

    // A file system need not know any flags.
    fn renameat2(source: c_int, from: *const c_char, target: c_int, to: *const c_char, flags: c_uint) -> c_int {
        if flags != 0 {
            return system()?.is_process().then(|| fail(libc::EINVAL));
        }
        change(source, from, Change::Rename(at(target, to)?))
    }

    fn link(from: *const c_char, to: *const c_char) -> c_int {
        change(AT_FDCWD, from, Change::Link(at(AT_FDCWD, to)?))
    }

    fn linkat(source: c_int, from: *const c_char, target: c_int, to: *const c_char, _flags: c_int) -> c_int {
        change(source, from, Change::Link(at(target, to)?))
    }

    fn symlink(_target: *const c_char, path: *const c_char) -> c_int {
        refuse(Escape::File("symlink", at(AT_FDCWD, path)?.path))
    }

    fn symlinkat(_target: *const c_char, directory: c_int, path: *const c_char) -> c_int {
        refuse(Escape::File("symlink", at(directory, path)?.path))
    }

    fn truncate | truncate64(path: *const c_char, length: off_t) -> c_int {
        change(AT_FDCWD, path, Change::Resize(length as u64))
    }

    fn chmod | utime | utimes(path: *const c_char, _value: usize) -> c_int {
        change(AT_FDCWD, path, Change::Attributes)
    }

    fn chown | lchown(path: *const c_char, _user: c_uint, _group: c_uint) -> c_int {
        change(AT_FDCWD, path, Change::Attributes)
    }

    fn fchmodat | utimensat(directory: c_int, path: *const c_char, _value: usize, _flags: c_int) -> c_int {
        change(directory, path, Change::Attributes)
    }
}

unsafe fn change(directory: c_int, path: *const c_char, change: Change<'_>) -> Option<c_int> {
    // SAFETY: The caller has given a path.
    system()?.change(unsafe { at(directory, path) }?, change).map(status)
}
