//! Raft's bugs: the changes that can be planted in the model.

use super::{Answer, Guard, Message, Proposal, Raft, Role, State};

/// A change that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A guard never holds.
    Never(Guard),
    /// A server that restarts knows neither its term nor its vote.
    VoteNotPersisted,
    /// A response is sent before the state that it promises is durable.
    AnswersBeforeSync,
    /// A server that grants a pre-vote adopts its term and records a vote.
    PreVoteIsVote,
    /// A pre-candidate learns nothing from the term of a refusal.
    RefusedTermIgnored,
    /// A server votes for a second candidate in the same term.
    VotesAgain,
    /// A server votes for a candidate whose log is not up-to-date.
    LogsNotCompared,
    /// A server that refuses a candidate records a vote for it, and grants that vote when it is asked again.
    SeenVoteGranted,
    /// A candidate's log is compared with the voter's committed entries.
    ComparesCommitIndex,
    /// A vote of an earlier term counts.
    StaleVoteCounted,
    /// A repeated vote counts as the vote of another server.
    RepeatedVoteCounted,
    /// A server that becomes a follower in its own term forgets its vote.
    VoteResetSameTerm,
    /// A message of an earlier leader lowers the term.
    LateAppendLowersTerm,
    /// Entries are appended whether or not the one before them matches.
    AppendsWithoutMatch,
    /// A message without entries truncates the log after the entry that it names.
    TruncatesEarly,
    /// New entries replace all that follow the one before them.
    ReplacesAll,
    /// A follower's hint at a possible match is taken for its match index.
    HintIsMatch,
    /// A leader counts itself before its disk has the entry.
    UnsyncedCounted,
    /// A leader sends entries even if their predecessor is compacted.
    SendsWhatIsGone,
    /// A follower treats entries that its snapshot has replaced as a conflict.
    GoneIsConflict,
    /// An entry that conflicts with a snapshot stays.
    SnapshotKeepsConflict,
    /// A server that installs a snapshot of a joint configuration keeps only its new voters.
    RestoreDropsJoint,
    /// A new leader uses the latest committed configuration, instead of the latest one in its log.
    LeaderIgnoresUncommitted,
    /// Only the leader that appended a joint configuration leaves it.
    OnlyProposerLeaves,
    /// A leader that is not in its latest configuration stops replicating.
    RetiresEarly,
    /// A leader looks for its removal only in its log, and not in its snapshot.
    RemovedForgetsSnapshot,
    /// A server that the latest configuration has removed starts no elections.
    RemovedStandsNoMore,
    /// A configuration takes effect only when it is applied.
    ConfigurationAtApply,
    /// A server that is not a voter in its own configuration refuses to vote.
    LearnerRefuses,
    /// A server that follows a new leader discards the entries beyond its commit index.
    FollowerRollsBack,
    /// A leader extends its lease on a rejection with a later term, instead of stepping down.
    RefusalIsContact,
    /// A leader that has heard from no quorum does not step down.
    LeadsUnheard,
    /// All reads have the same number.
    ReadContextReused,
    /// A leader answers a follower's read with its applied index.
    AnswersApplied,
    /// A leader keeps its lease after it has sent `TimeoutNow`.
    TransferKeepsLease,
    /// A leader that aborts a transfer regains its lease.
    AbortRestoresLease,
    /// A server that restarts forgets its promise not to vote.
    RestartForgetsLease,
    /// An answer extends the lease however late it comes.
    LateAnswerExtendsLease,
    /// A leader that has sent a snapshot resumes only on a response with exactly the snapshot's index.
    AwaitsPendingSnapshot,
    /// A leader that pipelines entries ignores rejections.
    RejectionIgnored,
    /// A leader sends entries though the window is full.
    SendsBeyondWindow,
    /// In a joint configuration a majority of all voters is taken for a quorum.
    JointQuorumOfUnion,
    /// A follower ignores the commit index in a message without entries.
    HeartbeatCommitIgnored,
    /// A follower replaces a conflicting entry, but keeps the entries after it.
    KeepsConflictingSuffix,
    /// A server that installs a snapshot keeps its own configuration.
    SnapshotWithoutConfiguration,
    /// A server tells a client that its request is committed as soon as it has appended it.
    AnswersAtAppend,
    /// A server takes any entry at the index of a client's request for the request.
    AnswersByIndex,
    /// A leader that is deposed tells its client that the request is not committed.
    DeposedRejects,
    /// A leader never aborts a leadership transfer.
    TransferNeverAborted,
}

/// Wrong behaviour that does not fit on the line of its `mutate!`.
impl Raft {
    /// Counts the vote of a server that has not given it, as a counter of responses would.
    pub(super) fn count_another_vote(&self, s: &mut State, i: usize) {
        let votes = s.votes.get(i);
        let other = self.all().find(|&j| !votes.contains(j)).unwrap_or(i);
        s.votes.set(i, votes.with(other));
    }

    pub(super) fn vote_in_later_term(s: &mut State, request: Message) {
        Self::become_follower(s, request.to(), request.term());
        s.voted_for.set(request.to(), Some(request.from() as u8));
    }

    pub(super) fn forget_term_and_vote(s: &mut State, i: usize) {
        s.current_term.set(i, 0);
        s.voted_for.set(i, None);
    }

    pub(super) fn keep_only_snapshot(s: &mut State, i: usize) {
        s.log[i] = s.log[i].up_to(s.log[i].snapshot_index());
    }

    pub(super) fn use_committed_configuration(s: &mut State, i: usize) {
        let committed = s.log[i].configuration(0, s.commit_index.get(i));
        s.configuration.set(i, committed.map_or(0, |(_, number)| number));
    }

    pub(super) fn drop_old_voters(&self, s: &mut State, i: usize) {
        if let Some(target) = self.target_of_joint(s.configuration.get(i)) {
            s.configuration.set(i, target);
        }
    }

    /// Handles a message. If that deposes a leader, it tells its client that the pending request is not committed.
    #[cold]
    pub(super) fn handle_and_reject_if_deposed(&self, s: &mut State, message: Message) {
        let i = message.to();
        let was_leader = s.role.get(i) == Role::Leader;
        self.handle(s, message);

        let proposal = s.proposals.get(i);
        if was_leader && s.role.get(i) != Role::Leader && proposal.is_pending() {
            s.proposals.set(i, Proposal { answer: Answer::Rejected, ..proposal });
        }
    }
}
