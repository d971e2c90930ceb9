//! The planted bugs, each with the links that must report it and their evidence.

use crate::{FENCED, HANDS_OVER};
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::steps::{REFINES, TAKES_ALL};
use proofmark_impl::locks::service::Bug;

/// Both links that compare steps with the model.
const STRAYS: &[(Link, &str)] = &[(Link::L1, REFINES), (Link::L2, REFINES)];

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant::new("lock-setnx-then-expire", Bug::OpenStartsNoLease)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Failover")])
        .lesson("a session must get its lease in the command that opens it (redis/redis-py#554)"),
    CodeMutant::new("lock-release-not-owner", Bug::ReleaseIgnoresAttempt)
        .killed_by(STRAYS)
        .at("duplicates")
        .lesson("a late release must not free a later holding (lukas-krecan/ShedLock#2583)"),
    CodeMutant::new("lock-lease-expiry-no-fencing", Bug::FenceAdmitsAll)
        .killed_by(&[(Link::L1, FENCED), (Link::L5, FENCED)])
        .lesson("a holder can be paused beyond its lease, so the resource must check sequencers (etcd-io/etcd#10811)"),
    CodeMutant::new("etcd-old-leader-revokes-leases", Bug::RevokesRenewedLease)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Answer")])
        .lesson("an expiry must name the renewal that it ends, since another may be ahead of it (etcd-io/etcd#15247)"),
    CodeMutant::new("zk-lock-missed-watch", Bug::MissesWakeup)
        .killed_by(&[(Link::L1, HANDS_OVER), (Link::L2, REFINES)])
        .lesson(
            "the lock may be released between the look at the queue and the start of the wait (apache/curator#1046)",
        ),
    CodeMutant::new("zk-lock-release-connloss", Bug::ReleaseSentOnce)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Cancel")])
        .lesson("a release must be repeated until it is confirmed (apache/curator#1193)"),
    CodeMutant::new("consul-lock-partitioned-holder", Bug::WaitsToBeTold)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "GiveUp")])
        .lesson("a holder that is cut off is never told, so it must stop by its own clock (hashicorp/consul#1843)"),
    CodeMutant::new("lock-watchdog-outlives-unlock", Bug::RenewsLostSession)
        .killed_by(STRAYS)
        .lesson("renewals must end with their owner, or the lock is never freed (redisson/redisson#7272)"),
    CodeMutant::new("chubby-lock-delay", Bug::NoLockDelay)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Expire")])
        .at("lock-delay")
        .lesson("requests of a dead holder may still be on their way (Burrows, section 2.4)"),
    CodeMutant::new("etcd-no-lease-checkpoints", Bug::NoCheckpoints)
        .killed_by(&[(Link::L1, TAKES_ALL), (Link::L3, "Checkpoint")])
        .at("checkpoints")
        .lesson("without checkpoints, frequent elections keep a dead holder's lock for ever (etcd-io/etcd#9888)"),
    CodeMutant::new("early-release-forgotten", Bug::EarlyReleaseForgotten)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Receive")])
        .at("duplicates")
        .lesson("a cancellation can overtake its request, which would then hold the lock for nobody"),
    CodeMutant::new("grants-to-waiter", Bug::GrantsToWaiter)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L5, FENCED)])
        .lesson("a request that is known is not a request that is granted"),
    CodeMutant::new("repeat-requeues", Bug::RepeatRequeues)
        .killed_by(STRAYS)
        .at("shared")
        .lesson("a waiter that repeats its request must keep its place"),
    CodeMutant::new("grants-in-lock-delay", Bug::GrantsInLockDelay)
        .killed_by(STRAYS)
        .at("lock-delay")
        .lesson("a lock without holders and waiters is not free while its lock-delay runs"),
    CodeMutant::new("delay-end-serves-nobody", Bug::DelayEndServesNobody)
        .killed_by(STRAYS)
        .at("lock-delay")
        .lesson("the end of a lock-delay is a release for the queue"),
    CodeMutant::new("expiry-keeps-waiter", Bug::ExpiryKeepsWaiter)
        .killed_by(STRAYS)
        .lesson("a dead waiter would be granted the lock, and never release it"),
    CodeMutant::new("sequencers-restart", Bug::SequencersRestart)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Receive"), (Link::L5, FENCED)])
        .lesson("the count of generations must outlast an unused lock"),
    CodeMutant::new("renewal-keeps-checkpoint", Bug::RenewalKeepsCheckpoint)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Answer")])
        .at("checkpoints")
        .lesson("a renewal voids the checkpoint, or the lease ends before its client expects"),
    CodeMutant::new("failover-gives-no-lease", Bug::FailoverGivesNoLease)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Failover")])
        .at("lock-delay")
        .lesson("a new master must assume that each lease was renewed just before"),
    CodeMutant::new("counts-from-answer", Bug::CountsFromAnswer)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Renew")])
        .at("checkpoints")
        .lesson("an answer can be late, so a client counts from its request"),
    CodeMutant::new("takes-stale-grant", Bug::TakesStaleGrant)
        .killed_by(STRAYS)
        .at("duplicates")
        .lesson("the grant of a cancelled attempt can arrive during the next one"),
];
