//! Changes the names in directories.

use super::fence::changes::check_change;
use super::files::UMASK;
use super::pointers::Text;
use super::{fail, refuse, set_attribute, status, system, unsupported};
use crate::{Change, Escape, Status};
use libc::{AT_FDCWD, c_int, c_uint, off_t};

hooks! {
    fn mkdir(path: Text<'_>, mode: c_uint) -> c_int {
        change_with_mode(AT_FDCWD, path, Change::CreateDirectory, mode & !UMASK)
    }

    fn mkdirat(directory: c_int, path: Text<'_>, mode: c_uint) -> c_int {
        change_with_mode(directory, path, Change::CreateDirectory, mode & !UMASK)
    }

    fn rmdir(path: Text<'_>) -> c_int {
        change(AT_FDCWD, path, Change::RemoveDirectory)
    }

    fn unlink(path: Text<'_>) -> c_int {
        change(AT_FDCWD, path, Change::RemoveFile)
    }

    fn unlinkat(directory: c_int, path: Text<'_>, flags: c_int) -> c_int {
        let is_file = flags & libc::AT_REMOVEDIR == 0;
        change(directory, path, if is_file { Change::RemoveFile } else { Change::RemoveDirectory })
    }

    fn remove(path: Text<'_>) -> c_int {
        let found = system().zip(path.path()).and_then(|(system, at)| system.status(at));
        let is_directory = matches!(found, Some(Ok(Status { length: None, .. })));
        change(AT_FDCWD, path, if is_directory { Change::RemoveDirectory } else { Change::RemoveFile })
    }

    fn rename(from: Text<'_>, to: Text<'_>) -> c_int {
        change(AT_FDCWD, from, Change::Rename(to.path()?))
    }

    fn renameat(source: c_int, from: Text<'_>, target: c_int, to: Text<'_>) -> c_int {
        change(source, from, Change::Rename(to.at(target)?))
    }

    fn renameat2(source: c_int, from: Text<'_>, target: c_int, to: Text<'_>, flags: c_uint) -> c_int {
        let Some(system) = system().filter(|system| system.is_process()) else {
            return change(source, from, Change::Rename(to.at(target)?));
        };
        match flags {
            0 => change(source, from, Change::Rename(to.at(target)?)),
            libc::RENAME_NOREPLACE => system.rename_to_new(from.at(source)?, to.at(target)?).map(status),
            // A file system need not know the other flags.
            _ => Some(fail(libc::EINVAL)),
        }
    }

    fn link(from: Text<'_>, to: Text<'_>) -> c_int {
        change(AT_FDCWD, from, Change::Link(to.path()?))
    }

    fn linkat(source: c_int, from: Text<'_>, target: c_int, to: Text<'_>, flags: c_int) -> c_int {
        if flags & libc::AT_EMPTY_PATH != 0 && from.at(source).is_none() {
            return refuse(Escape::File("linkat", to.at(target)?.path)).or_else(|| unsupported("linkat", source));
        }
        change(source, from, Change::Link(to.at(target)?))
    }

    fn symlink(_target: Text<'_>, path: Text<'_>) -> c_int {
        refuse(Escape::File("symlink", path.path()?.path))
    }

    fn symlinkat(_target: Text<'_>, directory: c_int, path: Text<'_>) -> c_int {
        refuse(Escape::File("symlink", path.at(directory)?.path))
    }

    fn truncate | truncate64(path: Text<'_>, length: off_t) -> c_int {
        change(AT_FDCWD, path, Change::Resize(length.try_into().ok()?))
    }

    fn chmod(path: Text<'_>, mode: c_uint) -> c_int {
        change_with_mode(AT_FDCWD, path, Change::Attributes, mode)
    }

    fn utime | utimes(path: Text<'_>, _value: usize) -> c_int {
        change(AT_FDCWD, path, Change::Attributes)
    }

    fn chown | lchown(path: Text<'_>, _user: c_uint, _group: c_uint) -> c_int {
        change(AT_FDCWD, path, Change::Attributes)
    }

    fn fchownat(directory: c_int, path: Text<'_>, _user: c_uint, _group: c_uint, flags: c_int) -> c_int {
        change_attributes("fchownat", directory, path, flags)
    }

    fn fchmodat(directory: c_int, path: Text<'_>, mode: c_uint, flags: c_int) -> c_int {
        if path.at(directory).is_none() {
            return change_attributes("fchmodat", directory, path, flags);
        }
        change_with_mode(directory, path, Change::Attributes, mode)
    }

    fn utimensat(directory: c_int, path: Text<'_>, _times: usize, flags: c_int) -> c_int {
        change_attributes("utimensat", directory, path, flags)
    }
}

fn change_attributes(call: &'static str, directory: c_int, path: Text<'_>, flags: c_int) -> Option<c_int> {
    if flags & libc::AT_EMPTY_PATH != 0 && path.at(directory).is_none() {
        return set_attribute(call, directory);
    }
    change(directory, path, Change::Attributes)
}

/// Makes a change, and then sets the mode if that has succeeded on a simulated disk.
fn change_with_mode(directory: c_int, path: Text<'_>, kind: Change<'_>, mode: c_uint) -> Option<c_int> {
    let result = change(directory, path, kind)?;
    if result == 0
        && let Some((system, at)) = system().zip(path.at(directory))
    {
        system.set_mode(at, mode);
    }
    Some(result)
}

fn change(directory: c_int, path: Text<'_>, change: Change<'_>) -> Option<c_int> {
    let at = path.at(directory)?;
    let simulated = system().and_then(|system| system.change(at, change));
    simulated.or_else(|| check_change(at, change).map(Err)).map(status)
}
