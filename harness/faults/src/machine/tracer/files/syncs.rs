//! The system calls that sync files, and what each of them covers.

use super::{Answer, Call, Effect, proc, real_path};
use crate::machine::disk::Scope;
use crate::machine::file::id_of;
use nix::libc;
use nix::sys::statfs::{BTRFS_SUPER_MAGIC, OVERLAYFS_SUPER_MAGIC, statfs};
use proofmark_scenario::Moment;
use proofmark_scenario::disk::Id;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::{fs, io};

impl Call<'_> {
    /// Answers `fsync` or `fdatasync`, which has this scope for a regular file.
    pub(super) fn sync_descriptor(&mut self, descriptor: u64, scope: fn(Id) -> Scope) -> io::Result<Answer> {
        let path = self.descriptor(descriptor);
        let metadata = fs::metadata(&path)?;
        // The sync of a directory outside the node's commits the same journal.
        let scope = if metadata.is_dir() && self.is_on_disk(&path)? {
            Some(Scope::Directory(id_of(&metadata)))
        } else {
            self.synced_file(&path, &metadata)?.map(scope)
        };
        self.sync(Vec::from_iter(scope))
    }

    /// Answers `msync`.
    pub(super) fn sync_memory(&mut self, addresses: Range<u64>) -> io::Result<Answer> {
        let mut scopes = Vec::new();
        for part in proc::Maps::read(self.thread)?.shared_files_in(addresses)? {
            let id = match fs::metadata(&part.path) {
                Ok(metadata) => self.synced_file(&part.path, &metadata)?,
                // The name under which it was mapped is gone. On some file systems, the device differs from its own.
                Err(_) => self.state.disk.with_inode(part.inode),
            };
            scopes.extend(id.map(|id| Scope::Range(id, part.offsets)));
        }
        self.sync(scopes)
    }

    /// Answers `sync`, or `syncfs` for the node's file system.
    pub(super) fn sync_all(&mut self) -> io::Result<Answer> {
        self.follow_sync(vec![Scope::All])
    }

    /// Returns whether a path may lie on the file system of the node's directory.
    pub(super) fn is_on_disk(&self, path: &Path) -> io::Result<bool> {
        let root = &self.state.disk.root;
        if fs::metadata(path)?.dev() == fs::metadata(root)?.dev() || real_path(path)?.starts_with(root) {
            return Ok(true);
        }
        // These have several numbers of devices.
        let kind = statfs(root)?.filesystem_type();
        Ok([BTRFS_SUPER_MAGIC, OVERLAYFS_SUPER_MAGIC].contains(&kind) && statfs(path)?.filesystem_type() == kind)
    }

    /// Returns a file that is to be synced if it is the node's. Otherwise it notes that the node has data elsewhere.
    pub(super) fn synced_file(&mut self, path: &Path, metadata: &fs::Metadata) -> io::Result<Option<Id>> {
        if self.is_own_file(path, metadata)? {
            return Ok(Some(id_of(metadata)));
        }
        let real = real_path(path)?;
        if metadata.is_file() && !self.state.spared.contains(&real) {
            self.state.remarks.synced_elsewhere.get_or_insert(real);
        }
        Ok(None)
    }

    fn sync(&mut self, scopes: Vec<Scope>) -> io::Result<Answer> {
        if scopes.is_empty() {
            return Ok(Answer::Pass);
        }
        if let Some(answer) = self.obstacle(Some(Moment::BeforeSync)) {
            return Ok(answer);
        }
        let Some(fault) = self.state.faults.fail_call(&mut self.state.rng) else { return self.follow_sync(scopes) };

        if self.state.behaviour.discards_on_failed_sync {
            for id in scopes.iter().filter_map(Scope::file) {
                fault.losses.extend(self.state.disk.discard(id)?);
            }
        }
        Ok(self.fail(libc::EIO))
    }

    fn follow_sync(&mut self, scopes: Vec<Scope>) -> io::Result<Answer> {
        let until = self.state.disk.begin_sync(&scopes)?;
        Ok(self.follow(Effect::Sync(scopes, until)))
    }
}
