//! The claims of `failure-detector`.

use crate::claims::{Claims, Feature, Refutation, Story, case, check};
use crate::scope;
use proofmark_harness::verdict::Verdict;

pub(super) const CLAIMS: Claims =
    Claims { model: "failure-detector", stories: STORIES, features: FEATURES, refutations: REFUTATIONS };

const STORIES: &[Story] = &[
    Story::of_mutant("swim-mass-restart-false-dead")
        .steps(&["node 0 crashes", "node 0 restarts", "node 0 joins"])
        .ends_with(&["up = {0, 1, 2}", "table[0][0] = *alive 0*", "table[1][0] = *dead 0*", "table[2][0] = *dead 0*"]),
    Story::of_mutant("swim-suspect-before-indirect")
        .steps(&["node 0 has no answer of node 1 in time, and asks 2"])
        .ends_with(&["table[0][1] = *suspect 0*", "probe[0].waits for = {2}"]),
    Story::of_mutant("swim-suspect-readds-removed")
        .steps(&["node 0 crashes", "suspects"])
        .repeats(EACH_ADDS_IT_BACK)
        .ends_with(&["up = {1, 2}"]),
    Story::of_mutant("swim-suspicion-not-per-incarnation")
        .steps(&["node 0 crashes", "node 1 suspects", "node 0 joins", "node 1 finds node 0 dead"])
        .ends_with(&["restarted = {0}", "table[0][0] = *alive 1*", "table[1][0] = *dead 1*"]),
    removed_each_other("eventual accuracy"),
    removed_each_other("all nodes can come to consider a running node alive"),
    removed_each_other("live nodes agree on every node"),
    stays_dead("eventual accuracy"),
    stays_dead("all nodes can come to consider a running node alive"),
    stays_dead("live nodes agree on every node"),
    added_back_once("an old rumour neither overrides a later incarnation nor re-adds a removed member"),
    added_back_once("dead is final for an incarnation"),
    added_back_for_ever("live nodes agree on every node"),
    added_back_for_ever("strong completeness"),
    added_back_for_ever("a crashed node is removed from every member list"),
];

const EACH_ADDS_IT_BACK: &[&str] = &[
    "node 1 removes node 0",
    "node 2 tells node 1 what it holds of node 0",
    "node 2 removes node 0",
    "node 1 tells node 2 what it holds of node 0",
];

const fn removed_each_other(property: &'static str) -> Story {
    Story::of_bound("strangers", property).ends_with(&[
        "table[0][1] = *removed 0*",
        "table[1][0] = *removed 0*",
        "table[2][0] = *alive 0*",
        "table[2][1] = *alive 0*",
    ])
}

const fn stays_dead(property: &'static str) -> Story {
    Story::of_bound("final-wrong", property).ends_with(&[
        "up = {0, 1, 2}",
        "table[0][1] = *dead 0*",
        "table[1][1] = *alive 0*",
    ])
}

const fn added_back_once(property: &'static str) -> Story {
    Story::of_bound("forgetful", property)
        .steps(&["node 0 crashes", "node 1 removes node 0", "node 2 tells node 1 what it holds of node 0"])
        .ends_with(&["table[1][0] = *alive 0*"])
}

const fn added_back_for_ever(property: &'static str) -> Story {
    Story::of_bound("forgetful", property).repeats(EACH_ADDS_IT_BACK).ends_with(&["up = {1, 2}"])
}

const FEATURES: &[Feature] = &[
    Feature::size("nodes"),
    Feature::fires("helpers", &["Reach", "Relay", "Fail"]),
    Feature::reaches("wrong-timeouts", "can refute a wrong suspicion"),
    Feature::reaches("false-deaths", "a running node can be declared dead"),
    Feature::fires("crashes", &["Crash"]),
    Feature::fires("restarts", &["Restart", "Join"]),
    Feature::fires("late", &["Delay", "Deliver"]),
    Feature::fires("duplicates", &["Duplicate"]),
    Feature::fires("durable", &["Restart"]),
    Feature::fires("removal", &["Remove"]),
    // These two are rules of the protocol, which a bound may take away.
    Feature::changes_counts("tombstones").unless(&["true"]),
    Feature::fires("resurrection", &["Confirm"]).unless(&["true"]),
    Feature::changes_counts("reconnects"),
];

const REFUTATIONS: &[Refutation] = &[
    Refutation::of("can refute a wrong suspicion").mutant("refutes-in-place"),
    Refutation::of("an indirect probe can prevent a suspicion").mutant("asks-nobody"),
    Refutation::of("a running node can be declared dead").mutant("suspicion-never-expires").at("false-death"),
    Refutation::of("can detect a crashed node").mutant("suspicion-never-expires"),
    // A restarted node that has never heard of the crashed one has not removed it.
    Refutation::of("can remove a crashed node").mutant("suspicion-never-expires").at("rejoin").set("nodes=2 crashes=2"),
    // A restart that nobody notices does not count.
    Refutation::of("can restart and be alive again everywhere").mutant("refutes-in-place").at("restart"),
    Refutation::of("can rejoin after removal").mutant("refutes-in-place").at("rejoin"),
];

#[test]
fn reconnecting_to_a_node_that_never_restarts_is_vacuous() {
    if scope::includes("failure-detector") {
        assert_eq!(check(&case("failure-detector", None, "wrong-timeouts=0 removal=true", None)).verdict, Verdict::Ok);
        assert_eq!(
            check(&case("failure-detector", None, "wrong-timeouts=0 removal=true reconnects=true", None)).verdict,
            Verdict::Vacuous
        );
    }
}
