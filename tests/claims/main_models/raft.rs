//! The claims of `raft`.

use crate::claims::{Claims, Feature, Refutation, Story, case, check, check_property};
use proofmark_harness::verdict::{PropertyVerdict, Verdict};

pub(super) const CLAIMS: Claims =
    Claims { model: "raft", stories: STORIES, features: FEATURES, refutations: REFUTATIONS };

const fn removed_leader_blocks_elections(property: &'static str) -> Story {
    Story::of_bound("at-apply-deadlock", property)
        .steps(&["server 0 leaves the joint", "server 0 takes a request", "server 0 is removed and steps down"])
        .ends_with(&["servers[0].commit_index = 3", "servers[1].commit_index = 2", "servers[2].commit_index = 2"])
}

const STORIES: &[Story] = &[
    removed_leader_blocks_elections("a leader can be elected"),
    removed_leader_blocks_elections("an entry can commit"),
    removed_leader_blocks_elections("running majorities can elect a leader"),
    Story::of_mutant("raft-fig8-commit-old-term")
        .reduced_by("candidates=second-and-last")
        .steps(&["takes a request", "takes a request", "AppendEntries of term 3*[request * of term 1]", "commits"])
        .ends_with(&[
            "committed[0].entry = request * of term 1",
            "committed_in = <<3>>",
            "servers[*].log[0].entry = request * of term 2",
        ]),
    Story::of_mutant("ccf-commit-on-nack-matchidx")
        .steps(&["server 2 receives from server 0: AppendResponse*no match at 1, hint 1"])
        .ends_with(&[
            "servers[2].match_index[0] = 1",
            "servers[2].log[0].entry = * of term 2",
            "servers[0].log[0].entry = * of term 1",
        ]),
    Story::of_mutant("ccf-early-ae-truncation")
        .steps(&["server 1 receives*commit index 1", "server 1 receives*after entry 0 of term 0: [], commit index 0"])
        .ends_with(&["servers[1].commit_index = 1", "servers[1].log = <<>>"]),
    Story::of_mutant("raft-stale-ae-erases-log")
        .steps(&["server 1 receives*commit index 1", "server 1 receives*AppendEntries*commit index 0"])
        .ends_with(&["servers[1].commit_index = 1", "servers[1].log = <<>>"]),
    Story::of_mutant("openraft-purged-prev-as-conflict")
        .steps(&["server 1 compacts its log up to entry 2", "server 1 receives*after entry 1 of term 1"])
        .ends_with(&["servers[1].commit_index = 3", "network = *no match at 1*"]),
    Story::of_mutant("raft-term-vote-not-persisted")
        .steps(&[
            "server 1 receives from server 0: RequestVote",
            "server 1 crashes",
            "server 1 receives from server 2: RequestVote",
        ])
        .ends_with(&["leaders[0] = {0, 2}"]),
    Story::of_mutant("raft-vote-reset-same-term")
        .steps(&[
            "server 2 receives*RequestVote of term 1",
            "server 2 times out",
            "server 2 receives*AppendEntries of term 1",
            "server 2 receives*RequestVote of term 1",
        ])
        .ends_with(&["leaders[0] = {0, 1}"]),
    Story::of_mutant("raft-dup-vote-response-counted")
        .steps(&[
            "server 2 receives from server 3, and will again: RequestVoteResponse: yes",
            "server 2 receives from server 3: RequestVoteResponse: yes",
            "server 2 becomes leader",
        ])
        .ends_with(&["leaders[0] = {0, 2}"]),
    Story::of_mutant("openraft-seen-vote-as-granted")
        .steps(&[
            "server 0 commits",
            "server 0 receives from server 1: RequestVote of term 2",
            "server 0 receives from server 1: RequestVote of term 2",
            "server 1 becomes leader",
        ])
        .ends_with(&["servers[1].log = <<>>"]),
    Story::of_mutant("openraft-blank-log-not-flushed")
        .steps(&["server 0 becomes leader", "server 0 commits"])
        .ends_with(&["committed[0].entry = blank of term 1", "servers[0].durable_log = <<>>"]),
    Story::of_mutant("etcd-single-node-ack-before-wal")
        .steps(&["takes a request", "commits"])
        .without(&["receives"])
        .ends_with(&["servers[0].durable_log = <<>>"]),
    Story::of_mutant("ccf-election-uses-lastcommit")
        .steps(&[
            "server 2 receives*[request 1 of term 1]",
            "server 2 receives from server 1: RequestVote of term 2",
            "server 1 becomes leader",
        ])
        .ends_with(&["committed_in = <<1>>", "servers[2].commit_index = 0", "servers[1].log = <<>>"]),
    Story::of_mutant("ccf-stepdown-rollback-quorumlog")
        .steps(&["server 2 receives*[request 1 of term 1]", "commits", "server 2 receives*AppendEntries of term 3"])
        .ends_with(&["servers[2].log = <<>>"]),
    Story::of_mutant("raft-rpc-before-persist")
        .steps(&["server 0 asks", "server 0 crashes", "server 0 receives from server 2: RequestVote of term 1"])
        .ends_with(&["leaders[0] = {0, 2}", "servers[0].voted_for = 2"]),
    // Server 1 votes for itself, and then for server 0.
    Story::of_mutant("zeebe-two-leaders-one-term")
        .steps(&["server 1 times out", "server 1 receives from server 0: RequestVote of term 1"])
        .ends_with(&["leaders[0] = {0, 1}"]),
    Story::of_mutant("nebula-term-regress-double-vote")
        .steps(&[
            "server 1 becomes leader",
            "server 1 receives*AppendEntries of term 1",
            "server 1 receives from server 2: RequestVote of term 2",
        ])
        .ends_with(&["leaders[1] = {1}", "servers[1].voted_for = 2"]),
    Story::of_mutant("openraft-prevote-joint-deadlock").ends_with(PRE_VOTE_DEADLOCK),
    Story::of_mutant("raft-prevote-migration-deadlock").ends_with(PRE_VOTE_DEADLOCK),
    Story::of_mutant("etcd-ae-after-compaction-panic")
        .steps(&["server 0 compacts", "server 0 sends server 2 what it lacks"])
        .ends_with(&["network = *after entry 1 of term 0*"]),
    Story::of_mutant("snapshot-keeps-conflicting-entry")
        .steps(&["server 0 takes a request", "server 0 receives*InstallSnapshot of term 2"])
        .ends_with(&["servers[0].log[0].entry = * of term 1", "committed[0].entry = * of term 2"]),
    Story::of_mutant("etcd-restore-drops-joint")
        .steps(&["begins a change", "compacts", "server 0 receives*InstallSnapshot"])
        .ends_with(&["servers[1].configuration.outgoing = {0, 1, 2}", "servers[0].configuration.outgoing = {}"]),
    Story::of_mutant("nuraft-ignore-uncommitted-conf")
        .steps(&[
            "server 0 begins a change",
            "server 1 receives*[configuration",
            "server 1 becomes leader",
            "server 1 commits",
        ])
        .ends_with(&["servers[1].configuration.number = 0", "servers[2].log = <<>>"]),
    Story::of_mutant("raft-single-server-change-2015")
        .reduced_by("requests=0")
        .steps(&[
            "server 0 begins a change to configuration 1",
            "server 1 becomes leader",
            "server 1 begins a change to configuration 2",
            "server 1 commits",
        ])
        .ends_with(&["servers[0].configuration.voters = {0, 1, 2}", "servers[2].log = <<>>"]),
    Story::of_mutant("etcd-confchange-unapplied-campaign")
        .steps(&["begins a change", "begins a change", "server 0 times out", "server 0 becomes leader"])
        .ends_with(&["leaders[1] = {0, 1}", "servers[0].commit_index = 3", "servers[0].last_applied = 0"]),
    Story::of_mutant("etcd-confchangev2-not-counted")
        .steps(&["leaves the joint configuration", "server 0 times out", "server 0 becomes leader"])
        .ends_with(&["leaders[1] = {0, 1}", "servers[0].commit_index = 3", "servers[0].last_applied = 0"]),
    Story::of_mutant("etcd-autoleave-multiple")
        .steps(&["server 0 leaves the joint configuration", "server 0 leaves the joint configuration"]),
    Story::of_mutant("etcd-joint-autoleave-stuck")
        .steps(&["server 0 begins a change", "server 1 becomes leader", "server 1 commits"])
        .without(&["leaves the joint"])
        .ends_with(&["servers[1].role = leader", "servers[1].configuration.outgoing = {0, 1}"]),
    Story::of_mutant("etcd-learner-must-vote")
        .steps(&["begins a change", "crashes"])
        .repeats(&["from server 2: RequestVoteResponse: no"])
        .ends_with(&["servers[2].configuration.learners = {2}"]),
    // The others need the vote of the removed server, whose log is longer.
    Story::of_mutant("raft-joint-paper-liveness").steps(&["server 0 leaves the joint configuration"]).ends_with(&[
        "servers[0].configuration.voters = {1, 2}",
        "servers[0].log[2].entry = configuration 1 *",
        "servers[1].configuration.outgoing = {0, 1}",
        "servers[2].configuration.outgoing = {0, 1}",
    ]),
    // The server with the longest log knows that it is a learner, but another still needs its vote.
    Story::of_mutant("etcd-apply-time-conf-liveness")
        .reduced_by("start=led")
        .steps(&["leaves the joint configuration", "takes a request"])
        .ends_with(&[
            "servers[*].role = down",
            "servers[0].configuration.learners = {0}",
            "servers[0].configuration.outgoing = {}",
            "servers[0].log[3].entry = request 1 *",
            "servers[*].configuration.outgoing = {0, 1, 2}",
        ]),
    Story::of_mutant("ccf-premature-retirement")
        .steps(&["server 0 leaves the joint configuration"])
        .without(&["[configuration 1"])
        .ends_with(&[
            "servers[0].role = leader",
            "servers[0].configuration.voters = {1, 2}",
            "servers[0].commit_index = 2",
        ]),
    Story::of_mutant("etcd-readindex-retry-stale").reduced_by("start=led").steps(&[
        "server 0 takes a read",
        "becomes leader",
        "commits",
        "server 0 takes a read",
        "server 0 receives*AppendResponse of term 1*for read 1",
        "server 0 answers the read",
    ]),
    Story::of_mutant("tikv-readindex-fastpath-stale")
        .steps(&[
            "server 1 becomes leader",
            "server 1 commits",
            "server 0 takes a read",
            "ReadIndexResponse of term 2: up to 1",
            "server 0 answers the read",
        ])
        .ends_with(&["servers[1].commit_index = 2"]),
    Story::of_mutant("lease-read-late-timeoutnow").reduced_by("start=led").steps(&[
        "tells server 1 to stand",
        "gives up handing over",
        "receives*TimeoutNow",
        "server 1 commits",
        "server 0 answers a read by its lease",
    ]),
    Story::of_mutant("lease-read-transfer-ignored")
        .reduced_by("start=led")
        .steps(&["receives*TimeoutNow", "server 1 commits", "server 0 answers a read by its lease"])
        .ends_with(&["servers[0].transferee = 1"]),
    Story::of_mutant("heartbeat-phantom-contact")
        .steps(&["server 0 receives from server 1: AppendResponse of term 2: no match"])
        .ends_with(&["servers[0].current_term = 1", "servers[0].lease = {1}", "servers[1].role = leader"]),
    Story::of_mutant("raft-partial-partition-livelock")
        .steps(&["the network is cut"])
        .repeats(&["server 1 receives from server 0: AppendEntries", "server 1 receives*RequestVote of term 2"])
        .ends_with(&["servers[0].role = leader", "servers[1].current_term = 1"]),
    Story::of_mutant("leads-unheard").ends_with(&["servers[0].role = leader", "servers[0].active = {}"]),
    Story::of_mutant("etcd-snapshot-progress-stuck")
        .steps(&["InstallSnapshot*last entry 2", "server 0 receives*match up to 3"])
        .ends_with(&["servers[0].progress[1] = *napshot", "servers[0].match_index[1] = 3"]),
    Story::of_mutant("async-raft-joint-single-counter")
        .steps(&[
            "begins a change",
            "server 4 receives from server 0: RequestVoteResponse: yes",
            "server 4 becomes leader",
        ])
        .ends_with(&[
            "leaders[1] = {1, 4}",
            "servers[4].configuration.outgoing = {0, 1, 2}",
            "servers[2].voted_for = 1",
        ]),
    Story::of_mutant("akka-raft-heartbeat-commit")
        .steps(&["commits"])
        .repeats(&["receives*[], commit index 1"])
        .ends_with(&["servers[*].commit_index = 0"]),
    Story::of_mutant("redisraft-noleader-committed")
        .steps(&["server 0 takes a request", "server 1 becomes leader", "server 1 commits"])
        .ends_with(&["servers[0].proposal.answer = rejected", "committed[0].entry = request 1 of term 1"]),
    Story::of_mutant("keeps-conflicting-suffix")
        .ends_with(&["servers[0].log[0].entry = * of term 2", "servers[0].log[1].entry = * of term 1"]),
    Story::of_mutant("snapshot-without-configuration")
        .steps(&["server 0 receives*InstallSnapshot*configuration 3"])
        .ends_with(&["servers[0].snapshot_configuration = 0"]),
    Story::of_mutant("pre-vote-is-vote")
        .steps(&["server 1 receives from server 0: PreVote"])
        .ends_with(&["servers[1].voted_for = 0"]),
    Story::of_mutant("logs-not-compared")
        .steps(&["server 0 commits", "server 1 becomes leader"])
        .ends_with(&["servers[1].log = <<>>"]),
    Story::of_mutant("transfer-never-aborted")
        .steps(&["server 0 begins to hand over"])
        .ends_with(&["servers[0].role = leader"]),
];

