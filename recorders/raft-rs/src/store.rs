//! The interface between a user's store and the simulation.

use crate::sim::CrashPoints;
use proofmark_raft_runs::sim::Directory;
use raft::Storage;
use raft::eraftpb::{Entry, HardState, Snapshot};
use std::error::Error;
use std::io;
use std::path::Path;
use std::sync::{Arc, OnceLock};

/// The result of a store's call. Any error fails the run, except that of [`StoreContext::crash_point`].
pub type StoreResult<T = ()> = Result<T, Box<dyn Error + Send + Sync>>;

/// The write half of a [`Storage`], for [`Simulation::assert_store`](crate::Simulation::assert_store).
///
/// For each `Ready`, the simulation calls `install_snapshot`, `append` and `set_hard_state`, in this order and only if
/// there is something to write. It calls `sync` at once or after further writes. The node may crash after any call.
///
/// A write must be readable through [`Storage`] when its call returns, and durable when the next `sync` returns. A
/// crash may lose the unsynced writes from some point on, and may keep the first entries of an `append`.
///
/// [`Storage::snapshot`] must return the latest snapshot that was installed or saved, with its data.
/// [`Storage::initial_state`] must return the members of that snapshot.
pub trait Store: Storage + Sized {
    /// Whether [`crash`](Self::crash) discards the writes that were not synced. A store in files can instead report
    /// its syncs with [`synced`](crate::synced). With neither, a test has the gap `no-power-loss`.
    const LOSES_UNSYNCED_WRITES: bool = false;

    /// Replaces the whole log by a leader's snapshot, and raises the stored commit index to the snapshot's index. A
    /// crash must keep all of this or none.
    ///
    /// # Errors
    /// If the store cannot write.
    fn install_snapshot(&mut self, snapshot: &Snapshot) -> StoreResult;

    /// Deletes all entries from the index of the first new one on, and appends the new ones.
    ///
    /// # Errors
    /// If the store cannot write.
    fn append(&mut self, entries: &[Entry]) -> StoreResult;

    /// Writes the term, the vote and the commit index.
    ///
    /// # Errors
    /// If the store cannot write.
    fn set_hard_state(&mut self, hard_state: &HardState) -> StoreResult;

    /// Saves a snapshot of the node's own state machine. It may delete entries up to the snapshot's index, and must
    /// keep the later ones.
    ///
    /// # Errors
    /// If the store cannot write.
    fn compact(&mut self, snapshot: &Snapshot) -> StoreResult;

    /// Makes all earlier writes durable. The default suits a store that syncs in each call.
    ///
    /// # Errors
    /// If the store cannot sync.
    fn sync(&mut self) -> StoreResult {
        Ok(())
    }

    /// Stops the store as a crash would.
    ///
    /// A store in memory returns what survives. A store in files returns `None`, and the simulation opens it again.
    /// The default only drops the store. If yours has threads, wait for them here. Afterwards, the simulation may
    /// discard the changes to files that [`synced`](crate::synced) has not reported.
    fn crash(self) -> Option<Self> {
        None
    }
}

/// The surroundings of one node's store. It is the same after each restart, and its clones can be used by any thread.
#[derive(Clone)]
pub struct StoreContext {
    id: u64,
    directory: Arc<OnceLock<Directory>>,
    crash_points: CrashPoints,
}

impl StoreContext {
    pub(crate) fn new(id: u64, crash_points: CrashPoints) -> Self {
        Self { id, directory: Arc::default(), crash_points }
    }

    /// Returns the ID of the node.
    pub const fn id(&self) -> u64 {
        self.id
    }

    /// Returns the node's own temporary directory. It is empty at first, and is removed after the run.
    ///
    /// # Panics
    /// If the directory cannot be created.
    pub fn directory(&self) -> &Path {
        let create = || Directory::new(self.crash_points.schedule()).expect("a temporary directory can be created");
        self.directory.get_or_init(create).path()
    }

    /// Marks a point inside a call of [`Store`] at which the node may crash, such as between two writes.
    ///
    /// Another thread may call this only while that call waits for it. Otherwise seeds do not repeat.
    ///
    /// # Errors
    /// If the node crashes here. Return from the call without writing anything else.
    pub fn crash_point(&self) -> io::Result<()> {
        if self.crash_points.crashes_here() { Err(io::Error::other("simulated crash")) } else { Ok(()) }
    }

    /// Applies a crash to the node's directory, if it has one.
    pub(crate) fn crash_directory(&self, keeps_unsynced: bool) {
        if let Some(Err(error)) = self.directory.get().map(|directory| directory.crash(keeps_unsynced)) {
            panic!("the simulation cannot rebuild the directory of node {}: {error}", self.id);
        }
    }

    pub(crate) fn has_crashed(&self) -> bool {
        self.crash_points.has_crashed()
    }
}
