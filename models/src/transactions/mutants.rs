//! Mutants of the model of distributed transactions, and the properties that kill them.

use super::Guard;
use super::properties::{
    APPLICATION_IS_TOLD, APPLIED_AT_MOST_ONCE, CRASHED_TAKES_NO_STEPS, FORGETS_SAFELY, REPORTED_ABORT_NEVER_COMMITS,
    REPORTED_COMMIT_NEVER_ABORTS,
};
use proofmark_vocabulary::Mutant;

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A leader finishes only the transactions that it has begun itself.
    LooksAfterItsOwn,
    /// A participant forgets a commit, and executes a repeated request.
    ForgottenCommit,
    /// An abort does not release the lock.
    RollbackLeavesLocks,
    /// An abort record overwrites the abort record of another transaction.
    CollapsedRecord,
    /// A replica takes over without appending an entry to the log.
    TakesOverOffTheLog,
    /// A participant that restarts does not lock the keys of transactions in doubt.
    RecoveryForgetsLocks,
    /// A leader presumes the abort of a transaction that an earlier leader committed and did not announce.
    UntoldIsAborted,
    /// A participant ignores the outcome of a transaction that was in doubt when it restarted.
    OutcomeIgnoredAfterRestart,
    /// An application that loses its connection to the leader is told that its transaction has aborted.
    LostConnectionIsAbort,
    /// A leader that times out in a one-phase transaction reports an abort.
    TimeoutIsAbort,
    /// A leader that has every vote reports the commit before the log has it.
    ReportsBeforeTheLog,
    /// A leader announces a commit to the participants, but does not report it to the application.
    CommitUnreported,
    /// A guard never holds.
    Never(Guard),
}

const AGREEMENT: &str = "AC1 agreement";
const STABILITY: &str = "AC2 stability";
const COMMIT_VALIDITY: &str = "AC3 commit validity";
const ABORT_VALIDITY: &str = "AC3 abort validity";
const LATE_MESSAGES_HARMLESS: &str = "late messages are harmless";

