//! The claims of `multi-paxos`.

use crate::claims::{Claims, Feature, Refutation, Story, case, check_property};
use crate::scope;
use proofmark_harness::verdict::PropertyVerdict;

pub(super) const CLAIMS: Claims =
    Claims { model: "multi-paxos", stories: STORIES, features: FEATURES, refutations: REFUTATIONS };

const STORIES: &[Story] = &[
    // Server 0 alone is an accept quorum, and the next prepare quorum lacks it.
    Story::of_mutant("dpaxos-quorum-safety")
        .steps(&["server 0 learns from a quorum", "server 1 leads with the promises of {1, 2}"])
        .without(&["accepts"])
        .ends_with(&["learned[0][0] = 1", "learned[1][0] = 2"]),
    Story::of_mutant("reports-only-learned")
        .steps(&["server 0 proposes command 1", "server 0 promises ballot 1.1", "server 1 proposes command 2"])
        .without(&["learns"])
        .ends_with(&["memory[0].votes[0] = *command 1*", "memory[2].votes[0] = *command 1*"]),
    Story::of_mutant("reports-without-offset")
        .steps(&["proposes command 2", "trims a slot", "promises", "leads"])
        .ends_with(&["memory[1].trimmed = 0", "memory[1].votes[0] = *command 2*"]),
    Story::of_mutant("step-down-drops-votes").steps(&["accepts command 1", "gives up its ballot"]).without(&["learns"]),
];

const FEATURES: &[Feature] = &[
    Feature::size("servers"),
    Feature::changes_counts("spare"),
    Feature::size("proposers"),
    Feature::changes_counts("accept-quorum"),
    Feature::size("ballots"),
    Feature::size("slots"),
    Feature::fires("commands", &["Propose"]),
    Feature::fires("changes", &["ProposeStop"]),
    Feature::reaches("changes", "new voters can choose a value"),
    Feature::fires("reads", &["BeginRead", "Confirm", "ServeRead"]),
    Feature::fires("crashes", &["Crash", "Restart"]),
    Feature::fires("async-disk", &["Sync"]),
    Feature::fires("trimming", &["Trim", "Restore"]),
];

const REFUTATIONS: &[Refutation] = &[
    Refutation::of("all servers can learn a value").set("commands=0"),
    // The only possible stop sign names the same voter again.
    Refutation::of("new voters can choose a value").at("stop").set("servers=1"),
];

#[test]
fn agreement_on_learned_values_misses_the_loss_of_a_chosen_one() {
    if scope::includes("multi-paxos") {
        let dropping = case("multi-paxos", None, "", Some("step-down-drops-votes"));
        assert_eq!(check_property(&dropping, "agreement").verdict, PropertyVerdict::Holds);
    }
}

#[test]
fn agreement_on_chosen_values_covers_the_slots_after_a_stop_sign() {
    if scope::includes("multi-paxos") {
        let judged = check_property(
            &case("multi-paxos", None, "", Some("keeps-ballot-after-stop")),
            "agreement on chosen values",
        );
        assert_eq!(judged.verdict, PropertyVerdict::Violated);
    }
}
