//! The bugs that can be planted, each with the property that must catch it.

use super::Guard;
use super::properties::{AGREEMENT, CONFIGURATIONS, ONE_VALUE, READS, SAFE};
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
}

pub(super) const MUTANTS: &[Mutant<Bug>] = &[
    Mutant {
        name: "drop-not-below-promise",
        bug: Bug::Drop(Guard::NotBelowPromise),
        bound: "ci",
        property: AGREEMENT,
        lesson: "an acceptor that breaks its promise helps two ballots to choose",
    },
    Mutant {
        name: "drop-ballot-durable",
        bug: Bug::Drop(Guard::BallotDurable),
        bound: "disk-pair",
        property: ONE_VALUE,
        lesson: "a proposer that forgets its ballot uses it again",
    },
    Mutant {
        name: "drop-quorum-promised",
        bug: Bug::Drop(Guard::QuorumPromised),
        bound: "ci",
        property: AGREEMENT,
        lesson: "a leader without promises misses the chosen value",
    },
    Mutant {
        name: "drop-all-reported",
        bug: Bug::Drop(Guard::AllReported),
        bound: "trim",
        property: AGREEMENT,
        lesson: "a trimmed slot looks like a gap",
    },
    Mutant {
        name: "drop-not-stopping",
        bug: Bug::Drop(Guard::NotStopping),
        bound: "stop-pair",
        property: SAFE,
        lesson: "the slots after a stop sign belong to the new voters",
    },
    Mutant {
        name: "drop-quorum-accepted",
        bug: Bug::Drop(Guard::QuorumAccepted),
        bound: "ci",
        property: AGREEMENT,
        lesson: "the next leader can miss the votes of a minority",
    },
    Mutant {
        name: "drop-announced",
        bug: Bug::Drop(Guard::Announced),
        bound: "ci",
        property: AGREEMENT,
        lesson: "a vote is not a choice",
    },
    Mutant {
        name: "drop-voted-in-ballot",
        bug: Bug::Drop(Guard::VotedInBallot),
        bound: "ci",
        property: AGREEMENT,
        lesson: "the leader announces its own value, not that of an earlier ballot",
    },
    Mutant {
        name: "drop-known-chosen",
        bug: Bug::Drop(Guard::KnownChosen),
        bound: "trim",
        property: AGREEMENT,
        lesson: "a snapshot makes its values final",
    },
    Mutant {
        name: "drop-quorum-confirmed",
        bug: Bug::Drop(Guard::QuorumConfirmed),
        bound: "reads",
        property: READS,
        lesson: "a leader may have been replaced",
    },
    Mutant {
        name: "drop-recovered-chosen",
        bug: Bug::Drop(Guard::RecoveredChosen),
        bound: "reads",
        property: READS,
        lesson: "an earlier leader may have reported these slots",
    },
    Mutant {
        name: "dpaxos-quorum-safety",
        bug: Bug::SmallPrepareQuorum,
        bound: "write-one",
        property: AGREEMENT,
        lesson: "every prepare quorum meets every accept quorum",
    },
    Mutant {
        name: "answers-before-sync",
        bug: Bug::AnswersBeforeSync,
        bound: "disk-pair",
        property: AGREEMENT,
        lesson: "promises and votes are durable before they are sent",
    },
    Mutant {
        name: "learns-without-promise",
        bug: Bug::LearnsWithoutPromise,
        bound: "trim-spare",
        property: AGREEMENT,
        lesson: "an old leader would announce its own value as chosen",
    },
    Mutant {
        name: "snapshot-drops-votes",
        bug: Bug::SnapshotDropsVotes,
        bound: "trim-log",
        property: AGREEMENT,
        lesson: "votes after a snapshot may be part of a choice",
    },
    Mutant {
        name: "snapshot-without-voters",
        bug: Bug::SnapshotWithoutVoters,
        bound: "stop-trim",
        property: CONFIGURATIONS,
        lesson: "a snapshot replaces stop signs too",
    },
    Mutant {
        name: "keeps-ballot-after-stop",
        bug: Bug::KeepsBallotAfterStop,
        bound: "stop-pair",
        property: AGREEMENT,
        lesson: "the promises of old voters say nothing about the votes of new ones",
    },
    Mutant {
        name: "recovers-past-stop",
        bug: Bug::RecoversPastStop,
        bound: "stop-log",
        property: SAFE,
        lesson: "old voters do not know what new ones have chosen",
    },
    Mutant {
        name: "stale-stop-adopted",
        bug: Bug::StaleStopAdopted,
        bound: "stop-twice",
        property: CONFIGURATIONS,
        lesson: "an abandoned stop sign would undo a later change",
    },
];