/// Server 0 has the longer log and server 1 the later term, so each refuses the other's pre-vote.
const PRE_VOTE_DEADLOCK: &[&str] = &[
    "servers[0].current_term = 1",
    "servers[0].log[0].index = 1",
    "servers[1].current_term = 2",
    "servers[1].log = <<>>",
    "servers[1].role = pre*",
];

const FEATURES: &[Feature] = &[
    Feature::size("servers"),
    Feature::size("terms"),
    Feature::size("messages"),
    Feature::size("members"),
    Feature::size("start"),
    Feature::size("candidates"),
    // No bound switches hints on: they are the default, and have a test below.
    Feature::size("hints"),
    Feature::reaches("requests", "can commit an entry"),
    // With `start=led`, the first request precedes the initial state.
    Feature::fires("requests", &["ClientRequest"]).unless(&["0", "1"]),
    Feature::reaches("duplicates", "a message is duplicated"),
    Feature::fires("crashes", &["Crash", "Restart"]),
    Feature::reaches("batch", "an append has several entries").unless(&["1"]),
    Feature::changes_counts("blank"),
    Feature::fires("pre-vote", &["HandlePreVote", "BecomeCandidate"]).unless(&["none"]),
    Feature::fires("check-quorum", &["CheckQuorum", "Expire"]),
    Feature::fires("async-disk", &["Sync"]),
    Feature::fires("compactions", &["Compact", "HandleSnapshot"]),
    Feature::fires("apply-lag", &["Apply"]),
    Feature::fires("change", &["LeaveJoint"]).unless(&["none", "single"]),
    Feature::fires("changes", &["ChangeConfiguration"]),
    Feature::changes_counts("at-apply"),
    Feature::reaches("transfers", "a leadership transfer succeeds"),
    Feature::reaches("reads", "a read is served"),
    Feature::fires("leases", &["LeaseRead", "ExpireLease"]),
    Feature::fires("follower-reads", &["ForwardReadIndex", "ServeRead"]),
    Feature::fires("links", &["Partition"]).unless(&["all"]),
    Feature::reaches("window", "two appends to a follower are in flight"),
    Feature::reaches("answers", "a client is told that its request is committed"),
];