pub(super) const MUTANTS: &[Mutant<Bug>] = &[
    Mutant::new("2pc-coordinator-crash-blocks", Bug::LooksAfterItsOwn)
        .killed_by(super::properties::NON_BLOCKING)
        .at("takeover")
        .lesson("a new leader must finish its predecessor's transactions, or their locks stay (atomix/atomix#360)"),
    Mutant::new("2pc-commit-twice-two-ts", Bug::ForgottenCommit)
        .killed_by(APPLIED_AT_MOST_ONCE)
        .at("shared-locks")
        .lesson("a participant must not execute a repeated request after its commit (tikv/tikv#10600)"),
    Mutant::new("2pc-rollback-leaves-locks", Bug::RollbackLeavesLocks)
        .killed_by("an ended transaction holds no lock")
        .lesson("an abort must release all locks, also of a prepared transaction (tikv/client-rust#547)"),
    Mutant::new("2pc-rollback-record-collapsed", Bug::CollapsedRecord)
        .killed_by(AGREEMENT)
        .at("shared-locks")
        .lesson("a key must keep the record of every abort, not only of the last one (tikv/tikv#7364)"),
    Mutant::new("takes-over-off-the-log", Bug::TakesOverOffTheLog)
        .killed_by(AGREEMENT)
        .at("suspicion")
        .lesson("a new leader may presume aborts only after its log entry has fenced off the old leader"),
    Mutant::new("untold-is-aborted", Bug::UntoldIsAborted)
        .killed_by(AGREEMENT)
        .lesson("a logged commit stands, even if it was never announced"),
    Mutant::new("recovery-forgets-locks", Bug::RecoveryForgetsLocks)
        .killed_by("locks held while in doubt")
        .lesson("recovery must restore the locks of prepared transactions before it serves requests"),
    Mutant::new("outcome-ignored-after-restart", Bug::OutcomeIgnoredAfterRestart)
        .killed_by("AC5 termination")
        .lesson("a participant that restarts in doubt must still apply the outcome"),
    Mutant::new("lost-connection-reported-as-abort", Bug::LostConnectionIsAbort)
        .killed_by(REPORTED_ABORT_NEVER_COMMITS)
        .lesson("after a lost connection the outcome is unknown, not aborted (CorfuDB/CorfuDB#974)"),
    Mutant::new("timeout-reported-as-abort", Bug::TimeoutIsAbort)
        .killed_by(REPORTED_ABORT_NEVER_COMMITS)
        .lesson("a participant that does not answer may have committed"),
    Mutant::new("reported-before-the-log", Bug::ReportsBeforeTheLog)
        .killed_by(REPORTED_COMMIT_NEVER_ABORTS)
        .lesson("a commit must be durable before it is reported to the application"),
    Mutant::new("commit-unreported", Bug::CommitUnreported)
        .killed_by(APPLICATION_IS_TOLD)
        .lesson("the leader must report a commit to the application, not only to the participants"),
    Mutant::new("never-locks", Bug::Never(Guard::KeyFree))
        .killed_by("AC4 non-triviality")
        .lesson("a participant that never gets its lock can only abort"),
    Mutant::new("never-decides", Bug::Never(Guard::Open))
        .killed_by("AC5 termination")
        .lesson("a leader that neither commits nor times out leaves its participants in doubt"),
    Mutant::new("drop-not-begun", Bug::Drop(Guard::NotBegun))
        .killed_by(AGREEMENT)
        .lesson("a retry needs a new transaction ID, or the messages of the first attempt count for it"),
    Mutant::new("drop-leads", Bug::Drop(Guard::Leads))
        .killed_by(ABORT_VALIDITY)
        .lesson("only a leader may decide a transaction or answer an inquiry"),
    Mutant::new("drop-open", Bug::Drop(Guard::Open))
        .killed_by(AGREEMENT)
        .lesson("a leader must not decide a transaction twice"),
    Mutant::new("drop-every-vote-yes", Bug::Drop(Guard::EveryVoteYes))
        .killed_by(COMMIT_VALIDITY)
        .lesson("a commit needs every vote"),
    Mutant::new("drop-place-free", Bug::Drop(Guard::PlaceFree))
        .killed_by(AGREEMENT)
        .at("suspicion")
        .lesson("a deposed leader must not be able to append a commit record"),
    Mutant::new("drop-no-sent", Bug::Drop(Guard::NoSent))
        .killed_by(ABORT_VALIDITY)
        .lesson("an abort needs a no vote or a timeout"),
    Mutant::new("drop-commit-on-record", Bug::Drop(Guard::CommitOnRecord))
        .killed_by(COMMIT_VALIDITY)
        .lesson("a commit must be durable before it is announced"),
    Mutant::new("drop-every-commit-acknowledged", Bug::Drop(Guard::EveryCommitAcknowledged))
        .killed_by(FORGETS_SAFELY)
        .lesson("a coordinator that forgets a commit too early answers an inquiry with an abort"),
    Mutant::new("drop-inquiry-sent", Bug::Drop(Guard::InquirySent))
        .killed_by(ABORT_VALIDITY)
        .lesson("a leader sends a presumed abort only in answer to an inquiry"),
    Mutant::new("drop-nothing-on-record", Bug::Drop(Guard::NothingOnRecord))
        .killed_by(AGREEMENT)
        .lesson("a leader must not answer with an abort while it has a record of the commit"),
    Mutant::new("drop-not-open", Bug::Drop(Guard::NotOpen))
        .killed_by(AGREEMENT)
        .lesson("a leader must not presume that an undecided transaction is aborted"),
    Mutant::new("drop-of-the-past", Bug::Drop(Guard::OfThePast))
        .killed_by(AGREEMENT)
        .at("suspicion")
        .lesson("a deposed leader must not presume the abort of a transaction that its successor began"),
    Mutant::new("drop-prepare-sent", Bug::Drop(Guard::PrepareSent))
        .killed_by(ABORT_VALIDITY)
        .lesson("a participant prepares only when the coordinator asks it to"),
    Mutant::new("drop-one-phase-sent", Bug::Drop(Guard::OnePhaseSent))
        .killed_by(COMMIT_VALIDITY)
        .lesson("only the participant of a one-phase transaction may commit on its own"),
    Mutant::new("drop-working", Bug::Drop(Guard::Working))
        .killed_by(STABILITY)
        .lesson("a participant that has finished must not vote again"),
    Mutant::new("drop-key-free", Bug::Drop(Guard::KeyFree))
        .killed_by("locks held while in doubt")
        .at("contention")
        .lesson("a prepared transaction keeps its lock until the participant learns the outcome"),
    Mutant::new("drop-in-doubt", Bug::Drop(Guard::InDoubt))
        .killed_by(ABORT_VALIDITY)
        .lesson("only a prepared participant asks for the outcome"),
    Mutant::new("drop-commit-sent", Bug::Drop(Guard::CommitSent))
        .killed_by(COMMIT_VALIDITY)
        .lesson("a participant commits only when the coordinator tells it to"),
    Mutant::new("drop-abort-sent", Bug::Drop(Guard::AbortSent))
        .killed_by(ABORT_VALIDITY)
        .lesson("a prepared participant must wait for the coordinator's decision"),
    Mutant::new("drop-not-read-only", Bug::Drop(Guard::NotReadOnly))
        .killed_by(LATE_MESSAGES_HARMLESS)
        .lesson("a read-only participant takes no part in the second phase"),
    Mutant::new("drop-not-committed", Bug::Drop(Guard::NotCommitted))
        .killed_by(STABILITY)
        .lesson("a participant that has committed must ignore a presumed abort"),
    Mutant::new("drop-up", Bug::Drop(Guard::Up))
        .killed_by(CRASHED_TAKES_NO_STEPS)
        .lesson("a crashed node takes no steps"),
    Mutant::new("drop-down", Bug::Drop(Guard::Down))
        .killed_by(CRASHED_TAKES_NO_STEPS)
        .lesson("only a crashed node restarts"),
];
