//! Protects a resource from former holders of a lock (Burrows, *Chubby*, section 2.4).
//!
//! A holder can be paused between its last look at the lock and its write, for longer than any lease. So the resource
//! itself must reject a sequencer that is less than one that it has seen, and do so atomically with the write.
//!
//! The file of a [`Fence`] has the greatest sequencer. If the fence [knows its lock](Fence::for_lock), the same file
//! names that lock and its cluster, so they follow a rename or a copy. An empty file counts as missing.
//!
//! ```
//! use proofmark_impl::locks::fence::{Fence, FenceError};
//!
//! # let directory = tempfile::tempdir()?;
//! # let (fence_file, data_file) = (directory.path().join("report.fence"), directory.path().join("report"));
//! let fence = Fence::new(fence_file);
//! // Only the first holder creates the file.
//! drop(fence.enter_or_create(7)?);
//!
//! let write = |sequencer, text| -> Result<(), Box<dyn std::error::Error>> {
//!     let _inside = fence.enter(sequencer)?;
//!     Ok(std::fs::write(&data_file, text)?)
//! };
//! write(8, "by the new holder")?;
//! assert!(write(7, "by the old holder").is_err());
//! assert_eq!(std::fs::read_to_string(&data_file)?, "by the new holder");
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod owner;
mod record;

use super::service::{Bug, Issuer};
use crate::Planted;
use owner::Owner;
use record::Record;
use std::fs::{File, Metadata};
use std::io;
use std::path::{Path, PathBuf};

/// A fence in a file, which any number of threads and processes can share. Use one for each resource, and always with
/// the same lock.
#[derive(Clone, Debug)]
pub struct Fence {
    path: PathBuf,
    /// The name of the caller's lock.
    lock: Option<String>,
    /// The cluster of the caller's lock.
    issuer: Option<Issuer>,
}

/// Permission to use the resource. Until it is dropped, all other callers of [`Fence::enter`] wait.
#[derive(Debug)]
#[must_use = "the resource is protected only until this is dropped"]
pub struct Inside(File);

/// The rule of a fence, without a file: the greatest sequencer so far. Store it with the resource's own data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Mark {
    greatest: u64,
    planted: Planted<Bug>,
}

/// A sequencer that is less than one that the fence has admitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("sequencer {sequencer} is stale: the fence has admitted {greatest}")]
pub struct Stale {
    /// The rejected sequencer.
    pub sequencer: u64,
    /// The greatest admitted one.
    pub greatest: u64,
}

/// The reason why a caller must not use the resource.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FenceError {
    /// The lock has passed to another holder.
    #[error(transparent)]
    Stale(#[from] Stale),
    /// The file is not a fence, or is damaged. It was not changed.
    #[error("{0} is not the file of a fence, or is damaged; for a new fence, name a new file")]
    Format(PathBuf),
    /// The file `FILE.owner`, in which an older fence names its lock and cluster, is damaged. Nothing was changed.
    #[error("{0} does not name the owner of a fence; move it away, and the next holder becomes the owner")]
    OwnerFormat(PathBuf),
    /// The file is missing or empty. It may have been lost, so the fence cannot tell whether a sequencer is stale.
    #[error("{0} is missing or empty; check the path, or let the current holder call `enter_or_create`")]
    Missing(PathBuf),
    /// The fence is used with another lock or cluster. It was not changed.
    #[error(
        "{path} is the fence of lock {lock:?} of cluster {issuer}; \
         use that lock and that cluster or a restore of it, or stop its holders and delete the file"
    )]
    OtherLock {
        /// The file of the fence.
        path: PathBuf,
        /// The name of its lock.
        lock: String,
        /// The cluster of its lock.
        issuer: Issuer,
    },
    /// The file cannot be read or written.
    #[error("{0}: {1}")]
    Io(PathBuf, #[source] io::Error),
}

impl Fence {
    /// Returns the fence in a file.
    pub fn new(path: impl Into<PathBuf>) -> Self {
        Self { path: path.into(), lock: None, issuer: None }
    }

    /// Returns the same fence for the holders of a lock in a cluster. The first one that enters records both. From then
    /// on, other locks are refused, and so are other clusters, except restores of the same one.
    #[must_use]
    pub fn for_lock(self, name: &str, issuer: Issuer) -> Self {
        Self { issuer: Some(issuer), ..self.for_lock_name(name) }
    }

    /// Returns the same fence for a holder that does not know its cluster. It is refused if the fence belongs to a lock
    /// of another name, and does not become the owner.
    #[must_use]
    pub fn for_lock_name(self, name: &str) -> Self {
        Self { lock: Some(name.to_owned()), issuer: None, ..self }
    }

    /// Waits until nobody is inside, and admits a sequencer unless it is stale. It is durable before this returns.
    ///
    /// # Errors
    /// If the sequencer is stale or from another lock, or the file is missing, is damaged or cannot be used.
    pub fn enter(&self, sequencer: u64) -> Result<Inside, FenceError> {
        self.admit(sequencer, false)
    }

