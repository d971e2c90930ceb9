//! The bugs of the code, with the evidence that must catch each.

use super::clients::{NO_LOCK_LEFT, SERIALIZABLE};
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::steps::REFINES;
use proofmark_impl::kv::shards::Bug;

const EXPLORED: (Link, &str) = (Link::Refinement, REFINES);
const SIMULATED: (Link, &str) = (Link::TraceValidation, REFINES);
const ANOMALY: (Link, &str) = (Link::ClientHistories, SERIALIZABLE);
const STUCK: (Link, &str) = (Link::ClientHistories, NO_LOCK_LEFT);

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant::new("2pc-late-prepare-after-rollback", Bug::LatePrepareAccepted)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("timeout")
        .lesson("an abort that overtakes its prepare must leave a record (tikv/tikv#921, apache/incubator-seata#2711)"),
    CodeMutant::new("2pc-commit-twice-two-ts", Bug::CommitsTwice)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "Decide")])
        .lesson("a participant must remember a commit, or a repeated prepare takes the lock again (tikv/tikv#10600)"),
    CodeMutant::new("2pc-rollback-record-collapsed", Bug::AbortRecordCollapsed)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("rivals")
        .lesson("each abort needs a record of its own (tikv/tikv#7364)"),
    CodeMutant::new("horizon-ignored", Bug::HorizonIgnored)
        .killed_by(&[EXPLORED, SIMULATED, ANOMALY])
        .at("repeated")
        .lesson("a participant that forgets an attempt must still refuse its prepare"),
    CodeMutant::new("2pc-lazy-recovery-vs-groupcommit", Bug::InquiryAbortsUndecided)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "Inquire"), ANOMALY])
        .at("repeated")
        .lesson("an inquiry must not abort an attempt that may still commit (scalar-labs/scalardb#2135)"),
    CodeMutant::new("2pc-coordinator-crash-blocks", Bug::SuccessorIgnoresInquiries)
        .killed_by(&[STUCK])
        .lesson("the successor must end the attempts of a leader that has crashed (atomix/atomix#360)"),
    CodeMutant::new("2pc-prepared-state-in-memory", Bug::VotesBeforeLogging)
        .killed_by(&[EXPLORED, SIMULATED, ANOMALY])
        .lesson("a vote must be durable before it is sent (MartinKalema/horizontal-scaling-convex#101)"),
    CodeMutant::new("2pc-rollback-leaves-locks", Bug::AbortLeavesLocks)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "RaiseHorizon"), STUCK])
        .at("timeout")
        .lesson("an abort must release the locks (tikv/client-rust#547)"),
    CodeMutant::new("2pc-heuristic-decision", Bug::HeuristicAbort)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "Inquire"), ANOMALY])
        .lesson("a participant in doubt must not decide (scalar-labs/btm#59)"),
    CodeMutant::new("snapshot-omits-prepared", Bug::SnapshotOmitsPrepared)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "Crash"), ANOMALY])
        .lesson("a snapshot must include the prepared transactions, or a replica that moves loses them"),
    CodeMutant::new("read-locks-released-early", Bug::ReadLocksReleasedEarly)
        .killed_by(&[EXPLORED, SIMULATED, ANOMALY])
        .at("skew")
        .lesson("releasing a read lock before all participants have their locks allows write skew"),
    CodeMutant::new("reads-ignore-locks", Bug::ReadsIgnoreLocks)
        .killed_by(&[EXPLORED, SIMULATED, ANOMALY])
        .at("local")
        .lesson("a read that ignores a lock can miss an acknowledged write"),
    CodeMutant::new("writes-ignore-locks", Bug::WritesIgnoreLocks)
        .killed_by(&[EXPLORED, SIMULATED, ANOMALY])
        .at("local")
        .lesson("a write within one shard must not change what a prepared transaction has read"),
    CodeMutant::new("ranges-not-locked", Bug::RangesNotLocked)
        .killed_by(&[EXPLORED, SIMULATED, ANOMALY])
        .at("scan")
        .lesson("a range read must lock the whole range, including its gaps, to prevent phantoms"),
    CodeMutant::new("participant-chooses-branch", Bug::ParticipantChoosesBranch)
        .killed_by(&[EXPLORED, SIMULATED, ANOMALY])
        .at("branches")
        .lesson("only the coordinator knows whether all comparisons hold"),
    CodeMutant::new("decides-at-first-vote", Bug::DecidesAtFirstVote)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "RaiseHorizon"), ANOMALY])
        .lesson("a commit needs the votes of all participants"),
    CodeMutant::new("answers-before-decision", Bug::AnswersBeforeDecision)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "RaiseHorizon"), ANOMALY])
        .lesson("an outcome that is not in the log can be lost"),
    CodeMutant::new("forgets-before-acknowledged", Bug::ForgetsBeforeAcknowledged)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "Tell"), ANOMALY])
        .lesson("a commit that is forgotten too early is presumed to be an abort"),
    CodeMutant::new("retry-commits-again", Bug::RetryCommitsAgain)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "Recall"), ANOMALY])
        .lesson("a retry must get the first attempt's answer, and not commit again"),
    CodeMutant::new("epoch-reused", Bug::EpochReused)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "RaiseHorizon"), STUCK])
        .lesson("a new leader needs a new epoch, so that its attempts have new IDs"),
    CodeMutant::new("read-not-confirmed", Bug::ReadNotConfirmed)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("deposed-reader")
        .lesson("the successor of a deposed coordinator may have released its read locks"),
    CodeMutant::new("waits-in-parallel", Bug::WaitsInParallel)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "Resend"), STUCK])
        .lesson("an attempt may wait only if it takes its locks in order"),
    CodeMutant::new("never-waits", Bug::NeverWaits)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "RaiseHorizon")])
        .at("rivals")
        .lesson(
            "a transaction that never waits for a lock can starve; these checks notice only that the model does not \
             allow its steps",
        ),
];