/// Constants with which the only voter never times out.
const NO_ELECTION: &str = "change=single members=grow changes=1 candidates=second-and-last";

const REFUTATIONS: &[Refutation] = &[
    Refutation::of("a leader can be elected").mutant("raft-joint-paper-liveness"),
    Refutation::of("an entry can commit").mutant("raft-joint-paper-liveness"),
    Refutation::of("an entry of a stable leader commits").mutant("ccf-premature-retirement"),
    Refutation::of("a membership change completes").mutant("etcd-joint-autoleave-stuck"),
    Refutation::of("can elect a leader").set(NO_ELECTION),
    Refutation::of("can commit an entry").set(NO_ELECTION),
    Refutation::of("an entry waits for the disk").at("disk").set(NO_ELECTION),
    Refutation::of("a client is told that its request is committed").at("answers").set(NO_ELECTION),
    Refutation::of("a client is told that its request is rejected").mutant("answers-by-index").set("servers=2"),
    Refutation::of("all servers know of a committed entry").mutant("akka-raft-heartbeat-commit").set("terms=1"),
    // A crash is not stepping down, and a compaction overwrites nothing.
    Refutation::of("a leader steps down").set("servers=1 crashes=2"),
    Refutation::of("a conflicting suffix is overwritten").at("snapshots").set("servers=1"),
    Refutation::of("a change of members completes").at("joint").set("blank=false"),
    Refutation::of("a learner is promoted").mutant("drop-is-voter").set("blank=false crashes=0"),
    Refutation::of("a removed server is elected").mutant("raft-joint-paper-liveness"),
    Refutation::of("a read is served").at("follower-reads").set("blank=false apply-lag=false"),
    Refutation::of("a follower can serve a read").at("follower-reads").set("blank=false apply-lag=false"),
    Refutation::of("a snapshot is installed").at("snapshots").set("servers=2 terms=1"),
    Refutation::of("two appends to a follower are in flight").at("window").set("requests=2 start=led"),
    Refutation::of("a message is duplicated").at("crashes").set("messages=1"),
    Refutation::of("an append has several entries").set("terms=1 batch=2"),
    Refutation::of("a follower of a live leader ignores a pre-vote").at("pre-vote-check-quorum").set("terms=1"),
    Refutation::of("a leadership transfer succeeds").at("transfer").set("terms=1"),
];

