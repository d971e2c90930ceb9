//! Bugs that can be planted in the coordinator.

/// A bug of the code around the core.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Bug {
    /// The resources are told to commit while the decision is still being written.
    CommitBeforeSync,
    /// Compaction drops the commits that a resource has not acknowledged.
    CompactionLosesDecisions,
    /// A transaction whose decision may be on the disk is reported as not committed.
    FailedSyncReportedAsAbort,
    /// A resource is listed only once, so a prepare that takes effect later stays for ever.
    ListsOnlyOnce,
}
