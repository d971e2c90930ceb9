//! The file `origin.wal`, which says where the log was written, and the original that an accepted copy replaces.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::{Buf, BufMut};

use super::directory::Directory;
use super::format::{Extent, Mark, SideFile};
use super::{Error, FileId, Options, Verified};

/// The contents of `origin.wal`.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Origin {
    pub directory: FileId,
    pub mark: FileId,
    /// Absolute path of the directory when it was last opened. It is empty if that is unknown or not UTF-8.
    pub path: String,
}

/// The locked directory from which a copy was made.
pub(crate) struct Original(Directory);

/// The result of the statement that a copy is current.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Acceptance {
    /// The files are no copy, and nothing has changed.
    NoCopy,
    /// The copy has taken the place of the original at this path, which now counts as a copy.
    ReplacesOriginal(PathBuf),
    /// The copy is accepted, but its original is gone, elsewhere or read-only. If that still exists, it could be
    /// opened.
    OriginalNotReached,
}

impl Origin {
    /// Returns the origin of a directory, unless the file is missing or damaged.
    pub(super) fn read(directory: &Directory) -> Result<Option<Self>, Error> {
        match directory.read_side_file(SideFile::Origin) {
            Err(Error::Corrupt { .. }) => Ok(None),
            data => Ok(data?.and_then(|data| Self::decode(&data))),
        }
    }

    pub(super) fn write(&self, directory: &Directory) -> Result<(), Error> {
        let mut data = Vec::new();
        for FileId { inode, birth_nanos } in [self.directory, self.mark] {
            data.put_u64_le(inode);
            data.put_u64_le(birth_nanos);
        }
        data.extend(self.path.as_bytes());
        directory.write_side_file(SideFile::Origin, &data)
    }

    /// Returns the value of the field `path` for a directory.
    pub(super) fn path_of(directory: &Directory) -> String {
        let path = std::path::absolute(&directory.path).unwrap_or_default();
        path.into_os_string().into_string().unwrap_or_default()
    }

    fn decode(data: &[u8]) -> Option<Self> {
        let (mut identities, path) = data.split_at_checked(IDENTITIES_BYTES)?;
        let mut next = || FileId { inode: identities.get_u64_le(), birth_nanos: identities.get_u64_le() };
        Some(Self { directory: next(), mark: next(), path: str::from_utf8(path).ok()?.to_owned() })
    }
}

impl Original {
    /// Locks the original of a copy with this extent, if it is still at its path. Fails if the original
    /// proves that the copy is not current. Other errors count as absence, since a failing disk is a reason to move.
    pub(super) fn find(copy: &Directory, copied: Extent) -> Result<Option<Self>, Error> {
        let Some(origin) = Origin::read(copy)? else { return Ok(None) };
        let is_original = |path: &Path| matches!(copy.file_system.identify(path), Ok(Some(found)) if !found.differs_from(origin.directory));
        // Files may also have been restored into the original directory.
        let path = Path::new(&origin.path);
        if is_original(&copy.path) || !is_original(path) {
            return Ok(None);
        }

        let options = Options { file_system: Arc::clone(&copy.file_system), ..Options::default() };
        // The mark can be a second behind the log, but it is all that a damaged original shows.
        let extent = Verified::read(path, options.clone(), &mut |_| {}).ok().and_then(|log| log.extent());
        let original = match Directory::open(path, options) {
            Ok(original) => original,
            Err(locked @ Error::Locked { .. }) => return Err(locked),
            Err(_) => return Ok(None),
        };
        let (Ok(Some(own)), Ok(names)) = (Origin::read(&original), original.list()) else { return Ok(None) };
        // An interrupted acceptance has already named this copy as the successor.
        if (own.directory, own.mark) != (origin.directory, origin.mark) && own.path != Origin::path_of(copy) {
            // Otherwise another log has been created in the same directory.
            if own.directory.differs_from(origin.directory) {
                let (original, successor) = (path.to_owned(), own.path.into());
                return Err(Error::OriginalReplaced { path: copy.path.clone(), original, successor });
            }
            return Ok(None);
        }

        let marks = names.iter().filter_map(|name| name.mark()).map(Mark::extent);
        if marks.chain(extent).any(|reached| reached.is_ahead_of(copied)) {
            return Err(Error::BehindOriginal { path: copy.path.clone(), original: path.to_owned() });
        }
        Ok(Some(Self(original)))
    }

    /// Makes the original a copy of its successor. A statement about it then finds the successor in turn. On a full
    /// disk, the original loses its mark instead.
    pub(super) fn retire(self, successor: &Origin) -> Acceptance {
        let Self(original) = self;
        let remove_mark = |_| original.remove(|name| name.mark().is_some()).and_then(|()| original.sync());
        match successor.write(&original).or_else(remove_mark) {
            Ok(()) => Acceptance::ReplacesOriginal(original.path),
            Err(_) => Acceptance::OriginalNotReached,
        }
    }
}

const IDENTITIES_BYTES: usize = 32;
