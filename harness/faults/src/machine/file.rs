//! A file of a node, which we read before each change and patch after a crash.

use proofmark_scenario::disk::{Id, Patch, Stamp};
use std::ops::Range;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt};
use std::path::PathBuf;
use std::time::SystemTime;
use std::{fs, io};

/// A file that a node has changed. It stays open, so that it is found under any name, and also without one.
pub(super) struct File {
    pub(super) handle: fs::File,
    /// The stamp of the last call that has changed it.
    pub(super) last_change: Stamp,
    /// Its time of modification before the first change since its last sync.
    pub(super) old_mtime: Option<SystemTime>,
}

impl File {
    pub(super) fn new(handle: fs::File) -> Self {
        Self { handle, last_change: 0, old_mtime: None }
    }

    pub(super) fn length(&self) -> io::Result<u64> {
        Ok(self.handle.metadata()?.len())
    }

    pub(super) fn is_nameless(&self) -> bool {
        self.handle.metadata().is_ok_and(|metadata| metadata.nlink() == 0)
    }

    /// Returns its current path, or its last one.
    pub(super) fn path(&self) -> io::Result<PathBuf> {
        let path = fs::read_link(link_to(&self.handle))?;
        Ok(path.to_str().and_then(|text| text.strip_suffix(" (deleted)")).map_or(path.clone(), PathBuf::from))
    }

    /// Reads a range, or the part of it before the end of the file.
    pub(super) fn read(&self, range: Range<u64>) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; range.end.saturating_sub(range.start) as usize];
        let mut filled = 0;
        while filled < bytes.len() {
            match self.handle.read_at(&mut bytes[filled..], range.start + filled as u64)? {
                0 => break,
                count => filled += count,
            }
        }
        bytes.truncate(filled);
        Ok(bytes)
    }

    /// Sets the length, if one is given, and writes the patches. The file gets its old time of modification.
    pub(super) fn patch(&self, length: Option<u64>, patches: &[Patch]) -> io::Result<()> {
        let metadata = self.handle.metadata()?;
        let writable = open_for_writing(&self.handle)?;
        if let Some(length) = length {
            writable.set_len(length)?;
        }
        for patch in patches {
            writable.write_all_at(&patch.bytes, patch.offset)?;
        }

        // A write clears the setuid bit.
        writable.set_permissions(metadata.permissions())?;
        writable.set_modified(self.old_mtime.unwrap_or(metadata.modified()?))
    }
}

/// Returns the number of a file or a directory in the model. Devices and inodes are both numbered from the low bits up.
pub(super) fn id_of(metadata: &fs::Metadata) -> Id {
    metadata.dev().reverse_bits() ^ metadata.ino()
}

/// Returns a path that leads to an open file, whatever has happened to its name.
pub(super) fn link_to(handle: &fs::File) -> PathBuf {
    format!("/proc/self/fd/{}", handle.as_raw_fd()).into()
}

/// Opens a file again, even if its owner has made it read-only.
pub(super) fn open_for_writing(handle: &fs::File) -> io::Result<fs::File> {
    let permissions = handle.metadata()?.permissions();
    handle.set_permissions(fs::Permissions::from_mode(permissions.mode() | 0o600))?;
    let writable = fs::File::options().read(true).write(true).open(link_to(handle));
    handle.set_permissions(permissions)?;
    writable
}
