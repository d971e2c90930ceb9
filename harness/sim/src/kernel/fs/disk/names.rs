//! Looks up and changes the names on a disk.
//!
//! A change is first prepared, which finds the errors of the program. Faults affect only a change without those.

use super::unwritten::Unwritten;
use super::{Disk, Inode, Name, Node, ROOT};
use crate::kernel::clock;
use crate::kernel::fs::contents::Contents;
use proofmark_scenario::disk::{NameChange, Object};
use std::ffi::{OsStr, OsString};
use std::io::{self, ErrorKind};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

/// The effect of a change on one name.
struct Edit<'a> {
    name: &'a proofmark_scenario::disk::Name,
    before: Option<Object>,
    after: Option<Object>,
}

impl Disk {
    pub(crate) fn find(&self, path: &Path) -> io::Result<Inode> {
        self.walk(&components(path))
    }

    pub(crate) fn name(&self, path: &Path) -> io::Result<Name> {
        let names = components(path);
        let (&last, parents) = names.split_last().ok_or(ErrorKind::ResourceBusy)?;
        Ok((self.walk(parents)?.expect(true)?.number, last.to_owned()))
    }

    pub(crate) fn entry(&self, name: &Name) -> Option<Inode> {
        self.entries.get(name).copied()
    }

    /// Returns the entries of a directory, in the order of their names.
    pub(crate) fn list(&self, directory: Inode) -> impl Iterator<Item = (&OsStr, Inode)> {
        let entries = self.entries.range((directory.number, OsString::new())..(directory.number + 1, OsString::new()));
        entries.map(|((_, name), inode)| (name.as_os_str(), *inode))
    }

    /// Returns an absolute path that leads to a file or a directory now.
    pub(crate) fn path_of(&self, number: u64) -> Option<PathBuf> {
        if number == ROOT.number {
            return Some("/".into());
        }
        let node = self.nodes.get(&number).filter(|node| node.links > 0)?;
        if self.find(&node.path).is_ok_and(|found| found.number == number) {
            return Some(node.path.to_path_buf());
        }
        let ((parent, name), _) = self.entries.into_iter().find(|(_, inode)| inode.number == number)?;
        Some(self.path_of(*parent)?.join(name))
    }

    pub(crate) fn prepare_creation(&mut self, path: &Path, is_directory: bool) -> io::Result<NameChange> {
        let name = self.free_name(path)?;
        self.last_number += 1;
        Ok(NameChange::Create { name, object: Object { id: self.last_number, is_directory } })
    }

    pub(crate) fn prepare_link(&mut self, from: &Path, to: &Path) -> io::Result<NameChange> {
        Ok(NameChange::Link { name: self.free_name(to)?, object: self.find(from)?.expect(false)?.into() })
    }

    pub(crate) fn prepare_removal(&self, path: &Path, is_directory: bool) -> io::Result<NameChange> {
        let inode = self.find(path)?.expect(is_directory)?;
        self.expect_empty(inode)?;
        Ok(NameChange::Remove { name: in_model(self.name(path)?), object: inode.into() })
    }

    /// Returns `None` if both paths lead to the same file, so that nothing changes.
    pub(crate) fn prepare_rename(&mut self, from: &Path, to: &Path) -> io::Result<Option<NameChange>> {
        let inode = self.find(from)?;
        let source = self.name(from)?;
        let target = self.name(to)?;
        if self.entry(&target) == Some(inode) {
            return Ok(None);
        }
        if components(to).starts_with(&components(from)) {
            return Err(ErrorKind::InvalidInput.into());
        }

        self.drop_hidden(to);
        let replaced = self.entry(&target);
        if let Some(replaced) = replaced {
            self.expect_empty(replaced.expect(inode.is_directory)?)?;
        }
        let replaced = replaced.map(Object::from);
        Ok(Some(NameChange::Rename { from: in_model(source), to: in_model(target), object: inode.into(), replaced }))
    }

    /// Makes a prepared change.
    pub(crate) fn change_name(&mut self, change: NameChange) {
        for Edit { name, before, after } in edits(&change) {
            for object in before.iter().chain(&after) {
                self.underlay.only_read.remove(&object.id);
            }
            self.set_entry((name.directory, name.name.clone()), after.map(Inode::from));
            self.mark_modified(name.directory);
        }
        if let NameChange::Create { object, .. } = &change {
            self.mark_modified(object.id);
        }
        if let Some(number) = unlinked_by(&change) {
            self.release_if_unused(number);
        }
        self.model.edit(move |model| model.change_name(change.clone()));
    }

