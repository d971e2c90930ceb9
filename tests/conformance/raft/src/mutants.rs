//! The bugs of the code, with the evidence that must catch each.

use crate::runs::{AGREE, IN_ORDER, READS_ALL, RECOVERS, RESTORES};
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::sim::SAME_RECOVERY;
use proofmark_conform::steps::{REFINES, TAKES_ALL};
use proofmark_protocols::raft::Bug;

/// The exhaustive refinement check must catch the bug.
const EXPLORED: (Link, &str) = (Link::Refinement, REFINES);
/// Trace validation of simulated runs must catch the bug.
const SIMULATED: (Link, &str) = (Link::TraceValidation, REFINES);
/// The check of client histories must see servers commit different entries.
const DISAGREE: (Link, &str) = (Link::ClientHistories, AGREE);

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant::new("raft-term-vote-not-persisted", Bug::VoteNotPersisted)
        .killed_by(&[EXPLORED, SIMULATED])
        .lesson("a vote is durable before it is sent"),
    CodeMutant::new("raft-rpc-before-persist", Bug::AsksBeforeSync)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("async-disk")
        .lesson("a candidate's term and vote are durable before it asks for votes"),
    CodeMutant::new("logs-not-compared", Bug::LogsNotCompared)
        .killed_by(&[EXPLORED, SIMULATED, DISAGREE])
        .lesson("a leader's log has all committed entries"),
    CodeMutant::new("ccf-election-uses-lastcommit", Bug::ComparesCommitIndex)
        .killed_by(&[EXPLORED, SIMULATED, DISAGREE])
        .lesson("an entry may be committed although the voter does not know it"),
    CodeMutant::new("openraft-seen-vote-as-granted", Bug::SeenVoteGranted)
        .killed_by(&[EXPLORED, SIMULATED, DISAGREE])
        .lesson("a refused candidate must not get the vote by asking again"),
    CodeMutant::new("stale-vote-counted", Bug::StaleVoteCounted)
        .killed_by(&[EXPLORED, SIMULATED, DISAGREE])
        .at("repeated")
        .lesson("a vote counts only in its own term"),
    CodeMutant::new("raft-dup-vote-response-counted", Bug::RepeatedVoteCounted)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("four")
        .lesson("a candidate counts distinct voters, not responses"),
    CodeMutant::new("raft-vote-reset-same-term", Bug::VoteResetInSameTerm)
        .killed_by(&[EXPLORED, SIMULATED])
        .lesson("a server has one vote in a term"),
    CodeMutant::new("nebula-term-regress-double-vote", Bug::TermLowered)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ClientHistories, RECOVERS)])
        .lesson("terms never decrease"),
    CodeMutant::new("openraft-prevote-joint-deadlock", Bug::RefusedTermIgnored)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("pre-vote")
        .lesson("a refused pre-candidate must adopt the later term, or its longer log blocks every election"),
    CodeMutant::new("raft-prevote-migration-deadlock", Bug::OldPreVoteDropped)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("pre-vote")
        .lesson("a pre-candidate whose term is behind learns the later one from a refusal"),
    CodeMutant::new("pre-vote-is-vote", Bug::PreVoteIsVote)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("pre-vote")
        .lesson("a pre-vote changes nothing at the server that grants it"),
    CodeMutant::new("raft-fig8-commit-old-term", Bug::CommitsOldTerm)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "Sync")])
        .at("conflicts")
        .lesson("a leader must not commit an entry of an earlier term by counting its replicas (Figure 8)"),
    CodeMutant::new("openraft-blank-log-not-flushed", Bug::UnsyncedCounted)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("async-log")
        .lesson("a leader counts itself once its entry is durable"),
    CodeMutant::new("ccf-commit-on-nack-matchidx", Bug::HintIsMatch)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("conflicts")
        .lesson("the hint in a rejection is not a match index"),
    CodeMutant::new("raft-stale-ae-erases-log", Bug::ReplacesAll)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ClientHistories, RECOVERS)])
        .at("window")
        .lesson("a late AppendEntries must not delete the entries after its own"),
    CodeMutant::new("ccf-early-ae-truncation", Bug::HeartbeatTruncates)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ClientHistories, RECOVERS)])
        .at("window")
        .lesson("a follower truncates its log only at a conflicting entry"),
    CodeMutant::new("ccf-stepdown-rollback-quorumlog", Bug::RollsBack)
        .killed_by(&[EXPLORED, SIMULATED])
        .lesson("a follower must keep the entries beyond its commit index, since they may be committed"),
    CodeMutant::new("etcd-maybeappend-oob", Bug::WrongOffset)
        .killed_by(&[EXPLORED, SIMULATED, DISAGREE])
        .at("window")
        .lesson("a follower may already have the first entries of a message, and must skip exactly those"),
    CodeMutant::new("etcd-single-node-ack-before-wal", Bug::AloneCommitsEarly)
        .killed_by(&[EXPLORED])
        .at("members-disk")
        .lesson("a single voter also syncs an entry before it commits it"),
    CodeMutant::new("window-bytes-ignored", Bug::WindowBytesIgnored)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("window-bytes")
        .lesson("a window is full when any of its limits is reached"),
    CodeMutant::new("window-not-freed", Bug::WindowNotFreed)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ClientHistories, RECOVERS)])
        .at("window-messages")
        .lesson("an acknowledgement makes room in the window"),
    CodeMutant::new("appends-without-match", Bug::AppendsWithoutMatch)
        .killed_by(&[EXPLORED, SIMULATED, DISAGREE])
        .at("conflicts")
        .lesson("a follower appends entries only if its log matches the leader's at the previous index"),
    CodeMutant::new("raft-partial-partition-livelock", Bug::LeadsUnheard)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "CheckQuorum")])
        .at("check-quorum")
        .lesson("a leader that hears from no quorum steps down"),
    CodeMutant::new("zeebe-two-leaders-one-term", Bug::VotesAgain)
        .killed_by(&[EXPLORED, SIMULATED])
        .lesson("a server that has voted refuses all others in this term"),
    CodeMutant::new("heartbeat-phantom-contact", Bug::RefusalIsContact)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ClientHistories, RECOVERS)])
        .at("check-quorum")
        .lesson("a leader steps down when it receives a rejection with a later term"),
    CodeMutant::new("akka-raft-heartbeat-commit", Bug::HeartbeatCommitIgnored)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ClientHistories, RECOVERS)])
        .lesson("followers learn the commit index from heartbeats too"),
    CodeMutant::new("stalled-disk-ignored", Bug::StalledDiskIgnored)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "CheckQuorum")])
        .at("async-quorum")
        .lesson("a leader whose disk stalls answers no client, and must let others lead"),
    CodeMutant::new("heartbeats-end", Bug::HeartbeatsEnd)
        .killed_by(&[
            (Link::Refinement, TAKES_ALL),
            (Link::ModelDrivenTests, "HeartbeatResponse"),
            (Link::ClientHistories, RECOVERS),
        ])
        .lesson("a leader must restart its heartbeat timer each time that it fires"),
    CodeMutant::new("reads-unconfirmed", Bug::ReadsUnconfirmed)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "ReadIndex"), (Link::ClientHistories, READS_ALL)])
        .at("reads")
        .lesson("a leader answers reads once a quorum has confirmed that it still leads"),
    CodeMutant::new("reads-in-earlier-term", Bug::ReadsInEarlierTerm)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ClientHistories, READS_ALL)])
        .at("reads")
        .lesson("a new leader's commit index may be stale, so reads wait until it commits an entry of its term"),
    CodeMutant::new("etcd-readindex-retry-stale", Bug::RoundsAlike)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "ReadIndex")])
        .at("reads-again")
        .lesson("responses for an earlier read must not confirm a later one (etcd-io/etcd#20418)"),
    CodeMutant::new("follower-reads-early", Bug::FollowerReadsEarly)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ClientHistories, READS_ALL)])
        .at("follower-reads")
        .lesson("a follower answers a read only once its commit index has reached the read index"),
    CodeMutant::new("tikv-readindex-fastpath-stale", Bug::StaleReadIndex)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ClientHistories, READS_ALL)])
        .at("follower-reads")
        .lesson("the read index that a leader gives a follower must not be below the leader's commit index"),
    CodeMutant::new("lease-read-transfer-ignored", Bug::TransferKeepsLease)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("leases")
        .lesson("a leader gives up its lease when it sends `TimeoutNow`"),
    CodeMutant::new("lease-read-late-timeoutnow", Bug::AbortRestoresLease)
        .killed_by(&[EXPLORED])
        .at("leases")
        .lesson("`TimeoutNow` can arrive after the transfer is aborted (tikv/raft-rs#234)"),
    CodeMutant::new("late-answer-extends-lease", Bug::LeaseFromAnswer)
        .killed_by(&[SIMULATED])
        .at("leases")
        .lesson("a lease counts from the sending of the message, not from the answer"),
    CodeMutant::new("restart-forgets-lease", Bug::RestartForgetsLease)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("leases")
        .lesson("a promise not to vote survives a crash"),
    CodeMutant::new("promise-ends-with-term", Bug::PromiseEndsWithTerm)
        .killed_by(&[EXPLORED])
        .at("leases-late")
        .lesson("a promise not to vote also holds in a later term"),
    CodeMutant::new("compacts-uncommitted", Bug::CompactsUncommitted)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ClientHistories, IN_ORDER)])
        .at("snapshots")
        .lesson("a snapshot replaces only committed entries"),
    CodeMutant::new("etcd-ae-after-compaction-panic", Bug::SendsReplaced)
        .killed_by(&[(Link::Refinement, TAKES_ALL), SIMULATED, DISAGREE])
        .at("snapshots")
        .lesson("a leader sends a snapshot if the follower's next entry is compacted"),
    CodeMutant::new("openraft-purged-prev-as-conflict", Bug::ReplacedIsConflict)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("snapshots")
        .lesson("a compacted previous entry is committed, so it cannot conflict"),
    CodeMutant::new("snapshot-keeps-conflicting-entry", Bug::SnapshotKeepsConflict)
        .killed_by(&[EXPLORED])
        .at("deep-snapshots")
        .lesson("entries that conflict with a snapshot are deleted, or the follower never matches the leader"),
    CodeMutant::new("etcd-snapshot-progress-stuck", Bug::AwaitsPendingSnapshot)
        .killed_by(&[EXPLORED])
        .at("snapshots-again")
        .lesson("a leader stops sending a snapshot once its log has the follower's next entry"),
    CodeMutant::new("dragonboat-swallowed-persist-error", Bug::SnapshotNotWritten)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ClientHistories, RECOVERS)])
        .at("snapshots")
        .lesson("a snapshot is durable before it is acknowledged"),
    CodeMutant::new("snapshots-mixed", Bug::SnapshotsMixed)
        .killed_by(&[(Link::Refinement, RESTORES)])
        .at("snapshots-again")
        .lesson("a follower must not combine parts of different snapshots"),
    CodeMutant::new("transfers-early", Bug::TransfersEarly)
        .killed_by(&[EXPLORED, SIMULATED, (Link::ModelDrivenTests, "Transfer")])
        .at("transfer-log")
        .lesson("the target of a transfer needs the leader's whole log"),
    CodeMutant::new("appends-in-transfer", Bug::AppendsInTransfer)
        .killed_by(&[SIMULATED])
        .at("transfer-log")
        .lesson("a leader refuses commands during a transfer, or the target never catches up"),
    CodeMutant::new("transfer-never-ends", Bug::TransferNeverEnds)
        .killed_by(&[(Link::Refinement, TAKES_ALL), (Link::ModelDrivenTests, "AbortTransfer")])
        .at("transfer")
        .lesson("a leader aborts a transfer whose target is not elected in time"),
    CodeMutant::new("late-timeout-now", Bug::LateTimeoutNowObeyed)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("transfer-log")
        .lesson("a server ignores `TimeoutNow` of an earlier term"),
    CodeMutant::new("successor-ignored", Bug::SuccessorIgnored)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("transfer")
        .lesson("servers must not ignore the target of a transfer, even while they hear from the leader"),
    CodeMutant::new("raft-single-server-change-2015", Bug::ChangesEarly)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("members")
        .lesson("a leader commits an entry of its term before it starts a membership change"),
    CodeMutant::new("etcd-joint-autoleave-stuck", Bug::JointNotLeft)
        .killed_by(&[(Link::Refinement, TAKES_ALL), (Link::ClientHistories, RECOVERS)])
        .at("members")
        .lesson("a new leader completes its predecessor's joint change"),
    CodeMutant::new("etcd-autoleave-multiple", Bug::JointLeftTwice)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("members")
        .lesson("only one change of members is pending at a time"),
    CodeMutant::new("async-raft-joint-single-counter", Bug::JointQuorumOfUnion)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("members")
        .lesson("a joint membership needs a majority of the old voters and one of the new"),
    CodeMutant::new("nuraft-ignore-uncommitted-conf", Bug::UncommittedIgnored)
        .killed_by(&[(Link::Refinement, TAKES_ALL), SIMULATED])
        .at("members")
        .lesson("a configuration takes effect when it is appended, even if it is not committed"),
    CodeMutant::new("raft-joint-paper-liveness", Bug::RemovedStandsNoMore)
        .killed_by(&[(Link::Refinement, TAKES_ALL)])
        .at("members-leave")
        .lesson("until its removal is committed, a server may be the only one that can win an election"),
    CodeMutant::new("ccf-premature-retirement", Bug::RetiresEarly)
        .killed_by(&[(Link::Refinement, TAKES_ALL)])
        .at("members-leave")
        .lesson("a leader keeps replicating until its own removal is committed"),
    CodeMutant::new("etcd-learner-must-vote", Bug::LearnerRefuses)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("members")
        .lesson("a learner must vote, since it may not know of its promotion"),
    CodeMutant::new("snapshot-without-configuration", Bug::SnapshotWithoutMembers)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("members-snapshots")
        .lesson("a snapshot includes the membership"),
    CodeMutant::new("etcd-restore-drops-joint", Bug::SnapshotDropsJoint)
        .killed_by(&[EXPLORED])
        .at("members-snapshots")
        .lesson("a snapshot's membership may be joint"),
    CodeMutant::new("fixed-election-timeout", Bug::FixedElectionTimeout)
        .killed_by(&[(Link::ClientHistories, RECOVERS)])
        .lesson("candidates need new random timeouts, or a split vote repeats forever"),
    CodeMutant::new("older-snapshot-restored", Bug::OlderSnapshotRestored)
        .killed_by(&[(Link::TraceValidation, SAME_RECOVERY)])
        .at("snapshots")
        .lesson("a restart must use the snapshot with the highest index, which may not be the last one written"),
];
