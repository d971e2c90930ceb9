//! The properties of a file that a copy does not share, and that survive a reboot.
//!
//! Device numbers change at a remount, paths at a rename, and change times at each `chown` and `chmod`. Modification
//! times and extended attributes are copied. That leaves the inode number, which a later file may get again, and the
//! birth time, whose clock ticks only every few milliseconds.

use std::io;
use std::path::Path;

/// The identity of a file or a directory. A field is zero if the file system does not keep it reliably.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FileId {
    /// Inode number.
    pub inode: u64,
    /// Time of creation, in nanoseconds since 1970.
    pub birth_nanos: u64,
}

impl FileId {
    /// Compares only the fields that both have, since a new kernel or container may reveal more or fewer.
    pub(super) fn differs_from(self, other: Self) -> bool {
        let differ = |one, other| one != 0 && other != 0 && one != other;
        differ(self.inode, other.inode) || differ(self.birth_nanos, other.birth_nanos)
    }
}

/// Returns the identity of a real file. Unknown file systems give none: some invent inode numbers at each mount, or
/// derive the birth time from other times, and a false alarm would stop all nodes of a cluster at once.
#[cfg(target_os = "linux")]
pub(super) fn identify(path: &Path) -> io::Result<FileId> {
    use std::os::unix::fs::MetadataExt;

    let metadata = path.metadata()?;
    let birth = metadata.created().ok().and_then(|time| time.duration_since(std::time::UNIX_EPOCH).ok());
    let identity = FileId { inode: metadata.ino(), birth_nanos: birth.map_or(0, |birth| birth.as_nanos() as u64) };
    // The type of this field differs between platforms, but the numbers have 32 bits.
    let kind = rustix::fs::statfs(path).map(|file_system| i128::from(file_system.f_type).cast_unsigned() as u32);
    Ok(match kind {
        // Until 2025, btrfs lost the birth time when it replayed its log. That of NFS is up to the server.
        Ok(magic::BTRFS | magic::NFS | magic::CEPH) => FileId { birth_nanos: 0, ..identity },
        // If the layers are on several file systems, directories get new numbers at each mount.
        Ok(magic::OVERLAY) if metadata.is_dir() => FileId { inode: 0, ..identity },
        Ok(magic::EXT4 | magic::XFS | magic::F2FS | magic::ZFS | magic::TMPFS | magic::OVERLAY) => identity,
        Ok(_) | Err(rustix::io::Errno::NOSYS) => FileId::default(),
        Err(error) => return Err(error.into()),
    })
}

/// APFS keeps its inode numbers, and does not reuse them. Tools copy the birth time.
#[cfg(target_os = "macos")]
pub(super) fn identify(path: &Path) -> io::Result<FileId> {
    use std::os::unix::fs::MetadataExt;

    let inode = path.metadata()?.ino();
    let kind = rustix::fs::statfs(path)?.f_fstypename.map(i8::cast_unsigned);
    Ok(if kind.starts_with(b"apfs\0") { FileId { inode, birth_nanos: 0 } } else { FileId::default() })
}

#[cfg(not(any(target_os = "linux", target_os = "macos")))]
pub(super) fn identify(path: &Path) -> io::Result<FileId> {
    path.metadata().map(|_| FileId::default())
}

/// The types of file systems, as `statfs` reports them.
#[cfg(target_os = "linux")]
mod magic {
    pub(super) const BTRFS: u32 = 0x9123_683E;
    pub(super) const CEPH: u32 = 0x00C3_6400;
    /// Also ext2 and ext3.
    pub(super) const EXT4: u32 = 0xEF53;
    pub(super) const F2FS: u32 = 0xF2F5_2010;
    pub(super) const NFS: u32 = 0x6969;
    pub(super) const OVERLAY: u32 = 0x794C_7630;
    pub(super) const TMPFS: u32 = 0x0102_1994;
    pub(super) const XFS: u32 = 0x5846_5342;
    pub(super) const ZFS: u32 = 0x2FC1_2FC1;
}
