//! Raft. It has three tests, since leases need bounded drift, and a change of members alters the quorums.

use super::assert_passes;
use super::host::node_id;
use super::log::{self, CORRUPT_LOG, Entry, LOST_OR_STUCK, LOST_VALUE, STALE_READ, STUCK, TWO_LEADERS};
use super::mutants::Mutants;
use proofmark_impl::Planted;
use proofmark_impl::raft::{Bug, Config, Membership, Raft};
use std::time::Duration;

type Test = log::Test<Raft<Entry>>;

#[test]
fn passes_with_fixed_members() {
    assert_passes(fixed(Planted::none()));
}

#[test]
fn passes_with_changing_members() {
    assert_passes(changing(Planted::none()));
}

#[test]
fn passes_with_leases() {
    assert_passes(leases(Planted::none()));
}

#[test]
fn mutants_are_killed() {
    MUTANTS.assert_killed();
}

fn fixed(planted: Planted<Bug>) -> Test {
    test(planted, |_| {})
}

fn changing(planted: Planted<Bug>) -> Test {
    // Without check-quorum, a removed server disturbs the others.
    log::with_changes(test(planted, |config| config.check_quorum = true))
}

fn leases(planted: Planted<Bug>) -> Test {
    let with_lease = |config: &mut Config| {
        config.check_quorum = true;
        // With the drift, this is just below the shortest election timeout of 300 ms.
        config.lease = Some(Duration::from_millis(270));
    };
    test(planted, with_lease).max_drift(0.1)
}

fn test(planted: Planted<Bug>, adjust: fn(&mut Config)) -> Test {
    log::test(
        move |start, options| {
            let mut config = Config::new(node_id(start.id), Membership::new((0..start.nodes).map(node_id), []));
            config.limits = log::limits(options);
            config.pre_vote = options.bool();
            config.check_quorum = options.bool();
            config.planted = planted;
            adjust(&mut config);
            config
        },
        Raft::term,
    )
}

/// A server with the wrong members counts a false quorum, or waits for one that cannot form.
const WRONG_MEMBERS: &[&str] = &["one leader per term", "agreement", "fresh reads", "progress", "catching up"];

