//! The bugs of the sharded store that its simulation must find.
//!
//! `mutants distributed-transactions` plants the other bugs of transactions, and a test of the node `RefusesAfterSend`.

use super::Mutant;
use crate::shards::history::{ACCOUNTS, ANSWERS, BACKUPS, LISTS, REGISTERS};
use crate::simulator::{AGREEMENT, CHECKPOINTS};
use crate::workload::PROGRESS;
use proofmark_conform::links::Link;
use proofmark_impl::kv::shards::Bug;

pub(crate) const OF_SHARDS: &[Mutant<Bug>] = &[
    Mutant {
        name: "read-locks-released-early",
        bug: Bug::ReadLocksReleasedEarly,
        expected: (Link::L5, LISTS),
        lesson: "A participant that only reads must keep its locks until all have theirs, or there is write skew.",
    },
    Mutant {
        name: "reads-ignore-locks",
        bug: Bug::ReadsIgnoreLocks,
        expected: (Link::L5, LISTS),
        lesson: "A client has its answer before all participants have committed.",
    },
    Mutant {
        name: "writes-ignore-locks",
        bug: Bug::WritesIgnoreLocks,
        expected: (Link::L5, REGISTERS),
        lesson: "A write within one shard can come between a transaction's reads and its writes.",
    },
    Mutant {
        name: "ranges-not-locked",
        bug: Bug::RangesNotLocked,
        expected: (Link::L5, BACKUPS),
        lesson: "Without locks, a backup has each shard at another moment.",
    },
    Mutant {
        name: "2pc-heuristic-decision",
        bug: Bug::HeuristicAbort,
        expected: (Link::L5, ACCOUNTS),
        lesson: "A participant in doubt cannot know whether the others have committed.",
    },
    Mutant {
        name: "2pc-coordinator-crash-blocks",
        bug: Bug::SuccessorIgnoresInquiries,
        expected: (Link::L5, PROGRESS),
        lesson: "Only the coordinator's next leader can end the attempts that the last one has left.",
    },
    Mutant {
        name: "2pc-rollback-leaves-locks",
        bug: Bug::AbortLeavesLocks,
        expected: (Link::L5, PROGRESS),
        lesson: "The locks of an aborted attempt block all later ones.",
    },
    Mutant {
        name: "2pc-prepared-state-in-memory",
        bug: Bug::VotesBeforeLogging,
        expected: (Link::L5, LISTS),
        lesson: "A vote is a promise, which the participant's next leader must keep.",
    },
    Mutant {
        name: "retry-commits-again",
        bug: Bug::RetryCommitsAgain,
        expected: (Link::L5, REGISTERS),
        lesson: "A client repeats a transaction whose answer is lost.",
    },
    Mutant {
        name: "snapshot-omits-prepared",
        bug: Bug::SnapshotOmitsPrepared,
        expected: (Link::L5, AGREEMENT),
        lesson: "A replica that moves or restarts in the middle of a transaction must still commit its writes.",
    },
    Mutant {
        name: "never-waits",
        bug: Bug::NeverWaits,
        expected: (Link::L5, PROGRESS),
        lesson: "A large transaction that only tries again never finds all its keys free.",
    },
    Mutant {
        name: "replica-deleted-early",
        bug: Bug::ReplicaDeletedEarly,
        expected: (Link::L5, PROGRESS),
        lesson: "A group needs a quorum of its old replicas in order to leave them.",
    },
    Mutant {
        name: "forwards-with-new-number",
        bug: Bug::ForwardsWithNewNumber,
        expected: (Link::L5, ANSWERS),
        lesson: "The numbers of a session belong to its client, whose next write gets the answer of the repetition.",
    },
    Mutant {
        name: "placement-not-written",
        bug: Bug::PlacementNotWritten,
        expected: (Link::L5, CHECKPOINTS),
        lesson: "A node that forgets a replica forgets the entries that it has acknowledged.",
    },
    Mutant {
        name: "reads-at-any-replica",
        bug: Bug::ReadsAtAnyReplica,
        expected: (Link::L5, LISTS),
        lesson: "The replica at the client's node may be behind.",
    },
];
