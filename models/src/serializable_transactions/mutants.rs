//! The bugs that can be planted, each with the property that must catch it.

use super::Guard;
use super::properties::{
    ANSWER_IS_LOGGED, ATOMIC, NO_DEADLOCK, NO_LOCK_LEFT, RELEASES_LOCK, SERIALIZABLE, STAYS_ENDED, TAKES_EFFECT_ONCE,
};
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
    Mutant::new("drop-not-finished", Bug::Drop(Guard::NotFinished))
        .killed_by(TAKES_EFFECT_ONCE)
        .at("timeout")
        .lesson("a copy of a prepare can arrive after the commit, and a copy of the commit after that"),
    Mutant::new("drop-not-behind-horizon", Bug::Drop(Guard::NotBehindHorizon))
        .killed_by(TAKES_EFFECT_ONCE)
        .at("horizons")
        .lesson("a participant that forgets an attempt must still refuse its prepare"),
    Mutant::new("drop-no-conflict", Bug::Drop(Guard::NoConflict))
        .killed_by(SERIALIZABLE)
        .lesson("without locks, two transactions overwrite the value that both have read"),
    Mutant::new("drop-unlocked", Bug::Drop(Guard::Unlocked)).killed_by(SERIALIZABLE).at("local").lesson(
        "a single-shard request that ignores a lock can change a value that a prepared transaction has read, or miss \
         an acknowledged write",
    ),
    Mutant::new("drop-all-voted", Bug::Drop(Guard::AllVoted))
        .killed_by(ATOMIC)
        .at("timeout")
        .lesson("a commit needs every vote, since a participant that is not prepared may never apply its write"),
    Mutant::new("drop-current-epoch", Bug::Drop(Guard::CurrentEpoch))
        .killed_by(ATOMIC)
        .at("deposed")
        .lesson("a deposed leader must not commit an attempt that its successor has presumed aborted"),
    Mutant::new("drop-not-answered", Bug::Drop(Guard::NotAnswered))
        .killed_by(TAKES_EFFECT_ONCE)
        .at("timeout")
        .lesson("a retry of a request that has committed must not commit again"),
    Mutant::new("drop-still-leads", Bug::Drop(Guard::StillLeads))
        .killed_by(SERIALIZABLE)
        .at("deposed-reader")
        .lesson("a deposed coordinator must not return reads, since its successor may have released the read locks"),
    Mutant::new("drop-not-running", Bug::Drop(Guard::NotRunning)).killed_by(ATOMIC).at("timeout").lesson(
        "an inquiry must not abort an attempt that may still commit (2pc-lazy-recovery-vs-groupcommit, \
         scalar-labs/scalardb#2135)",
    ),
    Mutant::new("drop-of-the-past", Bug::Drop(Guard::OfThePast))
        .killed_by(ATOMIC)
        .at("deposed")
        .lesson("a deposed leader must not presume that its successor's attempt has aborted"),
    Mutant::new("drop-all-acknowledged", Bug::Drop(Guard::AllAcknowledged))
        .killed_by(ATOMIC)
        .at("timeout")
        .lesson("a commit that is forgotten too early is presumed to be an abort"),
    Mutant::new("read-locks-released-early", Bug::ReadLocksReleasedEarly)
        .killed_by(SERIALIZABLE)
        .at("skew")
        .lesson("releasing a read lock before all participants have their locks allows write skew"),
    Mutant::new("2pc-late-prepare-after-rollback", Bug::LatePrepareAccepted)
        .killed_by(STAYS_ENDED)
        .at("timeout")
        .lesson(
            "a late prepare takes a lock for an attempt that has aborted (tikv/tikv#921, apache/incubator-seata#2711)",
        ),
    Mutant::new("2pc-commit-twice-two-ts", Bug::CommitsTwice)
        .killed_by(TAKES_EFFECT_ONCE)
        .at("timeout")
        .lesson("a repeated prepare takes the lock again, and the write commits twice (tikv/tikv#10600)"),
    Mutant::new("2pc-rollback-record-collapsed", Bug::AbortRecordCollapsed)
        .killed_by(STAYS_ENDED)
        .at("timeout")
        .lesson("each abort needs a record of its own (tikv/tikv#7364)"),
    Mutant::new("2pc-rollback-leaves-locks", Bug::AbortLeavesLocks)
        .killed_by(RELEASES_LOCK)
        .at("timeout")
        .lesson("an abort must release the lock (tikv/client-rust#547)"),
    Mutant::new("2pc-prepared-state-in-memory", Bug::PreparedInMemory).killed_by(ATOMIC).at("crash").lesson(
        "a participant that has voted yes must be able to commit after a crash \
             (MartinKalema/horizontal-scaling-convex#101)",
    ),
    Mutant::new("2pc-heuristic-decision", Bug::HeuristicAbort)
        .killed_by(ATOMIC)
        .at("timeout")
        .lesson("a participant in doubt must not decide (scalar-labs/btm#59)"),
    Mutant::new("2pc-coordinator-crash-blocks", Bug::SuccessorIgnoresInquiries)
        .killed_by(NO_LOCK_LEFT)
        .at("crash")
        .lesson("the successor must end the attempts of a leader that has crashed (atomix/atomix#360)"),
    Mutant::new("epoch-reused", Bug::EpochReused)
        .killed_by(ATOMIC)
        .at("crash")
        .lesson("a new leader needs a new epoch, or the abort of an old attempt ends a new one with the same ID"),
    Mutant::new("answers-before-decision", Bug::AnswersBeforeDecision)
        .killed_by(ANSWER_IS_LOGGED)
        .at("crash")
        .lesson("an outcome that is not in the log can be lost"),
    Mutant::new("never-locks", Bug::Never(Guard::NoConflict))
        .killed_by("a second attempt can get all its locks")
        .lesson("a participant that grants no lock is safe, but no transaction over several shards commits"),
    Mutant::new("never-decides", Bug::Never(Guard::CurrentEpoch))
        .killed_by(NO_LOCK_LEFT)
        .at("local")
        .lesson("a coordinator that cannot log its decision leaves the writers locked"),
    Mutant::new("waits-in-parallel", Bug::WaitsInParallel)
        .killed_by(NO_DEADLOCK)
        .lesson("an attempt may wait only if it takes its locks in order"),
];
