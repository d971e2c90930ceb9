//! The bugs that can be planted, each with the property that must catch it.

use super::Guard;
use super::properties::{ATOMIC, NO_DEADLOCK, NO_LOCK_LEFT, ONCE, SERIALIZABLE, STAYS_ENDED, TRUE_ANSWERS};
use proofmark_vocabulary::Mutant;

/// A bug to plant in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A guard never holds. The links to the code must notice that.
    Never(Guard),
    /// A participant that only reads releases its lock when it votes.
    ReadLocksReleasedEarly,
    /// An abort that arrives before its prepare leaves no record.
    LatePrepareAccepted,
    /// A participant does not remember a commit.
    CommitsTwice,
    /// The record of an abort replaces those of earlier attempts.
    AbortRecordCollapsed,
    /// An abort does not release the lock.
    AbortLeavesLocks,
    /// A crash loses the prepared attempts.
    PreparedInMemory,
    /// A participant in doubt aborts instead of inquiring.
    HeuristicAbort,
    /// A new leader does not answer inquiries about its predecessors' attempts.
    SuccessorIgnoresInquiries,
    /// A new leader continues in its predecessor's epoch.
    EpochReused,
    /// The coordinator answers the client before its decision is in the log.
    AnswersBeforeDecision,
    /// A first attempt waits for locks at all shards at once.
    WaitsInParallel,
}

pub(super) const MUTANTS: &[Mutant<Bug>] = &[
    Mutant {
        name: "drop-not-finished",
        bug: Bug::Drop(Guard::NotFinished),
        bound: "timeout",
        property: ONCE,
        lesson: "a copy of a prepare can arrive after the commit, and a copy of the commit after that",
    },
    Mutant {
        name: "drop-not-behind-horizon",
        bug: Bug::Drop(Guard::NotBehindHorizon),
        bound: "horizons",
        property: ONCE,
        lesson: "a participant that forgets an attempt must still refuse its prepare",
    },
    Mutant {
        name: "drop-no-conflict",
        bug: Bug::Drop(Guard::NoConflict),
        bound: "ci",
        property: SERIALIZABLE,
        lesson: "without locks, two transactions overwrite the value that both have read",
    },
    Mutant {
        name: "drop-unlocked",
        bug: Bug::Drop(Guard::Unlocked),
        bound: "local",
        property: SERIALIZABLE,
        lesson: "a request that ignores a lock can change what a prepared transaction has read, or miss a write that \
                 was already answered",
    },
    Mutant {
        name: "drop-all-voted",
        bug: Bug::Drop(Guard::AllVoted),
        bound: "timeout",
        property: ATOMIC,
        lesson: "a participant that has not voted may never write",
    },
    Mutant {
        name: "drop-current-epoch",
        bug: Bug::Drop(Guard::CurrentEpoch),
        bound: "deposed",
        property: ATOMIC,
        lesson: "the successor has presumed the abort of what the deposed leader commits",
    },
    Mutant {
        name: "drop-not-answered",
        bug: Bug::Drop(Guard::NotAnswered),
        bound: "timeout",
        property: ONCE,
        lesson: "a retry commits a second time",
    },
    Mutant {
        name: "drop-still-leads",
        bug: Bug::Drop(Guard::StillLeads),
        bound: "deposed-reader",
        property: SERIALIZABLE,
        lesson: "the successor releases one read lock before the deposed leader has the other",
    },
    Mutant {
        name: "drop-not-running",
        bug: Bug::Drop(Guard::NotRunning),
        bound: "timeout",
        property: ATOMIC,
        lesson: "an inquiry aborts an attempt that then commits (2pc-lazy-recovery-vs-groupcommit, \
                 scalar-labs/scalardb#2135)",
    },
    Mutant {
        name: "drop-of-the-past",
        bug: Bug::Drop(Guard::OfThePast),
        bound: "deposed",
        property: ATOMIC,
        lesson: "a deposed leader presumes the abort of its successor's attempt",
    },
    Mutant {
        name: "drop-all-acknowledged",
        bug: Bug::Drop(Guard::AllAcknowledged),
        bound: "timeout",
        property: ATOMIC,
        lesson: "a commit that is forgotten too early is presumed to be an abort",
    },
    Mutant {
        name: "read-locks-released-early",
        bug: Bug::ReadLocksReleasedEarly,
        bound: "skew",
        property: SERIALIZABLE,
        lesson: "a reader that keeps no lock until all participants have theirs allows write skew",
    },
    Mutant {
        name: "2pc-late-prepare-after-rollback",
        bug: Bug::LatePrepareAccepted,
        bound: "timeout",
        property: STAYS_ENDED,
        lesson: "a late prepare takes a lock for an attempt that has aborted (tikv/tikv#921, \
                 apache/incubator-seata#2711)",
    },
    Mutant {
        name: "2pc-commit-twice-two-ts",
        bug: Bug::CommitsTwice,
        bound: "timeout",
        property: ONCE,
        lesson: "a repeated prepare takes the lock again, and the write commits twice (tikv/tikv#10600)",
    },
    Mutant {
        name: "2pc-rollback-record-collapsed",
        bug: Bug::AbortRecordCollapsed,
        bound: "timeout",
        property: STAYS_ENDED,
        lesson: "each abort needs a record of its own (tikv/tikv#7364)",
    },
    Mutant {
        name: "2pc-rollback-leaves-locks",
        bug: Bug::AbortLeavesLocks,
        bound: "timeout",
        property: NO_LOCK_LEFT,
        lesson: "an abort must release the lock (tikv/client-rust#547)",
    },
    Mutant {
        name: "2pc-prepared-state-in-memory",
        bug: Bug::PreparedInMemory,
        bound: "crash",
        property: ATOMIC,
        lesson: "a participant that has voted yes must be able to commit after a crash \
                 (MartinKalema/horizontal-scaling-convex#101)",
    },
    Mutant {
        name: "2pc-heuristic-decision",
        bug: Bug::HeuristicAbort,
        bound: "timeout",
        property: ATOMIC,
        lesson: "a participant in doubt must not decide (scalar-labs/btm#59)",
    },
    Mutant {
        name: "2pc-coordinator-crash-blocks",
        bug: Bug::SuccessorIgnoresInquiries,
        bound: "crash",
        property: NO_LOCK_LEFT,
        lesson: "the successor must end the attempts of a leader that has crashed (atomix/atomix#360)",
    },
    Mutant {
        name: "epoch-reused",
        bug: Bug::EpochReused,
        bound: "crash",
        property: ATOMIC,
        lesson: "the abort of an earlier attempt ends a new one with the same name",
    },
    Mutant {
        name: "answers-before-decision",
        bug: Bug::AnswersBeforeDecision,
        bound: "crash",
        property: TRUE_ANSWERS,
        lesson: "an outcome that is not in the log can be lost",
    },
    Mutant {
        name: "waits-in-parallel",
        bug: Bug::WaitsInParallel,
        bound: "ci",
        property: NO_DEADLOCK,
        lesson: "an attempt may wait only if it takes its locks in order",
    },
];
