//! The claims of `distributed-transactions`.

use crate::claims::{Claims, Feature, Refutation, Story};

pub(super) const CLAIMS: Claims =
    Claims { model: "distributed-transactions", stories: STORIES, features: FEATURES, refutations: REFUTATIONS };

const STORIES: &[Story] = &[
    blocked("ci"),
    blocked("crashes"),
    blocked("shared-locks"),
    Story::of_mutant("2pc-coordinator-crash-blocks")
        .steps(&["votes yes", "coordinator 0 crashes", "coordinator 1 takes over"])
        .ends_with(&["phases[0] = <<prepared>>", "locks[0] = 0"]),
    Story::of_mutant("2pc-commit-twice-two-ts")
        .steps(&["participant 0 is told to commit", "participant 0 locks its key", "participant 0 is told to commit"])
        .ends_with(&["carried_out[0][0] = 2"]),
    Story::of_mutant("2pc-rollback-leaves-locks")
        .steps(&["participant 0 locks its key", "participant 0 is told to abort"])
        .ends_with(&["phases[0][0] = aborted", "locks[0] = 0"]),
    Story::of_mutant("2pc-rollback-record-collapsed").steps(&[
        "participant 1 aborts transaction 0",
        "participant 1 aborts transaction 1",
        "participant 1 locks its key for transaction 0",
        "commits transaction 0",
    ]),
    Story::of_mutant("lost-connection-reported-as-abort")
        .steps(&["commits transaction 0", "coordinator 0 crashes"])
        .ends_with(&["phases[0][0] = committed", "msgs = *Aborted(0)*"]),
];

const FEATURES: &[Feature] = &[
    Feature::size("participants"),
    Feature::size("coordinators"),
    Feature::reaches("transactions", "transactions can conflict").unless(&["1"]),
    Feature::fires("crashes", &["Crash", "Restart"]),
    Feature::fires("suspicions", &["Suspect"]),
    Feature::fires("read-only", &["VoteReadOnly"]),
    Feature::fires("one-phase", &["BeginOnePhase", "CommitAlone"]),
];

const REFUTATIONS: &[Refutation] = &[
    Refutation::of("can commit").mutant("never-decides"),
    Refutation::of("can abort by vote").mutant("never-decides"),
    Refutation::of("can abort by timeout").mutant("never-decides"),
    Refutation::of("can report an abort").mutant("never-decides"),
    Refutation::of("can commit with a read-only participant").mutant("never-decides"),
    Refutation::of("a new coordinator can finish a commit").mutant("never-decides").at("takeover"),
    Refutation::of("can commit in one phase").mutant("never-locks"),
    Refutation::of("can commit all transactions").mutant("never-locks").at("contention"),
    Refutation::of("transactions can conflict").mutant("never-locks").at("contention"),
    Refutation::of("can report a commit").mutant("commit-unreported").set("one-phase=false"),
    Refutation::of("can leave the outcome of a commit unknown")
        .mutant("lost-connection-reported-as-abort")
        .set("one-phase=false"),
    Refutation::of("a participant can commit after it restarts in doubt").mutant("outcome-ignored-after-restart"),
];

/// Returns the story of participants that have all voted yes, and keep their locks while the coordinator is down.
const fn blocked(bound: &'static str) -> Story {
    Story::of_bound(bound, "non-blocking")
        .steps(&["votes yes", "votes yes", "coordinator 0 crashes"])
        .without(&["restarts"])
        .ends_with(&["phases[0] = <<prepared, prepared>>", "locks = <<0, 0>>"])
}
