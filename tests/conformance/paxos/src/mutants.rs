//! The bugs of the code, with the evidence that must catch each.

use super::READS_WAIT;
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::sim::SAME_RECOVERY;
use proofmark_conform::steps::{REFINES, TAKES_ALL};
use proofmark_impl::paxos::Bug;
use proofmark_mapping_replicated_log::{AGREE, READS_ALL, RECOVERS};

const EXPLORED: (Link, &str) = (Link::L1, REFINES);
const SIMULATED: (Link, &str) = (Link::L2, REFINES);
const DISAGREE: (Link, &str) = (Link::L5, AGREE);
const STALE: (Link, &str) = (Link::L5, READS_ALL);
const STUCK: (Link, &str) = (Link::L5, RECOVERS);

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant {
        name: "paxos-stale-promise-counted",
        bug: Bug::StalePromiseCounted,
        bound: "repeated",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a promise counts only for its own ballot",
    },
    CodeMutant {
        name: "paxos-acceptor-log-loss",
        bug: Bug::LogLost,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, STUCK],
        lesson: "promises and votes survive a restart",
    },
    CodeMutant {
        name: "multipaxos-election-merge-offset",
        bug: Bug::MergeOffset,
        bound: "log-pair",
        expected: &[EXPLORED, SIMULATED, DISAGREE],
        lesson: "a reported vote belongs to one slot",
    },
    CodeMutant {
        name: "dpaxos-quorum-safety",
        bug: Bug::SmallPrepareQuorum,
        bound: "write-one",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "Sync"), DISAGREE],
        lesson: "every prepare quorum meets every accept quorum",
    },
    CodeMutant {
        name: "paxos-accept-needs-equal-ballot",
        bug: Bug::AcceptNeedsEqualBallot,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, STUCK],
        lesson: "an acceptor that has missed phase 1 still accepts",
    },
    CodeMutant {
        name: "paxos-ballot-not-persisted",
        bug: Bug::BallotNotPersisted,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "Prepare")],
        lesson: "a ballot is durable before it is used",
    },
    CodeMutant {
        name: "multipaxos-forward-lost",
        bug: Bug::NeverResends,
        bound: "ci",
        expected: &[STUCK],
        lesson: "a lost proposal is sent again",
    },
    CodeMutant {
        name: "paxos-bal-overwritten-by-vbal",
        bug: Bug::PromiseOverwritten,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED],
        lesson: "the promise can be higher than the last vote",
    },
    CodeMutant {
        name: "cassandra-lwt-nonlinear-read",
        bug: Bug::ReadsPastInProgress,
        bound: "reads",
        expected: &[EXPLORED, SIMULATED, STALE],
        lesson: "a read waits for values that may be chosen",
    },
    CodeMutant {
        name: "partial-promise-counted",
        bug: Bug::PartialPromiseCounted,
        bound: "log-pair",
        expected: &[EXPLORED, SIMULATED, DISAGREE],
        lesson: "a promise counts when all of its votes have arrived",
    },
    CodeMutant {
        name: "adopts-first-report",
        bug: Bug::AdoptsFirstReport,
        bound: "rounds",
        expected: &[EXPLORED, SIMULATED],
        lesson: "only the vote of the highest ballot may be chosen",
    },
    CodeMutant {
        name: "promises-trimmed",
        bug: Bug::PromisesTrimmed,
        bound: "snapshots",
        expected: &[EXPLORED, SIMULATED, DISAGREE],
        lesson: "an acceptor cannot report trimmed slots",
    },
    CodeMutant {
        name: "accepts-below-promise",
        bug: Bug::AcceptsBelowPromise,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, STUCK],
        lesson: "a promise excludes lower ballots",
    },
    CodeMutant {
        name: "acknowledges-before-sync",
        bug: Bug::AcknowledgesBeforeSync,
        bound: "async-disk",
        expected: &[EXPLORED, SIMULATED, STUCK],
        lesson: "a vote is durable before it is sent",
    },
    CodeMutant {
        name: "acknowledges-past-gap",
        bug: Bug::AcknowledgesPastGap,
        bound: "log-pair",
        expected: &[EXPLORED, SIMULATED, STUCK],
        lesson: "an acknowledgement covers all earlier slots",
    },
    CodeMutant {
        name: "old-votes-count",
        bug: Bug::OldVotesCount,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, DISAGREE],
        lesson: "a vote of an earlier ballot may be for another value",
    },
    CodeMutant {
        name: "stale-accepted-counted",
        bug: Bug::StaleAcceptedCounted,
        bound: "repeated",
        expected: &[EXPLORED, SIMULATED, STUCK],
        lesson: "an acknowledgement counts only for its own ballot",
    },
    CodeMutant {
        name: "unsynced-counted",
        bug: Bug::UnsyncedCounted,
        bound: "async-disk",
        expected: &[EXPLORED, SIMULATED, STUCK],
        lesson: "the leader's own vote counts when it is durable",
    },
    CodeMutant {
        name: "heartbeats-end",
        bug: Bug::HeartbeatsEnd,
        bound: "ci",
        expected: &[(Link::L1, TAKES_ALL), (Link::L3, "Heartbeat"), STUCK],
        lesson: "a leader can always send again",
    },
    CodeMutant {
        name: "snapshot-drops-votes",
        bug: Bug::SnapshotDropsVotes,
        bound: "snapshots",
        expected: &[EXPLORED, SIMULATED, DISAGREE],
        lesson: "votes after a snapshot may be part of a choice",
    },
    CodeMutant {
        name: "stale-round-counted",
        bug: Bug::StaleRoundCounted,
        bound: "reads",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "BeginRead")],
        lesson: "a confirmation must follow the read",
    },
    CodeMutant {
        name: "read-joins-round",
        bug: Bug::ReadJoinsRound,
        bound: "reads",
        expected: &[(Link::L1, READS_WAIT)],
        lesson: "the confirmations of a round that has begun may be older than the read",
    },
    CodeMutant {
        name: "proposes-after-stop",
        bug: Bug::ProposesAfterStop,
        bound: "members",
        expected: &[EXPLORED, SIMULATED],
        lesson: "the slots after a stop sign belong to the new voters",
    },
    CodeMutant {
        name: "keeps-ballot-after-stop",
        bug: Bug::KeepsBallotAfterStop,
        bound: "members",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a leader needs promises from the new voters",
    },
    CodeMutant {
        name: "learners-count",
        bug: Bug::LearnersCount,
        bound: "members-learner",
        expected: &[EXPLORED, SIMULATED, STUCK],
        lesson: "only voters form quorums",
    },
    CodeMutant {
        name: "checkpoint-drops-promise",
        bug: Bug::CheckpointDropsPromise,
        bound: "three-snapshots",
        expected: &[(Link::L2, SAME_RECOVERY)],
        lesson: "a checkpoint replaces all records, including the promise",
    },
];
