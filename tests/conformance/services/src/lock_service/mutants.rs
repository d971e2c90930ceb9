//! The planted bugs, each with the conformance checks that must report it and their evidence.

use crate::lock_service::{FENCED, GRANT_ANSWERS_AT_ONCE};
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::steps::{REFINES, TAKES_ALL};
use proofmark_impl::locks::service::Bug;

/// Refinement and trace validation must both find a step that the model forbids.
const DIVERGES: &[(Link, &str)] = &[(Link::Refinement, REFINES), (Link::TraceValidation, REFINES)];

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant::new("lock-setnx-then-expire", Bug::OpenStartsNoLease)
        .killed_by(&[
            (Link::Refinement, REFINES),
            (Link::TraceValidation, REFINES),
            (Link::ModelDrivenTests, "Failover"),
        ])
        .lesson("a session must get its lease in the command that opens it (redis/redis-py#554)"),
    CodeMutant::new("lock-release-not-owner", Bug::ReleaseIgnoresAttempt)
        .killed_by(DIVERGES)
        .at("duplicates")
        .lesson("a late release must not free the lock of a later attempt (lukas-krecan/ShedLock#2583)"),
    CodeMutant::new("lock-lease-expiry-no-fencing", Bug::FenceAdmitsAll)
        .killed_by(&[(Link::Refinement, FENCED), (Link::ClientHistories, FENCED)])
        .lesson("a holder can be paused beyond its lease, so the resource must check sequencers (etcd-io/etcd#10811)"),
    CodeMutant::new("etcd-old-leader-revokes-leases", Bug::RevokesRenewedLease)
        .killed_by(&[(Link::Refinement, REFINES), (Link::TraceValidation, REFINES), (Link::ModelDrivenTests, "Answer")])
        .lesson("an expiry must not end a lease that an earlier command has renewed (etcd-io/etcd#15247)"),
    CodeMutant::new("zk-lock-missed-watch", Bug::MissesWakeup)
        .killed_by(&[(Link::Refinement, GRANT_ANSWERS_AT_ONCE), (Link::TraceValidation, REFINES)])
        .lesson("a waiter must not miss a release that happens just before it waits (apache/curator#1046)"),
    CodeMutant::new("zk-lock-release-connloss", Bug::ReleaseSentOnce)
        .killed_by(&[(Link::Refinement, REFINES), (Link::TraceValidation, REFINES), (Link::ModelDrivenTests, "Cancel")])
        .lesson("a release must be repeated until it is confirmed (apache/curator#1193)"),
    CodeMutant::new("consul-lock-partitioned-holder", Bug::WaitsToBeTold)
        .killed_by(&[(Link::Refinement, REFINES), (Link::TraceValidation, REFINES), (Link::ModelDrivenTests, "GiveUp")])
        .lesson("a partitioned holder gets no notice, so it must stop by its own clock (hashicorp/consul#1843)"),
    CodeMutant::new("lock-watchdog-outlives-unlock", Bug::RenewsLostSession)
        .killed_by(DIVERGES)
        .lesson("a client stops renewing a lost session, or its lock is never freed (redisson/redisson#7272)"),
    CodeMutant::new("chubby-lock-delay", Bug::NoLockDelay)
        .killed_by(&[(Link::Refinement, REFINES), (Link::TraceValidation, REFINES), (Link::ModelDrivenTests, "Expire")])
        .at("lock-delay")
        .lesson("a lock-delay is needed while a dead holder's requests may be in flight (Burrows, section 2.4)"),
    CodeMutant::new("etcd-no-lease-checkpoints", Bug::NoCheckpoints)
        .killed_by(&[(Link::Refinement, TAKES_ALL), (Link::ModelDrivenTests, "Checkpoint")])
        .at("checkpoints")
        .lesson("without checkpoints, frequent elections keep a dead holder's lock for ever (etcd-io/etcd#9888)"),
    CodeMutant::new("early-release-forgotten", Bug::EarlyReleaseForgotten)
        .killed_by(&[
            (Link::Refinement, REFINES),
            (Link::TraceValidation, REFINES),
            (Link::ModelDrivenTests, "Receive"),
        ])
        .at("duplicates")
        .lesson("a cancellation that overtakes its request is remembered, or the request takes the lock"),
    CodeMutant::new("grants-to-waiter", Bug::GrantsToWaiter)
        .killed_by(&[(Link::Refinement, REFINES), (Link::TraceValidation, REFINES), (Link::ClientHistories, FENCED)])
        .lesson("a repeated request is not granted while the original still waits"),
    CodeMutant::new("repeat-requeues", Bug::RepeatRequeues)
        .killed_by(DIVERGES)
        .at("shared")
        .lesson("a waiter that repeats its request must keep its place"),
    CodeMutant::new("grants-in-lock-delay", Bug::GrantsInLockDelay)
        .killed_by(DIVERGES)
        .at("lock-delay")
        .lesson("a lock without holders and waiters is not free while its lock-delay runs"),
    CodeMutant::new("delay-end-serves-nobody", Bug::DelayEndServesNobody)
        .killed_by(DIVERGES)
        .at("lock-delay")
        .lesson("the end of a lock-delay grants the lock to the next waiters, as a release does"),
    CodeMutant::new("expiry-keeps-waiter", Bug::ExpiryKeepsWaiter)
        .killed_by(DIVERGES)
        .lesson("an expired session leaves the queue, or it gets the lock and never releases it"),
    CodeMutant::new("sequencers-restart", Bug::SequencersRestart)
        .killed_by(&[
            (Link::Refinement, REFINES),
            (Link::TraceValidation, REFINES),
            (Link::ModelDrivenTests, "Receive"),
            (Link::ClientHistories, FENCED),
        ])
        .lesson("sequencers keep growing, even after a time in which no lock was in use"),
    CodeMutant::new("renewal-keeps-checkpoint", Bug::RenewalKeepsCheckpoint)
        .killed_by(&[(Link::Refinement, REFINES), (Link::TraceValidation, REFINES), (Link::ModelDrivenTests, "Answer")])
        .at("checkpoints")
        .lesson("a renewal voids the checkpoint, or the lease ends before its client expects"),
    CodeMutant::new("failover-gives-no-lease", Bug::FailoverGivesNoLease)
        .killed_by(&[
            (Link::Refinement, REFINES),
            (Link::TraceValidation, REFINES),
            (Link::ModelDrivenTests, "Failover"),
        ])
        .at("lock-delay")
        .lesson("a new master must assume that each lease was renewed just before the failover"),
    CodeMutant::new("counts-from-answer", Bug::CountsFromAnswer)
        .killed_by(&[(Link::Refinement, REFINES), (Link::TraceValidation, REFINES), (Link::ModelDrivenTests, "Renew")])
        .at("checkpoints")
        .lesson("a client counts its lease from when it sent the renewal, since the answer can be late"),
    CodeMutant::new("takes-stale-grant", Bug::TakesStaleGrant)
        .killed_by(DIVERGES)
        .at("duplicates")
        .lesson("a client ignores the grant of a cancelled attempt, which can arrive during the next one"),
];
