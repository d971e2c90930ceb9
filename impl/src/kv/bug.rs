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
    /// The conditions of a nested transaction see the operations before it.
    NestedConditionsSeeWrites,
    /// A condition on a range is evaluated only for its first key.
    ConditionChecksFirstKey,
    /// The count of a range is at most its limit.
    CountCutByLimit,
    /// A range is cut at its limit before it is sorted.
    LimitBeforeSort,
    /// A put returns the new key as the previous one.
    PreviousReadAfterPut,
    /// A grant with a chosen identifier replaces the lease that has it.
    ChosenLeaseReplacesOther,
    /// The store chooses the next identifier for a lease although a client has taken it.
    AutomaticLeaseCollides,
    /// A deleted key stays attached to its lease.
    DeletedKeysStayAttached,
    /// The count of a range includes the keys of ended leases until they are purged.
    CountIncludesHiddenKeys,
    /// A watch gives previous keys also for the events that the node has from a snapshot, which lacks them.
    PreviousKeysAssumed,
    /// Each part of a download comes from the store as it is at that time.
    DownloadReadsLiveStore,
    /// A checkpoint has the last clone of the store, but the index of the last applied entry.
    CheckpointOfEarlierClone,
    /// A node forwards the writes of its own client without their sessions.
    ForwardsWithoutSession,
    /// The time without a quorum counts against the leases.
    OutageCountsAgainstLeases,
    /// Each election or outage gives all leases their full time to live again.
    ElectionRestartsLeases,
    /// No lease ends in the grace period after an outage, however many of those it has had.
    GraceRepeats,
}
