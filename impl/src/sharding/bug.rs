//! The bugs that can be planted in views, shards and routers.

/// A bug that can be planted where the feature `mutants` is on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Bug {
    /// A view replaces the newest one, under the same number.
    NumberTaken,
    /// A receiver does not write that it has taken an arc.
    InstallInMemory,
    /// After a restart, a donor takes an arc back if it has the smaller identifier.
    OldOwnerReturns,
    /// A pending clean-up deletes an arc that is coming back.
    CleansIncoming,
    /// A key that is written after its receipt is not copied again.
    WritesUnlogged,
    /// A receipt counts although its key has been written since.
    StaleReceiptCounts,
    /// A donor does not write that it has given an arc away.
    SwitchInMemory,
    /// A receiver does not write its copies.
    CopiesInMemory,
    /// A donor does not write that it has aborted a handoff.
    AbortInMemory,
    /// A donor takes writes while it is frozen.
    WritesWhileFrozen,
    /// A shard serves requests that name any view.
    ViewIgnored,
    /// A late copy replaces newer keys.
    OldCopyApplies,
    /// A frozen donor never aborts.
    FrozenForGood,
    /// A donor sends its switch only once.
    SwitchNotRepeated,
    /// A donor does not tell the receiver of an abort.
    AbortUnsaid,
    /// A donor never deletes what it has given away.
    NeverCleansUp,
    /// A donor answers queries after the switch.
    OldOwnerReads,
    /// A repeated write takes effect again.
    RepeatsApply,
    /// A router ignores the routes in refusals.
    RoutesIgnored,
    /// A router uses its tickets again after a restart.
    TicketsReused,
}
