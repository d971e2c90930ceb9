//! Bugs that can be planted in the sharded store.

/// A bug of a node with shards. The comments name the real bugs after which some are modelled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Bug {
    /// An abort that arrives before its prepare leaves no record (`2pc-late-prepare-after-rollback`,
    /// `2pc-suspended-try`).
    LatePrepareAccepted,
    /// A participant does not remember a commit, so a repeated prepare commits again (`2pc-commit-twice-two-ts`).
    CommitsTwice,
    /// The record of an abort replaces those of earlier attempts (`2pc-rollback-record-collapsed`).
    AbortRecordCollapsed,
    /// A participant forgets the attempts behind the horizon, but does not refuse their prepares.
    HorizonIgnored,
    /// An inquiry aborts an attempt that the coordinator may still commit (`2pc-lazy-recovery-vs-groupcommit`).
    InquiryAbortsUndecided,
    /// A new leader does not answer inquiries about its predecessors' attempts (`2pc-coordinator-crash-blocks`).
    SuccessorIgnoresInquiries,
    /// A participant votes before its prepare is in the log (`2pc-prepared-state-in-memory`).
    VotesBeforeLogging,
    /// An abort does not release the locks (`2pc-rollback-leaves-locks`).
    AbortLeavesLocks,
    /// A participant in doubt aborts instead of inquiring (`2pc-heuristic-decision`).
    HeuristicAbort,
    /// A replica that starts from a snapshot, as one that has moved does, lacks the prepared transactions.
    SnapshotOmitsPrepared,
    /// A participant that only reads releases its locks when it votes, which allows write skew.
    ReadLocksReleasedEarly,
    /// A read within one shard does not wait for the locks of prepared transactions.
    ReadsIgnoreLocks,
    /// A write within one shard does not wait for the locks of prepared transactions.
    WritesIgnoreLocks,
    /// A prepared transaction locks single keys, but no ranges.
    RangesNotLocked,
    /// A participant executes the branch that its own comparisons choose.
    ParticipantChoosesBranch,
    /// The coordinator decides at the first vote.
    DecidesAtFirstVote,
    /// The coordinator answers the client before its decision is in the log.
    AnswersBeforeDecision,
    /// The coordinator forgets a commit that not all participants have acknowledged.
    ForgetsBeforeAcknowledged,
    /// A decision does not check whether another attempt of the same request has committed.
    RetryCommitsAgain,
    /// A new leader continues in its predecessor's epoch, and so uses the IDs of attempts again.
    EpochReused,
    /// The coordinator answers a read of several shards without confirming that it still leads.
    ReadNotConfirmed,
    /// An attempt waits for locks at all shards at once, so attempts can deadlock.
    WaitsInParallel,
    /// A transaction never waits for locks, but only tries again, so it can starve.
    NeverWaits,
    /// A node deletes a leaving replica before the shard's leader has reported the move as complete.
    ReplicaDeletedEarly,
    /// A node does not write the placement to its log, so a restart loses the votes and entries of newer replicas.
    PlacementNotWritten,
    /// A gateway tells the client that a write was refused, although a copy of it may have taken effect.
    RefusesAfterSend,
    /// A gateway repeats a write with the next number of its session.
    ForwardsWithNewNumber,
    /// A node reads single keys from its own replica, whether or not that leads.
    ReadsAtAnyReplica,
    /// A coordinator takes locks for a request although one of its shards is unavailable.
    AsksUnavailableShards,
    /// A gateway that has read a false comparison answers at once, without recording that in the client's session.
    FailsOutsideSession,
    /// The ring names the nodes by their ranks among the members, so a removal moves the replicas of all later ones.
    RingOfRanks,
}
