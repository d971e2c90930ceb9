//! Mutants of multi-decree Paxos, and the properties that kill them.

use super::Guard;
use super::properties::{
    APPLICABLE, CRASHED_TAKES_NO_STEPS, FAILOVER, NO_TRIMMED_SLOT_KEPT, ONLY_CHOSEN_LEARNED, PROMISED_BALLOTS_STARTED,
    PROMISES_NEVER_DECREASE, SUBMITTED,
};
use proofmark_vocabulary::Mutant;

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A promise does not say which ballot it is for, so one for an earlier ballot is counted.
    StalePromiseCounted,
    /// An acceptor restarts with an empty log.
    LogLost,
    /// Votes in promises are merged as if all logs began at the proposer's own first slot.
    MergeOffset,
    /// The prepare quorum is so small that it need not intersect an accept quorum.
    SmallPrepareQuorum,
    /// An acceptor accepts only in the ballot that it has promised.
    AcceptNeedsEqualBallot,
    /// A proposer that restarts does not know which ballots it has begun.
    BallotNotPersisted,
    /// A command is forwarded only once, to one proposer.
    ForwardsOnce,
    /// An acceptor's record has one place for the ballots that it promised and accepted, and the second overwrites it.
    BalOverwritten,
    /// A read does not wait for proposals that are not yet known to be chosen.
    ReadsPastInProgress,
    /// A promise reports nothing.
    ReportsNothing,
    /// A leader adopts any reported value, not only that of the highest ballot.
    AdoptsAnyReport,
    /// An acceptor acknowledges a write before it is durable.
    AcknowledgesBeforeSync,
    /// A replica's volatile applied state counts as its checkpoint.
    CheckpointInMemory,
    /// A server whose disk was lost votes again when it has seen one slot chosen that had not begun before.
    RebuildsByWatching,
    /// A checkpoint says how many slots are applied, and leaves out the contents that result from them.
    CheckpointsIndexAlone,
    /// A replica executes a command for each slot that it is chosen for.
    ExecutesAgain,
    /// A replica ignores the acceptors' votes.
    IgnoresAccepted,
    /// A replica that knows a slot ignores messages about earlier ones.
    IgnoresEarlierSlots,
    /// An acceptor accepts only in a ballot above the one that it has promised.
    AcceptNeedsHigherBallot,
    /// An acceptor that has promised a ballot promises no other.
    PromisesOnce,
    /// A proposer that is told of a vote also waits for the promise of the leader that proposed it.
    WaitsForOldLeader,
}

const CONTENTS: &str = "replicas that applied the same slots have the same contents";

