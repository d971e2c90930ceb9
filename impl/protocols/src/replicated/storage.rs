//! Access to the snapshots in a log's memory, so that a server can encode and decode them in the background, and
//! to its commit index, so that a server can store it and apply a long log in several steps.

use super::Bytes;
use proofmark_core::NodeId;
use std::fmt;

/// A commit index, with the term of the leader that has sent it. Those of later terms are greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Commit {
    /// The term of the leader.
    pub term: u64,
    /// The commit index.
    pub index: u64,
}

/// The snapshots that a log with messages `M` and records `R` holds in memory.
///
/// None of this is a step of the protocol. To the protocol, a part that is [withheld](Self::withhold) is a part that
/// the network has lost or delayed, and a lower commit index is one that the leader had earlier.
pub trait SnapshotStorage<M, R> {
    /// Returns the index of the last entry that the snapshot replaces, and the snapshot.
    fn current(&self) -> (u64, &Bytes);

    /// Returns the index of a later snapshot that waits because a follower needs its entries.
    fn deferred(&self) -> Option<u64>;

    /// Returns the size of the entries in memory after an index.
    fn bytes_after(&self, index: u64) -> u64;

    /// Frees the compacted entries of a long log, which are otherwise freed as new ones arrive. This can take long.
    fn free_compacted(&mut self);

    /// Replaces the bytes of the current snapshot, and returns the old ones. Transfers ask again where to continue.
    fn replace(&mut self, snapshot: Bytes) -> Bytes;

    /// Returns whether a message asks for a part of the current snapshot.
    fn is_request(&self, message: &M) -> bool;

    /// Returns the index and the bytes of the snapshot that a message would complete, if earlier messages began it.
    fn preview(&mut self, message: &M) -> Option<(u64, Bytes)>;

    /// Returns a function that turns the last part of a snapshot into an empty one that is not the last. The receiver
    /// answers that with the number of bytes that it has. The function changes no other message.
    fn withhold(&self) -> fn(&mut M);

    /// Returns a function that sets the bytes of the snapshot in the records of a checkpoint.
    fn fill(&self) -> fn(&mut [R], &Bytes);

    /// Returns a record that stores the commit index of an idle log, if followers need that to keep their entries after
    /// a restart. It must be one that a checkpoint would have too. By default there is none.
    fn idle_commit_record(&self) -> Option<R> {
        None
    }

    /// Returns a record that stores the commit index, if that is far beyond the `stored` one and the records of entries
    /// do not have it. Recovery then applies nearly all committed entries. By default there is none.
    fn due_commit_record(&self, stored: u64) -> Option<R> {
        let _ = stored;
        None
    }

    /// Lowers the commit index in a message that would commit more of the log's entries than fit into a message.
    /// Returns the index up to which those are committed. By default it does nothing.
    fn limit_commit(&self, message: &mut M) -> Option<Commit> {
        let _ = message;
        None
    }

    /// Returns a heartbeat of the leader, if another node leads. It commits as many entries as fit into a message, and
    /// none after `commit`, which must not be after an index from [`Self::limit_commit`].
    fn heartbeat(&self, commit: u64) -> Option<(NodeId, M)> {
        let _ = commit;
        None
    }
}

/// A snapshot that does not replace its entries yet, because a follower still needs them.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Deferred {
    /// The index of the last entry that it will replace.
    pub(crate) index: u64,
    pub(crate) snapshot: Bytes,
}

/// Prints a tuple, as stored counterexamples have it.
impl fmt::Debug for Deferred {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (self.index, &self.snapshot).fmt(f)
    }
}
