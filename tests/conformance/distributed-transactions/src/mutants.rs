//! The bugs of the code, with the evidence that must catch each.

use super::clients::{CLEAN, SERIALIZABLE};
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::steps::REFINES;
use proofmark_impl::kv::shards::Bug;

const EXPLORED: (Link, &str) = (Link::L1, REFINES);
const SIMULATED: (Link, &str) = (Link::L2, REFINES);
const ANOMALY: (Link, &str) = (Link::L5, SERIALIZABLE);
const STUCK: (Link, &str) = (Link::L5, CLEAN);

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant {
        name: "2pc-late-prepare-after-rollback",
        bug: Bug::LatePrepareAccepted,
        bound: "timeout",
        expected: &[EXPLORED, SIMULATED],
        lesson: "an abort that overtakes its prepare must leave a record (tikv/tikv#921, apache/incubator-seata#2711)",
    },
    CodeMutant {
        name: "2pc-commit-twice-two-ts",
        bug: Bug::CommitsTwice,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "Decide")],
        lesson: "a participant must remember a commit, or a repeated prepare takes the lock again (tikv/tikv#10600)",
    },
    CodeMutant {
        name: "2pc-rollback-record-collapsed",
        bug: Bug::AbortRecordCollapsed,
        bound: "rivals",
        expected: &[EXPLORED, SIMULATED],
        lesson: "each abort needs a record of its own (tikv/tikv#7364)",
    },
    CodeMutant {
        name: "horizon-ignored",
        bug: Bug::HorizonIgnored,
        bound: "repeated",
        expected: &[EXPLORED, SIMULATED, ANOMALY],
        lesson: "a participant that forgets an attempt must still refuse its prepare",
    },
    CodeMutant {
        name: "2pc-lazy-recovery-vs-groupcommit",
        bug: Bug::InquiryAbortsUndecided,
        bound: "repeated",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "Inquire"), ANOMALY],
        lesson: "an inquiry must not abort an attempt that may still commit (scalar-labs/scalardb#2135)",
    },
    CodeMutant {
        name: "2pc-coordinator-crash-blocks",
        bug: Bug::SuccessorIgnoresInquiries,
        bound: "ci",
        expected: &[STUCK],
        lesson: "the successor must end the attempts of a leader that has crashed (atomix/atomix#360)",
    },
    CodeMutant {
        name: "2pc-prepared-state-in-memory",
        bug: Bug::VotesBeforeLogging,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, ANOMALY],
        lesson: "a vote must be durable before it is sent (MartinKalema/horizontal-scaling-convex#101)",
    },
    CodeMutant {
        name: "2pc-rollback-leaves-locks",
        bug: Bug::AbortLeavesLocks,
        bound: "timeout",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "RaiseHorizon"), STUCK],
        lesson: "an abort must release the locks (tikv/client-rust#547)",
    },
    CodeMutant {
        name: "2pc-heuristic-decision",
        bug: Bug::HeuristicAbort,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "Inquire"), ANOMALY],
        lesson: "a participant in doubt must not decide (scalar-labs/btm#59)",
    },
    CodeMutant {
        name: "snapshot-omits-prepared",
        bug: Bug::SnapshotOmitsPrepared,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "Crash"), ANOMALY],
        lesson: "a replica that moves takes the prepared transactions with it",
    },
    CodeMutant {
        name: "read-locks-released-early",
        bug: Bug::ReadLocksReleasedEarly,
        bound: "skew",
        expected: &[EXPLORED, SIMULATED, ANOMALY],
        lesson: "a reader that keeps no lock until all participants have theirs allows write skew",
    },
    CodeMutant {
        name: "reads-ignore-locks",
        bug: Bug::ReadsIgnoreLocks,
        bound: "local",
        expected: &[EXPLORED, SIMULATED, ANOMALY],
        lesson: "a read of a locked key can miss a write that was already answered",
    },
    CodeMutant {
        name: "writes-ignore-locks",
        bug: Bug::WritesIgnoreLocks,
        bound: "local",
        expected: &[EXPLORED, SIMULATED, ANOMALY],
        lesson: "a write within one shard must not change what a prepared transaction has read",
    },
    CodeMutant {
        name: "ranges-not-locked",
        bug: Bug::RangesNotLocked,
        bound: "scan",
        expected: &[EXPLORED, SIMULATED, ANOMALY],
        lesson: "the read of a range must lock it, also where it has no key",
    },
    CodeMutant {
        name: "participant-chooses-branch",
        bug: Bug::ParticipantChoosesBranch,
        bound: "branches",
        expected: &[EXPLORED, SIMULATED, ANOMALY],
        lesson: "only the coordinator knows whether all comparisons hold",
    },
    CodeMutant {
        name: "decides-at-first-vote",
        bug: Bug::DecidesAtFirstVote,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "RaiseHorizon"), ANOMALY],
        lesson: "a commit needs the votes of all participants",
    },
    CodeMutant {
        name: "answers-before-decision",
        bug: Bug::AnswersBeforeDecision,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "RaiseHorizon"), ANOMALY],
        lesson: "an outcome that is not in the log can be lost",
    },
    CodeMutant {
        name: "forgets-before-acknowledged",
        bug: Bug::ForgetsBeforeAcknowledged,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "Tell"), ANOMALY],
        lesson: "a commit that is forgotten too early is presumed to be an abort",
    },
    CodeMutant {
        name: "retry-commits-again",
        bug: Bug::RetryCommitsAgain,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "Recall"), ANOMALY],
        lesson: "a repeated request gets the answer of the first",
    },
    CodeMutant {
        name: "epoch-reused",
        bug: Bug::EpochReused,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "RaiseHorizon"), STUCK],
        lesson: "the attempts of a new leader need new names",
    },
    CodeMutant {
        name: "read-not-confirmed",
        bug: Bug::ReadNotConfirmed,
        bound: "deposed-reader",
        expected: &[EXPLORED, SIMULATED],
        lesson: "the successor of a deposed coordinator may have released its read locks",
    },
    CodeMutant {
        name: "waits-in-parallel",
        bug: Bug::WaitsInParallel,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "Resend"), STUCK],
        lesson: "an attempt may wait only if it takes its locks in order",
    },
    CodeMutant {
        name: "never-waits",
        bug: Bug::NeverWaits,
        bound: "rivals",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "RaiseHorizon")],
        lesson: "a transaction that never waits for a lock can starve; the links notice only that its steps are not \
                 the model's",
    },
];
