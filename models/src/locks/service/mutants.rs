//! The lock service's mutants: real bugs, likely mistakes, and the omission of each guard.

use super::liveness::{CRASHED_HOLDERS_LOCK_IS_FREED, RELEASED_LOCK_IS_FREED, WAITER_IS_GRANTED_OR_LEAVES};
use super::properties::{
    CAN_RECOVER_IN_GRACE, COMPATIBLE_MODES_ONLY, EXCLUSION_AT_RESOURCE, EXCLUSION_AT_SERVER, EXPIRED_STAYS_EXPIRED,
    GRANT_IS_NEVER_LOST, HEAD_IS_INCOMPATIBLE, LEASE_IS_WITHIN_MASTERS, NO_EARLY_EXPIRY, NO_GRANT_DURING_LOCK_DELAY,
    ONLY_EXPIRY_STARTS_LOCK_DELAY, ONLY_OWNER_RELEASES, REFINES_REPLICATED_LOG, RELEASE_IS_IDEMPOTENT,
    RESPONSE_IS_CORRECT, SEQUENCERS_INCREASE, SHARED_HOLDERS_SHARE_GENERATION, WAKES_AT_MOST_ONE_WAITER,
};
use super::{Bug, Guard};
use proofmark_vocabulary::Mutant;

pub(super) const MUTANTS: &[Mutant<Bug>] = &[
    Mutant::new("chubby-lock-delay", Bug::FreesAtOnce).killed_by(EXCLUSION_AT_RESOURCE).at("lock-delay").lesson(
        "a failed holder's requests may still be in flight, so its lock must not be available at once (Burrows, \
             OSDI 2006, section 2.4)",
    ),
    Mutant::new("consul-lock-partitioned-holder", Bug::WaitsToBeTold)
        .killed_by(EXCLUSION_AT_RESOURCE)
        .at("lock-delay")
        .lesson("a partitioned holder gets no notification, so it must stop by its own clock (hashicorp/consul#1843)"),
    Mutant::new("etcd-old-leader-revokes-leases", Bug::ForwardsRevokes)
        .killed_by(NO_EARLY_EXPIRY)
        .at("failover")
        .lesson(
            "a deposed master misses later renewals, so the new master must not commit its expiries \
             (etcd-io/etcd#15247)",
        ),
    Mutant::new("zk-lock-missed-watch", Bug::MissesWatch)
        .killed_by(WAITER_IS_GRANTED_OR_LEAVES)
        .at("watch")
        .lesson("a waiter must not sleep if its watch has already fired (apache/curator#1046)"),
    Mutant::new("zk-lock-release-connloss", Bug::ForgetsOnLoss)
        .killed_by(RELEASED_LOCK_IS_FREED)
        .at("watch-faults")
        .lesson("a client must repeat a release until it is confirmed (apache/curator#1193)"),
    Mutant::new("failover-forgets-sessions", Bug::FailoverForgetsSessions)
        .killed_by(CRASHED_HOLDERS_LOCK_IS_FREED)
        .at("faults")
        .lesson("a new master must read the sessions from the log, or they never expire"),
    Mutant::new("failover-gives-no-lease", Bug::FailoverGivesNoLease)
        .killed_by(NO_EARLY_EXPIRY)
        .at("failover")
        .lesson("the old master may have granted a full lease just before the failover"),
    Mutant::new("failover-forgets-lock-delay", Bug::FailoverForgetsDelay)
        .killed_by(NO_GRANT_DURING_LOCK_DELAY)
        .at("lock-delay")
        .lesson("a new master must restart the lock-delay, since it cannot know how much has passed"),
    Mutant::new("failover-loses-a-command", Bug::FailoverLosesCommand)
        .killed_by(REFINES_REPLICATED_LOG)
        .at("log")
        .lesson("a new master must know every committed command"),
    Mutant::new("grants-what-is-held", Bug::GrantsWhatIsHeld)
        .killed_by(COMPATIBLE_MODES_ONLY)
        .lesson("a request must wait while another client holds the lock in a conflicting mode"),
    Mutant::new("generations-in-memory", Bug::GenerationsInMemory)
        .killed_by(SEQUENCERS_INCREASE)
        .lesson("the lock generation must be in the log, or sequencers repeat after a failover"),
    Mutant::new("lease-from-the-answer", Bug::CountsFromAnswer)
        .killed_by(NO_EARLY_EXPIRY)
        .at("lease")
        .lesson("an answer can arrive late, so a client must count its lease from its request"),
    Mutant::new("no-drift-margin", Bug::NoMargin)
        .killed_by(NO_EARLY_EXPIRY)
        .at("sessions")
        .lesson("the master must add a margin, or a client with a slow clock outlasts its lease"),
    Mutant::new("grants-in-lock-delay", Bug::GrantsInLockDelay)
        .killed_by(NO_GRANT_DURING_LOCK_DELAY)
        .at("lock-delay")
        .lesson("a lock without a holder is still unavailable during its lock-delay"),
    Mutant::new("readers-barge", Bug::ReadersBarge)
        .killed_by(WAITER_IS_GRANTED_OR_LEAVES)
        .at("group")
        .lesson("readers that overtake a waiting writer can starve it"),
    Mutant::new("serves-one", Bug::ServesOne)
        .killed_by(HEAD_IS_INCOMPATIBLE)
        .at("group")
        .lesson("all compatible waiters at the head of the queue must be granted the lock together"),
    Mutant::new("release-serves-nobody", Bug::ReleaseServesNobody)
        .killed_by(HEAD_IS_INCOMPATIBLE)
        .lesson("a release must grant the lock to the next waiter"),
    Mutant::new("release-frees-anyone", Bug::ReleaseFreesAnyone)
        .killed_by(ONLY_OWNER_RELEASES)
        .at("duplicates")
        .lesson("a duplicate of a release must not free the next holder's lock"),
    Mutant::new("expiry-keeps-lock", Bug::ExpiryKeepsLock)
        .killed_by(GRANT_IS_NEVER_LOST)
        .lesson("the end of a session must release its lock"),
    Mutant::new("expiry-keeps-waiter", Bug::ExpiryKeepsWaiter)
        .killed_by(GRANT_IS_NEVER_LOST)
        .lesson("the end of a session must remove its request from the queue"),
    Mutant::new("joiner-counts", Bug::JoinerCounts)
        .killed_by(SHARED_HOLDERS_SHARE_GENERATION)
        .at("shared")
        .lesson("the generation increases only when a free lock is taken, so readers share a sequencer"),
    Mutant::new("reads-unnoted", Bug::ReadsUnnoted)
        .killed_by(EXCLUSION_AT_RESOURCE)
        .at("shared")
        .lesson("the resource must remember readers' sequencers, or a former writer can write after a read"),
    Mutant::new("etcd-lock-granted-after-expiry", Bug::GrantsToEnded)
        .killed_by(RESPONSE_IS_CORRECT)
        .at("watch-faults")
        .lesson(
            "a waiter's session expires in the queue, and it is still granted the lock when its turn comes \
             (etcd-io/etcd#9921)",
        ),
    Mutant::new("etcd-no-lease-checkpoint", Bug::NoCheckpoints)
        .killed_by(CRASHED_HOLDERS_LOCK_IS_FREED)
        .at("checkpoints")
        .lesson("if each new master restarts all leases, they may never expire (etcd-io/etcd#9888)"),
    Mutant::new("failover-forgets-checkpoints", Bug::FailoverForgetsCheckpoints)
        .killed_by(CRASHED_HOLDERS_LOCK_IS_FREED)
        .at("checkpoints")
        .lesson("checkpoints help only if a new master continues the leases from them"),
    Mutant::new("renewal-keeps-checkpoint", Bug::RenewalKeepsCheckpoint)
        .killed_by(NO_EARLY_EXPIRY)
        .at("checkpoints")
        .lesson("a renewal must void the checkpoint, or the next master ends the lease early"),
    Mutant::new("grants-to-waiter", Bug::GrantsToWaiter)
        .killed_by(RESPONSE_IS_CORRECT)
        .at("duplicates")
        .lesson("a repeated request must not be answered with a grant while its client is still in the queue"),
    Mutant::new("answers-without-renewing", Bug::AnswersWithoutRenewing)
        .killed_by(RESPONSE_IS_CORRECT)
        .lesson("the master must extend the lease before it confirms a renewal"),
    Mutant::new("release-answered-before-commit", Bug::AnswersBeforeCommit)
        .killed_by(RESPONSE_IS_CORRECT)
        .at("duplicates")
        .lesson("the master must commit a release before it confirms it"),
    Mutant::new("watch-fires-for-any", Bug::FiresForAny)
        .killed_by(RESPONSE_IS_CORRECT)
        .at("watch")
        .lesson("a watch must fire only for its own node, since its client may assume that the node is gone"),
    Mutant::new("release-starts-lock-delay", Bug::ReleaseStartsDelay)
        .killed_by(ONLY_EXPIRY_STARTS_LOCK_DELAY)
        .at("lock-delay")
        .lesson("a lock that its holder releases is available at once, without a lock-delay (Burrows, section 2.4)"),
    Mutant::new("waiter-starts-lock-delay", Bug::WaiterStartsDelay)
        .killed_by(ONLY_EXPIRY_STARTS_LOCK_DELAY)
        .at("lock-delay")
        .lesson("a waiter has sent nothing to the resource, so its expiry needs no lock-delay"),
    Mutant::new("all-watch-holder", Bug::AllWatchHolder).killed_by(WAKES_AT_MOST_ONE_WAITER).at("watch").lesson(
        "if all waiters watch the holder, a release wakes them all: the herd effect (Hunt et al., section 2.4)",
    ),
    Mutant::new("refuses-requests", Bug::Never(Guard::SessionLiveToAcquire))
        .killed_by("can hold")
        .at("queue")
        .lesson("a service that grants nothing satisfies every safety property"),
    Mutant::new("refuses-renewals", Bug::Never(Guard::SessionLive))
        .killed_by(CAN_RECOVER_IN_GRACE)
        .at("watch-faults")
        .lesson("a master that answers no KeepAlive is safe, but every session ends with its first lease"),
    Mutant::new("drop-alive", Bug::Drop(Guard::Alive))
        .killed_by(CRASHED_HOLDERS_LOCK_IS_FREED)
        .at("faults")
        .lesson("KeepAlives must stop when their client crashes, or its lock is never freed"),
    Mutant::new("drop-session-new", Bug::Drop(Guard::SessionNew))
        .killed_by(EXPIRED_STAYS_EXPIRED)
        .at("sessions")
        .lesson("a duplicate of the request for a session must not reopen an expired session"),
    Mutant::new("drop-session-live", Bug::Drop(Guard::SessionLive))
        .killed_by(LEASE_IS_WITHIN_MASTERS)
        .lesson("the master must not renew a session that has ended"),
    Mutant::new("drop-master-lease", Bug::Drop(Guard::MasterLease))
        .killed_by(NO_EARLY_EXPIRY)
        .at("failover")
        .lesson("a master must not renew sessions after its own lease, since its successor would not know"),
    Mutant::new("drop-session-ended", Bug::Drop(Guard::SessionEnded))
        .killed_by(RESPONSE_IS_CORRECT)
        .lesson("a client must be told that its session has ended only if it has"),
    Mutant::new("drop-operations-answered", Bug::Drop(Guard::OperationsAnswered))
        .killed_by(EXCLUSION_AT_RESOURCE)
        .at("lock-delay")
        .lesson("a request that is in flight at the release can reach the resource after the next holder's"),
    Mutant::new("drop-session-live-to-acquire", Bug::Drop(Guard::SessionLiveToAcquire))
        .killed_by(GRANT_IS_NEVER_LOST)
        .lesson("an expired session must not be granted the lock, since nothing would free it"),
    Mutant::new("drop-new-attempt", Bug::Drop(Guard::NewAttempt))
        .killed_by(GRANT_IS_NEVER_LOST)
        .at("duplicates")
        .lesson("a duplicate of an old request must not acquire the lock again"),
    Mutant::new("drop-not-older", Bug::Drop(Guard::NotOlder))
        .killed_by(RELEASE_IS_IDEMPOTENT)
        .at("duplicates")
        .lesson("a duplicate of an old release must not end a later attempt"),
    Mutant::new("drop-grant-on-its-way", Bug::Drop(Guard::GrantOnItsWay))
        .killed_by(EXCLUSION_AT_SERVER)
        .lesson("a client must not assume that it holds the lock before it receives the grant"),
    Mutant::new("drop-own-node", Bug::Drop(Guard::OwnNode)).killed_by(RESPONSE_IS_CORRECT).at("watch-faults").lesson(
        "a waiter must check that its own node still exists, since it is deleted with the session (etcd's \
             Mutex.Lock reads its key last)",
    ),
    Mutant::new("drop-released", Bug::Drop(Guard::Released))
        .killed_by(RELEASED_LOCK_IS_FREED)
        .at("faults")
        .lesson("a release may be lost, so its client must wait for the confirmation"),
    Mutant::new("drop-lease-over", Bug::Drop(Guard::LeaseOver))
        .killed_by(NO_EARLY_EXPIRY)
        .lesson("the master must not end a session before its lease has expired"),
    Mutant::new("drop-newest-term", Bug::Drop(Guard::NewestTerm))
        .killed_by(NO_EARLY_EXPIRY)
        .at("failover")
        .lesson("the log must refuse the commands of a deposed master"),
    Mutant::new("drop-delay-over", Bug::Drop(Guard::DelayOver))
        .killed_by(NO_GRANT_DURING_LOCK_DELAY)
        .at("lock-delay")
        .lesson("the lock-delay must last as long as a request to the resource can be in flight"),
    Mutant::new("drop-old-master-lease-over", Bug::Drop(Guard::OldMasterLeaseOver))
        .killed_by(NO_EARLY_EXPIRY)
        .at("failover")
        .lesson("if master leases overlap, the old master renews sessions that the new one then ends"),
    Mutant::new("drop-lease-valid", Bug::Drop(Guard::LeaseValid))
        .killed_by(EXCLUSION_AT_RESOURCE)
        .at("lock-delay")
        .lesson("a client in jeopardy must not use the lock"),
    Mutant::new("drop-sequencer-current", Bug::Drop(Guard::SequencerCurrent))
        .killed_by(EXCLUSION_AT_RESOURCE)
        .lesson("sequencers protect the resource only if it rejects stale ones"),
];
