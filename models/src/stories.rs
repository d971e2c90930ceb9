//! The stories of all models. `quickstart` includes this file too.

/// Titles and texts of the scripts that the explorer offers as stories, in the order for a newcomer.
///
/// The start page lists the models in the order of their first scripts, so those of the main models come first.
pub const STORIES: &[(&str, &str)] = &[
    ("An election and a first commit", include_str!("../behaviours/raft-election.behaviour")),
    ("The leader crashes", include_str!("../behaviours/raft-leader-crash.behaviour")),
    ("Figure 8: a committed entry is lost", include_str!("../behaviours/raft-figure-8.behaviour")),
    ("Figure 8: the safe ending", include_str!("../behaviours/raft-figure-8-e.behaviour")),
    ("The membership bug of 2015", include_str!("../behaviours/raft-single-server-change-2015.behaviour")),
    ("Two leaders in etcd", include_str!("../behaviours/etcd-confchange-unapplied-campaign.behaviour")),
    ("A partial partition deposes the leader", include_str!("../behaviours/raft-bridge-deposes.behaviour")),
    ("Pre-vote protects the leader", include_str!("../behaviours/raft-bridge-pre-vote.behaviour")),
    ("A leader without a quorum blocks elections", include_str!("../behaviours/raft-bridge.behaviour")),
    ("A lease outlasts a term", include_str!("../behaviours/raft-lease-late-refusal.behaviour")),
    ("Duelling proposers", include_str!("../behaviours/single-decree-paxos-preemption.behaviour")),
    ("A proposer ignores the chosen value", include_str!("../behaviours/single-decree-paxos-duel.behaviour")),
    ("Duelling proposers", include_str!("../behaviours/multi-paxos-duel.behaviour")),
    ("Blocked participants", include_str!("../behaviours/two-phase-commit-blocked.behaviour")),
    ("A deadlock", include_str!("../behaviours/lock-table-deadlock.behaviour")),
    ("A paused holder", include_str!("../behaviours/lease-lock-paused.behaviour")),
    ("Fencing stops a paused holder", include_str!("../behaviours/lease-lock-fenced.behaviour")),
    ("A clock jump breaks Redlock", include_str!("../behaviours/lease-lock-redlock-jump.behaviour")),
    ("A failover loses the lock", include_str!("../behaviours/naive-lock-failover.behaviour")),
    ("A request arrives too late", include_str!("../behaviours/lock-service-late-request.behaviour")),
    ("A handoff", include_str!("../behaviours/sharding-handoff.behaviour")),
    ("A failover without fencing", include_str!("../behaviours/failover-fenced.behaviour")),
    ("A cluster splits for ever", include_str!("../behaviours/failure-detector-split.behaviour")),
    ("Duelling proposers", include_str!("../behaviours/paxos-duel.behaviour")),
    ("Locks held in doubt", include_str!("../behaviours/distributed-transactions-in-doubt.behaviour")),
    ("Figure 8 with three servers", include_str!("../behaviours/raft-rules-figure-8.behaviour")),
];
