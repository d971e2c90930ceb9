//! Lets a host see the real files under its own.
//!
//! A real directory becomes an empty one of the host when a path leads through it, and a real file is copied before it
//! is changed. Both are durable. From then on, only the host's disk decides about that name.
//!
//! The module `fs` promises a disk that starts empty. So it does not show what the hooks have copied only for reading.

use super::disk::{Disk, Inode, LONGEST_FILE, Name, ROOT};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Component, Path, PathBuf};
use std::{fs, io};

/// The relation of a host's directories to the real ones.
#[derive(Clone, Default)]
pub(super) struct Underlay {
    /// The real path of each directory that has one, except the root.
    directories: BTreeMap<u64, PathBuf>,
    /// The names in them that no longer stand for a real file.
    covered: BTreeSet<Name>,
    /// The inodes that were copied, and have neither changed nor been on the path of a change through the hooks.
    pub(super) only_read: BTreeSet<u64>,
}

impl Disk {
    /// Takes over the real directories along an absolute path, and with `with_file` also a real file at its end.
    /// Returns whether that file was left where it is.
    pub(crate) fn copy_real(&mut self, path: &Path, with_file: bool) -> io::Result<bool> {
        let mut parent = ROOT;
        for component in path.components() {
            let Component::Normal(name) = component else { continue };
            let name = (parent.number, name.to_owned());
            if let Some(real) = self.real_path(&name)
                && let Ok(metadata) = fs::metadata(&real)
            {
                if !metadata.is_dir() && !with_file && real == path {
                    return Ok(true);
                }
                if metadata.is_file() && metadata.len() > LONGEST_FILE {
                    return Err(io::ErrorKind::FileTooLarge.into());
                }
                let bytes = if metadata.is_file() { fs::read(&real)? } else { Vec::new() };
                let inode = self.add_durable(name.clone(), (!metadata.is_dir()).then_some(&bytes[..]))?;
                self.underlay.directories.extend(metadata.is_dir().then_some((inode.number, real)));
                self.underlay.covered.insert(name.clone());
                self.underlay.only_read.insert(inode.number);
            }
            let Some(next) = self.entry(&name) else { break };
            parent = next;
            self.merge_with_real(&name, parent);
        }
        Ok(false)
    }

    /// Lets `/proc/ID` stand for the real `/proc/self`.
    #[cfg(feature = "crash-points")]
    pub(crate) fn add_process(&mut self, id: i32) -> io::Result<()> {
        self.copy_real(Path::new("/proc"), false)?;
        let name = self.name(Path::new(&format!("/proc/{id}")))?;
        let inode = self.add_durable(name, None)?;
        self.underlay.directories.insert(inode.number, "/proc/self".into());
        self.underlay.only_read.insert(inode.number);
        Ok(())
    }

    /// Returns whether the host has created, changed or removed what is at an absolute path, or a directory above it.
    pub(crate) fn differs_from_real(&self, path: &Path) -> bool {
        let mut inode = ROOT;
        for component in path.components() {
            let Component::Normal(name) = component else { continue };
            let name = (inode.number, name.to_owned());
            match self.entry(&name) {
                Some(next) => inode = next,
                None => return self.real_path(&name).is_none_or(|real| !path.starts_with(real)),
            }
        }
        !self.is_hidden(inode)
    }

    /// Lets the module `fs` see all that is on a path.
    pub(crate) fn reveal(&mut self, path: &Path) {
        for ancestor in path.ancestors() {
            if let Ok(inode) = self.find(ancestor) {
                self.underlay.only_read.remove(&inode.number);
            }
        }
    }

    /// Returns whether the module `fs` omits an inode, since it and all below it were copied only for reading.
    pub(super) fn is_hidden(&self, inode: Inode) -> bool {
        self.underlay.only_read.contains(&inode.number) && self.list(inode).all(|(_, below)| self.is_hidden(below))
    }

    /// Drops the hidden copy at a path, if there is one, so that the module `fs` can use its name.
    pub(super) fn drop_hidden(&mut self, path: &Path) {
        if let Ok(name) = self.name(path)
            && self.entry(&name).is_some_and(|inode| self.is_hidden(inode))
        {
            self.set_entry(name.clone(), None);
            self.underlay.covered.remove(&name);
        }
    }

    /// Keeps the real files readable if the module `fs` has created a directory with the name of a real one.
    fn merge_with_real(&mut self, name: &Name, inode: Inode) {
        if inode.is_directory()
            && !self.underlay.covered.contains(name)
            && let Some(real) = self.real_directory(name.0).map(|parent| parent.join(&name.1))
            && real.is_dir()
        {
            self.underlay.directories.entry(inode.number).or_insert(real);
        }
    }

    /// Returns the simulated and the real names in a directory, in ascending order, each with whether it is one.
    pub(crate) fn list_with_real(&self, directory: Inode) -> Vec<(OsString, bool)> {
        let real = self.real_directory(directory.number).and_then(|path| {
            proofmark_hooks::outside(|| {
                let entries = fs::read_dir(path).ok()?.flatten();
                Some(entries.map(|entry| (entry.file_name(), entry.path().is_dir())).collect::<Vec<_>>())
            })
        });
        let is_visible = |(name, _): &(OsString, bool)| self.real_path(&(directory.number, name.clone())).is_some();
        let own = self.list(directory).map(|(name, inode)| (name.to_owned(), inode.is_directory()));
        real.into_iter().flatten().filter(is_visible).chain(own).collect::<BTreeMap<_, _>>().into_iter().collect()
    }

    /// Returns the names of the real files that the host has removed from a directory.
    pub(super) fn removed_real_names(&self, directory: Inode) -> Vec<&OsString> {
        let covered = self.underlay.covered.iter().filter(|name| name.0 == directory.number);
        covered.filter(|name| self.entry(name).is_none()).map(|name| &name.1).collect()
    }

    /// Returns the real path that a name may still stand for.
    fn real_path(&self, name: &Name) -> Option<PathBuf> {
        let is_free = self.entry(name).is_none() && !self.underlay.covered.contains(name);
        self.real_directory(name.0).filter(|_| is_free).map(|directory| directory.join(&name.1))
    }

    fn real_directory(&self, number: u64) -> Option<&Path> {
        if number == ROOT.number {
            Some(Path::new("/"))
        } else {
            self.underlay.directories.get(&number).map(AsRef::as_ref)
        }
    }
}
