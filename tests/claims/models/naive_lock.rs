//! The claims of `naive-lock`.

use crate::claims::{Claims, Feature, Refutation, Story};

pub(super) const CLAIMS: Claims =
    Claims { model: "naive-lock", stories: STORIES, features: FEATURES, refutations: REFUTATIONS };

const STORIES: &[Story] = &[
    stranger_deletes(Story::of_mutant("lock-release-not-owner")),
    failover_grants_twice(Story::of_mutant("lock-async-failover-loses-lock")),
    // One fault at a time.
    stranger_deletes(Story::of_bound("stranger", OWNER_RELEASES)),
    stranger_acquires(Story::of_bound("stranger", EXCLUSION)),
    stranger_acquires(Story::of_bound("stranger", REFINES)),
    holder_crashes(Story::of_bound("crash", GRANT_KEPT)),
    holder_crashes(Story::of_bound("crash", CRASHED_FREED)),
    waits_for_crashed_holder(Story::of_bound("crash", WAITER_ENDS)),
    failover_grants_twice(Story::of_bound("failover", EXCLUSION)),
    failover_grants_twice(Story::of_bound("failover", REFINES)),
    first_holder_deletes(Story::of_bound("failover", OWNER_RELEASES)),
    Story::of_bound("failover", GRANT_KEPT).steps(DELETED_KEY_RETURNS).ends_with(&["key = 0", "clients[0] = idle"]),
    Story::of_bound("failover", WAITER_ENDS).steps(DELETED_KEY_RETURNS).ends_with(&["clients[0] = waiting"]),
    // Several faults.
    failover_grants_twice(Story::of_bound("ci", EXCLUSION)),
    failover_grants_twice(Story::of_bound("ci", REFINES)),
    stranger_deletes(Story::of_bound("ci", OWNER_RELEASES)),
    holder_crashes(Story::of_bound("ci", GRANT_KEPT)),
    holder_crashes(Story::of_bound("ci", CRASHED_FREED)),
    waits_for_crashed_holder(Story::of_bound("ci", WAITER_ENDS)),
    failover_grants_twice(Story::of_bound("holder-table", EXCLUSION)),
    failover_grants_twice(Story::of_bound("holder-table", REFINES)),
    first_holder_deletes(Story::of_bound("holder-table", OWNER_RELEASES)),
    holder_crashes(Story::of_bound("holder-table", GRANT_KEPT)),
    holder_crashes(Story::of_bound("holder-table", CRASHED_FREED)),
    waits_for_crashed_holder(Story::of_bound("holder-table", WAITER_ENDS)),
    failover_grants_twice(Story::of_bound("deep", EXCLUSION)),
    failover_grants_twice(Story::of_bound("deep", REFINES)),
    first_holder_deletes(Story::of_bound("deep", OWNER_RELEASES)),
    holder_crashes(Story::of_bound("deep", GRANT_KEPT)),
    holder_crashes(Story::of_bound("deep", CRASHED_FREED)),
    waits_for_crashed_holder(Story::of_bound("deep", WAITER_ENDS)),
];

const FEATURES: &[Feature] = &[
    Feature::size("clients"),
    Feature::changes_counts("lock").unless(&["set-if-absent"]),
    Feature::fires("replication", &["Replicate"]).unless(&["synchronous"]),
    Feature::fires("crashes", &["Crash"]),
    Feature::fires("failovers", &["Failover"]),
];

const REFUTATIONS: &[Refutation] = &[
    Refutation::of("can crash while holding").at("crash").mutant("grants-without-key"),
    Refutation::of("can fail over while the lock is held").at("synchronous").mutant("grants-without-key"),
];

const fn stranger_deletes(story: Story) -> Story {
    story
        .steps(&["client 0 * holds the lock", "client 1 * cleans up"])
        .ends_with(&["clients[0] = holding", "key = none"])
}

const fn stranger_acquires(story: Story) -> Story {
    story
        .steps(&["client 0 * holds the lock", "client 1 * cleans up", "client 1 * holds the lock"])
        .ends_with(BOTH_HOLD)
}

const fn holder_crashes(story: Story) -> Story {
    story.steps(&["client 0 * holds the lock", "client 0 crashes"]).ends_with(&["key = 0"])
}

const fn waits_for_crashed_holder(story: Story) -> Story {
    story.steps(&["client 1 * holds the lock", "client 1 crashes"]).ends_with(&["key = 1", "clients[0] = waiting"])
}

const fn failover_grants_twice(story: Story) -> Story {
    story
        .steps(&["client 0 * holds the lock", "the replica takes over", "client 1 * holds the lock"])
        .without(&["the replica learns", "cleans up"])
        .ends_with(BOTH_HOLD)
}

const fn first_holder_deletes(story: Story) -> Story {
    story
        .steps(&["the replica takes over", "client 1 * holds the lock", "client 0 * deletes the key"])
        .ends_with(&["clients[1] = holding", "key = none"])
}

const BOTH_HOLD: &[&str] = &["clients[0] = holding", "clients[1] = holding"];
const DELETED_KEY_RETURNS: &[&str] = &["the replica learns", "deletes the key", "the replica takes over"];

const EXCLUSION: &str = "mutual exclusion at the server";
const GRANT_KEPT: &str = "a grant is never lost";
const OWNER_RELEASES: &str = "only the owner releases";
const REFINES: &str = "refines mutual-exclusion";
const CRASHED_FREED: &str = "a crashed holder's lock is freed";
const WAITER_ENDS: &str = "waiter 0 is granted, times out or is cancelled";