const MUTANTS: Mutants<Bug, Test> = Mutants {
    source: include_str!("../../protocols/src/raft/bug.rs"),
    eligible: &[
        (Bug::VoteNotPersisted, fixed, TWO_LEADERS),
        (Bug::AsksBeforeSync, fixed, TWO_LEADERS),
        (Bug::StaleVoteCounted, fixed, TWO_LEADERS),
        (Bug::RepeatedVoteCounted, fixed, TWO_LEADERS),
        (Bug::VoteResetInSameTerm, fixed, TWO_LEADERS),
        (Bug::VotesAgain, fixed, TWO_LEADERS),
        (Bug::TermLowered, fixed, &["one leader per term", "agreement", "fresh reads", "progress", "catching up"]),
        (Bug::LogsNotCompared, fixed, LOST_VALUE),
        (Bug::ComparesCommitIndex, fixed, LOST_VALUE),
        (Bug::SeenVoteGranted, fixed, LOST_VALUE),
        (Bug::CommitsOldTerm, fixed, LOST_VALUE),
        (Bug::UnsyncedCounted, fixed, LOST_VALUE),
        (Bug::RollsBack, fixed, LOST_VALUE),
        (Bug::OlderSnapshotRestored, fixed, LOST_VALUE),
        (Bug::HintIsMatch, fixed, LOST_OR_STUCK),
        (Bug::SnapshotKeepsConflict, fixed, LOST_OR_STUCK),
        (Bug::ReplacesAll, fixed, CORRUPT_LOG),
        (Bug::HeartbeatTruncates, fixed, CORRUPT_LOG),
        (Bug::WrongOffset, fixed, CORRUPT_LOG),
        (Bug::AppendsWithoutMatch, fixed, CORRUPT_LOG),
        (Bug::SendsReplaced, fixed, CORRUPT_LOG),
        (Bug::SnapshotsMixed, fixed, CORRUPT_LOG),
        (Bug::SnapshotNotWritten, fixed, CORRUPT_LOG),
        (Bug::ReplacedIsConflict, fixed, CORRUPT_LOG),
        (Bug::RefusedTermIgnored, fixed, STUCK),
        (Bug::OldPreVoteDropped, fixed, STUCK),
        (Bug::WindowNotFreed, fixed, STUCK),
        (Bug::RefusalIsContact, fixed, STUCK),
        (Bug::HeartbeatsEnd, fixed, STUCK),
        (Bug::HeartbeatCommitIgnored, fixed, &["catching up"]),
        (Bug::TransferNeverEnds, fixed, STUCK),
        (Bug::ReadsUnconfirmed, fixed, STALE_READ),
        (Bug::ReadsInEarlierTerm, fixed, STALE_READ),
        (Bug::RoundsAlike, fixed, STALE_READ),
        (Bug::FollowerReadsEarly, fixed, STALE_READ),
        (Bug::StaleReadIndex, fixed, STALE_READ),
        (Bug::TransferKeepsLease, leases, STALE_READ),
        (Bug::AbortRestoresLease, leases, STALE_READ),
        (Bug::LeaseFromAnswer, leases, STALE_READ),
        (Bug::RestartForgetsLease, leases, STALE_READ),
        (Bug::PromiseEndsWithTerm, leases, STALE_READ),
        (Bug::LateTimeoutNowObeyed, leases, STALE_READ),
        (Bug::FixedElectionTimeout, leases, STUCK),
        (Bug::AloneCommitsEarly, changing, LOST_VALUE),
        (Bug::JointQuorumOfUnion, changing, TWO_LEADERS),
        (Bug::SnapshotDropsJoint, changing, TWO_LEADERS),
        (Bug::UncommittedIgnored, changing, WRONG_MEMBERS),
        (Bug::SnapshotWithoutMembers, changing, WRONG_MEMBERS),
        (Bug::RemovedStandsNoMore, changing, STUCK),
        (Bug::RetiresEarly, changing, STUCK),
        (Bug::LearnerRefuses, changing, STUCK),
    ],
    excluded: &[
        (Bug::PreVoteIsVote, "the server still has one vote in each term, so this only causes needless elections"),
        (Bug::WindowBytesIgnored, "no specification limits the bytes in flight"),
        (Bug::LeadsUnheard, "it blocks progress only while the partition lasts"),
        (Bug::StalledDiskIgnored, "it blocks progress only while the disk stalls"),
        (Bug::CompactsUncommitted, "an application compacts only entries that it has applied"),
        (Bug::AwaitsPendingSnapshot, "the next heartbeat probes the follower again"),
        (Bug::TransfersEarly, "voters still compare logs, so at worst the transfer fails"),
        (Bug::AppendsInTransfer, "at worst the transfer times out"),
        (Bug::SuccessorIgnored, "an ordinary election follows"),
        (Bug::ChangesEarly, "joint consensus is safe without this rule, which changes of single servers need"),
        (Bug::JointNotLeft, "a joint membership still decides, and no specification requires that a change ends"),
        (Bug::JointLeftTwice, "the second entry has the same members as the first"),
    ],
    survivors: &[
        Bug::VoteNotPersisted,
        Bug::VoteResetInSameTerm,
        Bug::AbortRestoresLease,
        Bug::RestartForgetsLease,
        Bug::PromiseEndsWithTerm,
        Bug::SnapshotDropsJoint,
        // The search reports `catching up` first.
        Bug::RollsBack,
    ],
    // The first is Figure 8 of the paper. The second shows only in an idle cluster.
    quick: &[Bug::CommitsOldTerm, Bug::HeartbeatCommitIgnored],
};
