//! The lock and the cluster that a fence belongs to.
//!
//! Two clusters issue the same sequencers, so a fence would admit a holder of each in turn. The owner has a file of its
//! own, so that programs which do not know it can share the fence. It is used only under the fence's lock.

use super::FenceError;
use crate::locks::service::{Issuer, RESTORE_SKIP};
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Owner {
    pub(super) lock: String,
    pub(super) issuer: Issuer,
}

impl Owner {
    /// Returns the owner of a fence, if it has one.
    pub(super) fn read(fence: &Path) -> Result<Option<Self>, FenceError> {
        let path = path_of(fence)?;
        match fs::read(&path) {
            Ok(text) => Self::parse(&text).map(Some).ok_or(FenceError::OwnerFormat(path)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(FenceError::Io(path, error)),
        }
    }

    /// Replaces the owner of a fence atomically. The caller must sync the directory.
    pub(super) fn record(owner: Option<&Self>, fence: &Path) -> Result<(), FenceError> {
        let path = path_of(fence)?;
        // A file of the user that happens to have this name is not replaced.
        let result = match (owner, Self::read(fence)?) {
            (Some(owner), _) => owner.write(&path, fence),
            (None, Some(_)) => fs::remove_file(&path),
            (None, None) => Ok(()),
        };
        result.map_err(|error| FenceError::Io(path, error))
    }

    /// Returns whether this owner may enter the fence of another with a sequencer, after the fence's greatest one.
    pub(super) fn may_follow(&self, recorded: &Self, sequencer: u64, greatest: u64) -> bool {
        let is_related = match self.issuer.lineage.zip(recorded.issuer.lineage) {
            Some((own, other)) => own == other,
            // Without a lineage, the sequencer shows only that the cluster was restored from some snapshot.
            None => self.issuer.cluster == recorded.issuer.cluster || sequencer > greatest.max(RESTORE_SKIP),
        };
        self.lock == recorded.lock && is_related
    }

    /// Returns whether an owner that is admitted must be recorded. One that lacks only the lineage need not.
    pub(super) fn adds_to(&self, recorded: Option<&Self>) -> bool {
        let Issuer { cluster, lineage } = self.issuer;
        recorded
            .is_none_or(|known| known.issuer.cluster != cluster || lineage.is_some() && known.issuer.lineage.is_none())
    }

    /// The file gets the permissions of the fence, so that each user of the fence can read it.
    fn write(&self, path: &Path, fence: &Path) -> io::Result<()> {
        let temporary = path.with_extension("owner-tmp");
        let mut file = File::create(&temporary)?;
        file.set_permissions(fence.metadata()?.permissions())?;
        file.write_all(format!("{MAGIC}{} {}\n", self.issuer, self.lock).as_bytes())?;
        file.sync_all()?;
        fs::rename(temporary, path)
    }

    fn parse(text: &[u8]) -> Option<Self> {
        let (issuer, lock) = str::from_utf8(text).ok()?.strip_prefix(MAGIC)?.strip_suffix('\n')?.split_once(' ')?;
        Some(Self { lock: lock.to_owned(), issuer: issuer.parse().ok()? })
    }
}

/// Returns the owner's file, which is the same for all symbolic links to a fence.
fn path_of(fence: &Path) -> Result<PathBuf, FenceError> {
    let mut path = fence.canonicalize().map_err(|error| FenceError::Io(fence.to_owned(), error))?.into_os_string();
    path.push(".owner");
    Ok(path.into())
}

const MAGIC: &str = "proofmark-fence-owner-1 ";
