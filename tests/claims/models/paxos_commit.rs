//! The claims of `paxos-commit`.

use crate::claims::{Claims, Feature, Refutation, Story};

pub(super) const CLAIMS: Claims =
    Claims { model: "paxos-commit", stories: STORIES, features: FEATURES, refutations: REFUTATIONS };

const STORIES: &[Story] = &[
    blocked("pair").ends_with(&["rm_state = <<prepared, prepared>>", "down = {*acceptor*}"]),
    blocked("majority-down").ends_with(&["rm_state = <<prepared>>", "down = {*acceptor*acceptor*}"]),
    Story::of_mutant("waits-for-the-manager")
        .steps(&["resource manager 1 crashes"])
        .without(&["acceptor * crashes", "restarts"])
        .ends_with(&["rm_state = <<prepared, working>>"]),
    Story::of_mutant("later-leader-ignored")
        .steps(&["accepts prepared in ballot 0", "asks for promises"])
        .ends_with(&["rm_state = <<prepared>>"]),
    Story::of_mutant("waits-for-all-acceptors").steps(&["acceptor * crashes"]).ends_with(&["rm_state = <<prepared>>"]),
    Story::of_mutant("2pc-heuristic-decision")
        .steps(&["manager 0 is prepared", "manager 0 refuses", "manager 1 is told to commit"])
        .ends_with(&["rm_state[*] = committed", "rm_state[*] = aborted"]),
    Story::of_mutant("paxos-acceptor-log-loss").steps(&[
        "acceptor 0 accepts prepared in ballot 0",
        "acceptor 0 crashes",
        "acceptor 0 restarts",
        "acceptor 0 promises ballot 1",
        "accepts aborted in ballot 1",
    ]),
    Story::of_mutant("2pc-prepared-state-in-memory")
        .steps(&["manager 0 is prepared", "manager 0 crashes", "manager 0 restarts", "manager 0 refuses"])
        .ends_with(&["rm_state[0] = aborted"]),
];

const FEATURES: &[Feature] = &[
    Feature::size("managers"),
    Feature::size("acceptors"),
    Feature::fires("ballots", &["Phase1a", "Phase1b", "Phase2a"]),
    Feature::changes_counts("bundled"),
    Feature::fires("crashes", &["RMCrash", "AcceptorCrash", "LeaderCrash", "RMRestart", "AcceptorRestart"]),
];

const REFUTATIONS: &[Refutation] = &[
    Refutation::of("AC5 termination").mutant("only-first-leader-commits"),
    Refutation::of("a later leader adopts the vote of a resource manager").mutant("presumes-abort"),
    Refutation::of("can commit with votes that later ballots choose").mutant("presumes-abort"),
    Refutation::of("can commit while an acceptor is down").mutant("waits-for-all-acceptors"),
    Refutation::of("can commit although the first leader is down").mutant("only-first-leader-commits"),
    Refutation::of("can commit").mutant("proposals-ignored"),
    Refutation::of("can abort by vote").mutant("proposals-ignored"),
    Refutation::of("can abort by timeout").mutant("proposals-ignored"),
    Refutation::of("can be in doubt").mutant("proposals-ignored"),
];

/// Returns the story of a leader that tries to recover the transaction, but finds no majority of acceptors.
const fn blocked(bound: &'static str) -> Story {
    Story::of_bound(bound, "non-blocking")
        .steps(&["is prepared", "asks for promises"])
        .without(&["restarts", "tells all"])
}
