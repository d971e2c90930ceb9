//! The bugs of the code, and what each link must say of them. A link that is not named must miss the bug.

use super::compaction::STUTTERS;
use super::{LOCKS, REFINES};
use proofmark_conform::links::{self, CodeMutant, Link};
use proofmark_protocols::two_phase::Bug;

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant::new("forgets-before-acknowledged", Bug::ForgetsBeforeAcknowledged)
        .killed_by(&[(Link::L1, REFINES[0]), (Link::L2, "tm_state"), (Link::L5, links::LINEARIZABLE)])
        .lesson("a commit is forgotten when the last participant has acknowledged it, not the first"),
    CodeMutant::new("commit-on-majority", Bug::CommitOnMajority)
        .killed_by(&[(Link::L1, REFINES[0]), (Link::L2, "tm_state"), (Link::L5, links::LINEARIZABLE)])
        .at("three-participants")
        .lesson("atomic commitment is unanimous; consensus is not"),
    CodeMutant::new("repeated-vote-counts", Bug::RepeatedVoteCounts)
        .killed_by(&[(Link::L1, REFINES[0]), (Link::L2, "tm_state"), (Link::L5, links::LINEARIZABLE)])
        .lesson("a vote that arrives twice is one vote"),
    CodeMutant::new("decision-lost-at-recovery", Bug::DecisionLostAtRecovery)
        .killed_by(&[
            (Link::L1, REFINES[0]),
            (Link::L2, "tm_state"),
            (Link::L3, "TMRestart"),
            (Link::L5, links::LINEARIZABLE),
        ])
        .lesson("who recovers without its decisions presumes them aborted"),
    CodeMutant::new("abort-on-late-no", Bug::AbortOnLateNo)
        .killed_by(&[(Link::L1, REFINES[0]), (Link::L2, "tm_state")])
        .lesson("what is decided is decided"),
    CodeMutant::new("inquiry-from-memory", Bug::InquiryFromMemory)
        .killed_by(&[(Link::L1, REFINES[0]), (Link::L2, "sent"), (Link::L5, links::LINEARIZABLE)])
        .lesson("what is not decided is not aborted yet"),
    CodeMutant::new("reused-identifier", Bug::ReusedIdentifier)
        .killed_by(&[
            (Link::L1, REFINES[0]),
            (Link::L2, "tm_state"),
            (Link::L3, "TMCrash"),
            (Link::L5, links::LINEARIZABLE),
        ])
        .at("two-transactions")
        .lesson("an identifier that comes twice makes the second transaction the first"),
    CodeMutant::new("vote-before-sync", Bug::VoteBeforeSync)
        .killed_by(&[(Link::L1, REFINES[0]), (Link::L2, "rm_state"), (Link::L5, links::LINEARIZABLE)])
        .lesson("a vote binds from the moment that it is sent, so it is durable before"),
    CodeMutant::new("2pc-prepared-state-in-memory", Bug::PreparedInMemory)
        .killed_by(&[
            (Link::L1, REFINES[0]),
            (Link::L2, "rm_state"),
            (Link::L3, "RMCrash"),
            (Link::L5, links::LINEARIZABLE),
        ])
        .lesson("what was voted for survives a crash (MartinKalema/horizontal-scaling-convex#101)"),
    CodeMutant::new("unlocks-in-doubt", Bug::UnlocksInDoubt)
        .killed_by(&[(Link::L1, LOCKS), (Link::L5, links::LINEARIZABLE)])
        .lesson("who is in doubt keeps its locks, however long"),
    CodeMutant::new("2pc-heuristic-decision", Bug::HeuristicDecision)
        .killed_by(&[(Link::L1, REFINES[0]), (Link::L2, "rm_state"), (Link::L5, links::LINEARIZABLE)])
        .lesson("who is in doubt may not decide alone (scalar-labs/btm#59)"),
    CodeMutant::new("2pc-late-prepare-after-rollback", Bug::ForgottenRollback)
        .killed_by(&[(Link::L1, REFINES[0]), (Link::L2, "rm_state"), (Link::L5, links::QUIESCENCE)])
        .lesson("a rollback leaves a record, or a late prepare undoes it (tikv/tikv#921)"),
    CodeMutant::new("2pc-rollback-leaves-locks", Bug::RollbackLeavesLocks)
        .killed_by(&[(Link::L1, LOCKS)])
        .lesson("a rollback releases what the work had locked (tikv/client-rust#547)"),
    CodeMutant::new("2pc-orphan-prepared-after-checkpoint", Bug::OrphanPrepared)
        .killed_by(&[
            (Link::L1, REFINES[0]),
            (Link::L2, "rm_state"),
            (Link::L3, "RMRestart"),
            (Link::L5, links::LINEARIZABLE),
        ])
        .lesson("recovery restores the outcome together with the vote (greenplum-db/gpdb#10987)"),
    CodeMutant::new("2pc-commit-twice-two-ts", Bug::CommitTwice)
        .killed_by(&[(Link::L1, REFINES[0]), (Link::L2, "rm_state"), (Link::L5, links::QUIESCENCE)])
        .lesson("a prepare that comes after the commit is not obeyed once more (tikv/tikv#10600)"),
    CodeMutant::new("no-horizon-at-recovery", Bug::NoHorizonAtRecovery)
        .killed_by(&[(Link::L2, "rm_state")])
        .lesson("a participant that drops old outcomes must ignore the prepares of their transactions"),
    CodeMutant::new("compaction-drops-commits", Bug::CompactionDropsCommits)
        .killed_by(&[(Link::L1, STUTTERS)])
        .lesson("compaction keeps a commit until it has ended"),
    CodeMutant::new("compaction-drops-prepared", Bug::CompactionDropsPrepared)
        .killed_by(&[(Link::L1, STUTTERS)])
        .lesson("compaction keeps each transaction in doubt"),
    CodeMutant::new("compaction-keeps-one-outcome", Bug::CompactionKeepsOneOutcome)
        .killed_by(&[(Link::L1, STUTTERS)])
        .at("two-transactions")
        .lesson("compaction drops an outcome only if recovery will ignore the prepare of its transaction"),
    CodeMutant::new("compaction-drops-writes", Bug::CompactionDropsWrites)
        .killed_by(&[(Link::L1, STUTTERS)])
        .lesson("a participant's log is also its store, so compaction keeps the last write of each key"),
    CodeMutant::new("number-wraps", Bug::NumberWraps)
        .killed_by(&[(Link::L2, "tm_state"), (Link::L5, links::LINEARIZABLE)])
        .at("two-transactions")
        .lesson("what small bounds never reach is reached by long runs"),
];
