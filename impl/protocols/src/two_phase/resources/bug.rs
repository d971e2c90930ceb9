//! The bugs that can be planted in the coordinator of resources.

/// A bug, planted on purpose where the feature `mutants` is on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Bug {
    /// A resource's no counts as a yes.
    NoCountsAsYes,
    /// A prepare with an unknown result counts as a yes.
    UnknownCountsAsYes,
    /// A transaction begins before the record of the start is durable.
    BeginsBeforeSync,
    /// A listing sends a commit again without waiting for the log.
    ResendsBeforeSync,
    /// A listed transaction is aborted although it still collects votes.
    AbortsListedUndecided,
    /// A listed transaction is aborted although it has committed.
    AbortsListedCommit,
    /// A listed transaction of another coordinator is aborted.
    AbortsForeign,
    /// A commit counts as acknowledged if a listing lacks it.
    UnlistedCountsAsCommitted,
    /// Resources are listed only until they have answered once.
    ListsOnce,
    /// A listing sends no commit again.
    NeverResends,
    /// A checkpoint lacks the commits that some resource has acknowledged.
    CheckpointDropsPartialCommits,
    /// A checkpoint lacks the incarnation.
    CheckpointDropsIncarnation,
    /// A listed transaction is aborted unless it is undecided or awaits an acknowledgement, as under presumed abort.
    PresumesAbort,
    /// The history still counts as complete when commits have been dropped from it.
    ForgetsSilently,
    /// A listed transaction is not committed again once its resource has acknowledged it.
    NeverRecommits,
}
