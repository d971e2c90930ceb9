//! The unsynced changes of directories.
//!
//! We look at the names in a system call before and after it. That shows its effect whatever its kind and its flags,
//! and also if its process is killed before it returns.

use super::file::link_to;
use rustix::fs::{AtFlags, CWD};
use std::collections::{BTreeMap, VecDeque};
use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::{Path, PathBuf};
use std::time::Instant;

/// The identity of a file or a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Id {
    device: u64,
    pub(super) inode: u64,
}

/// The changes that a crash would undo, the oldest first.
///
/// Invariant: if a change is durable, so are the earlier ones that it [needs](Change::needs). So the paths of each
/// change are right again when the later ones have been undone.
#[derive(Default)]
pub(super) struct Names(VecDeque<Change>);

/// A name as it was before a system call.
pub(super) struct Entry {
    path: PathBuf,
    directory: Id,
    object: Option<(Id, Object)>,
}

/// The effect of a system call on one name, or on the two names of a rename.
pub(super) struct Change {
    pub(super) at: Instant,
    entries: Vec<Entry>,
    is_exchange: bool,
}

/// The things that are needed to bring back a name that was removed.
enum Object {
    File(fs::File),
    Directory(fs::Permissions),
    Link(PathBuf),
    /// A socket, a pipe or a device. It has no data, and stays removed.
    Special,
}

impl Id {
    pub(super) fn of(metadata: &fs::Metadata) -> Self {
        Self { device: metadata.dev(), inode: metadata.ino() }
    }
}

impl Entry {
    /// Looks at a path without links to directories. Returns `None` if its directory does not exist.
    pub(super) fn look_up(path: PathBuf) -> io::Result<Option<Self>> {
        let Some(directory) = path.parent().and_then(id_at) else { return Ok(None) };
        let object = match fs::symlink_metadata(&path) {
            Ok(it) if it.is_file() => Some((Id::of(&it), Object::File(fs::File::open(&path)?))),
            Ok(it) if it.is_dir() => Some((Id::of(&it), Object::Directory(it.permissions()))),
            Ok(it) if it.is_symlink() => Some((Id::of(&it), Object::Link(fs::read_link(&path)?))),
            Ok(it) => Some((Id::of(&it), Object::Special)),
            Err(_) => None,
        };
        Ok(Some(Self { path, directory, object }))
    }

    pub(super) fn id(&self) -> Option<Id> {
        self.object.as_ref().map(|(id, _)| *id)
    }

    /// Gives the name, which is free, back to its former object. `copies` has the files that were brought back before.
    fn restore(&self, copies: &mut BTreeMap<Id, fs::File>) -> io::Result<()> {
        match &self.object {
            None | Some((_, Object::Special)) => Ok(()),
            Some((_, Object::Link(target))) => symlink(target, &self.path),
            Some((_, Object::Directory(permissions))) => {
                fs::create_dir(&self.path)?;
                fs::set_permissions(&self.path, permissions.clone())
            }
            Some((id, Object::File(file))) => {
                let latest = copies.get(id).unwrap_or(file);
                // Only a file that still has a name can get another.
                if latest.metadata()?.nlink() > 0 {
                    return Ok(rustix::fs::linkat(CWD, link_to(latest), CWD, &self.path, AtFlags::SYMLINK_FOLLOW)?);
                }
                fs::copy(link_to(file), &self.path)?;
                copies.insert(*id, fs::File::open(&self.path)?);
                Ok(())
            }
        }
    }
}

impl Change {
    /// Returns the change that a call has made to these names, if any.
    pub(super) fn since(entries: Vec<Entry>) -> Option<Self> {
        let now: Vec<_> = entries.iter().map(|entry| id_at(&entry.path)).collect();
        let has_changed = entries.iter().zip(&now).any(|(entry, &id)| entry.id() != id);
        let is_exchange = matches!(now[..], [Some(_), Some(_)]);
        has_changed.then(|| Self { at: Instant::now(), entries, is_exchange })
    }

    /// Returns the file that a rename has put in the place of another.
    pub(super) fn replacement(&self) -> Option<Id> {
        let [from, to] = &self.entries[..] else { return None };
        to.id().and(from.id())
    }

