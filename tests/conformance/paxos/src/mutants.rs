//! The bugs of the code, with the evidence that must catch each.

use super::READS_WAIT;
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::sim::SAME_RECOVERY;
use proofmark_conform::steps::{REFINES, TAKES_ALL};
use proofmark_mapping_replicated_log::{AGREE, READS_ALL, RECOVERS};
use proofmark_protocols::paxos::Bug;

const EXPLORED: (Link, &str) = (Link::L1, REFINES);
const SIMULATED: (Link, &str) = (Link::L2, REFINES);
const DISAGREE: (Link, &str) = (Link::L5, AGREE);
const STALE: (Link, &str) = (Link::L5, READS_ALL);
const STUCK: (Link, &str) = (Link::L5, RECOVERS);

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant::new("paxos-stale-promise-counted", Bug::StalePromiseCounted)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("repeated")
        .lesson("a promise counts only for its own ballot"),
    CodeMutant::new("paxos-acceptor-log-loss", Bug::LogLost)
        .killed_by(&[EXPLORED, SIMULATED, STUCK])
        .lesson("promises and votes survive a restart"),
    CodeMutant::new("multipaxos-election-merge-offset", Bug::MergeOffset)
        .killed_by(&[EXPLORED, SIMULATED, DISAGREE])
        .at("log-pair")
        .lesson("a reported vote belongs to one slot"),
    CodeMutant::new("dpaxos-quorum-safety", Bug::SmallPrepareQuorum)
        .killed_by(&[EXPLORED, SIMULATED, (Link::L3, "Sync"), DISAGREE])
        .at("write-one")
        .lesson("every prepare quorum meets every accept quorum"),
    CodeMutant::new("paxos-accept-needs-equal-ballot", Bug::AcceptNeedsEqualBallot)
        .killed_by(&[EXPLORED, SIMULATED, STUCK])
        .lesson("an acceptor that has missed phase 1 still accepts"),
    CodeMutant::new("paxos-ballot-not-persisted", Bug::BallotNotPersisted)
        .killed_by(&[EXPLORED, SIMULATED, (Link::L3, "Prepare")])
        .lesson("a ballot is durable before it is used"),
    CodeMutant::new("multipaxos-forward-lost", Bug::NeverResends)
        .killed_by(&[STUCK])
        .lesson("a lost proposal is sent again"),
    CodeMutant::new("paxos-bal-overwritten-by-vbal", Bug::PromiseOverwritten)
        .killed_by(&[EXPLORED, SIMULATED])
        .lesson("the promise can be higher than the last vote"),
    CodeMutant::new("cassandra-lwt-nonlinear-read", Bug::ReadsPastInProgress)
        .killed_by(&[EXPLORED, SIMULATED, STALE])
        .at("reads")
        .lesson("a read waits for values that may be chosen"),
    CodeMutant::new("partial-promise-counted", Bug::PartialPromiseCounted)
        .killed_by(&[EXPLORED, SIMULATED, DISAGREE])
        .at("log-pair")
        .lesson("a promise counts when all of its votes have arrived"),
    CodeMutant::new("adopts-first-report", Bug::AdoptsFirstReport)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("rounds")
        .lesson("only the vote of the highest ballot may be chosen"),
    CodeMutant::new("promises-trimmed", Bug::PromisesTrimmed)
        .killed_by(&[EXPLORED, SIMULATED, DISAGREE])
        .at("snapshots")
        .lesson("an acceptor cannot report trimmed slots"),
    CodeMutant::new("accepts-below-promise", Bug::AcceptsBelowPromise)
        .killed_by(&[EXPLORED, SIMULATED, STUCK])
        .lesson("a promise excludes lower ballots"),
    CodeMutant::new("acknowledges-before-sync", Bug::AcknowledgesBeforeSync)
        .killed_by(&[EXPLORED, SIMULATED, STUCK])
        .at("async-disk")
        .lesson("a vote is durable before it is sent"),
    CodeMutant::new("acknowledges-past-gap", Bug::AcknowledgesPastGap)
        .killed_by(&[EXPLORED, SIMULATED, STUCK])
        .at("log-pair")
        .lesson("an acknowledgement covers all earlier slots"),
    CodeMutant::new("old-votes-count", Bug::OldVotesCount)
        .killed_by(&[EXPLORED, SIMULATED, DISAGREE])
        .lesson("a vote of an earlier ballot may be for another value"),
    CodeMutant::new("stale-accepted-counted", Bug::StaleAcceptedCounted)
        .killed_by(&[EXPLORED, SIMULATED, STUCK])
        .at("repeated")
        .lesson("an acknowledgement counts only for its own ballot"),
    CodeMutant::new("unsynced-counted", Bug::UnsyncedCounted)
        .killed_by(&[EXPLORED, SIMULATED, STUCK])
        .at("async-disk")
        .lesson("the leader's own vote counts when it is durable"),
    CodeMutant::new("heartbeats-end", Bug::HeartbeatsEnd)
        .killed_by(&[(Link::L1, TAKES_ALL), (Link::L3, "Heartbeat"), STUCK])
        .lesson("a leader can always send again"),
    CodeMutant::new("snapshot-drops-votes", Bug::SnapshotDropsVotes)
        .killed_by(&[EXPLORED, SIMULATED, DISAGREE])
        .at("snapshots")
        .lesson("votes after a snapshot may be part of a choice"),
    CodeMutant::new("stale-round-counted", Bug::StaleRoundCounted)
        .killed_by(&[EXPLORED, SIMULATED, (Link::L3, "BeginRead")])
        .at("reads")
        .lesson("a confirmation must follow the read"),
    CodeMutant::new("read-joins-round", Bug::ReadJoinsRound)
        .killed_by(&[(Link::L1, READS_WAIT)])
        .at("reads")
        .lesson("the confirmations of a round that has begun may be older than the read"),
    CodeMutant::new("proposes-after-stop", Bug::ProposesAfterStop)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("members")
        .lesson("the slots after a stop sign belong to the new voters"),
    CodeMutant::new("keeps-ballot-after-stop", Bug::KeepsBallotAfterStop)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("members")
        .lesson("a leader needs promises from the new voters"),
    CodeMutant::new("learners-count", Bug::LearnersCount)
        .killed_by(&[EXPLORED, SIMULATED, STUCK])
        .at("members-learner")
        .lesson("only voters form quorums"),
    CodeMutant::new("checkpoint-drops-promise", Bug::CheckpointDropsPromise)
        .killed_by(&[(Link::L2, SAME_RECOVERY)])
        .at("three-snapshots")
        .lesson("a checkpoint replaces all records, including the promise"),
];
