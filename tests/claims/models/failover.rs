//! The claims of `failover`.

use crate::claims::{Claims, Feature, Refutation, Story};

pub(super) const CLAIMS: Claims =
    Claims { model: "failover", stories: STORIES, features: FEATURES, refutations: REFUTATIONS };

const STORIES: &[Story] = &[
    blocked("single").ends_with(&["participants = <<prepared, prepared>>", "down = {*node 0*}"]),
    blocked("restart").ends_with(&["participants = <<prepared, prepared>>", "down = {*node 0*node 1*}"]),
    Story::of_mutant("lock-async-failover-loses-lock")
        .steps(&["node 0 tells client 0 that it holds", "node 0 crashes", "node 1 tells client 1 that it holds"])
        .without(&["the log takes what node 0 has sent"])
        .ends_with(&["clients = <<holding, holding>>", "wrong = 0"]),
    Story::of_mutant("2pc-coordinator-crash-blocks")
        .steps(&["votes yes", "node 0 crashes", "node 1 begins a term", "node 1 reads the log"])
        .ends_with(&["participants = <<prepared, prepared>>", "wrong = 0"]),
];

const FEATURES: &[Feature] = &[
    Feature::fires("nodes", &["TakeOver", "ReadLog", "Refuse"]).unless(&["1"]),
    Feature::fires("clients", &["ProposeGrant", "Hold", "Operate"]),
    Feature::fires("participants", &["Prepare", "ProposeDecision", "Learn"]),
    Feature::fires("requests", &["Ask", "Release"]),
    Feature::reaches("wrong", "can fail over on a wrong suspicion while the old master acts"),
    Feature::fires("crashes", &["Crash", "Restart"]),
];

const REFUTATIONS: &[Refutation] = &[
    Refutation::of("can fail over after a crash").mutant("never-takes-over"),
    Refutation::of("can fail over while the lock is held").mutant("never-takes-over"),
    Refutation::of("can announce a grant of an earlier master").mutant("never-takes-over"),
    Refutation::of("can fail over on a wrong suspicion while the old master acts").mutant("never-takes-over").at("ci"),
    Refutation::of("can commit by a second coordinator").mutant("never-takes-over").at("ci"),
    Refutation::of("can have a deposed master's late grant on its way").mutant("never-takes-over").at("wrong"),
    Refutation::of("can have a deposed coordinator's late decision on its way")
        .mutant("never-takes-over")
        .at("transaction"),
    Refutation::of("a paused holder is fenced off").mutant("drop-sequencer-not-past").set("crashes=0"),
    Refutation::of("the lock can always be free again").mutant("never-revokes"),
    Refutation::of("all participants can still decide").mutant("2pc-coordinator-crash-blocks"),
    Refutation::of("can hold the lock").mutant("appends-ignored"),
    Refutation::of("can commit").mutant("appends-ignored"),
    Refutation::of("can abort by vote").mutant("appends-ignored"),
    Refutation::of("can abort by timeout").mutant("appends-ignored"),
];

/// Returns the story of participants that have all voted yes, and get no outcome from any node.
const fn blocked(bound: &'static str) -> Story {
    Story::of_bound(bound, "non-blocking").steps(&["votes yes", "votes yes"]).without(&["restarts", "tells all"])
}