#[test]
fn a_feature_that_cannot_occur_makes_the_check_vacuous() {
    for (bound, set) in [("transfer", "terms=1"), ("crashes", "messages=1"), ("ci", "terms=1 requests=0 window=1")] {
        assert_eq!(check(&case("raft", Some(bound), set, None)).verdict, Verdict::Vacuous, "{bound}: {set}");
    }
}

#[test]
fn hints_change_where_a_leader_retries() {
    let states = |set| check(&case("raft", Some("conflicts"), set, None)).distinct;
    assert_ne!(states("servers=2 terms=3 hints=true"), states("servers=2 terms=3 hints=false"));
}

/// The bounds with these features skip liveness, so `verify` would not notice a continuation that gives up too early.
#[test]
fn used_up_budgets_are_no_deadlock() {
    for set in [
        "servers=1 crashes=2 async-disk=true",
        "servers=2 crashes=1 async-disk=true check-quorum=true",
        "servers=2 terms=4 pre-vote=all-but-first",
        "servers=2 requests=2 hints=false window=1",
        "servers=2 crashes=1 check-quorum=true reads=1 leases=true transfers=1",
        "terms=1 requests=2 compactions=1 window=1 start=led",
        "terms=1 crashes=1 change=joint members=replace changes=1 apply-lag=true at-apply=true",
    ] {
        let judged = check_property(&case("raft", None, set, None), "an entry can commit");
        assert_eq!(judged.verdict, PropertyVerdict::Holds, "{set}");
    }
}
