//! The bugs that can be planted in a server.

use super::{Ballot, Log};
use proofmark_core::Part;

/// A bug that can be planted where the feature `mutants` is on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Bug {
    /// A candidate counts promises of earlier ballots.
    StalePromiseCounted,
    /// A candidate counts a promise before all of its votes have arrived.
    PartialPromiseCounted,
    /// The prepare quorum is one too small to meet every accept quorum.
    SmallPrepareQuorum,
    /// A candidate does not write its ballot.
    BallotNotPersisted,
    /// A promise reports votes from the start of the sender's log, and not from the slot that it names.
    MergeOffset,
    /// A new leader adopts the first vote for a slot, and not the one of the highest ballot.
    AdoptsFirstReport,
    /// An acceptor promises although it has trimmed slots that the candidate asks for.
    PromisesTrimmed,
    /// An acceptor ignores proposals of a ballot that it has not promised.
    AcceptNeedsEqualBallot,
    /// An acceptor takes proposals of a ballot below its promise.
    AcceptsBelowPromise,
    /// An acceptor acknowledges votes before they are durable.
    AcknowledgesBeforeSync,
    /// An acceptor acknowledges the last slot that it got, although it lacks earlier ones.
    AcknowledgesPastGap,
    /// Votes of earlier ballots count as votes of the promised one.
    OldVotesCount,
    /// A leader counts acknowledgements of its earlier ballots.
    StaleAcceptedCounted,
    /// A leader counts its own vote before that is durable.
    UnsyncedCounted,
    /// A leader never sends a lost proposal again.
    NeverResends,
    /// A leader sends only one heartbeat.
    HeartbeatsEnd,
    /// A server restarts without its records.
    LogLost,
    /// A server restarts with the ballot of its last vote as its promise.
    PromiseOverwritten,
    /// A snapshot also replaces the votes after it.
    SnapshotDropsVotes,
    /// A new leader answers reads before the slots that it has recovered are chosen.
    ReadsPastInProgress,
    /// A confirmation of any round of reads counts for the current one.
    StaleRoundCounted,
    /// A read joins a round that began before it.
    ReadJoinsRound,
    /// A leader proposes commands after a stop sign.
    ProposesAfterStop,
    /// A leader continues its ballot among the new members.
    KeepsBallotAfterStop,
    /// Learners count for the accept quorum.
    LearnersCount,
    /// A checkpoint has the votes, but not the promise.
    CheckpointDropsPromise,
}

/// Replaces the promise by the highest ballot of a vote, for [`Bug::PromiseOverwritten`].
pub(super) fn overwrite_promise<C: Part>(log: &mut Log<C>) {
    log.promise(log.after(0).iter().map(|vote| vote.ballot).max().unwrap_or(Ballot::NONE), log.chosen());
}
