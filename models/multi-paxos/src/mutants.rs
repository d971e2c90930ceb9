//! The bugs that can be planted, each with the property that must catch it.

use super::Guard;
use super::properties::{AGREEMENT, CHOSEN_AGREEMENT, CONFIGURATIONS, ONE_VALUE, READS, SAFE, STABLE, VALIDITY};
use proofmark_vocabulary::Mutant;

/// A bug to plant in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A guard never holds.
    Never(Guard),
    /// The prepare quorum is one too small.
    SmallPrepareQuorum,
    /// Messages do not wait for the disk.
    AnswersBeforeSync,
    /// A server takes the snapshot of a ballot that it has not promised.
    LearnsWithoutPromise,
    /// A follower's snapshot also replaces its open votes.
    SnapshotDropsVotes,
    /// A server keeps its voters when it takes the leader's snapshot.
    SnapshotWithoutVoters,
    /// A leader continues its ballot among the new voters.
    KeepsBallotAfterStop,
    /// A new leader also proposes the values after a stop sign.
    RecoversPastStop,
    /// A new leader adopts a stop sign of an earlier configuration.
    StaleStopAdopted,
    /// A promise reports only the slots that the acceptor knows to be chosen.
    ReportsOnlyLearned,
    /// A promise numbers its votes from slot 1, also after a snapshot.
    ReportsWithoutOffset,
    /// A leader that gives up its ballot deletes its votes for the slots that it has not learned.
    StepDownDropsVotes,
}

pub(super) const MUTANTS: &[Mutant<Bug>] = &[
    Mutant::new("drop-not-below-promise", Bug::Drop(Guard::NotBelowPromise))
        .killed_by(AGREEMENT)
        .lesson("an acceptor that breaks its promise lets two ballots choose different values"),
    Mutant::new("drop-ballot-durable", Bug::Drop(Guard::BallotDurable))
        .killed_by(ONE_VALUE)
        .at("disk-pair")
        .lesson("a proposer that forgets its ballot uses it again"),
    Mutant::new("drop-quorum-promised", Bug::Drop(Guard::QuorumPromised))
        .killed_by(AGREEMENT)
        .lesson("a leader without promises misses the chosen value"),
    Mutant::new("drop-all-reported", Bug::Drop(Guard::AllReported))
        .killed_by(AGREEMENT)
        .at("trim")
        .lesson("a trimmed slot looks like a gap"),
    Mutant::new("drop-not-stopping", Bug::Drop(Guard::NotStopping))
        .killed_by(SAFE)
        .at("stop-pair")
        .lesson("the slots after a stop sign belong to the new voters"),
    Mutant::new("drop-quorum-accepted", Bug::Drop(Guard::QuorumAccepted))
        .killed_by(AGREEMENT)
        .lesson("the next leader can miss the votes of a minority"),
    Mutant::new("drop-announced", Bug::Drop(Guard::Announced))
        .killed_by(AGREEMENT)
        .lesson("an accepted value need not be chosen"),
    Mutant::new("drop-voted-in-ballot", Bug::Drop(Guard::VotedInBallot))
        .killed_by(AGREEMENT)
        .lesson("the leader announces its own value, not that of an earlier ballot"),
    Mutant::new("drop-known-chosen", Bug::Drop(Guard::KnownChosen))
        .killed_by(AGREEMENT)
        .at("trim")
        .lesson("a snapshot makes its values final, so they must be chosen"),
    Mutant::new("drop-quorum-confirmed", Bug::Drop(Guard::QuorumConfirmed))
        .killed_by(READS)
        .at("reads")
        .lesson("a leader may have been replaced"),
    Mutant::new("drop-recovered-chosen", Bug::Drop(Guard::RecoveredChosen))
        .killed_by(READS)
        .at("reads")
        .lesson("an earlier leader may have told clients about the recovered slots"),
    Mutant::new("dpaxos-quorum-safety", Bug::SmallPrepareQuorum)
        .killed_by(AGREEMENT)
        .at("write-one")
        .lesson("every prepare quorum must intersect every accept quorum (Whittaker et al., JSys 2021)"),
    Mutant::new("answers-before-sync", Bug::AnswersBeforeSync)
        .killed_by(AGREEMENT)
        .at("disk-pair")
        .lesson("promises and votes are durable before they are sent"),
    Mutant::new("learns-without-promise", Bug::LearnsWithoutPromise)
        .killed_by(AGREEMENT)
        .at("trim-spare")
        .lesson("an old leader that takes a later ballot's snapshot announces its own value as chosen"),
    Mutant::new("snapshot-drops-votes", Bug::SnapshotDropsVotes)
        .killed_by(AGREEMENT)
        .at("trim-log")
        .lesson("the votes after a snapshot may be part of a quorum"),
    Mutant::new("snapshot-without-voters", Bug::SnapshotWithoutVoters)
        .killed_by(CONFIGURATIONS)
        .at("stop-trim")
        .lesson("a snapshot must include the voters, since it replaces stop signs too"),
    Mutant::new("keeps-ballot-after-stop", Bug::KeepsBallotAfterStop)
        .killed_by(AGREEMENT)
        .at("stop-pair")
        .lesson("the promises of old voters say nothing about the votes of new ones"),
    Mutant::new("recovers-past-stop", Bug::RecoversPastStop)
        .killed_by(SAFE)
        .at("stop-log")
        .lesson("old voters do not know what new ones have chosen"),
    Mutant::new("stale-stop-adopted", Bug::StaleStopAdopted)
        .killed_by(CONFIGURATIONS)
        .at("stop-twice")
        .lesson("an abandoned stop sign would undo a later change"),
    Mutant::new("reports-only-learned", Bug::ReportsOnlyLearned)
        .killed_by(CHOSEN_AGREEMENT)
        .lesson("a value is chosen before any server learns that"),
    Mutant::new("reports-without-offset", Bug::ReportsWithoutOffset)
        .killed_by(VALIDITY)
        .at("trim-log")
        .lesson("a trimmed log does not start at slot 1, so a command would move to another slot"),
    Mutant::new("step-down-drops-votes", Bug::StepDownDropsVotes)
        .killed_by(STABLE)
        .lesson("a leader's vote may be part of a quorum that it has not heard from"),
];