    /// Returns the object that has lost a name.
    pub(super) fn removed(&self) -> Option<Id> {
        self.entries.last()?.id().filter(|_| !self.is_exchange)
    }

    pub(super) fn is_in(&self, directory: Id) -> bool {
        self.entries.iter().any(|entry| entry.directory == directory)
    }

    /// Returns whether it cannot be durable without an earlier change. That holds for one of the same name, or of a
    /// name below it. A rename between directories also needs their own names, or it could take a durable file along.
    fn needs(&self, earlier: &Self) -> bool {
        let is_move = self.entries.iter().any(|entry| entry.directory != self.entries[0].directory);
        let needs = |own: &Entry, other: &Entry| {
            (own.directory, own.path.file_name()) == (other.directory, other.path.file_name())
                || other.path.starts_with(&own.path)
                || is_move && own.path.starts_with(&other.path)
        };
        self.entries.iter().any(|own| earlier.entries.iter().any(|other| needs(own, other)))
    }

    fn undo(&self, copies: &mut BTreeMap<Id, fs::File>) -> io::Result<()> {
        match &self.entries[..] {
            [one, other] if self.is_exchange => {
                let aside = one.path.with_file_name(".proofmark-exchange");
                fs::rename(&one.path, &aside)?;
                fs::rename(&other.path, &one.path)?;
                fs::rename(&aside, &other.path)
            }
            [from, to] => fs::rename(&to.path, &from.path).and_then(|()| to.restore(copies)),
            entries => entries.iter().try_for_each(|entry| match fs::symlink_metadata(&entry.path) {
                _ if entry.object.is_some() => entry.restore(copies),
                Ok(metadata) if metadata.is_dir() => fs::remove_dir_all(&entry.path),
                _ => fs::remove_file(&entry.path),
            }),
        }
    }

    /// Returns a phrase such as `the rename of a to b`.
    fn describe(&self, root: &Path) -> String {
        let name = |entry: &Entry| entry.path.strip_prefix(root).unwrap_or(&entry.path).display().to_string();
        match &self.entries[..] {
            [one, other] if self.is_exchange => format!("the exchange of {} and {}", name(one), name(other)),
            [from, to] => format!("the rename of {} to {}", name(from), name(to)),
            entries if entries[0].object.is_some() => format!("the removal of {}", name(&entries[0])),
            entries => format!("the creation of {}", name(&entries[0])),
        }
    }
}

impl Names {
    pub(super) fn push(&mut self, change: Change) {
        self.0.push_back(change);
    }

    pub(super) fn times(&self) -> impl ExactSizeIterator<Item = Instant> {
        self.0.iter().map(|change| change.at)
    }

    /// Returns whether a crash would give this object a name back.
    pub(super) fn can_restore(&self, id: Id) -> bool {
        self.0.iter().any(|change| change.removed() == Some(id))
    }

    /// Makes the chosen changes durable, and those that they depend on. Returns them.
    pub(super) fn commit(&mut self, mut is_chosen: impl FnMut(&Change) -> bool) -> Vec<Change> {
        let mut committed: Vec<Change> = Vec::new();
        for change in std::mem::take(&mut self.0).into_iter().rev() {
            if is_chosen(&change) || committed.iter().any(|later| later.needs(&change)) {
                committed.push(change);
            } else {
                self.0.push_front(change);
            }
        }
        committed
    }

    /// Undoes all changes, and returns a phrase for each.
    pub(super) fn lose(&mut self, root: &Path) -> io::Result<Vec<String>> {
        let changes = std::mem::take(&mut self.0);
        let mut copies = BTreeMap::new();
        for change in changes.iter().rev() {
            match change.undo(&mut copies) {
                // A durable rename has taken the object to another directory.
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                result => result.map_err(|error| io::Error::other(format!("{}: {error}", change.describe(root))))?,
            }
        }
        Ok(changes.iter().map(|change| change.describe(root)).collect())
    }
}

fn id_at(path: &Path) -> Option<Id> {
    fs::symlink_metadata(path).ok().as_ref().map(Id::of)
}
