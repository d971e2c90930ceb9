//! Raft's mutants: each bug with the bound that shows it and the property that must fail there.

use super::liveness::{ELECTED, MAJORITIES_CAN_ELECT, STEPS_DOWN, TRANSFER_ENDS};
use super::properties::{
    APPENDS_FIT_WINDOW, CANDIDATE_IS_VOTER, CANDIDATE_WON_PRE_VOTE, DURABLE_TERM_NEVER_DECREASES,
    LOG_TERMS_NEVER_DECREASE, MATCH_INDEX_IS_CORRECT, ONE_VOTE_PER_TERM, RESPONSES_ARE_CORRECT,
    TRANSFEREE_IS_CAUGHT_UP,
};
use super::{Bug, Guard};
use proofmark_vocabulary::Mutant;

/// The mutants, with the bound and the property by which each is killed.
pub(super) const MUTANTS: &[Mutant<Bug>] = &[
    Mutant::new("raft-fig8-commit-old-term", Bug::Drop(Guard::OfOwnTerm))
        .killed_by("leader completeness")
        .at("deep-figure-8")
        .lesson(
            "an entry of an earlier term is committed with one of the leader's own, not by counting \
             (logcabin/logcabin#44; Figure 8)",
        ),
    Mutant::new("ccf-commit-on-nack-matchidx", Bug::HintIsMatch)
        .killed_by(MATCH_INDEX_IS_CORRECT)
        .at("three-terms")
        .lesson("the hint in a rejection is not a match index (microsoft/CCF#5325)"),
    Mutant::new("ccf-early-ae-truncation", Bug::TruncatesEarly)
        .killed_by("no server truncates at or below its commit index")
        .at("late")
        .lesson("a follower truncates its log only at a conflicting entry (microsoft/CCF#5927)"),
    Mutant::new("raft-stale-ae-erases-log", Bug::ReplacesAll)
        .killed_by("no server truncates at or below its commit index")
        .at("late")
        .lesson("a late AppendEntries must not delete the entries after its own (zhebrak/raftos#26)"),
    Mutant::new("openraft-purged-prev-as-conflict", Bug::GoneIsConflict)
        .killed_by("no server truncates at or below its commit index")
        .at("snapshots-purged")
        .lesson("a compacted previous entry is committed, so it cannot conflict (databendlabs/openraft#511)"),
    Mutant::new("raft-term-vote-not-persisted", Bug::VoteNotPersisted)
        .killed_by("election safety")
        .at("forgotten-vote")
        .lesson("a vote is on disk before it is given (bakwc/PySyncObj#202; Stateright's own example)"),
    Mutant::new("raft-vote-reset-same-term", Bug::VoteResetSameTerm)
        .killed_by("election safety")
        .at("pre-vote-mixed")
        .lesson("a server keeps its vote for the whole term, even if its role changes (microsoft/CCF#8094)"),
    Mutant::new("raft-dup-vote-response-counted", Bug::RepeatedVoteCounted)
        .killed_by("election safety")
        .at("four-voters")
        .lesson("a candidate counts distinct voters, not responses (xnnyygn/xraft#27)"),
    Mutant::new("openraft-seen-vote-as-granted", Bug::SeenVoteGranted)
        .killed_by("leader completeness")
        .at("conflicts")
        .lesson("a refused candidate must not get the vote by asking again (databendlabs/openraft#1220)"),
    Mutant::new("openraft-blank-log-not-flushed", Bug::UnsyncedCounted)
        .killed_by("a commit is durable")
        .at("disk-blank")
        .lesson("a leader counts its own blank entry only once it is synced (databendlabs/openraft#1125)"),
    Mutant::new("etcd-single-node-ack-before-wal", Bug::UnsyncedCounted)
        .killed_by("a commit is durable")
        .at("disk-single")
        .lesson("a single server also syncs an entry before it commits it (etcd-io/etcd#14370)"),
    Mutant::new("ccf-election-uses-lastcommit", Bug::ComparesCommitIndex)
        .killed_by("leader completeness")
        .at("conflicts")
        .lesson("a voter compares its whole log, not only the part known to be committed (microsoft/CCF#589)"),
    Mutant::new("ccf-stepdown-rollback-quorumlog", Bug::FollowerRollsBack)
        .killed_by("no electable server lacks a committed entry")
        .at("three-terms")
        .lesson("entries beyond a follower's commit index may be committed (microsoft/CCF#5674)"),
    Mutant::new("raft-rpc-before-persist", Bug::Drop(Guard::OwnVoteSynced))
        .killed_by("election safety")
        .at("disk")
        .lesson("a candidate syncs its own vote before it requests others (specula-org, sofa-jraft PB-1)"),
    Mutant::new("zeebe-two-leaders-one-term", Bug::VotesAgain)
        .killed_by("election safety")
        .lesson("a server votes for at most one candidate in a term (camunda/camunda#5356)"),
    Mutant::new("nebula-term-regress-double-vote", Bug::LateAppendLowersTerm)
        .killed_by(ONE_VOTE_PER_TERM)
        .lesson("a server whose term a late append lowers votes twice in one term (vesoft-inc/nebula#2405)"),
    Mutant::new("openraft-prevote-joint-deadlock", Bug::RefusedTermIgnored)
        .killed_by("a leader can be elected")
        .at("pre-vote-two")
        .lesson("elections deadlock unless a refused pre-candidate learns the term (databendlabs/openraft#1796)"),
    Mutant::new("raft-prevote-migration-deadlock", Bug::RefusedTermIgnored)
        .killed_by("a leader can be elected")
        .at("pre-vote-two")
        .lesson("with pre-vote, a later term and a longer log can block each other (etcd-io/etcd#8501)"),
    Mutant::new("etcd-ae-after-compaction-panic", Bug::SendsWhatIsGone)
        .killed_by("AppendEntries describes its sender's log")
        .at("snapshots")
        .lesson("a leader sends a snapshot if the follower's next entry is compacted (etcd-io/raft 76f1249)"),
    Mutant::new("snapshot-keeps-conflicting-entry", Bug::SnapshotKeepsConflict)
        .killed_by("state machine safety")
        .at("snapshots-conflict")
        .lesson("a follower discards its whole log if that conflicts with a snapshot (hashicorp/raft#697)"),
    Mutant::new("etcd-restore-drops-joint", Bug::RestoreDropsJoint)
        .killed_by("configuration agrees with the log")
        .at("snapshots-joint")
        .lesson("a snapshot's configuration may be joint (etcd-io/raft e515a67)"),
    Mutant::new("nuraft-ignore-uncommitted-conf", Bug::LeaderIgnoresUncommitted)
        .killed_by("each election and commit has a quorum")
        .at("joint")
        .lesson("a new leader uses the latest configuration in its log, even if uncommitted (eBay/NuRaft#67)"),
    Mutant::new("raft-single-server-change-2015", Bug::Drop(Guard::CommittedInOwnTerm))
        .killed_by("no electable server lacks a committed entry")
        .at("deep-shrink")
        .lesson("a leader commits an entry of its term before it starts a change (Ongaro, raft-dev, July 2015)"),
    Mutant::new("etcd-confchange-unapplied-campaign", Bug::Drop(Guard::NoUnappliedChange))
        .killed_by("election safety")
        .at("at-apply")
        .lesson("a server with unapplied configurations must not campaign (etcd-io/etcd#7280)"),
    Mutant::new("etcd-confchangev2-not-counted", Bug::Drop(Guard::NoUnappliedChange))
        .killed_by("election safety")
        .at("deep-at-apply-joint")
        .lesson("an unapplied joint change prevents a campaign too (etcd-io/etcd#12133)"),
    Mutant::new("etcd-autoleave-multiple", Bug::Drop(Guard::NotLeaving))
        .killed_by("one pending change")
        .at("at-apply-joint")
        .lesson("a leader appends the entry that ends a joint configuration only once (etcd-io/raft bd3c759)"),
    Mutant::new("etcd-joint-autoleave-stuck", Bug::OnlyProposerLeaves)
        .killed_by("a joint configuration is left")
        .at("joint")
        .lesson("a new leader completes its predecessor's joint change (etcd-io/etcd#12136)"),
    Mutant::new("etcd-learner-must-vote", Bug::LearnerRefuses)
        .killed_by(ELECTED)
        .at("learners")
        .lesson("a learner must vote, since it may not know of its promotion (etcd-io/raft abb533c)"),
    Mutant::new("raft-joint-paper-liveness", Bug::RemovedStandsNoMore)
        .killed_by(MAJORITIES_CAN_ELECT)
        .at("joint-removed")
        .lesson("a server campaigns until its removal commits (thesis, section 4.2.2; Hoch, raft-dev, 2014)"),
    Mutant::new("etcd-apply-time-conf-liveness", Bug::ConfigurationAtApply)
        .killed_by(MAJORITIES_CAN_ELECT)
        .at("deep-joint-crash")
        .lesson("configurations that take effect only when applied can block all elections (etcd-io/etcd#12359)"),
    Mutant::new("ccf-premature-retirement", Bug::RetiresEarly)
        .killed_by("a membership change completes")
        .at("joint")
        .lesson("a leader keeps replicating until its own removal is committed (microsoft/CCF#5973)"),
    Mutant::new("removed-forgets-snapshot", Bug::RemovedForgetsSnapshot)
        .killed_by("a removed leader steps down")
        .at("joint-compacted")
        .lesson("the latest configuration may be in the snapshot"),
    Mutant::new("etcd-readindex-retry-stale", Bug::ReadContextReused)
        .killed_by("reads are linearizable")
        .at("deep-reads")
        .lesson("responses for an earlier read must not confirm a later one (etcd-io/etcd#20418)"),
    Mutant::new("tikv-readindex-fastpath-stale", Bug::AnswersApplied)
        .killed_by("reads are linearizable")
        .at("follower-reads")
        .lesson("a follower's read index is the leader's commit index, not its applied index (tikv/tikv#9208)"),
    Mutant::new("lease-read-late-timeoutnow", Bug::AbortRestoresLease)
        .killed_by("reads are linearizable")
        .at("deep-transfer-lease")
        .lesson("an aborted transfer restores no lease, since TimeoutNow may still arrive (tikv/raft-rs#234)"),
    Mutant::new("lease-read-transfer-ignored", Bug::TransferKeepsLease)
        .killed_by("reads are linearizable")
        .at("deep-transfer-lease")
        .lesson("a leader gives up its lease when it sends TimeoutNow (databendlabs/openraft#1747)"),
    Mutant::new("heartbeat-phantom-contact", Bug::RefusalIsContact)
        .killed_by("one valid lease at a time")
        .at("leases")
        .lesson("a rejection with a later term must not extend a lease (hashicorp/raft#666)"),
    Mutant::new("raft-partial-partition-livelock", Bug::LeadsUnheard)
        .killed_by(ELECTED)
        .at("bridge")
        .lesson("a leader without a quorum must step down, or it blocks elections (databendlabs/openraft#2080)"),
    Mutant::new("leads-unheard", Bug::LeadsUnheard)
        .killed_by(STEPS_DOWN)
        .at("check-quorum-single")
        .lesson("a leader that hears from no quorum may have been deposed (thesis, section 6.2)"),
    Mutant::new("etcd-snapshot-progress-stuck", Bug::AwaitsPendingSnapshot)
        .killed_by("a lagging follower catches up")
        .at("window-snapshots")
        .lesson("a leader stops sending a snapshot once its log has the follower's next entry (etcd-io/raft#124)"),
    Mutant::new("async-raft-joint-single-counter", Bug::JointQuorumOfUnion)
        .killed_by("election safety")
        .at("joint-two")
        .lesson("a joint configuration needs separate majorities of old and new voters (async-raft/async-raft#62)"),
    Mutant::new("akka-raft-heartbeat-commit", Bug::HeartbeatCommitIgnored)
        .killed_by("a lagging follower catches up")
        .lesson("followers also learn the commit index from heartbeats (ktoso/akka-raft#33)"),
    Mutant::new("redisraft-noleader-committed", Bug::DeposedRejects)
        .killed_by("a rejected request is never committed")
        .at("answers")
        .lesson("a deposed leader does not know whether its entries are committed (RedisLabs/redisraft#23)"),
    Mutant::new("keeps-conflicting-suffix", Bug::KeepsConflictingSuffix)
        .killed_by(LOG_TERMS_NEVER_DECREASE)
        .at("conflicts-batch")
        .lesson("a follower deletes a conflicting entry and all that follow it (Figure 2)"),
    Mutant::new("snapshot-without-configuration", Bug::SnapshotWithoutConfiguration)
        .killed_by("a snapshot has the configuration of its index")
        .at("snapshots-joint")
        .lesson("a snapshot includes the latest configuration (thesis, section 5.1)"),
    Mutant::new("answers-at-append", Bug::AnswersAtAppend)
        .killed_by(RESPONSES_ARE_CORRECT)
        .at("answers")
        .lesson("an entry that is appended can still be replaced"),
    Mutant::new("answers-by-index", Bug::AnswersByIndex)
        .killed_by(RESPONSES_ARE_CORRECT)
        .at("answers")
        .lesson("another leader's entry may be committed at the index of the request"),
    Mutant::new("answers-before-sync", Bug::AnswersBeforeSync)
        .killed_by(MATCH_INDEX_IS_CORRECT)
        .at("disk")
        .lesson("a follower syncs entries before it acknowledges them"),
    Mutant::new("pre-vote-is-vote", Bug::PreVoteIsVote)
        .killed_by("pre-vote changes neither term nor vote")
        .at("pre-vote")
        .lesson("granting a pre-vote changes neither term nor vote (implied by the thesis, section 9.6)"),
    Mutant::new("logs-not-compared", Bug::LogsNotCompared)
        .killed_by("leader completeness")
        .lesson("a server votes only for a candidate whose log is up-to-date (thesis, section 3.6.1)"),
    Mutant::new("late-append-lowers-term", Bug::LateAppendLowersTerm)
        .killed_by(DURABLE_TERM_NEVER_DECREASES)
        .lesson("a server rejects an append of an earlier term"),
    Mutant::new("stale-vote-counted", Bug::StaleVoteCounted)
        .killed_by("votes counted are distinct voters")
        .at("overlap")
        .lesson("a vote counts only in the term in which it was granted"),
    Mutant::new("appends-without-match", Bug::AppendsWithoutMatch)
        .killed_by("state machine safety")
        .at("conflicts")
        .lesson("a follower accepts entries only if the preceding entry matches"),
    Mutant::new("clocks-drift", Bug::Drop(Guard::LeaseOver))
        .killed_by("one valid lease at a time")
        .at("leases")
        .lesson("a lease is safe only while clock drift is bounded"),
    Mutant::new("restart-forgets-lease", Bug::RestartForgetsLease)
        .killed_by("reads are linearizable")
        .at("deep-leases-crash")
        .lesson("a promise not to vote still holds after a restart"),
    Mutant::new("late-answer-extends-lease", Bug::LateAnswerExtendsLease)
        .killed_by("one valid lease at a time")
        .at("leases")
        .lesson("a lease starts when the leader sends its request, not when the response arrives"),
    Mutant::new("transfer-never-aborted", Bug::TransferNeverAborted)
        .killed_by(TRANSFER_ENDS)
        .at("transfer")
        .lesson("a leader aborts a transfer that does not complete in time (thesis, section 3.10)"),
    Mutant::new("rejection-ignored", Bug::RejectionIgnored)
        .killed_by("a lagging follower catches up")
        .at("window-snapshots")
        .lesson("a leader resends pipelined entries after a rejection"),
    Mutant::new("sends-beyond-window", Bug::SendsBeyondWindow)
        .killed_by(APPENDS_FIT_WINDOW)
        .at("window")
        .lesson("a leader limits the unacknowledged entries of each follower"),
    Mutant::new("drop-is-voter", Bug::Drop(Guard::IsVoter))
        .killed_by(CANDIDATE_IS_VOTER)
        .at("learners")
        .lesson("a learner does not start elections"),
    Mutant::new("drop-no-unapplied-change", Bug::Drop(Guard::NoUnappliedChange))
        .killed_by("election safety")
        .at("at-apply")
        .lesson("a server with unapplied configurations must not campaign"),
    Mutant::new("drop-quorum-pre-voted", Bug::Drop(Guard::QuorumPreVoted))
        .killed_by(CANDIDATE_WON_PRE_VOTE)
        .at("pre-vote")
        .lesson("a server increments its term only after it has won a pre-vote"),
    Mutant::new("drop-own-vote-synced", Bug::Drop(Guard::OwnVoteSynced))
        .killed_by("election safety")
        .at("disk")
        .lesson("a candidate must remember its own vote after a crash"),
    Mutant::new("drop-quorum-voted", Bug::Drop(Guard::QuorumVoted))
        .killed_by("election safety")
        .lesson("a leader needs the votes of a majority"),
    Mutant::new("drop-is-leader", Bug::Drop(Guard::IsLeader))
        .killed_by("log matching")
        .at("conflicts")
        .lesson("only a leader appends clients' requests"),
    Mutant::new("drop-stored-by-quorum", Bug::Drop(Guard::StoredByQuorum))
        .killed_by("a commit is durable")
        .lesson("an entry that only a minority stores can be lost"),
    Mutant::new("drop-of-own-term", Bug::Drop(Guard::OfOwnTerm))
        .killed_by("old-term entries are never committed by counting")
        .at("three-terms")
        .lesson("an entry of an earlier term can be overwritten even if a majority stores it"),
    Mutant::new("drop-committed", Bug::Drop(Guard::Committed))
        .killed_by("applied in order, once per incarnation")
        .at("at-apply")
        .lesson("only committed entries are applied, since applying cannot be undone"),
    Mutant::new("drop-applied", Bug::Drop(Guard::Applied))
        .killed_by("state machine safety")
        .at("snapshots")
        .lesson("a snapshot covers only applied entries"),
    Mutant::new("drop-nothing-pending", Bug::Drop(Guard::NothingPending))
        .killed_by("one pending change")
        .at("joint")
        .lesson("a membership change starts only after the previous one is complete"),
    Mutant::new("drop-committed-in-own-term", Bug::Drop(Guard::CommittedInOwnTerm))
        .killed_by("one pending change")
        .at("joint")
        .lesson("a new leader does not know which changes are committed"),
    Mutant::new("drop-joint-committed", Bug::Drop(Guard::JointCommitted))
        .killed_by("one pending change")
        .at("joint")
        .lesson("the joint configuration is committed before the new one is appended"),
    Mutant::new("drop-not-leaving", Bug::Drop(Guard::NotLeaving))
        .killed_by("one pending change")
        .at("at-apply-joint")
        .lesson("a joint configuration is left only once"),
    Mutant::new("drop-caught-up", Bug::Drop(Guard::CaughtUp))
        .killed_by(TRANSFEREE_IS_CAUGHT_UP)
        .at("transfer")
        .lesson("the target of a transfer needs the leader's whole log to win its election"),
    Mutant::new("drop-read-in-own-term", Bug::Drop(Guard::ReadInOwnTerm))
        .killed_by("reads are linearizable")
        .at("reads")
        .lesson("a new leader does not know which entries are committed"),
    Mutant::new("drop-read-confirmed", Bug::Drop(Guard::ReadConfirmed))
        .killed_by("reads are linearizable")
        .at("reads")
        .lesson("a leader may have been deposed, so a quorum must confirm each read"),
    Mutant::new("drop-read-applied", Bug::Drop(Guard::ReadApplied))
        .killed_by("reads are linearizable")
        .at("follower-reads")
        .lesson("a read waits until its read index is applied"),
    Mutant::new("drop-lease-valid", Bug::Drop(Guard::LeaseValid))
        .killed_by("reads are linearizable")
        .at("leases")
        .lesson("another leader may be elected once the lease has expired"),
    Mutant::new("drop-lease-over", Bug::Drop(Guard::LeaseOver))
        .killed_by("one valid lease at a time")
        .at("leases")
        .lesson("a server votes only after its promise to the leader has ended"),
    Mutant::new("drop-not-yielded", Bug::Drop(Guard::NotYielded))
        .killed_by("reads are linearizable")
        .at("deep-transfer-lease")
        .lesson("the target of a transfer can be elected before the lease expires"),
    Mutant::new("drop-not-paused", Bug::Drop(Guard::NotPaused))
        .killed_by("a paused follower is sent nothing")
        .at("window")
        .lesson("a leader sends nothing more while a probe or snapshot is unanswered"),
];
