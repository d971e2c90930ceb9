//! The bugs of the sharded store that its simulation must find.
//!
//! `mutants distributed-transactions` plants the other bugs of transactions, and tests of the node plant
//! `RefusesAfterSend` and `FailsOutsideSession`.

use crate::shards::history::{ACCOUNTS, ANSWERS, BACKUPS, LISTS, REGISTERS};
use crate::simulator::{AGREEMENT, CHECKPOINTS, FEW_MOVES, ISOLATION};
use crate::workload::PROGRESS;
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_impl::kv::shards::Bug;

pub(crate) const OF_SHARDS: &[CodeMutant<Bug>] = &[
    CodeMutant::new("read-locks-released-early", Bug::ReadLocksReleasedEarly)
        .killed_by(&[(Link::ClientHistories, LISTS)])
        .lesson("Releasing a read lock before all participants have their locks allows write skew."),
    CodeMutant::new("reads-ignore-locks", Bug::ReadsIgnoreLocks).killed_by(&[(Link::ClientHistories, LISTS)]).lesson(
        "A client gets its answer before all participants have committed, so a read must wait for their locks.",
    ),
    CodeMutant::new("writes-ignore-locks", Bug::WritesIgnoreLocks)
        .killed_by(&[(Link::ClientHistories, REGISTERS)])
        .lesson("A write within one shard can come between a transaction's reads and its writes."),
    CodeMutant::new("ranges-not-locked", Bug::RangesNotLocked)
        .killed_by(&[(Link::ClientHistories, BACKUPS)])
        .lesson("Without range locks, a backup reads each shard at a different time."),
    CodeMutant::new("2pc-heuristic-decision", Bug::HeuristicAbort)
        .killed_by(&[(Link::ClientHistories, ACCOUNTS)])
        .lesson("A participant in doubt cannot know whether the others have committed."),
    CodeMutant::new("2pc-coordinator-crash-blocks", Bug::SuccessorIgnoresInquiries)
        .killed_by(&[(Link::ClientHistories, PROGRESS)])
        .lesson("The coordinator's next leader must finish the attempts that its predecessor has left open."),
    CodeMutant::new("2pc-rollback-leaves-locks", Bug::AbortLeavesLocks)
        .killed_by(&[(Link::ClientHistories, PROGRESS)])
        .lesson("The locks of an aborted attempt block all later ones."),
    CodeMutant::new("2pc-prepared-state-in-memory", Bug::VotesBeforeLogging)
        .killed_by(&[(Link::ClientHistories, LISTS)])
        .lesson("A vote is a promise, which the participant's next leader must keep."),
    CodeMutant::new("retry-commits-again", Bug::RetryCommitsAgain)
        .killed_by(&[(Link::ClientHistories, REGISTERS)])
        .lesson("A client retries a transaction whose answer is lost, and the retry must not commit again."),
    CodeMutant::new("snapshot-omits-prepared", Bug::SnapshotOmitsPrepared)
        .killed_by(&[(Link::ClientHistories, AGREEMENT)])
        .lesson("A replica that moves or restarts in the middle of a transaction must still commit its writes."),
    CodeMutant::new("never-waits", Bug::NeverWaits)
        .killed_by(&[(Link::ClientHistories, PROGRESS)])
        .lesson("A large transaction that retries instead of waiting never finds all its keys unlocked."),
    CodeMutant::new("replica-deleted-early", Bug::ReplicaDeletedEarly)
        .killed_by(&[(Link::ClientHistories, PROGRESS)])
        .lesson("A group needs a quorum of its old replicas to complete a membership change."),
    CodeMutant::new("forwards-with-new-number", Bug::ForwardsWithNewNumber)
        .killed_by(&[(Link::ClientHistories, ANSWERS)])
        .lesson("A forwarded write must keep its sequence number, or the client's next write is taken for a retry."),
    CodeMutant::new("placement-not-written", Bug::PlacementNotWritten)
        .killed_by(&[(Link::ClientHistories, CHECKPOINTS)])
        .lesson("A node that forgets a replica forgets the entries that it has acknowledged."),
    CodeMutant::new("reads-at-any-replica", Bug::ReadsAtAnyReplica)
        .killed_by(&[(Link::ClientHistories, LISTS)])
        .lesson("The replica at the client's node may be behind."),
    CodeMutant::new("asks-unavailable-shards", Bug::AsksUnavailableShards)
        .killed_by(&[(Link::ClientHistories, ISOLATION)])
        .lesson("A request that can only abort keeps its locks in the healthy shards until it does."),
    CodeMutant::new("ring-of-ranks", Bug::RingOfRanks)
        .killed_by(&[(Link::ClientHistories, FEW_MOVES)])
        .lesson("A placement can be balanced and safe, and still move most replicas when one node leaves."),
];
