//! The claims of `sharding`.

use crate::claims::{Claims, Feature, Refutation, Story};

pub(super) const CLAIMS: Claims =
    Claims { model: "sharding", stories: STORIES, features: FEATURES, refutations: REFUTATIONS };

const STORIES: &[Story] = &[
    Story::of_mutant("redis-slot-owner-divergence")
        .steps(&["publishes view 2: arc 0 is node 0's", "publishes view 2: arc 0 is node 1's"])
        .ends_with(&["views[2] = <<1>>", "nodes[0].arcs[0].phase = serving", "nodes[0].arcs[0].view = 2"]),
    Story::of_mutant("redis-new-owner-forgets-slot")
        .steps(&["node 1 begins to serve arc 0", "node 1 crashes", "node 1 restarts"])
        .ends_with(&["nodes[0].arcs[0].phase = gone", "nodes[1].arcs[0].phase = receiving"]),
    Story::of_mutant("valkey-old-primary-retakes-slots")
        .steps(&["node 0 gives arc 0 away", "node 0 crashes", "node 0 restarts"])
        .ends_with(&["nodes[0].arcs[0].phase = serving", "nodes[0].data[0] = {}", "acknowledged = {0}"]),
    Story::of_mutant("scylla-cleanup-deletes-new-range")
        .steps(&["node 1 receives the copy", "node 1 deletes", "node 1 begins to serve arc 0"])
        .ends_with(&["nodes[1].data[0] = {}", "acknowledged = {0}"]),
    Story::of_mutant("mongo-txn-stale-shard-version")
        .steps(&["takes write 0", "begins to read", "is told of view 1", "the read goes on to arc 0"])
        .ends_with(&["nodes[1].arcs[0].phase = serving", "read.view = 0", "missed = true"]),
];

const FEATURES: &[Feature] = &[
    Feature::size("nodes"),
    Feature::size("keys"),
    Feature::size("routers"),
    Feature::reaches("arcs", "can overlap two handoffs").unless(&["1"]),
    Feature::fires("views", &["Abort", "GiveUp"]).unless(&["2"]),
    Feature::fires("writes", &["Send", "Serve"]),
    Feature::fires("crashes", &["Crash", "Restart"]),
    Feature::fires("disk", &["Sync"]).unless(&["synchronous"]),
    Feature::fires("reads", &["BeginRead", "ReadArc"]),
    Feature::fires("clean-up", &["CleanUp"]),
];

const REFUTATIONS: &[Refutation] = &[
    Refutation::of("a handoff can end").mutant("redis-new-owner-forgets-slot"),
    Refutation::of("can learn that a handoff was aborted").mutant("abort-unsaid"),
    Refutation::of("can hand an arc off").mutant("copies-ignored"),
    Refutation::of("can acknowledge a write while its arc is copied").mutant("copies-ignored"),
    Refutation::of("can have a request on its way to an old owner").mutant("copies-ignored"),
    Refutation::of("an arc can be handed off during a read").mutant("copies-ignored").at("read"),
    Refutation::of("an arc's next handoff can begin before the last one has finished")
        .mutant("copies-ignored")
        .at("back"),
    Refutation::of("can hand an arc back").mutant("copies-ignored").at("back"),
    Refutation::of("can abort a handoff half way").mutant("copies-ignored").at("back"),
    Refutation::of("can hand an arc to a third node once a handoff was aborted").mutant("copies-ignored").at("chain"),
    Refutation::of("can resume a handoff whose receiver has crashed half way").mutant("copies-ignored").at("crash"),
    Refutation::of("can delete an arc after its handoff").mutant("copies-ignored").at("clean-up"),
];
