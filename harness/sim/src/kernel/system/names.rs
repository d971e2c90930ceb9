//! The calls that change something at a path. Their checks have the order of Linux's `fs/namei.c`.

use super::files::touch;
use super::paths::{Ending, Located, locate};
use crate::kernel::fs::blocking::{self, File};
use crate::kernel::world;
use proofmark_hooks::{At, Change, Errno, Outcome};
use std::io::{self, ErrorKind};
use std::path::Path;

pub(super) fn change(at: At<'_>, change: Change<'_>) -> Outcome<()> {
    let at_path = |call: &dyn Fn(&Located) -> io::Result<()>| Some(locate(at, true)?.and_then(|found| call(&found)));
    match change {
        Change::CreateDirectory => at_path(&|found| blocking::create_dir(&found.path)),
        Change::RemoveDirectory => at_path(&remove_directory),
        Change::RemoveFile => at_path(&|found| found.find().and_then(|_| blocking::remove_file(&found.path))),
        Change::Rename(to) => at_both(at, to, |from, to| rename(from, &to?, true)),
        Change::Link(to) => at_both(at, to, link),
        Change::Resize(length) => at_path(&|found| {
            found.find()?;
            File::options().write(true).open(&found.path)?.set_len(length)
        }),
        Change::Attributes => at_path(&|found| found.find().map(touch)),
    }
}

pub(super) fn rename_to_new(from: At<'_>, to: At<'_>) -> Outcome<()> {
    at_both(from, to, |from, to| rename(from, &to?, false))
}

/// Makes a call with two paths, which must both be real or both be simulated.
fn at_both(from: At<'_>, to: At<'_>, call: fn(&Located, io::Result<Located>) -> io::Result<()>) -> Outcome<()> {
    let to = locate(to, true);
    match (locate(from, true), to) {
        (None, None) => None,
        (Some(from), Some(to)) => Some(from.and_then(|from| call(&from, to))),
        _ => Some(Err(ErrorKind::CrossesDevices.into())),
    }
}

fn remove_directory(found: &Located) -> io::Result<()> {
    match found.ending {
        Ending::Dot => Err(ErrorKind::InvalidInput.into()),
        Ending::DotDot => Err(ErrorKind::DirectoryNotEmpty.into()),
        Ending::Name | Ending::Slash => expect_empty(&found.path).and_then(|()| blocking::remove_dir(&found.path)),
    }
}

fn rename(from: &Located, to: &Located, may_replace: bool) -> io::Result<()> {
    if !from.ending.has_name() {
        return Err(ErrorKind::ResourceBusy.into());
    }
    if !to.ending.has_name() {
        return Err(if may_replace { ErrorKind::ResourceBusy } else { ErrorKind::AlreadyExists }.into());
    }
    let inode = blocking::find(&from.path)?;
    if to.exists()? && !may_replace {
        return Err(ErrorKind::AlreadyExists.into());
    }
    if from.ending == Ending::Slash || to.ending == Ending::Slash {
        inode.expect(true)?;
    }

    if from.path == to.path {
        return Ok(());
    }
    if to.path.starts_with(&from.path) {
        return Err(ErrorKind::InvalidInput.into());
    }
    if inode.is_directory() || from.path.starts_with(&to.path) {
        expect_empty(&to.path)?;
    }
    blocking::rename(&from.path, &to.path)
}

fn link(from: &Located, to: io::Result<Located>) -> io::Result<()> {
    let inode = from.find()?;
    let to = to?;
    if to.exists()? {
        return Err(ErrorKind::AlreadyExists.into());
    }
    if to.ending == Ending::Slash {
        return Err(ErrorKind::NotFound.into());
    }
    if inode.is_directory() {
        return Err(Errno::NotPermitted.into());
    }
    blocking::hard_link(&from.path, &to.path)
}

/// Fails if a directory has real files, which the host's disk does not know.
fn expect_empty(path: &Path) -> io::Result<()> {
    let Ok(directory) = blocking::find(path).and_then(|inode| inode.expect(true)) else { return Ok(()) };
    let is_empty = world::with_host(|world, host| world.hosts[host].disk.list_with_real(directory).is_empty());
    if is_empty { Ok(()) } else { Err(ErrorKind::DirectoryNotEmpty.into()) }
}
