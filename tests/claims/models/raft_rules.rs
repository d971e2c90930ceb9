//! The claims of `raft-rules`.

use crate::claims::{Claims, Feature, Refutation, Story};

pub(super) const CLAIMS: Claims = Claims {
    model: "raft-rules",
    stories: &[Story::of_mutant("drop-of-own-term").deep_only().steps(&[
        "server 0 appends an entry",
        "server 1 appends an entry",
        "takes entries 1 to 1 from the leader of term 3",
        "server 0 commits up to entry 1",
        "server 1 becomes leader",
        "server 0 deletes its entries from 1 on",
    ])],
    features: &[
        Feature::size("servers"),
        Feature::size("terms"),
        Feature::fires("entries", &["Append", "AdvanceCommit"]),
        Feature::fires("candidates", &["DeleteConflict"]).unless(&["1"]),
        Feature::reaches("changes", "can change the configuration"),
        Feature::changes_counts("at-once"),
    ],
    refutations: &[
        Refutation::of("can commit").set("terms=1 entries=0"),
        Refutation::of("can change the configuration").at("change").set("entries=0"),
    ],
};
