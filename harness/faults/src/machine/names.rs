//! Finds out how a call has changed directories, and undoes that.
//!
//! We look at the names in a system call before and after it. That shows its effect whatever its kind and its flags,
//! and also if its process is killed before it returns.

use super::file::{id_of, link_to};
use super::space::used_bytes;
use proofmark_scenario::disk::{Id, Name, NameChange, Object};
use rustix::fs::{AtFlags, CWD, Mode, OFlags, Timespec, Timestamps};
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, lchown, symlink};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// A name as it was before a system call.
pub(super) struct Entry {
    /// The path at that time. A later rename of a directory can survive a crash, so undoing does not use it.
    path: PathBuf,
    directory: Inode,
    object: Option<Inode>,
}

/// The effect of a system call on one name, or on the two names of a rename.
pub(super) struct Change {
    entries: Vec<Entry>,
    pub(super) recorded: NameChange,
}

/// The objects that stand for removed ones after a crash. Linux gives no name to an inode that has lost its last one.
#[derive(Default)]
pub(super) struct Copies(BTreeMap<Id, Inode>);

/// An object of any kind that is held open, with its metadata from when it was opened.
struct Inode {
    handle: Arc<fs::File>,
    metadata: fs::Metadata,
}

impl Entry {
    /// Looks at a path without links to directories. Returns `None` if its directory does not exist.
    pub(super) fn look_up(path: PathBuf) -> io::Result<Option<Self>> {
        let Some(parent) = path.parent().filter(|parent| parent.is_dir()) else { return Ok(None) };
        let directory = Inode::open(parent)?;
        let object = if path.symlink_metadata().is_ok() { Some(Inode::open(&path)?) } else { None };
        Ok(Some(Self { path, directory, object }))
    }

    /// Returns the metadata of the object that had the name.
    pub(super) fn metadata(&self) -> Option<&fs::Metadata> {
        self.object.as_ref().map(|object| &object.metadata)
    }

    /// Returns the space of the file that had the name, if it has no name now.
    pub(super) fn freed_bytes(&self) -> u64 {
        let now = self.object.as_ref().and_then(|object| object.handle.metadata().ok());
        now.filter(|now| now.is_file() && now.nlink() == 0).as_ref().map_or(0, used_bytes)
    }

    fn object(&self) -> Option<Object> {
        self.metadata().map(object_of)
    }

    fn name(&self) -> Name {
        Name { directory: self.directory.id(), name: self.path.file_name().unwrap_or_default().to_owned() }
    }

    /// Returns a path of the name, wherever its directory is now.
    fn locate(&self, copies: &Copies) -> PathBuf {
        link_to(copies.latest(&self.directory)).join(self.name().name)
    }

    /// Gives the name, which is free, back to its former object.
    fn restore(&self, copies: &mut Copies) -> io::Result<()> {
        let Some(object) = &self.object else { return Ok(()) };
        let path = self.locate(copies);
        let handle = copies.latest(object);
        let metadata = handle.metadata()?;

        if metadata.is_dir() {
            fs::create_dir(&path)?;
        } else if metadata.nlink() > 0 {
            return Ok(rustix::fs::linkat(CWD, link_to(handle), CWD, &path, AtFlags::SYMLINK_FOLLOW)?);
        } else if metadata.is_file() {
            io::copy(&mut fs::File::open(link_to(handle))?, &mut fs::File::create_new(&path)?)?;
        } else if metadata.is_symlink() {
            symlink(OsStr::from_bytes(rustix::fs::readlinkat(handle, "", Vec::new())?.as_bytes()), &path)?;
        } else {
            // A socket, a pipe or a device has no data, and stays removed.
            return Ok(());
        }

        lchown(&path, Some(metadata.uid()), Some(metadata.gid()))?;
        if !metadata.is_symlink() {
            #[cfg(target_os = "linux")]
            copy_extended_attributes(&link_to(handle), &path)?;
            fs::set_permissions(&path, metadata.permissions())?;
        }
        set_times(&path, &metadata, AtFlags::SYMLINK_NOFOLLOW)?;
        copies.0.insert(object.id(), Inode::open(&path)?);
        Ok(())
    }
}

impl Change {
    /// Returns the change that a call has made to these names, if any. `is_known` tells a file that was written before
    /// it had a name.
    pub(super) fn since(entries: Vec<Entry>, is_known: impl Fn(Id) -> bool) -> Option<Self> {
        let now = entries[0].path.symlink_metadata().ok();
        let before = entries[0].object();
        if now.as_ref().map(object_of) == before {
            return None;
        }

        let name = entries[0].name();
        let recorded = match (entries.get(1), now) {
            (None, None) => NameChange::Remove { name, object: before? },
            (None, Some(now)) if is_known(id_of(&now)) || !now.is_dir() && now.nlink() > 1 => {
                NameChange::Link { name, object: object_of(&now) }
            }
            (None, Some(now)) => NameChange::Create { name, object: object_of(&now) },
            (Some(other), Some(now)) if other.object() == Some(object_of(&now)) => {
                NameChange::Exchange { names: [name, other.name()], objects: [before?, object_of(&now)] }
            }
            (Some(to), _) => NameChange::Rename { from: name, to: to.name(), object: before?, replaced: to.object() },
        };
        Some(Self { entries, recorded })
    }

    /// Uses the handles of an earlier change for the same directories, which saves descriptors.
    pub(super) fn share_directories(&mut self, earlier: &Self) {
        for Entry { directory, .. } in &mut self.entries {
            if let Some(same) = earlier.entries.iter().find(|entry| entry.directory.id() == directory.id()) {
                directory.handle = Arc::clone(&same.directory.handle);
            }
        }
    }