    pub(super) fn undo(&mut self, change: &NameChange) {
        for Edit { name, before, .. } in edits(change).into_iter().rev() {
            self.set_entry((name.directory, name.name.clone()), before.map(Inode::from));
        }
    }

    /// Adds a directory or a file with its contents, which has always been there.
    pub(crate) fn add_durable(&mut self, name: Name, bytes: Option<&[u8]>) -> io::Result<Inode> {
        self.last_number += 1;
        let inode = Inode { number: self.last_number, is_directory: bytes.is_none() };
        self.set_entry(name, Some(inode));
        if let Some(bytes) = bytes {
            self.contents_mut(inode.number)?.write(0, bytes);
        }
        Ok(inode)
    }

    /// Sets or removes an entry without telling the model. A new inode gets an empty node.
    pub(crate) fn set_entry(&mut self, name: Name, inode: Option<Inode>) {
        let former = self.entries.remove_cow(&name);
        if let Some(node) = former.and_then(|former| self.nodes.get_mut_cow(&former.number)) {
            node.links -= 1;
        }
        let Some(inode) = inode else { return };

        let path: Arc<Path> = self.latest_path(name.0).join(&name.1).into();
        let node = self.nodes.get_or_insert_cow(inode.number, || {
            let contents = if inode.is_directory { None } else { Some(Contents::default()) };
            Node {
                contents,
                links: 0,
                discards: 0,
                unwritten: Unwritten::default(),
                path: Arc::clone(&path),
                modified: clock::START,
                created: self.wall_time,
                mode: None,
            }
        });
        node.links += 1;
        node.path = path;
        self.entries.insert_cow(name, inode);
    }

    /// Like [`path_of`](Self::path_of), but returns the former path of what has been removed.
    pub(crate) fn latest_path(&self, number: u64) -> PathBuf {
        self.path_of(number).or_else(|| Some(self.nodes.get(&number)?.path.to_path_buf())).unwrap_or_default()
    }

    fn free_name(&mut self, path: &Path) -> io::Result<proofmark_scenario::disk::Name> {
        self.drop_hidden(path);
        match self.find(path) {
            Ok(_) => Err(ErrorKind::AlreadyExists.into()),
            Err(error) if error.kind() == ErrorKind::NotFound => self.name(path).map(in_model),
            Err(error) => Err(error),
        }
    }

    fn expect_empty(&self, directory: Inode) -> io::Result<()> {
        let is_empty = self.list(directory).all(|(_, inode)| self.is_hidden(inode));
        if is_empty { Ok(()) } else { Err(ErrorKind::DirectoryNotEmpty.into()) }
    }

    fn walk(&self, names: &[&OsStr]) -> io::Result<Inode> {
        names.iter().try_fold(ROOT, |parent, &name| {
            let missing = if name.len() > NAME_MAX { ErrorKind::InvalidFilename } else { ErrorKind::NotFound };
            Ok(self.entry(&(parent.expect(true)?.number, name.to_owned())).ok_or(missing)?)
        })
    }
}

impl From<Inode> for Object {
    fn from(inode: Inode) -> Self {
        Self { id: inode.number, is_directory: inode.is_directory }
    }
}

impl From<Object> for Inode {
    fn from(object: Object) -> Self {
        Self { number: object.id, is_directory: object.is_directory }
    }
}

/// Returns the number of the file or directory that has one name fewer after a change.
pub(super) fn unlinked_by(change: &NameChange) -> Option<u64> {
    match change {
        NameChange::Remove { object, .. } | NameChange::Rename { replaced: Some(object), .. } => Some(object.id),
        _ => None,
    }
}

fn edits(change: &NameChange) -> Vec<Edit<'_>> {
    match change {
        NameChange::Create { name, object } | NameChange::Link { name, object } => {
            vec![Edit { name, before: None, after: Some(*object) }]
        }
        NameChange::Remove { name, object } => vec![Edit { name, before: Some(*object), after: None }],
        NameChange::Rename { from, to, object, replaced } => vec![
            Edit { name: from, before: Some(*object), after: None },
            Edit { name: to, before: *replaced, after: Some(*object) },
        ],
        NameChange::Exchange { .. } => unreachable!("the hooks refuse to exchange names"),
    }
}

fn in_model((directory, name): Name) -> proofmark_scenario::disk::Name {
    proofmark_scenario::disk::Name { directory, name }
}

/// Returns the names on the way from the root, which is also the working directory.
fn components(path: &Path) -> Vec<&OsStr> {
    let mut names = Vec::new();
    for component in path.components() {
        match component {
            Component::Normal(name) => names.push(name),
            Component::ParentDir => _ = names.pop(),
            _ => {}
        }
    }
    names
}

/// The limit of a name, in bytes.
const NAME_MAX: usize = 255;
