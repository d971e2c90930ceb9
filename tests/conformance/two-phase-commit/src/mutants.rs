//! The bugs of the code, with the evidence that must catch each. A link that is not listed must miss the bug.

use super::compaction::PRESERVES_RECOVERY;
use super::{IN_DOUBT_HOLD_LOCKS, REFINES};
use proofmark_conform::links::{self, CodeMutant, Link};
use proofmark_protocols::two_phase::Bug;

/// The exhaustive refinement check must catch the bug.
const EXPLORED: (Link, &str) = (Link::Refinement, REFINES[0]);
/// A client history must not be linearizable.
const NOT_LINEARIZABLE: (Link, &str) = (Link::ClientHistories, links::LINEARIZABLE);

/// Trace validation must report this field of the model's state.
const fn traced(field: &'static str) -> (Link, &'static str) {
    (Link::TraceValidation, field)
}

/// The model-driven tests must report this action.
const fn driven(action: &'static str) -> (Link, &'static str) {
    (Link::ModelDrivenTests, action)
}

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant::new("forgets-before-acknowledged", Bug::ForgetsBeforeAcknowledged)
        .killed_by(&[EXPLORED, traced("tm_state"), NOT_LINEARIZABLE])
        .lesson("the coordinator forgets a commit only after every participant has acknowledged it"),
    CodeMutant::new("commit-on-majority", Bug::CommitOnMajority)
        .killed_by(&[EXPLORED, traced("tm_state"), NOT_LINEARIZABLE])
        .at("three-participants")
        .lesson("a commit needs a yes from every participant, not from a majority"),
    CodeMutant::new("repeated-vote-counts", Bug::RepeatedVoteCounts)
        .killed_by(&[EXPLORED, traced("tm_state"), NOT_LINEARIZABLE])
        .lesson("a vote that arrives twice counts only once"),
    CodeMutant::new("decision-lost-at-recovery", Bug::DecisionLostAtRecovery)
        .killed_by(&[EXPLORED, traced("tm_state"), driven("TMRestart"), NOT_LINEARIZABLE])
        .lesson("the coordinator must recover its commits, or it presumes that they were aborted"),
    CodeMutant::new("abort-on-late-no", Bug::AbortOnLateNo)
        .killed_by(&[EXPLORED, traced("tm_state")])
        .lesson("a decision is final, so a no that arrives after the commit is ignored"),
    CodeMutant::new("inquiry-from-memory", Bug::InquiryFromMemory)
        .killed_by(&[EXPLORED, traced("sent"), NOT_LINEARIZABLE])
        .lesson("the coordinator must not presume an abort while it still collects votes"),
    CodeMutant::new("reused-identifier", Bug::ReusedIdentifier)
        .killed_by(&[EXPLORED, traced("tm_state"), driven("TMCrash"), NOT_LINEARIZABLE])
        .at("two-transactions")
        .lesson("IDs must stay unique across restarts, or participants mistake one transaction for another"),
    CodeMutant::new("vote-before-sync", Bug::VoteBeforeSync)
        .killed_by(&[EXPLORED, traced("rm_state"), NOT_LINEARIZABLE])
        .lesson("a participant's prepared record is durable before it votes yes"),
    CodeMutant::new("2pc-prepared-state-in-memory", Bug::PreparedInMemory)
        .killed_by(&[EXPLORED, traced("rm_state"), driven("RMCrash"), NOT_LINEARIZABLE])
        .lesson("a prepared transaction survives a crash (MartinKalema/horizontal-scaling-convex#101)"),
    CodeMutant::new("unlocks-in-doubt", Bug::UnlocksInDoubt)
        .killed_by(&[(Link::Refinement, IN_DOUBT_HOLD_LOCKS), NOT_LINEARIZABLE])
        .lesson("a participant in doubt keeps its locks until it learns the outcome"),
    CodeMutant::new("2pc-heuristic-decision", Bug::HeuristicDecision)
        .killed_by(&[EXPLORED, traced("rm_state"), NOT_LINEARIZABLE])
        .lesson("a participant in doubt must not decide on its own (scalar-labs/btm#59)"),
    CodeMutant::new("2pc-late-prepare-after-rollback", Bug::ForgottenRollback)
        .killed_by(&[EXPLORED, traced("rm_state"), (Link::ClientHistories, links::QUIESCENCE)])
        .lesson("a rollback leaves a record, or a late prepare undoes it (tikv/tikv#921)"),
    CodeMutant::new("2pc-rollback-leaves-locks", Bug::RollbackLeavesLocks)
        .killed_by(&[(Link::Refinement, IN_DOUBT_HOLD_LOCKS)])
        .lesson("a rollback releases the transaction's locks (tikv/client-rust#547)"),
    CodeMutant::new("2pc-orphan-prepared-after-checkpoint", Bug::OrphanPrepared)
        .killed_by(&[EXPLORED, traced("rm_state"), driven("RMRestart"), NOT_LINEARIZABLE])
        .lesson("recovery restores the outcome together with the vote (greenplum-db/gpdb#10987)"),
    CodeMutant::new("2pc-commit-twice-two-ts", Bug::CommitTwice)
        .killed_by(&[EXPLORED, traced("rm_state"), (Link::ClientHistories, links::QUIESCENCE)])
        .lesson("a participant does not prepare a committed transaction again (tikv/tikv#10600)"),
    CodeMutant::new("no-horizon-at-recovery", Bug::NoHorizonAtRecovery)
        .killed_by(&[traced("rm_state")])
        .lesson("a participant that drops old outcomes must ignore the prepares of their transactions"),
    CodeMutant::new("compaction-drops-commits", Bug::CompactionDropsCommits)
        .killed_by(&[(Link::Refinement, PRESERVES_RECOVERY)])
        .lesson("compaction keeps a commit until every participant has acknowledged it"),
    CodeMutant::new("compaction-drops-prepared", Bug::CompactionDropsPrepared)
        .killed_by(&[(Link::Refinement, PRESERVES_RECOVERY)])
        .lesson("compaction keeps each transaction in doubt"),
    CodeMutant::new("compaction-keeps-one-outcome", Bug::CompactionKeepsOneOutcome)
        .killed_by(&[(Link::Refinement, PRESERVES_RECOVERY)])
        .at("two-transactions")
        .lesson("compaction drops an outcome only if recovery will ignore the prepare of its transaction"),
    CodeMutant::new("compaction-drops-writes", Bug::CompactionDropsWrites)
        .killed_by(&[(Link::Refinement, PRESERVES_RECOVERY)])
        .lesson("a participant's log is also its store, so compaction keeps the last write of each key"),
    CodeMutant::new("number-wraps", Bug::NumberWraps)
        .killed_by(&[traced("tm_state"), NOT_LINEARIZABLE])
        .at("two-transactions")
        .lesson("transaction numbers must not wrap around; only long runs have enough transactions to show it"),
];
