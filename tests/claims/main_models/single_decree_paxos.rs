//! The claims of `single-decree-paxos`.

use crate::claims::{Claims, Feature, Refutation, Story};

pub(super) const CLAIMS: Claims =
    Claims { model: "single-decree-paxos", stories: STORIES, features: FEATURES, refutations: REFUTATIONS };

const STORIES: &[Story] = &[
    Story::of_mutant("paxos-stale-promise-counted")
        .steps(&["promises ballot 0", "promises ballot 0", "ballot 1 asks to accept"])
        .without(&["promises ballot 1"])
        .ends_with(&["chosen = {0, 1}"]),
    Story::of_mutant("paxos-acceptor-log-loss")
        .steps(&["acceptor 0 accepts * in ballot 0", "acceptor 0 restarts", "acceptor 0 promises ballot 1"])
        .ends_with(&["chosen = {0, 1}"]),
    Story::of_mutant("paxos-bal-overwritten-by-vbal")
        .steps(&["acceptor 0 promises", "acceptor 0 restarts"])
        .ends_with(&["max_bal[0] = none", "max_vbal[0] = none"]),
    Story::of_mutant("paxos-ballot-not-persisted")
        .steps(&["ballot 0 asks to accept value 0", "ballot 0 asks to accept value 1"]),
    Story::of_mutant("dpaxos-quorum-safety")
        .steps(&["acceptor 2 promises ballot 1", "ballot 1 asks to accept"])
        .without(&["acceptor 0 promises ballot 1", "acceptor 1 promises ballot 1", "acceptor 2 accepts * in ballot 0"])
        .ends_with(&["chosen = {0, 1}"]),
    // Acceptor 2 has missed the prepare, and refuses the accept.
    Story::of_mutant("paxos-accept-needs-equal-ballot")
        .steps(&["asks to accept", "acceptor 1 accepts"])
        .ends_with(&["max_bal[2] = none", "chosen = {}"]),
];

const FEATURES: &[Feature] = &[
    Feature::size("acceptors"),
    Feature::size("values"),
    Feature::reaches("ballots", "two proposers duel").unless(&["1"]),
    Feature::size("quorum"),
];

const REFUTATIONS: &[Refutation] = &[
    Refutation::of("a value is chosen").mutant("accept-needs-higher-ballot"),
    Refutation::of("two proposers duel").mutant("promises-once"),
    Refutation::of("a second proposer adopts the first one's value").mutant("reports-nothing"),
    Refutation::of("an acceptor accepts a ballot that it has not promised").mutant("paxos-accept-needs-equal-ballot"),
];
