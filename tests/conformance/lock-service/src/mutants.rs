//! The planted bugs, each with the links that must report it and their evidence.

use crate::{FENCED, HANDS_OVER};
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::steps::{REFINES, TAKES_ALL};
use proofmark_impl::locks::service::Bug;

/// Both links that compare steps with the model.
const STRAYS: &[(Link, &str)] = &[(Link::L1, REFINES), (Link::L2, REFINES)];

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant {
        name: "lock-setnx-then-expire",
        bug: Bug::OpenStartsNoLease,
        bound: "ci",
        expected: &[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Failover")],
        lesson: "a session must get its lease in the command that opens it (redis/redis-py#554)",
    },
    CodeMutant {
        name: "lock-release-not-owner",
        bug: Bug::ReleaseIgnoresAttempt,
        bound: "duplicates",
        expected: STRAYS,
        lesson: "a late release must not free a later holding (lukas-krecan/ShedLock#2583)",
    },
    CodeMutant {
        name: "lock-lease-expiry-no-fencing",
        bug: Bug::FenceAdmitsAll,
        bound: "ci",
        expected: &[(Link::L1, FENCED), (Link::L5, FENCED)],
        lesson: "a holder can be paused beyond its lease, so the resource must check sequencers (etcd-io/etcd#10811)",
    },
    CodeMutant {
        name: "etcd-old-leader-revokes-leases",
        bug: Bug::RevokesRenewedLease,
        bound: "ci",
        expected: &[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Answer")],
        lesson: "an expiry must name the renewal that it ends, since another may be ahead of it (etcd-io/etcd#15247)",
    },
    CodeMutant {
        name: "zk-lock-missed-watch",
        bug: Bug::MissesWakeup,
        bound: "ci",
        expected: &[(Link::L1, HANDS_OVER), (Link::L2, REFINES)],
        lesson: "the lock may be released between the look at the queue and the start of the wait (apache/curator#1046)",
    },
    CodeMutant {
        name: "zk-lock-release-connloss",
        bug: Bug::ReleaseSentOnce,
        bound: "ci",
        expected: &[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Cancel")],
        lesson: "a release must be repeated until it is confirmed (apache/curator#1193)",
    },
    CodeMutant {
        name: "consul-lock-partitioned-holder",
        bug: Bug::WaitsToBeTold,
        bound: "ci",
        expected: &[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "GiveUp")],
        lesson: "a holder that is cut off is never told, so it must stop by its own clock (hashicorp/consul#1843)",
    },
    CodeMutant {
        name: "lock-watchdog-outlives-unlock",
        bug: Bug::RenewsLostSession,
        bound: "ci",
        expected: STRAYS,
        lesson: "renewals must end with their owner, or the lock is never freed (redisson/redisson#7272)",
    },
    CodeMutant {
        name: "chubby-lock-delay",
        bug: Bug::NoLockDelay,
        bound: "lock-delay",
        expected: &[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Expire")],
        lesson: "requests of a dead holder may still be on their way (Burrows, section 2.4)",
    },
    CodeMutant {
        name: "etcd-no-lease-checkpoints",
        bug: Bug::NoCheckpoints,
        bound: "checkpoints",
        expected: &[(Link::L1, TAKES_ALL), (Link::L3, "Checkpoint")],
        lesson: "without checkpoints, frequent elections keep a dead holder's lock for ever (etcd-io/etcd#9888)",
    },
    CodeMutant {
        name: "early-release-forgotten",
        bug: Bug::EarlyReleaseForgotten,
        bound: "duplicates",
        expected: &[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Receive")],
        lesson: "a cancellation can overtake its request, which would then hold the lock for nobody",
    },
    CodeMutant {
        name: "grants-to-waiter",
        bug: Bug::GrantsToWaiter,
        bound: "ci",
        expected: &[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L5, FENCED)],
        lesson: "a request that is known is not a request that is granted",
    },
    CodeMutant {
        name: "repeat-requeues",
        bug: Bug::RepeatRequeues,
        bound: "shared",
        expected: STRAYS,
        lesson: "a waiter that repeats its request must keep its place",
    },
    CodeMutant {
        name: "grants-in-lock-delay",
        bug: Bug::GrantsInLockDelay,
        bound: "lock-delay",
        expected: STRAYS,
        lesson: "a lock without holders and waiters is not free while its lock-delay runs",
    },
    CodeMutant {
        name: "delay-end-serves-nobody",
        bug: Bug::DelayEndServesNobody,
        bound: "lock-delay",
        expected: STRAYS,
        lesson: "the end of a lock-delay is a release for the queue",
    },
    CodeMutant {
        name: "expiry-keeps-waiter",
        bug: Bug::ExpiryKeepsWaiter,
        bound: "ci",
        expected: STRAYS,
        lesson: "a dead waiter would be granted the lock, and never release it",
    },
    CodeMutant {
        name: "sequencers-restart",
        bug: Bug::SequencersRestart,
        bound: "ci",
        expected: &[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Receive"), (Link::L5, FENCED)],
        lesson: "the count of generations must outlast an unused lock",
    },
    CodeMutant {
        name: "renewal-keeps-checkpoint",
        bug: Bug::RenewalKeepsCheckpoint,
        bound: "checkpoints",
        expected: &[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Answer")],
        lesson: "a renewal voids the checkpoint, or the lease ends before its client expects",
    },
    CodeMutant {
        name: "failover-gives-no-lease",
        bug: Bug::FailoverGivesNoLease,
        bound: "lock-delay",
        expected: &[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Failover")],
        lesson: "a new master must assume that each lease was renewed just before",
    },
    CodeMutant {
        name: "counts-from-answer",
        bug: Bug::CountsFromAnswer,
        bound: "checkpoints",
        expected: &[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Renew")],
        lesson: "an answer can be late, so a client counts from its request",
    },
    CodeMutant {
        name: "takes-stale-grant",
        bug: Bug::TakesStaleGrant,
        bound: "duplicates",
        expected: STRAYS,
        lesson: "the grant of a cancelled attempt can arrive during the next one",
    },
];
