//! Replaces `std::fs`, with the same files as the [async functions](crate::fs).
//!
//! These calls take no time, so a slow disk does not affect them.
//!
//! A crash can fall between a write and its sync. Since a blocking call must return, the sync then fails, and the host
//! crashes at the end of that millisecond. This happens only if the simulation allows [`FaultKind::FailingDisk`].
//!
//! [`FaultKind::FailingDisk`]: crate::FaultKind::FailingDisk

#![expect(clippy::missing_errors_doc, reason = "the errors are those of the standard library")]

mod file;

pub use file::File;
pub(crate) use file::Open;

use super::call::{Call, CallKind, SyncScope};
use super::disk::{Disk, Inode, ROOT};
use crate::kernel::world::{self, World};
use proofmark_scenario::disk::NameChange;
use std::ffi::OsString;
use std::io::{self, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};

/// Replaces `std::fs::OpenOptions`.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "these are the options of the standard library")]
pub struct OpenOptions {
    pub(crate) read: bool,
    pub(crate) write: bool,
    pub(crate) append: bool,
    pub(crate) truncate: bool,
    pub(crate) create: bool,
    pub(crate) create_new: bool,
}

/// Replaces `std::fs::Metadata`.
#[derive(Clone, Debug)]
pub struct Metadata {
    /// `None` for a directory.
    length: Option<u64>,
}

/// Replaces `std::fs::FileType`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct FileType {
    is_directory: bool,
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
    let directory = find_visible(path)?.expect(true)?;
    with_disk(|disk| {
        let visible = disk.list(directory).filter(|(_, inode)| !disk.is_hidden(*inode));
        Ok(ReadDir(visible.map(|(name, _)| path.join(name)).collect()))
    })
}

/// Returns the length and the type of a file or a directory.
pub fn metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    let inode = find_visible(path.as_ref())?;
    with_disk(|disk| Ok(Metadata { length: disk.length(inode) }))
}

/// Returns whether there is such a file or directory. `Path::exists` has another working directory.
pub fn exists(path: impl AsRef<Path>) -> io::Result<bool> {
    match find_visible(path.as_ref()) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        found => found.map(|_| true),
    }
}

/// Creates a directory.
pub fn create_dir(path: impl AsRef<Path>) -> io::Result<()> {
    let creation = with_disk(|disk| disk.prepare_creation(path.as_ref(), true))?;
    change_name(CallKind::CreateDirectory, path.as_ref(), creation)
}

/// Creates a directory and those above it, unless they exist.
pub fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    let ancestors: Vec<_> = path.as_ref().ancestors().collect();
    let is_missing = |directory: &&Path| !find_visible(directory).is_ok_and(Inode::is_directory);
    ancestors.into_iter().rev().filter(is_missing).try_for_each(create_dir)
}

/// Removes the name of a file. Those who have it open can still use it.
pub fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    remove(path.as_ref(), false)
}

/// Removes an empty directory.
pub fn remove_dir(path: impl AsRef<Path>) -> io::Result<()> {
    remove(path.as_ref(), true)
}

/// Removes a directory with all that it contains.
pub fn remove_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    let path = path.as_ref();
    // The root has no name, and cannot be removed.
    with_disk(|disk| disk.name(path))?;
    let ReadDir(entries) = read_dir(path)?;
    // A directory of real files would be hidden again once it is empty.
    with_host(|world, host| world.hosts[host].disk.reveal(path))?;

    for entry in entries {
        if find(&entry)?.is_directory() {
            remove_dir_all(entry)?;
        } else {
            remove_file(entry)?;
        }
    }
    remove_dir(path)
}

/// Renames a file or a directory, and replaces what has the new name.
pub fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    let Some(rename) = with_disk(|disk| disk.prepare_rename(from.as_ref(), to.as_ref()))? else { return Ok(()) };
    change_name(CallKind::Rename { to: to.as_ref().into() }, from.as_ref(), rename)
}

/// Copies a file without syncing it, and returns its length.
pub fn copy(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<u64> {
    let bytes = read(from)?;
    write(to, &bytes).map(|()| bytes.len() as u64)
}

/// Gives a file a further name.
pub fn hard_link(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    let link = with_disk(|disk| disk.prepare_link(from.as_ref(), to.as_ref()))?;
    change_name(CallKind::Link { to: to.as_ref().into() }, from.as_ref(), link)
}

impl OpenOptions {
    option_setters!();

    /// Opens a file, or a directory to sync it.
    pub fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        let creates = self.create || self.create_new;
        if !self.writes() && (!self.read || creates) || self.truncate && (!self.write || self.append) {
            return Err(ErrorKind::InvalidInput.into());
        }
        self.open_unchecked(path.as_ref())
    }

    /// Opens a file as the system call does, which accepts any options.
    pub(crate) fn open_unchecked(&self, path: &Path) -> io::Result<File> {
        if self.create_new || self.create && !exists(path)? {
            change_name(CallKind::Create, path, with_disk(|disk| disk.prepare_creation(path, false))?)?;
        } else {
            find(path)?;
            let call = Call { kind: CallKind::Open, path: path.into(), number: None };
            with_host(|world, host| world.device(host).admit_call(&call))??;
        }
        let inode = find(path)?;
        if self.writes() {
            inode.expect(false)?;
        }
        File::new(inode, self, path)
    }

    fn writes(&self) -> bool {
        self.write || self.append
    }
}

#[expect(clippy::len_without_is_empty, reason = "the standard library has none")]
impl Metadata {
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

    /// Returns the type.
    pub fn file_type(&self) -> FileType {
        FileType { is_directory: self.is_dir() }
    }
}

impl FileType {
    /// Returns whether it is a file.
    pub fn is_file(&self) -> bool {
        !self.is_directory
    }

    /// Returns whether it is a directory.
    pub fn is_dir(&self) -> bool {
        self.is_directory
    }

    /// Returns false, since there are no symbolic links.
    pub fn is_symlink(&self) -> bool {
        false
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

    /// Returns the type.
    pub fn file_type(&self) -> io::Result<FileType> {
        Ok(self.metadata()?.file_type())
    }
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

pub(crate) fn find(path: &Path) -> io::Result<Inode> {
    with_disk(|disk| disk.find(path))
}

/// Like [`find`], but without the real files and directories that the host has only read.
fn find_visible(path: &Path) -> io::Result<Inode> {
    let inode = find(path)?;
    with_disk(|disk| if disk.is_hidden(inode) { Err(ErrorKind::NotFound.into()) } else { Ok(inode) })
}

/// Makes all changes up to a stamp durable, as `sync` does. That call cannot report an error, so it never fails.
pub(crate) fn sync_disk(last: u64) -> io::Result<()> {
    let call = Call { kind: CallKind::SyncAll, path: Path::new("/").into(), number: None };
    with_host(|world, host| {
        world.device(host).begin_call(&call);
        world.hosts[host].disk.sync(ROOT.number, &SyncScope::Disk, last);
        world.device(host).record_call(&call);
    })
}

fn remove(path: &Path, is_directory: bool) -> io::Result<()> {
    find_visible(path)?;
    change_name(CallKind::Remove, path, with_disk(|disk| disk.prepare_removal(path, is_directory))?)
}

/// Makes a prepared change, unless its call gets a fault.
fn change_name(kind: CallKind, path: &Path, change: NameChange) -> io::Result<()> {
    with_host(|world, host| {
        world.device(host).admit_call(&Call { kind, path: path.into(), number: None })?;
        world.hosts[host].disk.change_name(change);
        Ok(())
    })?
}
