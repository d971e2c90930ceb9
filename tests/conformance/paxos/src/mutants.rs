//! The bugs of the code, with the evidence that must catch each.

use super::READS_WAIT_FOR_NEW_ROUND;
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::sim::SAME_RECOVERY;
use proofmark_conform::steps::{REFINES, TAKES_ALL};
use proofmark_mapping_replicated_log::{AGREE, READS_ALL, RECOVERS};
use proofmark_protocols::paxos::Bug;

/// Refinement must find a step that the model forbids.
const EXPLORED: (Link, &str) = (Link::Refinement, REFINES);
/// Trace validation must find such a step in a simulated run.
const SIMULATED: (Link, &str) = (Link::TraceValidation, REFINES);
/// A client history must show servers that commit different values.
const DISAGREE: (Link, &str) = (Link::ClientHistories, AGREE);
/// A client history must show a read that misses an earlier commit.
const STALE_READ: (Link, &str) = (Link::ClientHistories, READS_ALL);
/// A client history must show a cluster that does not recover after faults cease.
const NO_PROGRESS: (Link, &str) = (Link::ClientHistories, RECOVERS);

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant::new("paxos-stale-promise-counted", Bug::StalePromiseCounted)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("repeated")
        .lesson("a promise counts only for its own ballot"),
    CodeMutant::new("paxos-acceptor-log-loss", Bug::LogLost)
        .killed_by(&[EXPLORED, SIMULATED, NO_PROGRESS])
        .lesson("promises and votes survive a restart"),
    CodeMutant::new("multipaxos-election-merge-offset", Bug::MergeOffset)
        .killed_by(&[EXPLORED, SIMULATED, DISAGREE])
        .at("log-pair")
        .lesson("a promise reports each vote for the slot in which it was cast"),
    CodeMutant::new("dpaxos-quorum-safety", Bug::SmallPrepareQuorum)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "Sync"), DISAGREE])
        .at("write-one")
        .lesson("every prepare quorum must intersect every accept quorum"),
    CodeMutant::new("paxos-accept-needs-equal-ballot", Bug::AcceptNeedsEqualBallot)
        .killed_by(&[EXPLORED, SIMULATED, NO_PROGRESS])
        .lesson("an acceptor that has missed phase 1 still accepts the ballot's proposals"),
    CodeMutant::new("paxos-ballot-not-persisted", Bug::BallotNotPersisted)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "Prepare")])
        .lesson("a ballot is durable before it is used"),
    CodeMutant::new("multipaxos-forward-lost", Bug::NeverResends)
        .killed_by(&[NO_PROGRESS])
        .lesson("a leader retransmits a proposal that was lost"),
    CodeMutant::new("paxos-bal-overwritten-by-vbal", Bug::PromiseOverwritten)
        .killed_by(&[EXPLORED, SIMULATED])
        .lesson("recovery restores the promised ballot, which can be higher than that of the last vote"),
    CodeMutant::new("cassandra-lwt-nonlinear-read", Bug::ReadsPastInProgress)
        .killed_by(&[EXPLORED, SIMULATED, STALE_READ])
        .at("reads")
        .lesson("a new leader answers reads only after the values that it has recovered are chosen"),
    CodeMutant::new("partial-promise-counted", Bug::PartialPromiseCounted)
        .killed_by(&[EXPLORED, SIMULATED, DISAGREE])
        .at("log-pair")
        .lesson("a promise counts only after all of its votes have arrived"),
    CodeMutant::new("adopts-first-report", Bug::AdoptsFirstReport)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("rounds")
        .lesson("a new leader proposes the reported value with the highest ballot"),
    CodeMutant::new("promises-trimmed", Bug::PromisesTrimmed)
        .killed_by(&[EXPLORED, SIMULATED, DISAGREE])
        .at("snapshots")
        .lesson("an acceptor must not promise if it has trimmed slots that the candidate asks for"),
    CodeMutant::new("accepts-below-promise", Bug::AcceptsBelowPromise)
        .killed_by(&[EXPLORED, SIMULATED, NO_PROGRESS])
        .lesson("an acceptor rejects proposals of ballots below its promise"),
    CodeMutant::new("acknowledges-before-sync", Bug::AcknowledgesBeforeSync)
        .killed_by(&[EXPLORED, SIMULATED, NO_PROGRESS])
        .at("async-disk")
        .lesson("a vote is durable before it is sent"),
    CodeMutant::new("acknowledges-past-gap", Bug::AcknowledgesPastGap)
        .killed_by(&[EXPLORED, SIMULATED, NO_PROGRESS])
        .at("log-pair")
        .lesson("an acknowledgement covers all earlier slots, so it must stop at a gap"),
    CodeMutant::new("old-votes-count", Bug::OldVotesCount)
        .killed_by(&[EXPLORED, SIMULATED, DISAGREE])
        .lesson("a vote of an earlier ballot does not count, since it may be for another value"),
    CodeMutant::new("stale-accepted-counted", Bug::StaleAcceptedCounted)
        .killed_by(&[EXPLORED, SIMULATED, NO_PROGRESS])
        .at("repeated")
        .lesson("an acknowledgement counts only for its own ballot"),
    CodeMutant::new("unsynced-counted", Bug::UnsyncedCounted)
        .killed_by(&[EXPLORED, SIMULATED, NO_PROGRESS])
        .at("async-disk")
        .lesson("the leader's own vote counts only once it is durable"),
    CodeMutant::new("heartbeats-end", Bug::HeartbeatsEnd)
        .killed_by(&[(Link::Refinement, TAKES_ALL), (Link::ModelDrivenTests, "Heartbeat"), NO_PROGRESS])
        .lesson("a leader sets its heartbeat timer again each time it fires"),
    CodeMutant::new("snapshot-drops-votes", Bug::SnapshotDropsVotes)
        .killed_by(&[EXPLORED, SIMULATED, DISAGREE])
        .at("snapshots")
        .lesson("a snapshot must keep the votes for later slots, since a quorum may rely on them"),
    CodeMutant::new("stale-round-counted", Bug::StaleRoundCounted)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "BeginRead")])
        .at("reads")
        .lesson("a confirmation counts only for its own round of reads"),
    CodeMutant::new("read-joins-round", Bug::ReadJoinsRound)
        .killed_by(&[(Link::Refinement, READS_WAIT_FOR_NEW_ROUND)])
        .at("reads")
        .lesson("a read waits for the next round, since the current one may have been confirmed before it"),
    CodeMutant::new("proposes-after-stop", Bug::ProposesAfterStop)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("members")
        .lesson("the slots after a stop sign belong to the new voters"),
    CodeMutant::new("keeps-ballot-after-stop", Bug::KeepsBallotAfterStop)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("members")
        .lesson("after a stop sign, a leader needs promises from the new voters"),
    CodeMutant::new("learners-count", Bug::LearnersCount)
        .killed_by(&[EXPLORED, SIMULATED, NO_PROGRESS])
        .at("members-learner")
        .lesson("learners do not count towards a quorum"),
    CodeMutant::new("checkpoint-drops-promise", Bug::CheckpointDropsPromise)
        .killed_by(&[(Link::TraceValidation, SAME_RECOVERY)])
        .at("three-snapshots")
        .lesson("a checkpoint replaces all records, so it must include the promised ballot"),
];
