//! The lock and the cluster that a fence belongs to.
//!
//! Two clusters issue the same sequencers, so a fence would admit a holder of each in turn.
//!
//! A fence of version 1 may have its owner in a second file, whose name ends in `.owner`. That contains
//! `proofmark-fence-owner-1`, a space, the owner, and a line feed. The next holder copies the owner into the fence.

use super::FenceError;
use crate::locks::service::{Issuer, RESTORE_SKIP};
use std::path::{Path, PathBuf};
use std::{fmt, fs, io};

/// The owner of a fence. As text, it is the issuer, a space, and the lock's name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Owner {
    pub(super) lock: String,
    pub(super) issuer: Issuer,
}

impl Owner {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (issuer, lock) = text.split_once(' ')?;
        Some(Self { lock: lock.to_owned(), issuer: issuer.parse().ok()? })
    }

    /// Returns the owner in the second file of a fence, if there is one.
    pub(super) fn read_beside(fence: &Path) -> Result<Option<Self>, FenceError> {
        let path = path_of(fence)?;
        let parse = |bytes: &[u8]| Self::parse(str::from_utf8(bytes).ok()?.strip_prefix(MAGIC)?.strip_suffix('\n')?);
        match fs::read(&path) {
            Ok(bytes) => parse(&bytes).map(Some).ok_or(FenceError::OwnerFormat(path)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(FenceError::Io(path, error)),
        }
    }

    /// Deletes the second file of an earlier fence in this place. The caller must sync the directory.
    pub(super) fn remove_beside(fence: &Path) -> Result<(), FenceError> {
        // A file of the user that happens to have this name stays.
        let Ok(Some(_)) = Self::read_beside(fence) else { return Ok(()) };
        let path = path_of(fence)?;
        fs::remove_file(&path).map_err(|error| FenceError::Io(path, error))
    }

    /// Returns whether a holder of this cluster may enter the owner's fence with a sequencer, after the greatest one.
    pub(super) fn may_pass_to(&self, issuer: Issuer, sequencer: u64, greatest: u64) -> bool {
        match self.issuer.lineage.zip(issuer.lineage) {
            Some((own, other)) => own == other,
            // Without a lineage, the sequencer shows only that the cluster was restored from some snapshot.
            None => self.issuer.cluster == issuer.cluster || sequencer > greatest.max(RESTORE_SKIP),
        }
    }

    /// Returns whether an owner that is admitted must be recorded. One that lacks only the lineage need not.
    pub(super) fn adds_to(&self, recorded: &Self) -> bool {
        let Issuer { cluster, lineage } = self.issuer;
        recorded.issuer.cluster != cluster || lineage.is_some() && recorded.issuer.lineage.is_none()
    }
}

impl fmt::Display for Owner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.issuer, self.lock)
    }
}

/// Returns the second file, which is the same for all symbolic links to a fence.
fn path_of(fence: &Path) -> Result<PathBuf, FenceError> {
    let mut path = fence.canonicalize().map_err(|error| FenceError::Io(fence.to_owned(), error))?.into_os_string();
    path.push(".owner");
    Ok(path.into())
}

const MAGIC: &str = "proofmark-fence-owner-1 ";