    /// Returns the object that has lost a name.
    pub(super) fn removed(&self) -> Option<Id> {
        match self.recorded {
            NameChange::Remove { object, .. } | NameChange::Rename { replaced: Some(object), .. } => Some(object.id),
            _ => None,
        }
    }

    /// Returns whether it can be undone, although later changes outside the node's directory are not recorded.
    pub(super) fn can_undo(&self, root: &Path) -> bool {
        let is_inside = |index: usize| self.entries[index].path.starts_with(root);
        match self.recorded {
            NameChange::Exchange { .. } => is_inside(0) && is_inside(1),
            NameChange::Rename { object, .. } => is_inside(1) || !object.is_directory,
            _ => true,
        }
    }

    /// Undoes the change. The later ones that are lost must have been undone.
    pub(super) fn undo(&self, root: &Path, copies: &mut Copies) -> io::Result<()> {
        let result = self.restore_names(root, copies).and_then(|()| {
            for Entry { directory, .. } in self.entries.iter().filter(|entry| entry.path.starts_with(root)) {
                set_times(&link_to(copies.latest(directory)), &directory.metadata, AtFlags::empty())?;
            }
            Ok(())
        });
        match result {
            // The object is one of those that stay removed.
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            result => result.map_err(|error| io::Error::other(format!("{}: {error}", self.describe(root)))),
        }
    }

    /// Returns a phrase such as `the rename of a to b`.
    pub(super) fn describe(&self, root: &Path) -> String {
        let name = |index: usize| {
            let path = &self.entries[index].path;
            path.strip_prefix(root).unwrap_or(path).display()
        };
        match self.recorded {
            NameChange::Create { .. } | NameChange::Link { .. } => format!("the creation of {}", name(0)),
            NameChange::Remove { .. } => format!("the removal of {}", name(0)),
            NameChange::Rename { .. } => format!("the rename of {} to {}", name(0), name(1)),
            NameChange::Exchange { .. } => format!("the exchange of {} and {}", name(0), name(1)),
        }
    }

    fn restore_names(&self, root: &Path, copies: &mut Copies) -> io::Result<()> {
        let path = self.entries[0].locate(copies);
        match self.recorded {
            NameChange::Create { .. } | NameChange::Link { .. } => remove(&path),
            NameChange::Remove { .. } => self.entries[0].restore(copies),
            NameChange::Rename { .. } => undo_rename(&self.entries[0], &self.entries[1], root, copies),
            NameChange::Exchange { .. } => {
                let other = self.entries[1].locate(copies);
                let aside = path.with_file_name(".proofmark-exchange");
                fs::rename(&path, &aside)?;
                fs::rename(&other, &path)?;
                fs::rename(&aside, &other)
            }
        }
    }
}

impl Copies {
    fn latest<'a>(&'a self, inode: &'a Inode) -> &'a fs::File {
        &self.0.get(&inode.id()).unwrap_or(inode).handle
    }
}

impl Inode {
    fn open(path: &Path) -> io::Result<Self> {
        let flags = OFlags::NOFOLLOW | OFlags::CLOEXEC;
        #[cfg(target_os = "linux")]
        let flags = flags | OFlags::PATH;
        let handle = fs::File::from(rustix::fs::open(path, flags, Mode::empty())?);
        Ok(Self { metadata: handle.metadata()?, handle: Arc::new(handle) })
    }

    fn id(&self) -> Id {
        id_of(&self.metadata)
    }
}

/// Moves an object back. A name outside the node's directory may have changed since, and is then left alone.
fn undo_rename(from: &Entry, to: &Entry, root: &Path, copies: &mut Copies) -> io::Result<()> {
    let old_path = from.locate(copies);
    let new_path = to.locate(copies);
    let object_at = |path: &Path| path.symlink_metadata().ok().as_ref().map(object_of);

    if !to.path.starts_with(root) && object_at(&new_path) != from.object() {
        return from.restore(copies);
    }
    if from.path.starts_with(root) {
        fs::rename(&new_path, &old_path)?;
    } else if object_at(&old_path).is_some() || fs::rename(&new_path, &old_path).is_err() {
        remove(&new_path)?;
    }
    to.restore(copies)
}

fn remove(path: &Path) -> io::Result<()> {
    if path.symlink_metadata()?.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }
}

fn object_of(metadata: &fs::Metadata) -> Object {
    Object { id: id_of(metadata), is_directory: metadata.is_dir() }
}

fn set_times(path: &Path, metadata: &fs::Metadata, flags: AtFlags) -> io::Result<()> {
    let times = Timestamps {
        last_access: Timespec { tv_sec: metadata.atime(), tv_nsec: metadata.atime_nsec() as _ },
        last_modification: Timespec { tv_sec: metadata.mtime(), tv_nsec: metadata.mtime_nsec() as _ },
    };
    Ok(rustix::fs::utimensat(CWD, path, &times, flags)?)
}

#[cfg(target_os = "linux")]
fn copy_extended_attributes(from: &Path, to: &Path) -> io::Result<()> {
    /// Linux's limit for the list of names, and for each value.
    const MAX_BYTES: usize = 1 << 16;

    let mut names = vec![0_u8; MAX_BYTES];
    let length = match rustix::fs::listxattr(from, &mut names[..]) {
        Err(rustix::io::Errno::NOTSUP) => 0,
        result => result?,
    };
    for name in names[..length].split(|&byte| byte == 0).filter(|name| !name.is_empty()) {
        let mut value = vec![0_u8; MAX_BYTES];
        let length = rustix::fs::getxattr(from, name, &mut value[..])?;
        let result = rustix::fs::setxattr(to, name, &value[..length], rustix::fs::XattrFlags::empty());
        // A security module labels the copy itself, and may forbid us to.
        if !name.starts_with(b"security.") {
            result?;
        }
    }
    Ok(())
}
