//! The claims of `two-phase-resources`.

use crate::claims::{Claims, Feature, Refutation, Story};

pub(super) const CLAIMS: Claims =
    Claims { model: "two-phase-resources", stories: STORIES, features: FEATURES, refutations: REFUTATIONS };

const STORIES: &[Story] = &[
    Story::of_mutant("no-counts-as-yes").steps(&["refuses", "counts a yes", "decides to commit"]),
    Story::of_mutant("never-lists")
        .steps(&["begins a transaction", "crashes and restarts"])
        .without(&["decides to abort"])
        .ends_with(&["phases[*].t1_0 = prepared"]),
    Story::of_mutant("checkpoint-drops-partial-commits")
        .steps(&["has committed", "writes a checkpoint"])
        .ends_with(&["phases[*].t1_0 = committed", "phases[*].t1_0 = prepared"]),
    Story::of_mutant("presumes-abort-after-failover")
        .steps(&["is told to commit", "reappears as prepared", "is told to abort"])
        .without(&["crashes"])
        .ends_with(&["undone[*].t1_0 = committed", "phases[*].t1_0 = aborted"]),
    Story::of_mutant("presumes-abort-after-wrong-server")
        .steps(&["another server acknowledges", "has committed", "has listed", "is told to abort"])
        .ends_with(&["phases[*].t1_0 = committed", "phases[*].t1_0 = aborted"]),
    Story::of_mutant("presumes-abort-after-restore")
        .steps(&["is backed up", "starts from the backup", "has listed", "is told to abort"])
        .ends_with(&["phases[*].t1_0 = committed", "phases[*].t1_0 = aborted"]),
    Story::of_mutant("checkpoint-drops-incarnation")
        .steps(&["begins a transaction", "writes a checkpoint", "crashes and restarts"])
        .ends_with(&["next = t1_0"]),
    Story::of_mutant("drop-listed-is-decided")
        .steps(&["has listed", "decides to commit"])
        .without(&["crashes"])
        .ends_with(&["phases[*].t1_0 = committed", "phases[*].t1_0 = aborted"]),
];

const FEATURES: &[Feature] = &[
    Feature::size("resources"),
    Feature::size("transactions"),
    Feature::fires("crashes", &["Restart"]),
    Feature::fires("forget", &["Forget", "Doubt"]),
    Feature::fires("reappear", &["Reappear"]),
    Feature::fires("wrong_server", &["AnswerForAnother"]),
    Feature::fires("restore", &["BackUp", "Restore"]),
];

const REFUTATIONS: &[Refutation] = &[
    Refutation::of("can commit").mutant("never-votes"),
    Refutation::of("can leave a prepared transaction that the coordinator does not know").mutant("never-votes"),
];
