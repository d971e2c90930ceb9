//! The claims of `paxos`.

use crate::claims::{Claims, Feature, Refutation, Story, case, check_property};
use crate::scope;
use proofmark_harness::verdict::PropertyVerdict;

pub(super) const CLAIMS: Claims =
    Claims { model: "paxos", stories: STORIES, features: FEATURES, refutations: REFUTATIONS };

const STORIES: &[Story] = &[
    Story::of_mutant("paxos-stale-promise-counted")
        .steps(&["server 0 leads ballot 0", "server 0 begins ballot 1", "server 0 leads ballot 1"])
        .without(&["promises ballot 1"])
        .ends_with(TWO_CHOSEN),
    Story::of_mutant("paxos-acceptor-log-loss")
        .steps(&["server 0 accepts * in ballot 0", "server 0 restarts", "server 0 promises ballot 1"])
        .without(&["proposes again"])
        .ends_with(TWO_CHOSEN),
    Story::of_mutant("paxosmadelive-disk-loss")
        .steps(&[
            "server 1 accepts * for slot 0",
            "server 1 crashes and its disk is lost",
            "proposes * for slot 1",
            "server 1 learns * for slot 1",
            "server 1 promises ballot 1",
        ])
        .ends_with(TWO_CHOSEN),
    Story::of_mutant("multipaxos-election-merge-offset")
        .steps(&["server 0 trims", "server 0 promises ballot 1", "server 1 leads ballot 1", "proposes * for slot 0"])
        .without(&["server 1 trims"])
        .ends_with(TWO_CHOSEN),
    Story::of_mutant("dpaxos-quorum-safety")
        .steps(&["leads ballot 1 by the promises of {2}"])
        .without(&["server 2 accepts * in ballot 0"])
        .ends_with(TWO_CHOSEN),
    // Server 2 has missed the prepare, and refuses the accept.
    Story::of_mutant("paxos-accept-needs-equal-ballot")
        .steps(&["proposes command 1", "server 1 accepts"])
        .without(&["server 2 promises", "server 2 accepts"])
        .ends_with(&["chosen[0] = {}"]),
    Story::of_mutant("paxos-ballot-not-persisted").steps(&[
        "ballot 0 proposes command 1 for slot 0",
        "server 0 restarts",
        "server 0 begins ballot 0",
        "ballot 0 proposes command 2 for slot 0",
    ]),
    Story::of_mutant("multipaxos-forward-lost").steps(&["server 0 leads"]).without(&["server 1 leads"]).ends_with(&[
        "arrived[0] = {}",
        "arrived[1] = {1}",
        "chosen[0] = {}",
    ]),
    Story::of_mutant("paxos-bal-overwritten-by-vbal")
        .steps(&["server 0 promises", "server 0 restarts"])
        .without(&["accepts"])
        .ends_with(&["disk[0].promised = none"]),
    Story::of_mutant("cassandra-lwt-nonlinear-read")
        .steps(&["ballot 0 proposes", "server 1 applies", "asks server 0 to read", "server 0 answers the read"])
        .without(&["server 0 learns", "ballot 1"]),
    Story::of_mutant("etcd-consistent-index-alone")
        .steps(&["server 0 applies", "server 0 writes a checkpoint", "server 0 crashes"])
        .ends_with(&["replicas[0].applied = 1", "replicas[0].contents = <<>>"]),
    Story::of_mutant("acknowledges-before-sync")
        .steps(&["server 0 accepts * in ballot 0", "server 0 crashes", "server 0 promises ballot 1"])
        .without(&["server 0 syncs"])
        .ends_with(TWO_CHOSEN),
    Story::of_mutant("waits-for-old-leader")
        .steps(&["server 0 leads ballot 0", "server 0 crashes"])
        .without(&["restarts", "leads ballot 1"])
        .ends_with(&["down = {0}", "disk[1].promised = 1", "disk[2].promised = 1"]),
];

const TWO_CHOSEN: &[&str] = &["chosen[0] = {*, *}"];

const FEATURES: &[Feature] = &[
    Feature::size("servers"),
    Feature::reaches("proposers", "two proposers duel").unless(&["1"]),
    Feature::fires("replicas", &["CatchUp"]).unless(&["1"]),
    Feature::fires("ballots", &["Adopt"]).unless(&["1"]),
    Feature::size("slots"),
    Feature::size("commands"),
    Feature::size("prepare-quorum"),
    Feature::size("accept-quorum"),
    Feature::fires("crashes", &["Crash", "Restart"]),
    Feature::fires("disk", &["Sync"]).unless(&["synchronous"]),
    Feature::fires("disk-loss", &["LoseDisk"]),
    Feature::fires("forwarding", &["Submit", "Forward"]),
    Feature::fires("trimming", &["Checkpoint", "Trim"]),
    Feature::fires("reads", &["BeginRead", "Confirm", "ServeRead"]),
];

const REFUTATIONS: &[Refutation] = &[
    Refutation::of("a value is chosen").mutant("accept-needs-higher-ballot"),
    Refutation::of("two proposers duel").mutant("promises-once"),
    Refutation::of("a second proposer adopts the first one's value").mutant("reports-nothing").set("servers=2"),
    Refutation::of("a gap is filled with a no-op").mutant("reports-nothing").set("servers=2 replicas=1 slots=2"),
    Refutation::of("an acceptor accepts a ballot that it has not promised").mutant("paxos-accept-needs-equal-ballot"),
    Refutation::of("every log is trimmed").mutant("ignores-accepted").at("alone"),
    Refutation::of("an acceptor promises after trimming its log").mutant("ignores-accepted").at("trim"),
];

#[test]
fn waiting_for_the_old_leader_is_harmless_if_it_must_restart() {
    if scope::includes("paxos") {
        let waiting = case("paxos", None, "replicas=1", Some("waits-for-old-leader"));
        assert_eq!(check_property(&waiting, "a lone proposer gets a value chosen").verdict, PropertyVerdict::Holds);
    }
}
