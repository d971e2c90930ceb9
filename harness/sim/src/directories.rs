//! The directories of a host, which map names to inodes.
//!
//! turmoil identifies a file by its path. An open file would lose its contents at a rename, and a new file could show
//! those of a removed one. So turmoil keeps each file under the number of its inode, and never renames it.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::io::{self, ErrorKind};
use std::path::{Component, Path, PathBuf};

#[derive(Default)]
pub(crate) struct Directories {
    current: BTreeMap<Name, Inode>,
    /// The entries that survive a crash.
    durable: BTreeMap<Name, Inode>,
    last_number: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Inode {
    number: u64,
    pub(crate) is_directory: bool,
}

/// The number of a directory, and a name in it.
type Name = (u64, OsString);

impl Directories {
    pub(crate) fn find(&self, path: &Path) -> io::Result<Inode> {
        self.walk(&components(path))
    }

    pub(crate) fn create(&mut self, path: &Path, is_directory: bool) -> io::Result<Inode> {
        if self.find(path).is_ok() {
            return Err(ErrorKind::AlreadyExists.into());
        }
        self.last_number += 1;
        let inode = Inode { number: self.last_number, is_directory };
        self.current.insert(self.name(path)?, inode);
        Ok(inode)
    }

    /// Removes an entry, and with it all below it.
    pub(crate) fn remove(&mut self, path: &Path, is_directory: bool) -> io::Result<()> {
        self.find(path)?.expect(is_directory)?;
        self.current.remove(&self.name(path)?);
        Ok(())
    }

    pub(crate) fn rename(&mut self, from: &Path, to: &Path) -> io::Result<()> {
        let (inode, source, target) = (self.find(from)?, self.name(from)?, self.name(to)?);
        if source == target {
            return Ok(());
        }
        if components(to).starts_with(&components(from)) {
            return Err(ErrorKind::InvalidInput.into());
        }
        if let Some(&replaced) = self.current.get(&target) {
            self.expect_empty(replaced.expect(inode.is_directory)?)?;
        }
        self.current.remove(&source);
        self.current.insert(target, inode);
        Ok(())
    }

    /// Returns the names in a directory, in ascending order.
    pub(crate) fn list(&self, directory: Inode) -> impl Iterator<Item = &OsStr> {
        self.entries(directory).map(|((_, name), _)| name.as_os_str())
    }

    pub(crate) fn expect_empty(&self, directory: Inode) -> io::Result<()> {
        self.list(directory).next().map_or(Ok(()), |_| Err(ErrorKind::DirectoryNotEmpty.into()))
    }

    /// Makes the entries of a directory durable. New directories above it become durable too, as on ext4.
    pub(crate) fn sync(&mut self, directory: Inode) {
        let entries: Vec<_> = self.entries(directory).map(|(name, inode)| (name.clone(), *inode)).collect();
        self.durable.retain(|(parent, _), _| *parent != directory.number);
        self.durable.extend(entries);
        let mut child = directory.number;
        while self.durable.values().all(|inode| inode.number != child)
            && let Some((name, inode)) = self.current.iter().find(|(_, inode)| inode.number == child)
        {
            self.durable.insert(name.clone(), *inode);
            child = name.0;
        }
    }

    /// Undoes the changes that are not durable, and returns whether there were any.
    pub(crate) fn crash(&mut self) -> bool {
        std::mem::replace(&mut self.current, self.durable.clone()) != self.durable
    }

    fn entries(&self, directory: Inode) -> impl Iterator<Item = (&Name, &Inode)> {
        self.current.range((directory.number, OsString::new())..(directory.number + 1, OsString::new()))
    }

    fn walk(&self, names: &[&OsStr]) -> io::Result<Inode> {
        names.iter().try_fold(ROOT, |parent, &name| {
            Ok(*self.current.get(&(parent.expect(true)?.number, name.to_owned())).ok_or(ErrorKind::NotFound)?)
        })
    }

    fn name(&self, path: &Path) -> io::Result<Name> {
        let names = components(path);
        let (&last, parents) = names.split_last().ok_or(ErrorKind::ResourceBusy)?;
        Ok((self.walk(parents)?.expect(true)?.number, last.to_owned()))
    }
}

impl Inode {
    /// Returns the path under which turmoil has its contents and its metadata.
    pub(crate) fn location(self) -> PathBuf {
        if self.is_directory { "/".into() } else { format!("/inode-{}", self.number).into() }
    }

    /// Fails unless it has the expected type.
    pub(crate) fn expect(self, is_directory: bool) -> io::Result<Self> {
        match (self.is_directory, is_directory) {
            (true, false) => Err(ErrorKind::IsADirectory.into()),
            (false, true) => Err(ErrorKind::NotADirectory.into()),
            _ => Ok(self),
        }
    }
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

const ROOT: Inode = Inode { number: 0, is_directory: true };