/// The mutants, with the bound and the property by which each is killed.
pub(super) const MUTANTS: &[Mutant<Bug>] = &[
    Mutant::new("paxos-stale-promise-counted", Bug::StalePromiseCounted)
        .killed_by("agreement")
        .at("retry")
        .lesson("a promise must name its ballot, and counts only for that ballot (luohaha/MyPaxos#18)"),
    Mutant::new("paxos-acceptor-log-loss", Bug::LogLost)
        .killed_by("agreement")
        .at("crash")
        .lesson("an acceptor that has lost its log must not vote under its old identity (palantir/atlasdb#1504)"),
    Mutant::new("paxosmadelive-disk-loss", Bug::RebuildsByWatching).killed_by("agreement").at("disk-loss").lesson(
        "seeing a later slot chosen does not restore the lost votes for earlier slots \
         (compare the lost promise in Michael et al., DISC 2017)",
    ),
    Mutant::new("multipaxos-election-merge-offset", Bug::MergeOffset)
        .killed_by("agreement")
        .at("trim-pair")
        .lesson("logs that were trimmed at different slots must be merged by slot number (Cjen1/OCons#21)"),
    Mutant::new("dpaxos-quorum-safety", Bug::SmallPrepareQuorum)
        .killed_by("agreement")
        .lesson("every prepare quorum must intersect every accept quorum (Whittaker et al., JSys 2021)"),
    Mutant::new("paxos-accept-needs-equal-ballot", Bug::AcceptNeedsEqualBallot)
        .killed_by("a lone proposer gets a value chosen")
        .at("live")
        .lesson("an acceptor must also accept a ballot above the one that it has promised (luohaha/MyPaxos#19)"),
    Mutant::new("paxos-ballot-not-persisted", Bug::BallotNotPersisted)
        .killed_by("one value per ballot")
        .at("crash")
        .lesson("a proposer that restarts must take a ballot that it has not used (haraldng/omnipaxos#117)"),
    Mutant::new("multipaxos-forward-lost", Bug::ForwardsOnce)
        .killed_by(SUBMITTED)
        .at("live")
        .lesson("a command that is forwarded only once may never reach the leader (haraldng/omnipaxos#136)"),
    Mutant::new("paxos-bal-overwritten-by-vbal", Bug::BalOverwritten)
        .killed_by(PROMISES_NEVER_DECREASE)
        .at("crash")
        .lesson(
            "the promised ballot and the accepted ballot must be stored separately \
         (specula-org, epaxos bug family 5)",
        ),
    Mutant::new("cassandra-lwt-nonlinear-read", Bug::ReadsPastInProgress)
        .killed_by("reads are linearizable")
        .at("reads-pair")
        .lesson("a read must wait for proposals in progress, which others may know to be chosen (CASSANDRA-12126)"),
    Mutant::new("etcd-consistent-index-alone", Bug::CheckpointsIndexAlone).killed_by(CONTENTS).at("trim-crash").lesson(
        "the applied index and the contents must be written atomically \
         (etcd's postmortem of the data inconsistency in v3.5)",
    ),
    Mutant::new("waits-for-old-leader", Bug::WaitsForOldLeader)
        .killed_by(FAILOVER)
        .at("failover")
        .lesson("any prepare quorum must suffice, since the old leader may never return"),
    Mutant::new("accept-needs-higher-ballot", Bug::AcceptNeedsHigherBallot)
        .killed_by("a lone proposer gets a value chosen")
        .at("alone")
        .lesson("a promise excludes lower ballots, not the promised one"),
    Mutant::new("promises-once", Bug::PromisesOnce)
        .killed_by("a lone proposer gets a value chosen")
        .at("live")
        .lesson("a higher ballot must override a promise, or two proposers can block each other"),
    Mutant::new("executes-again", Bug::ExecutesAgain)
        .killed_by("a reply is the result of the chosen log")
        .at("trim-pair")
        .lesson("a command that is chosen for two slots is executed once"),
    Mutant::new("applies-out-of-order", Bug::Drop(Guard::NextToApply))
        .killed_by(CONTENTS)
        .at("room")
        .lesson("commands in another order have another result"),
    Mutant::new("skips-a-gap", Bug::Drop(Guard::Learned))
        .killed_by(CONTENTS)
        .lesson("a replica must not treat an unknown slot as a no-op"),
    Mutant::new("applies-unchosen", Bug::Drop(Guard::QuorumAccepted))
        .killed_by(CONTENTS)
        .lesson("a value that no quorum has accepted may still be replaced"),
    Mutant::new("ignores-accepted", Bug::IgnoresAccepted)
        .killed_by(APPLICABLE)
        .at("room")
        .lesson("replicas must learn the chosen values from the acceptors"),
    Mutant::new("ignores-earlier-slots", Bug::IgnoresEarlierSlots)
        .killed_by("a lagging replica catches up")
        .at("room")
        .lesson("slots are learned in any order"),
    Mutant::new("reports-nothing", Bug::ReportsNothing)
        .killed_by("agreement")
        .lesson("a promise that omits the acceptor's vote lets a second value be chosen"),
    Mutant::new("adopts-any-report", Bug::AdoptsAnyReport)
        .killed_by("agreement")
        .at("three-ballots")
        .lesson("of the reported values, only that of the highest ballot can have been chosen"),
    Mutant::new("acknowledges-before-sync", Bug::AcknowledgesBeforeSync)
        .killed_by("agreement")
        .at("disk-pair")
        .lesson("promises and votes must be durable before they are sent (Chandra et al., Paxos Made Live)"),
    Mutant::new("checkpoint-in-memory", Bug::CheckpointInMemory)
        .killed_by("a lagging replica catches up")
        .at("trim-crash")
        .lesson("a slot may be trimmed only once it is in durable checkpoints"),
    Mutant::new("drop-ballot-unused", Bug::Drop(Guard::BallotUnused))
        .killed_by("one value per ballot")
        .lesson("a ballot is begun once"),
    Mutant::new("drop-prepare-sent", Bug::Drop(Guard::PrepareSent))
        .killed_by(PROMISED_BALLOTS_STARTED)
        .lesson("an acceptor promises only a ballot that a proposer has begun"),
    Mutant::new("drop-above-promise", Bug::Drop(Guard::AbovePromise))
        .killed_by(PROMISES_NEVER_DECREASE)
        .lesson("a late prepare must not lower the promised ballot"),
    Mutant::new("drop-preparing", Bug::Drop(Guard::Preparing))
        .killed_by("one value per ballot")
        .lesson("a proposer that leads a ballot twice forgets what it has proposed in it"),
    Mutant::new("drop-quorum-promised", Bug::Drop(Guard::QuorumPromised))
        .killed_by("agreement")
        .lesson("without the promises of a quorum, a proposer can miss a chosen value"),
    Mutant::new("drop-leading", Bug::Drop(Guard::Leading))
        .killed_by("agreement")
        .lesson("only the distinguished proposer proposes"),
    Mutant::new("drop-nothing-proposed", Bug::Drop(Guard::NothingProposed))
        .killed_by("one value per ballot")
        .lesson("a leader remembers what it has proposed"),
    Mutant::new("drop-not-known-trimmed", Bug::Drop(Guard::NotKnownTrimmed))
        .killed_by("agreement")
        .at("trim-pair")
        .lesson("a trimmed slot is chosen, even if no promise reports it"),
    Mutant::new("drop-highest-accepted", Bug::Drop(Guard::HighestAccepted))
        .killed_by("agreement")
        .lesson("a leader must adopt the reported value of the highest ballot"),
    Mutant::new("drop-gap", Bug::Drop(Guard::Gap))
        .killed_by("agreement")
        .lesson("a no-op may fill only a slot for which no promise reports a vote"),
    Mutant::new("drop-beyond-reports", Bug::Drop(Guard::BeyondReports))
        .killed_by("agreement")
        .lesson("a new command must come after all reported slots"),
    Mutant::new("drop-in-order", Bug::Drop(Guard::InOrder))
        .killed_by(APPLICABLE)
        .at("pair")
        .lesson("if a leader skips a slot, the gap may never be filled"),
    Mutant::new("drop-not-in-log", Bug::Drop(Guard::NotInLog))
        .killed_by(SUBMITTED)
        .at("room")
        .lesson("a command that is proposed twice takes the slot of another command"),
    Mutant::new("drop-command-arrived", Bug::Drop(Guard::CommandArrived))
        .killed_by("validity")
        .at("live")
        .lesson("a leader proposes only commands that it has received"),
    Mutant::new("drop-accept-sent", Bug::Drop(Guard::AcceptSent))
        .killed_by("validity")
        .at("write-one")
        .lesson("an acceptor accepts only a value that was proposed"),
    Mutant::new("drop-not-below-promise", Bug::Drop(Guard::NotBelowPromise))
        .killed_by("agreement")
        .lesson("an acceptor must not accept a ballot below its promise"),
    Mutant::new("drop-not-trimmed", Bug::Drop(Guard::NotTrimmed))
        .killed_by(NO_TRIMMED_SLOT_KEPT)
        .at("alone")
        .lesson("a late accept must not fill a slot that was trimmed"),
    Mutant::new("drop-quorum-accepted", Bug::Drop(Guard::QuorumAccepted))
        .killed_by(ONLY_CHOSEN_LEARNED)
        .lesson("a value is chosen only when a quorum has accepted it"),
    Mutant::new("drop-not-applied", Bug::Drop(Guard::NotApplied))
        .killed_by(NO_TRIMMED_SLOT_KEPT)
        .at("alone")
        .lesson("a replica must not store a slot again after it has applied and trimmed it"),
    Mutant::new("drop-other-knows", Bug::Drop(Guard::OtherKnows))
        .killed_by(ONLY_CHOSEN_LEARNED)
        .lesson("a replica can catch up only from one that has learned the slot"),
    Mutant::new("drop-learned", Bug::Drop(Guard::Learned))
        .killed_by("refines replicated-log")
        .lesson("a replica applies only slots that it has learned"),
    Mutant::new("drop-next-to-apply", Bug::Drop(Guard::NextToApply))
        .killed_by("applied in order")
        .at("room")
        .lesson("a replica applies a slot only after all earlier ones"),
    Mutant::new("drop-applied-everywhere", Bug::Drop(Guard::AppliedEverywhere))
        .killed_by("a lagging replica catches up")
        .at("trim")
        .lesson("a slot must be kept while some replica still needs it"),
    Mutant::new("drop-submitted", Bug::Drop(Guard::Submitted))
        .killed_by("validity")
        .at("live")
        .lesson("a command comes from a client"),
    Mutant::new("drop-still-follows", Bug::Drop(Guard::StillFollows))
        .killed_by("reads are linearizable")
        .at("reads-pair")
        .lesson("an acceptor that has promised a higher ballot must not confirm a read"),
    Mutant::new("drop-quorum-confirmed", Bug::Drop(Guard::QuorumConfirmed))
        .killed_by("reads are linearizable")
        .at("reads-pair")
        .lesson("a leader may have been replaced without knowing it"),
    Mutant::new("drop-in-progress-applied", Bug::Drop(Guard::InProgressApplied))
        .killed_by("reads are linearizable")
        .at("reads-pair")
        .lesson("another replica may have applied a slot that the leader has not learned yet"),
    Mutant::new("drop-up", Bug::Drop(Guard::Up))
        .killed_by(CRASHED_TAKES_NO_STEPS)
        .at("crash")
        .lesson("a crashed node takes no steps"),
    Mutant::new("drop-down", Bug::Drop(Guard::Down))
        .killed_by(CRASHED_TAKES_NO_STEPS)
        .at("crash")
        .lesson("only a crashed node restarts"),
    Mutant::new("drop-has-its-disk", Bug::Drop(Guard::HasItsDisk))
        .killed_by("agreement")
        .at("disk-loss")
        .lesson("an acceptor that has lost its promises must not promise or vote again"),
];
