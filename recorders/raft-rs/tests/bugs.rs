//! Bugs in storages, transports and state machines, each with the evidence that must name it.

use crate::flawed::{Bug, Flawed};
use proofmark_raft_rs::Simulation;
use proofmark_raft_runs::sim::assert_named;

/// The evidence for each bug, written down before it was run for the first time.
///
/// With other seeds, a bug may show in another way first: `DeletesTooMuch` mostly as `last_log_term`,
/// `MembersForgotten` as `voters`, and `EntriesSyncedLate` as a panic.
const EXPECTED: [(Bug, &str); 18] = [
    (Bug::VotesEarly, "vote-synced"),
    (Bug::MatchesEarly, "entries-synced"),
    (Bug::AllEarly, "vote-synced"),
    (Bug::NextLeavesToo, "entries-synced"),
    (Bug::WrongNode, "message-addressed"),
    (Bug::EntriesCutOff, "message-sent"),
    (Bug::VoteForgotten, "voted_for"),
    (Bug::VoteNotWritten, "voted_for"),
    (Bug::HardStateOnlyWithEntries, "voted_for"),
    (Bug::EntriesSyncedLate, "last_log_index"),
    (Bug::KeepsOneEntry, "last_log_index"),
    (Bug::DeletesTooMuch, "panic"),
    (Bug::StaleSnapshot, "state-machine-safety"),
    (Bug::MembersForgotten, "configuration-applied"),
    (Bug::JoinsAlone, "voters"),
    (Bug::NodesDiffer, "state-machine-safety"),
    (Bug::AppliedTwice, "state-machine-safety"),
    (Bug::RareSnapshots, "liveness"),
];

/// Number of runs in which a bug must show.
const SEEDS: u64 = 200;

#[test]
fn each_bug_is_named_by_its_evidence() {
    for (bug, expected) in EXPECTED {
        assert_named(&bug, expected, SEEDS, &|seed| Simulation::new().run(&Flawed(bug), seed).finding());
    }
}