    /// Enters like [`Self::enter`], but takes a missing or empty file for a new fence. That admits any sequencer, so
    /// call this only for a new resource, or right after you have checked that the lock is held.
    ///
    /// # Errors
    /// If the sequencer is stale or from another lock, or the file is damaged or cannot be used.
    pub fn enter_or_create(&self, sequencer: u64) -> Result<Inside, FenceError> {
        self.admit(sequencer, true)
    }

    fn admit(&self, sequencer: u64, may_create: bool) -> Result<Inside, FenceError> {
        let failed = |error| FenceError::Io(self.path.clone(), error);
        let missing = || FenceError::Missing(self.path.clone());
        let not_a_fence = || FenceError::Format(self.path.clone());
        let (file, metadata) = match self.lock(may_create) {
            Err(error) if error.kind() == io::ErrorKind::NotFound && !may_create => return Err(missing()),
            result => result.map_err(failed)?,
        };
        let stored = match metadata.len() {
            // A pipe or a terminal would block.
            _ if !metadata.is_file() => return Err(not_a_fence()),
            0 if may_create => None,
            0 => return Err(missing()),
            _ => Some(Record::read(&file).map_err(failed)?.ok_or_else(not_a_fence)?),
        };

        let Record { greatest, mut owner } = stored.clone().unwrap_or_default();
        if stored.is_some() && owner.is_none() && self.lock.is_some() {
            owner = Owner::read_beside(&self.path)?;
        }
        let next = Record { greatest: sequencer, owner: self.next_owner(owner, sequencer, greatest)? };
        Mark::new(greatest).admit(sequencer)?;

        if stored.is_none() {
            Owner::remove_beside(&self.path)?;
            sync_directory(&self.path).map_err(failed)?;
        }
        if stored.as_ref() != Some(&next) {
            next.write(&file, stored.as_ref()).map_err(failed)?;
        }
        // An earlier caller may have been killed between its write and its sync, so each caller syncs.
        file.sync_data().map_err(failed)?;
        Ok(Inside(file))
    }

    /// Returns the owner that the fence has after this caller, unless it belongs to another lock or cluster.
    fn next_owner(&self, recorded: Option<Owner>, sequencer: u64, greatest: u64) -> Result<Option<Owner>, FenceError> {
        let caller = self.lock.clone().zip(self.issuer).map(|(lock, issuer)| Owner { lock, issuer });
        let Some(recorded) = recorded else { return Ok(caller) };
        let is_other_lock = self.lock.as_ref().is_some_and(|lock| *lock != recorded.lock);
        if is_other_lock || self.issuer.is_some_and(|issuer| !recorded.may_pass_to(issuer, sequencer, greatest)) {
            let Owner { lock, issuer } = recorded;
            return Err(FenceError::OtherLock { path: self.path.clone(), lock, issuer });
        }
        Ok(Some(caller.filter(|caller| caller.adds_to(&recorded)).unwrap_or(recorded)))
    }

    /// Returns the locked file.
    fn lock(&self, may_create: bool) -> io::Result<(File, Metadata)> {
        loop {
            let file = File::options().read(true).write(true).create(may_create).truncate(false).open(&self.path)?;
            file.lock()?;
            let metadata = file.metadata()?;
            // During the wait, the file may have been deleted, and later holders may have passed its replacement.
            if is_at(&self.path, &metadata) {
                return Ok((file, metadata));
            }
        }
    }
}

impl Inside {
    /// Returns the locked file. A child process that inherits it is inside the fence until it exits.
    pub fn file(&self) -> &File {
        &self.0
    }
}

impl Mark {
    /// Returns the mark of a resource that has admitted this sequencer, or none if it is 0.
    pub fn new(greatest: u64) -> Self {
        Self { greatest, planted: Planted::none() }
    }

    /// Returns the same with a planted bug.
    #[must_use]
    pub fn with_planted(self, planted: Planted<Bug>) -> Self {
        Self { planted, ..self }
    }

    /// Returns the greatest admitted sequencer, or 0.
    pub fn greatest(&self) -> u64 {
        self.greatest
    }

    /// Admits a sequencer. Readers must pass here too, or a former writer could change the data under them.
    ///
    /// # Errors
    /// If a greater one was admitted.
    pub fn admit(&mut self, sequencer: u64) -> Result<(), Stale> {
        let mut is_stale = sequencer < self.greatest;
        mutate!(self, FenceAdmitsAll => is_stale = false);
        if is_stale {
            return Err(Stale { sequencer, greatest: self.greatest });
        }
        self.greatest = self.greatest.max(sequencer);
        Ok(())
    }
}

/// Returns whether a path leads to the open file with this metadata.
#[cfg(unix)]
fn is_at(path: &Path, open: &Metadata) -> bool {
    use std::os::unix::fs::MetadataExt;

    path.metadata().is_ok_and(|named| (named.dev(), named.ino()) == (open.dev(), open.ino()))
}

/// Other systems tell only whether the path still leads to a file.
#[cfg(not(unix))]
fn is_at(path: &Path, _open: &Metadata) -> bool {
    path.exists()
}

/// Makes the name of a new file durable. Windows can neither do that nor needs it.
fn sync_directory(file: &Path) -> io::Result<()> {
    let file = file.canonicalize()?;
    file.parent().filter(|_| cfg!(unix)).map_or(Ok(()), |directory| File::open(directory)?.sync_all())
}
