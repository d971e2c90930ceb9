//! Multi-Paxos. It has two tests, since flexible quorums and a change of members do not survive every minority.

use super::assert_passes;
use super::host::node_id;
use super::log::{self, CORRUPT_LOG, Entry, LOST_OR_STUCK, LOST_VALUE, STALE_READ, STUCK};
use super::mutants::Mutants;
use fastrand::Rng;
use proofmark_impl::Planted;
use proofmark_impl::paxos::{Bug, Config, Members, Paxos};

type Test = log::Test<Paxos<Entry>>;

#[test]
fn passes_with_fixed_members() {
    assert_passes(fixed(Planted::none()));
}

#[test]
fn passes_with_changing_members() {
    assert_passes(changing(Planted::none()));
}

#[test]
fn mutants_are_killed() {
    MUTANTS.assert_killed();
}

fn fixed(planted: Planted<Bug>) -> Test {
    test(planted, |config, options| config.pre_vote = options.bool())
}

/// Pre-vote stays on, or a removed server would depose leaders.
fn changing(planted: Planted<Bug>) -> Test {
    log::with_changes(test(planted, |config, options| {
        if options.u32(..4) == 0 {
            let size = options.usize(1..=config.members.voters().len());
            config.members = config.members.clone().with_accept_quorum(size);
        }
    }))
}

fn test(planted: Planted<Bug>, adjust: fn(&mut Config, &mut Rng)) -> Test {
    log::test(
        move |start, options| {
            let mut config = Config::new(node_id(start.id), Members::new((0..start.nodes).map(node_id), []));
            config.limits = log::limits(options);
            config.planted = planted;
            adjust(&mut config, options);
            config
        },
        |paxos: &Paxos<Entry>| paxos.log().promised().number(),
    )
}

const MUTANTS: Mutants<Bug, Test> = Mutants {
    source: include_str!("../../protocols/src/paxos/bug.rs"),
    eligible: &[
        (Bug::StalePromiseCounted, fixed, LOST_VALUE),
        (Bug::PartialPromiseCounted, fixed, LOST_VALUE),
        (Bug::SmallPrepareQuorum, fixed, LOST_VALUE),
        (Bug::AdoptsFirstReport, fixed, LOST_VALUE),
        (Bug::OldVotesCount, fixed, LOST_VALUE),
        (Bug::PromiseOverwritten, fixed, LOST_VALUE),
        (Bug::CheckpointDropsPromise, fixed, LOST_VALUE),
        (Bug::BallotNotPersisted, fixed, LOST_OR_STUCK),
        (Bug::AcceptsBelowPromise, fixed, LOST_OR_STUCK),
        (Bug::AcknowledgesBeforeSync, fixed, LOST_OR_STUCK),
        (Bug::AcknowledgesPastGap, fixed, LOST_OR_STUCK),
        (Bug::StaleAcceptedCounted, fixed, LOST_OR_STUCK),
        (Bug::UnsyncedCounted, fixed, LOST_OR_STUCK),
        (Bug::LogLost, fixed, LOST_OR_STUCK),
        (Bug::MergeOffset, fixed, CORRUPT_LOG),
        (Bug::PromisesTrimmed, fixed, CORRUPT_LOG),
        (Bug::SnapshotDropsVotes, fixed, CORRUPT_LOG),
        (Bug::AcceptNeedsEqualBallot, fixed, STUCK),
        (Bug::NeverResends, fixed, STUCK),
        (Bug::ReadsPastInProgress, fixed, STALE_READ),
        (Bug::StaleRoundCounted, fixed, STALE_READ),
        (Bug::ReadJoinsRound, fixed, STALE_READ),
        (Bug::HeartbeatsEnd, changing, STUCK),
        (Bug::ProposesAfterStop, changing, LOST_OR_STUCK),
        (Bug::KeepsBallotAfterStop, changing, LOST_OR_STUCK),
        (Bug::LearnersCount, changing, LOST_OR_STUCK),
    ],
    excluded: &[],
    survivors: &[],
    quick: &[],
};
