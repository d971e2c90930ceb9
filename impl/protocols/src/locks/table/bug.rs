//! The bugs that can be planted in the lock table.

/// A bug, planted on purpose where the feature `mutants` is on. Those with a slug are real ones, found in the field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Bug {
    // Of the entry machine.
    /// A request is granted although others wait: it barges past the queue.
    Barges,
    /// A request is granted beside a holder that it conflicts with, if that is not the first one.
    ComparesWithFirstHolder,
    /// Serving ends when it meets a waiter that has given up (`rwlock-writer-handoff-starves-readers`).
    ServeEndsAtDeadWaiter,
    /// A release asks for the number of holders before it, and serves only if that was none
    /// (`rwmutex-fetchsub-prev-value`).
    ServesByPreviousCount,
    /// A downgrade serves nobody.
    DowngradeServesNobody,
    /// A waiter that leaves serves nobody.
    LeaveServesNobody,
    /// Serving grants one waiter alone.
    ServesOne,
    /// An upgrade is granted beside other holders that it conflicts with.
    UpgradeIgnoresHolders,
    /// An upgrade queues behind first requests, so a holder waits for requests that wait for it.
    UpgradeQueuesLast,
    /// An upgrade releases and then requests anew (`rwlock-upgrade-not-atomic`).
    UpgradeReleasesFirst,
    /// A waiter that leaves takes its holding with it.
    LeaveForgetsHolding,
    /// The search for deadlocks knows no waits behind other waiters (`rwlock-upgradable-deadlock`).
    QueueBlocksNobody,
    /// The search for deadlocks follows only the last waiter of a queue, and ends when that one gives up.
    NamesLastWaiterOnly,
    /// The search for deadlocks chooses the oldest.
    OldestIsVictim,
    /// A joiner has the present generation, also where it conflicts with one that has gone.
    JoinerKeepsGeneration,
    /// A conversion keeps its sequencer.
    ConversionKeepsSequencer,
    /// Under wait-die the younger waits, and the older is refused.
    YoungWaits,
    /// A wounded owner goes on to ask.
    WoundIsIgnored,
    /// An entry that nobody uses stays.
    KeepsUnused,

    // Of threads.
    /// A waiter is woken before its fate is decided.
    WakesBeforeGrant,
    /// A grant is stored even if the wait has ended.
    GrantIgnoresFate,
    /// A request that is cancelled when it was granted already leaves the grant behind (`notify-permit-lost-on-drop`).
    CancelLosesGrant,
    /// A waiter whose time is over stays in the queue, and the next grant goes to it (`waitqueue-stale-waker`).
    TimedOutStaysQueued,
    /// A future that is polled again keeps the waker of its first poll.
    KeepsFirstWaker,
    /// A future looks at its fate, and then leaves its waker without looking again (`condvar-notify-without-mutex`).
    LooksBeforeRegistering,
    /// A thread that waits parks once, and takes any waking for a grant.
    ParksOnce,
    /// A first request does not look whether the entry has come in the meantime.
    InsertsBlindly,
    /// A wait is shown to the search for deadlocks only after it has searched.
    SearchesBeforeWaiting,
    /// A deadlock that was seen piece by piece is not looked at again.
    BelievesFirstLook,
    /// Several keys are acquired in the order in which they are named.
    UnorderedKeys,
    /// `acquire_all` uses the first mode of a key that is named twice.
    HeedsFirstMode,
    /// `try_upgrade` does not tell the guard of its new mode and sequencer.
    TryUpgradeKeepsGuard,
    /// An upgrade that is tried and would have to wait stays in the queue.
    TriedUpgradeStaysQueued,
    /// Callers without an owner share one name.
    SharedAnonymousName,
    /// The grant publishes nothing (`rwlock-wrong-memory-order`).
    RelaxedGrant,
    /// A waiter loads its fate without acquire ordering.
    RelaxedLook,
    /// A waiter that withdraws after it was granted the key loads its fate without acquire ordering.
    RelaxedWithdrawal,

    // Of eventual fairness.
    /// A request overtakes a waiter whose time is up.
    OvertakesWithoutBound,
    /// A request overtakes a waiting upgrade.
    OvertakesUpgrader,
    /// A request overtakes waiters that wait-die or wound-wait would not let wait for it.
    OvertakesAtAnyAge,
    /// An entry without holders is removed although it has waiters.
    RemovesAwaitedEntry,
    /// A woken waiter that leaves does not pass the wakeup on.
    LeaveKeepsWakeup,
    /// A waiter whose retry fails still counts as woken.
    RetryKeepsWakeup,
    /// A waiter is woken before its retry flag is set.
    WakesBeforeRetryFlag,
    /// A waiter clears its retry flag after it has dropped the latch.
    ClearsRetryFlagLate,
    /// A future reads its retry flag before it registers its waker.
    ReadsRetryFlagEarly,
}

impl Bug {
    /// All bugs.
    pub const ALL: &'static [Self] = &[
        Bug::Barges,
        Bug::ComparesWithFirstHolder,
        Bug::ServeEndsAtDeadWaiter,
        Bug::ServesByPreviousCount,
        Bug::DowngradeServesNobody,
        Bug::LeaveServesNobody,
        Bug::ServesOne,
        Bug::UpgradeIgnoresHolders,
        Bug::UpgradeQueuesLast,
        Bug::UpgradeReleasesFirst,
        Bug::LeaveForgetsHolding,
        Bug::QueueBlocksNobody,
        Bug::NamesLastWaiterOnly,
        Bug::OldestIsVictim,
        Bug::JoinerKeepsGeneration,
        Bug::ConversionKeepsSequencer,
        Bug::YoungWaits,
        Bug::WoundIsIgnored,
        Bug::KeepsUnused,
        Bug::WakesBeforeGrant,
        Bug::GrantIgnoresFate,
        Bug::CancelLosesGrant,
        Bug::TimedOutStaysQueued,
        Bug::KeepsFirstWaker,
        Bug::LooksBeforeRegistering,
        Bug::ParksOnce,
        Bug::InsertsBlindly,
        Bug::SearchesBeforeWaiting,
        Bug::BelievesFirstLook,
        Bug::UnorderedKeys,
        Bug::HeedsFirstMode,
        Bug::TryUpgradeKeepsGuard,
        Bug::TriedUpgradeStaysQueued,
        Bug::SharedAnonymousName,
        Bug::RelaxedGrant,
        Bug::RelaxedLook,
        Bug::RelaxedWithdrawal,
        Bug::OvertakesWithoutBound,
        Bug::OvertakesUpgrader,
        Bug::OvertakesAtAnyAge,
        Bug::RemovesAwaitedEntry,
        Bug::LeaveKeepsWakeup,
        Bug::RetryKeepsWakeup,
        Bug::WakesBeforeRetryFlag,
        Bug::ClearsRetryFlagLate,
        Bug::ReadsRetryFlagEarly,
    ];
}
