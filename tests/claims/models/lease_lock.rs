//! The claims of `lease-lock`.

use crate::claims::{Claims, Feature, Refutation, Story, case, check};

pub(super) const CLAIMS: Claims =
    Claims { model: "lease-lock", stories: STORIES, features: FEATURES, refutations: REFUTATIONS };

const STORIES: &[Story] = &[
    paused_holder_writes(Story::of_mutant("lock-lease-expiry-no-fencing")),
    Story::of_mutant("lock-release-not-owner")
        .steps(&[FIRST_HOLDS, TICK, "grants the lock to client 1", "client 0 * gives the lock back", "(request 3)"])
        .ends_with(BOTH_HOLD),
    // The client has sent `SETNX`, and crashes before `PEXPIRE`.
    Story::of_mutant("lock-setnx-then-expire")
        .steps(&["client 0 asks for the lock", "client 0 crashes"])
        .without(&["more time"])
        .ends_with(&["servers[0] = key of request 1, for ever"]),
    Story::of_mutant("lock-watchdog-outlives-unlock")
        .steps(&["client 0 * gives back"])
        .repeats(&["client 0 asks for more time", "gives client 0 more time", TICK])
        .ends_with(&["clients[0] = idle*", "servers[0] = key of request 1*"]),
    jump_grants_twice(Story::of_mutant("lock-redlock-clock-jump")),
    restart_grants_twice(Story::of_mutant("keys-in-memory")),
    paused_holder_writes(Story::of_bound("paused", RESOURCE)),
    paused_holder_writes(Story::of_bound("redlock-paused", RESOURCE)),
    Story::of_bound("delayed", RESOURCE).steps(&["holds up what client 0", TICK, SECOND_WRITES, FIRST_WRITES]),
    jump_grants_twice(Story::of_bound("fenced-jump", EXCLUSION)),
    Story::of_bound("fenced-jump", EXPIRY).steps(&[FIRST_HOLDS, JUMP]).ends_with(KEY_IS_LOST),
    jump_grants_twice(Story::of_bound("redlock-jump", EXCLUSION)),
    Story::of_bound("redlock-jump", EXPIRY).steps(&[FIRST_HOLDS, JUMP]).ends_with(KEY_IS_LOST),
    Story::of_bound("redlock-jump", RESOURCE).steps(&[JUMP, SECOND_WRITES, FIRST_WRITES]).ends_with(BOTH_HOLD),
    restart_grants_twice(Story::of_bound("redlock-forgets", EXCLUSION)),
    Story::of_bound("redlock-forgets", EXPIRY).steps(&[FIRST_HOLDS, RESTART]).ends_with(KEY_IS_LOST),
    Story::of_bound("redlock-forgets", RESOURCE).steps(&[RESTART, SECOND_WRITES, FIRST_WRITES]).ends_with(BOTH_HOLD),
];

const FEATURES: &[Feature] = &[
    Feature::size("clients"),
    Feature::size("servers"),
    Feature::size("ttl"),
    Feature::size("requests"),
    Feature::changes_counts("drift"),
    Feature::fires("sequencer", &["Refuse"]),
    Feature::fires("watchdog", &["Renew", "Extend", "Extended"]),
    Feature::changes_counts("reads"),
    Feature::changes_counts("durable").unless(&["true"]),
    Feature::changes_counts("late-restart"),
    Feature::fires("clock", &["Jump"]).unless(&["monotonic"]),
    Feature::fires("pauses", &["Pause", "Resume"]),
    Feature::fires("crashes", &["Crash"]),
    Feature::fires("server-crashes", &["CrashServer", "Restart"]),
    Feature::fires("jumps", &["Jump"]),
    Feature::fires("duplicates", &["GrantCopy"]),
    Feature::fires("delays", &["HoldUp"]),
];

const REFUTATIONS: &[Refutation] = &[
    Refutation::of("the lock can become free").mutant("lock-setnx-then-expire"),
    Refutation::of("a paused holder's operation can be refused").mutant("drop-not-too-small"),
    Refutation::of("the resource can serve two different clients").mutant("refuses-requests"),
    Refutation::of("can grant a request that its client has abandoned").mutant("refuses-requests"),
    Refutation::of("can lose the lease while paused").at("paused").mutant("refuses-requests"),
    Refutation::of("an operation can arrive after its lease ends").at("delayed").mutant("refuses-requests"),
    Refutation::of("can crash while holding").at("crash").mutant("refuses-requests"),
    Refutation::of("can hold while a server is down").at("redlock-durable").mutant("refuses-requests"),
];

const fn paused_holder_writes(story: Story) -> Story {
    story
        .steps(&["client 0 * is paused", TICK, SECOND_WRITES, "client 0 wakes up", FIRST_WRITES])
        .without(&["holds up"])
}

const fn jump_grants_twice(story: Story) -> Story {
    story.steps(&["server 0 grants * client 0", JUMP, "server 0 grants * client 1"]).ends_with(BOTH_HOLD)
}

const fn restart_grants_twice(story: Story) -> Story {
    story.steps(&["server 0 grants * client 0", RESTART, "server 0 grants * client 1"]).ends_with(BOTH_HOLD)
}

#[test]
fn a_feature_that_cannot_occur_makes_a_check_vacuous() {
    for (set, action) in [("jumps=1", "Jump"), ("sequencer=true", "Refuse")] {
        let judged = check(&case("lease-lock", Some("crash"), set, None));
        assert!(judged.vacuities.contains(&format!("the action `{action}` never fired")), "{:?}", judged.vacuities);
    }
}

const FIRST_HOLDS: &str = "client 0 * holds the lock";
const FIRST_WRITES: &str = "the resource accepts what client 0";
const SECOND_WRITES: &str = "the resource accepts what client 1";
const TICK: &str = "time passes";
const JUMP: &str = "the clock of server 0 jumps";
const RESTART: &str = "server 0 restarts";

const BOTH_HOLD: &[&str] = &["clients[0] = holding, * left", "clients[1] = holding, * left"];
const KEY_IS_LOST: &[&str] = &["clients[0] = holding, * left", "servers[0] = no key"];

const EXCLUSION: &str = "mutual exclusion at the server";
const RESOURCE: &str = "mutual exclusion at the resource";
const EXPIRY: &str = "no early expiry";
