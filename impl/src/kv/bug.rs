//! Bugs that can be planted in the store.

/// A bug of a node of the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Bug {
    /// The leader acknowledges a put when it appends it, before a quorum has it.
    AckBeforeQuorum,
    /// A node answers linearizable reads from its own state.
    ReadsLocally,
    /// A repeated request takes effect again.
    SessionIgnored,
    /// A transaction's comparisons are evaluated when it is proposed, not when it is applied.
    ComparesEarly,
    /// A node forgets the leases that expire while it does not lead, so their keys are served for ever.
    ExpiredLeaseServed,
    /// The leader revokes an expired lease without checking that no renewal is ahead in the log.
    RevokesRenewedLease,
    /// A watch that has to wait continues at the latest revision, and skips those that were applied together with it.
    WatchSkipsEvents,
    /// A watch from a compacted revision begins at the oldest one that is left.
    WatchIgnoresCompaction,
    /// The leader grants a lock when it appends the request, before a quorum has it.
    GrantsBeforeQuorum,
    /// The last voter can be removed.
    LastVoterRemoved,
    /// The identifier of a removed member can be added again.
    RemovedIdReused,
    /// Each put of a transaction is compared with the quota alone.
    QuotaCheckedPerPut,
    /// A new leader does not repeat its `Configure` if its log is busy.
    ConfiguresOnce,
}
