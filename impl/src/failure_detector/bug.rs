//! The bugs that can be planted in a detector.

use super::{Member, Status};

/// A bug that can be planted where the feature `mutants` is on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Bug {
    /// The timer of a suspicion outlives its refutation, and kills the new incarnation.
    TimerOutlivesSuspicion,
    /// A member that is held dead is not told so.
    DeadNotTold,
    /// A member is suspected as soon as the direct ping times out.
    SuspectsBeforeIndirect,
    /// A rumour of a suspicion brings a removed member back.
    SuspicionAdds,
    /// A node refutes without a new incarnation.
    RefutesInPlace,
    /// A node ignores rumours of incarnations that it had before its restart.
    EarlierLifeIgnored,
    /// A rumour that a member is alive ends a suspicion of the same incarnation.
    EqualAliveRefutes,
    /// A rumour of a death applies to later incarnations too.
    OldDeathApplies,
    /// A removed member is forgotten.
    NoTombstone,
    /// No helper is asked.
    AsksNobody,
    /// The answer to an earlier probe ends the current one.
    OldAckCounts,
    /// Only a node's own suspicions time out.
    HeardSuspicionUntimed,
    /// Dead members are never removed.
    NeverRemoves,
    /// A node never contacts members that it holds dead.
    NeverReconnects,
}

/// Returns whether *alive* would refute a suspicion of the same incarnation, for [`Bug::EqualAliveRefutes`].
pub(super) fn is_equal_refutation(held: Member, said: Member) -> bool {
    (held.status, said.status) == (Status::Suspect, Status::Alive) && said.incarnation == held.incarnation
}
