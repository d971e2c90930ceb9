//! Bugs that can be planted in the coordinator.

/// A bug of the code around the core.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Bug {
    /// The resources are told to commit while the decision is still being written.
    CommitBeforeSync,
    /// Compaction drops the commits that a resource has not acknowledged.
    CompactionLosesDecisions,
    /// Compaction drops the commits that have ended, so they are presumed aborted.
    CompactionLosesHistory,
    /// A copy of a running coordinator's log counts as complete.
    TrustsCopy,
    /// A transaction whose decision may be on the disk is reported as not committed.
    FailedSyncReportedAsAbort,
    /// A resource is listed only once, so a prepare that takes effect later stays for ever.
    ListsOnlyOnce,
}
