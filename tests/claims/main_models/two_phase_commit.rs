//! The claims of `two-phase-commit`.

use crate::claims::{Claims, Feature, Refutation, Story};

pub(super) const CLAIMS: Claims =
    Claims { model: "two-phase-commit", stories: STORIES, features: FEATURES, refutations: REFUTATIONS };

const STORIES: &[Story] = &[
    blocked("ci").ends_with(&["rm_state = <<prepared, prepared>>"]),
    blocked("three").ends_with(&["rm_state = <<prepared, prepared, prepared>>"]),
    Story::of_mutant("2pc-heuristic-decision")
        .steps(&["participant 0 votes yes", "participant 0 refuses and aborts", "participant 1 is told to commit"])
        .without(&["decides to abort"])
        .ends_with(&["rm_state[*] = committed", "rm_state[*] = aborted"]),
    Story::of_mutant("2pc-late-prepare-after-rollback")
        .steps(&["participant 0 * abort", "participant 0 votes yes"])
        .ends_with(&["rm_state[0] = prepared"]),
    Story::of_mutant("2pc-lazy-recovery-vs-groupcommit")
        .steps(&["decides to commit", "decides to abort"])
        .without(&["crashes"])
        .ends_with(&["rm_state[*] = committed", "rm_state[*] = aborted"]),
    Story::of_mutant("2pc-prepared-state-in-memory")
        .steps(&["decides to commit", "coordinator crashes", "coordinator restarts", "knows of no commit"])
        .ends_with(&["rm_state[*] = committed", "rm_state[*] = aborted"]),
    Story::of_mutant("2pc-orphan-prepared-after-checkpoint")
        .steps(&["participant 0 is told to commit", "participant 0 crashes", "participant 0 restarts"])
        .ends_with(&["rm_state[0] = prepared", "tm_state = committed"]),
    Story::of_mutant("2pc-suspended-try")
        .steps(&["decides to abort", "is told to abort", "votes yes"])
        .ends_with(&["rm_state[*] = prepared", "tm_state = aborted"]),
];

const FEATURES: &[Feature] = &[
    Feature::size("participants"),
    Feature::fires("crashes", &["TMCrash", "TMRestart", "RMCrash", "RMRestart", "TMEnd", "TMAnswer"]),
];

const REFUTATIONS: &[Refutation] = &[
    Refutation::of("can commit").mutant("vote-ignored"),
    Refutation::of("can abort by timeout").mutant("abort-ignored"),
    Refutation::of("can be in doubt").mutant("vote-before-durable"),
];

/// Returns the story of a coordinator that crashes for good before any participant knows the outcome.
const fn blocked(bound: &'static str) -> Story {
    Story::of_bound(bound, "non-blocking")
        .steps(&["the coordinator crashes"])
        .without(&["the coordinator restarts", "tells all"])
}
