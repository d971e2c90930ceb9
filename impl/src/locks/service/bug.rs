//! Bugs that can be planted in the lock service.

/// A bug of the state machine, the master, the client or the fence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Bug {
    /// A session has no lease until its first `KeepAlive`.
    OpenStartsNoLease,
    /// A release frees whatever its handle has, also a later attempt.
    ReleaseIgnoresAttempt,
    /// A release that arrives before its `Acquire` is forgotten.
    EarlyReleaseForgotten,
    /// A repeated `Acquire` is granted although it still waits.
    GrantsToWaiter,
    /// A repeated `Acquire` goes to the end of the queue.
    RepeatRequeues,
    /// The expiry of a holder starts no lock-delay.
    NoLockDelay,
    /// A new request gets a lock whose lock-delay runs.
    GrantsInLockDelay,
    /// The end of a lock-delay serves no waiter.
    DelayEndServesNobody,
    /// The end of a session leaves its waiters in their queues.
    ExpiryKeepsWaiter,
    /// Sequencers begin again when no lock is in use.
    SequencersRestart,
    /// A renewal keeps the time that the last checkpoint has left.
    RenewalKeepsCheckpoint,
    /// The master ends a session without checking that no renewal is ahead in the log.
    RevokesRenewedLease,
    /// A new master takes all leases for over.
    FailoverGivesNoLease,
    /// The master commits no checkpoints.
    NoCheckpoints,
    /// The master misses a change between the answer *queued* and the start of the wait.
    MissesWakeup,
    /// The client counts its lease from the answer.
    CountsFromAnswer,
    /// The client relies on the whole lease, although its clock may be slow.
    NoDriftMargin,
    /// The client reports a lock as held until it is told otherwise.
    WaitsToBeTold,
    /// The client sends a release only once.
    ReleaseSentOnce,
    /// The client renews a session that it has given up.
    RenewsLostSession,
    /// The client takes the grant of an earlier attempt for that of the current one.
    TakesStaleGrant,
    /// The fence admits old sequencers.
    FenceAdmitsAll,
    /// The async client returns a lock whose grant arrives after the lease has lapsed.
    ReturnsLapsedLock,
    /// The async client stops renewing its lease when one renewal has timed out.
    RenewalsEndAtTimeout,
    /// The lock-delay of a shared holder replaces a longer one that still runs.
    LatestDelayWins,
    /// A session is identified by its number alone.
    NonceIgnored,
    /// A leader counts the time in which it is paused or has no quorum.
    CountsWithoutQuorum,
    /// Each write of a holder after its first is taken for a repetition.
    SecondWriteLost,
}
