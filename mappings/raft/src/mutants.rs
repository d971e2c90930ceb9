//! The bounds, and the bugs of the code with the evidence that must catch each.

use crate::runs::{AGREE, IN_ORDER, READS_ALL, RECOVERS, RESTORES};
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::steps::{ENDLESS, REFINES, TAKES_ALL};
use proofmark_impl::raft::Bug;
use proofmark_vocabulary::{Bound, Counts, Profile, PropertySet, Value};

/// The constants of the first bound.
fn ci() -> Vec<(&'static str, Value)> {
    vec![
        number("servers", 3),
        number("terms", 2),
        number("requests", 1),
        number("crashes", 1),
        number("messages", 2),
        number("batch", 1),
        number("window", 1),
        ("pre-vote", false.into()),
        ("check-quorum", false.into()),
        ("async-disk", false.into()),
        ("transfers", false.into()),
        number("reads", 0),
        ("follower-reads", false.into()),
        ("lease", false.into()),
        number("snapshots", 0),
        number("keep", 0),
        number("changes", 0),
        ("all-vote", false.into()),
        number("slow", 0),
    ]
}

/// A bound with changes to the constants of the first one, and its counts: generated and distinct states, and depth.
fn bound(
    name: &'static str,
    about: &'static str,
    changes: &[(&'static str, Value)],
    [generated, distinct, depth]: [u64; 3],
) -> Bound {
    let mut constants = ci();
    for (name, value) in changes {
        constants.iter_mut().filter(|(constant, _)| constant == name).for_each(|(_, old)| *old = value.clone());
    }
    Bound {
        name,
        about,
        profile: if name.starts_with("deep") { Profile::Deep } else { Profile::Ci },
        constants,
        properties: PropertySet::All,
        expected: &[],
        counts: Some(Counts { generated, distinct, depth }),
    }
}

fn number(name: &'static str, value: i64) -> (&'static str, Value) {
    (name, value.into())
}

fn is(name: &'static str) -> (&'static str, Value) {
    (name, true.into())
}

pub(super) fn bounds() -> Vec<Bound> {
    [elections_and_logs(), reads_and_transfers(), snapshots(), members(), deep()].concat()
}

fn elections_and_logs() -> Vec<Bound> {
    vec![
        bound("ci", "elections, a request and a crash", &[], [8_177_551, 2_167_861, 44]),
        bound(
            "repeated",
            "two servers, and every message can arrive again",
            &[number("servers", 2), number("messages", 0)],
            [3_808_525, 246_946, 35],
        ),
        bound(
            "four",
            "an election of four servers, and every message can arrive again",
            &[
                number("servers", 4),
                number("terms", 1),
                number("requests", 0),
                number("crashes", 0),
                number("messages", 0),
            ],
            [5_946_789, 290_393, 24],
        ),
        bound(
            "conflicts",
            "three terms, whose leaders' logs conflict",
            &[number("terms", 3), number("requests", 0), number("crashes", 0)],
            [1_434_883, 488_769, 45],
        ),
        bound(
            "window",
            "two entries in a message and in flight",
            &[number("servers", 2), number("requests", 2), number("batch", 2), number("window", 2)],
            [1_069_821, 250_087, 34],
        ),
        bound(
            "pre-vote",
            "pre-votes",
            &[number("requests", 0), number("crashes", 0), is("pre-vote")],
            [1_142_635, 381_383, 55],
        ),
        bound(
            "check-quorum",
            "leaders that step down",
            &[number("requests", 0), number("crashes", 0), is("check-quorum")],
            [2_623_105, 573_323, 38],
        ),
        bound(
            "async-disk",
            "elections while disks sync",
            &[number("requests", 0), is("async-disk")],
            [4_634_689, 1_166_959, 47],
        ),
        bound(
            "async-log",
            "two servers whose logs sync late",
            &[number("servers", 2), is("async-disk")],
            [610_791, 138_546, 43],
        ),
        bound(
            "async-quorum",
            "leaders that step down when their disks stall",
            &[number("servers", 2), number("requests", 0), is("check-quorum"), is("async-disk")],
            [302_337, 59_914, 40],
        ),
    ]
}

fn reads_and_transfers() -> Vec<Bound> {
    vec![
        bound(
            "transfer",
            "leaders that hand over while others keep to them",
            &[number("requests", 0), number("crashes", 0), is("check-quorum"), is("transfers")],
            [15_280_477, 2_501_069, 41],
        ),
        bound(
            "transfer-log",
            "two servers, one of which lacks entries when it is to lead",
            &[number("servers", 2), number("terms", 3), is("transfers")],
            [2_257_677, 469_437, 42],
        ),
        bound(
            "reads",
            "leaders that confirm reads",
            &[number("requests", 0), number("crashes", 0), number("reads", 1)],
            [742_594, 223_338, 37],
        ),
        bound(
            "reads-again",
            "two servers that confirm two rounds of reads, and every message can arrive again",
            &[
                number("servers", 2),
                number("requests", 0),
                number("crashes", 0),
                number("messages", 0),
                number("reads", 2),
            ],
            [398_649, 25_347, 29],
        ),
        bound(
            "follower-reads",
            "a leader that confirms reads for a follower",
            &[number("servers", 2), number("requests", 0), number("reads", 2), is("follower-reads")],
            [719_411, 163_941, 32],
        ),
    ]
}

fn snapshots() -> Vec<Bound> {
    vec![
        bound(
            "snapshots",
            "leaders that have replaced entries by a snapshot in two parts",
            &[number("terms", 1), number("snapshots", 2)],
            [1_648_129, 360_520, 32],
        ),
        bound(
            "deep-snapshots",
            "snapshots that replace conflicting entries",
            &[number("crashes", 0), number("snapshots", 1)],
            [9_141_283, 1_699_776, 48],
        ),
    ]
}

fn members() -> Vec<Bound> {
    vec![
        bound(
            "members-two",
            "a second server joins, and one leaves",
            &[number("servers", 2), number("requests", 0), number("changes", 1)],
            [509_823, 86_300, 43],
        ),
        bound(
            "members",
            "a third server joins, and one leaves",
            &[number("requests", 0), number("crashes", 0), number("changes", 1)],
            [4_024_668, 647_657, 54],
        ),
        bound(
            "members-leave",
            "a server that is removed while it leads",
            &[number("requests", 0), number("crashes", 0), number("changes", 1), is("all-vote")],
            [5_019_318, 875_500, 43],
        ),
        bound(
            "members-snapshots",
            "a new server that gets a snapshot",
            &[
                number("terms", 1),
                number("requests", 0),
                number("crashes", 0),
                number("changes", 1),
                number("snapshots", 1),
            ],
            [2_754_381, 297_398, 48],
        ),
    ]
}

fn deep() -> Vec<Bound> {
    vec![
        bound(
            "deep-conflicts",
            "three terms, and a request",
            &[number("terms", 3), number("crashes", 0)],
            [11_935_708, 3_671_654, 50],
        ),
        bound(
            "deep-window",
            "three terms, and two entries in a message and in flight",
            &[number("servers", 2), number("terms", 3), number("requests", 2), number("batch", 2), number("window", 2)],
            [8_709_643, 2_043_315, 42],
        ),
        bound(
            "deep-all",
            "two servers with everything that can be on",
            &[number("servers", 2), is("pre-vote"), is("check-quorum"), is("async-disk")],
            [14_669_691, 2_636_548, 55],
        ),
    ]
}

/// The exhaustive search (L1) must catch it.
const EXPLORED: (Link, &str) = (Link::L1, REFINES);
/// Simulated runs (L2) must catch it.
const SIMULATED: (Link, &str) = (Link::L2, REFINES);
/// Servers must be seen to commit different entries (L5).
const DISAGREE: (Link, &str) = (Link::L5, AGREE);

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant {
        name: "raft-term-vote-not-persisted",
        bug: Bug::VoteNotPersisted,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a vote is durable before it is sent",
    },
    CodeMutant {
        name: "raft-rpc-before-persist",
        bug: Bug::AsksBeforeSync,
        bound: "async-disk",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a candidate's term and vote are durable before it asks for votes",
    },
    CodeMutant {
        name: "logs-not-compared",
        bug: Bug::LogsNotCompared,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, DISAGREE],
        lesson: "a leader's log has all committed entries",
    },
    CodeMutant {
        name: "stale-vote-counted",
        bug: Bug::StaleVoteCounted,
        bound: "repeated",
        expected: &[EXPLORED, SIMULATED, DISAGREE],
        lesson: "a vote counts only in its own term",
    },
    CodeMutant {
        name: "raft-dup-vote-response-counted",
        bug: Bug::RepeatedVoteCounted,
        bound: "four",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a quorum consists of servers, not of answers",
    },
    CodeMutant {
        name: "raft-vote-reset-same-term",
        bug: Bug::VoteResetInSameTerm,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a server has one vote in a term",
    },
    CodeMutant {
        name: "nebula-term-regress-double-vote",
        bug: Bug::TermLowered,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, DISAGREE],
        lesson: "terms never decrease",
    },
    CodeMutant {
        name: "openraft-prevote-joint-deadlock",
        bug: Bug::RefusedTermIgnored,
        bound: "pre-vote",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a refused pre-candidate follows the later term, or its longer log blocks every election",
    },
    CodeMutant {
        name: "pre-vote-is-vote",
        bug: Bug::PreVoteIsVote,
        bound: "pre-vote",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a pre-vote changes nothing at the server that grants it",
    },
    CodeMutant {
        name: "raft-fig8-commit-old-term",
        bug: Bug::CommitsOldTerm,
        bound: "conflicts",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "Sync")],
        lesson: "a majority does not commit an entry of an earlier term (Figure 8)",
    },
    CodeMutant {
        name: "openraft-blank-log-not-flushed",
        bug: Bug::UnsyncedCounted,
        bound: "async-log",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a leader counts itself once its entry is durable",
    },
    CodeMutant {
        name: "hint-is-match",
        bug: Bug::HintIsMatch,
        bound: "conflicts",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a hint says where logs may match, not that they do",
    },
    CodeMutant {
        name: "raft-stale-ae-erases-log",
        bug: Bug::ReplacesAll,
        bound: "window",
        expected: &[EXPLORED, SIMULATED, (Link::L5, RECOVERS)],
        lesson: "an old message does not shorten a log",
    },
    CodeMutant {
        name: "appends-without-match",
        bug: Bug::AppendsWithoutMatch,
        bound: "conflicts",
        expected: &[EXPLORED, SIMULATED, DISAGREE],
        lesson: "new entries follow an entry that matches",
    },
    CodeMutant {
        name: "leads-unheard",
        bug: Bug::LeadsUnheard,
        bound: "check-quorum",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "CheckQuorum")],
        lesson: "a leader that hears from no quorum steps down",
    },
    CodeMutant {
        name: "zeebe-two-leaders-one-term",
        bug: Bug::VotesAgain,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a server that has voted refuses all others in this term",
    },
    CodeMutant {
        name: "heartbeat-phantom-contact",
        bug: Bug::RefusalIsContact,
        bound: "check-quorum",
        expected: &[EXPLORED, SIMULATED, (Link::L5, RECOVERS)],
        lesson: "a refusal with a later term ends a leadership",
    },
    CodeMutant {
        name: "akka-raft-heartbeat-commit",
        bug: Bug::HeartbeatCommitIgnored,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, (Link::L5, RECOVERS)],
        lesson: "followers learn the commit index from heartbeats too",
    },
    CodeMutant {
        name: "stalled-disk-ignored",
        bug: Bug::StalledDiskIgnored,
        bound: "async-quorum",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "CheckQuorum")],
        lesson: "a leader whose disk stalls answers no client, and must let others lead",
    },
    CodeMutant {
        name: "heartbeats-end",
        bug: Bug::HeartbeatsEnd,
        bound: "ci",
        expected: &[(Link::L1, TAKES_ALL), (Link::L3, "HeartbeatResponse"), (Link::L5, RECOVERS)],
        lesson: "a timer fires once, and is set again each time",
    },
    CodeMutant {
        name: "reads-unconfirmed",
        bug: Bug::ReadsUnconfirmed,
        bound: "reads",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "ReadIndex"), (Link::L5, READS_ALL)],
        lesson: "a leader answers reads once a quorum has confirmed that it still leads",
    },
    CodeMutant {
        name: "reads-in-earlier-term",
        bug: Bug::ReadsInEarlierTerm,
        bound: "reads",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a new leader does not know all that is committed before it commits an entry of its own",
    },
    CodeMutant {
        name: "etcd-readindex-retry-stale",
        bug: Bug::RoundsAlike,
        bound: "reads-again",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "ReadIndex")],
        lesson: "answers to earlier messages confirm no later read (etcd-io/etcd#20418)",
    },
    CodeMutant {
        name: "follower-reads-early",
        bug: Bug::FollowerReadsEarly,
        bound: "follower-reads",
        expected: &[(Link::L5, READS_ALL)],
        lesson: "a follower answers a read when it has committed as much as the leader had",
    },
    CodeMutant {
        name: "compacts-uncommitted",
        bug: Bug::CompactsUncommitted,
        bound: "snapshots",
        expected: &[EXPLORED, SIMULATED, (Link::L5, IN_ORDER)],
        lesson: "a snapshot replaces committed entries alone",
    },
    CodeMutant {
        name: "etcd-ae-after-compaction-panic",
        bug: Bug::SendsReplaced,
        bound: "snapshots",
        expected: &[(Link::L1, TAKES_ALL), SIMULATED, (Link::L5, ENDLESS)],
        lesson: "a follower that lacks replaced entries gets a snapshot",
    },
    CodeMutant {
        name: "openraft-purged-prev-as-conflict",
        bug: Bug::ReplacedIsConflict,
        bound: "snapshots",
        expected: &[EXPLORED, SIMULATED],
        lesson: "entries that a snapshot has replaced match",
    },
    CodeMutant {
        name: "snapshot-keeps-conflicting-entry",
        bug: Bug::SnapshotKeepsConflict,
        bound: "deep-snapshots",
        expected: &[EXPLORED],
        lesson: "entries that conflict with a snapshot go, or the follower never matches the leader",
    },
    CodeMutant {
        name: "snapshots-mixed",
        bug: Bug::SnapshotsMixed,
        bound: "snapshots",
        expected: &[(Link::L5, RESTORES)],
        lesson: "the parts of a snapshot are all of the same one",
    },
    CodeMutant {
        name: "transfers-early",
        bug: Bug::TransfersEarly,
        bound: "transfer-log",
        expected: &[EXPLORED, SIMULATED, (Link::L3, "Transfer")],
        lesson: "a leader hands over to a server that has its whole log",
    },
    CodeMutant {
        name: "appends-in-transfer",
        bug: Bug::AppendsInTransfer,
        bound: "transfer-log",
        expected: &[SIMULATED],
        lesson: "a leader that hands over takes no commands, or the next one never has its whole log",
    },
    CodeMutant {
        name: "transfer-never-ends",
        bug: Bug::TransferNeverEnds,
        bound: "transfer",
        expected: &[(Link::L1, TAKES_ALL), (Link::L3, "AbortTransfer")],
        lesson: "a leader whose successor is not elected goes on to lead",
    },
    CodeMutant {
        name: "late-timeout-now",
        bug: Bug::LateTimeoutNowObeyed,
        bound: "transfer-log",
        expected: &[EXPLORED, SIMULATED],
        lesson: "only the leader of the term can hand over",
    },
    CodeMutant {
        name: "successor-ignored",
        bug: Bug::SuccessorIgnored,
        bound: "transfer",
        expected: &[EXPLORED, SIMULATED],
        lesson: "servers that hear from a leader vote for its successor at once",
    },
    CodeMutant {
        name: "raft-single-server-change-2015",
        bug: Bug::ChangesEarly,
        bound: "members",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a new leader does not know whether a change is committed before it commits an entry of its own",
    },
    CodeMutant {
        name: "etcd-joint-autoleave-stuck",
        bug: Bug::JointNotLeft,
        bound: "members",
        expected: &[(Link::L1, TAKES_ALL), (Link::L5, RECOVERS)],
        lesson: "whoever leads leaves a joint membership",
    },
    CodeMutant {
        name: "async-raft-joint-single-counter",
        bug: Bug::JointQuorumOfUnion,
        bound: "members",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a joint membership needs a majority of the old voters and one of the new",
    },
    CodeMutant {
        name: "nuraft-ignore-uncommitted-conf",
        bug: Bug::UncommittedIgnored,
        bound: "members",
        expected: &[(Link::L1, TAKES_ALL), SIMULATED],
        lesson: "new members count as soon as they are in the log",
    },
    CodeMutant {
        name: "raft-joint-paper-liveness",
        bug: Bug::RemovedStandsNoMore,
        bound: "members-leave",
        expected: &[(Link::L1, TAKES_ALL)],
        lesson: "until its removal is committed, a server may be the only one that can win an election",
    },
    CodeMutant {
        name: "ccf-premature-retirement",
        bug: Bug::RetiresEarly,
        bound: "members-leave",
        expected: &[(Link::L1, TAKES_ALL)],
        lesson: "a leader that is to be removed replicates until that is committed",
    },
    CodeMutant {
        name: "etcd-learner-must-vote",
        bug: Bug::LearnerRefuses,
        bound: "members",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a server may be a voter before it knows",
    },
    CodeMutant {
        name: "snapshot-without-configuration",
        bug: Bug::SnapshotWithoutMembers,
        bound: "members-snapshots",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a snapshot tells who the members are",
    },
    CodeMutant {
        name: "etcd-restore-drops-joint",
        bug: Bug::SnapshotDropsJoint,
        bound: "members-snapshots",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a snapshot can be of a joint membership",
    },
    CodeMutant {
        name: "fixed-election-timeout",
        bug: Bug::FixedElectionTimeout,
        bound: "ci",
        expected: &[(Link::L5, RECOVERS)],
        lesson: "servers that stand at the same time need new random timeouts, or they do so forever",
    },
];
