//! Mutants of the lease lock, and the properties that kill them.

use super::Guard;
use super::properties::{
    CRASHED_HOLDERS_LOCK_IS_FREED, CRASHED_SERVER_ONLY_RESTARTS, DELETE_FREES_LOCK, EXCLUSION_AT_RESOURCE,
    EXCLUSION_AT_SERVER, EXPIRED_LEASE_IS_FREED, ONLY_HOLDERS_OPERATE, ONLY_OWNER_RELEASES, PAUSED_TAKES_NO_STEPS,
    REJECTS_ONLY_STALE, RELEASE_IS_IDEMPOTENT, RELEASED_LOCK_IS_FREED, RESPONSE_IS_CORRECT, SEQUENCERS_INCREASE,
    WAITER_IS_GRANTED_OR_LEAVES,
};
use proofmark_vocabulary::Mutant;

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// Grants have no sequencers, so the resource accepts every operation.
    NoFencing,
    /// The key is created without a time to live, which a second command sets.
    ExpireApart,
    /// The watchdog starts after the release that should stop it.
    WatchdogOutlives,
    /// A server expires keys by the wall clock, which can jump at least once.
    WallClock,
    /// A client counts its lease from when it hears of the grant.
    CountsFromAnswer,
    /// A client counts a renewed lease from when it hears of the renewal.
    RenewsFromAnswer,
    /// A client does not subtract the drift bound from its lease.
    IgnoresDrift,
    /// A client holds the lock with grants from half of the servers, rounded down.
    HalfGrants,
    /// The value of the key names the client and not the request.
    ValueNamesClient,
    /// The resource also rejects a sequencer that equals the greatest one.
    RefusesEqual,
    /// The resource does not check the sequencers of reads.
    ReadsUnfenced,
    /// The resource does not remember the sequencers of reads.
    ReadsForgotten,
    /// A server has its keys in memory.
    KeysInMemory,
    /// The server has its counter in memory.
    CounterInMemory,
    /// A server mistakes a client's new request for a duplicate of an earlier one.
    TakesForCopy,
    /// A server's comparison of the key's value always fails, so it deletes nothing.
    DeletesNothing,
    /// A server answers a duplicate with its earlier grant, even if the key has expired.
    RepeatsGrant,
    /// A server answers that it has renewed a key that has expired.
    RenewsNothing,
    /// A client that gives up does not tell the servers.
    GivesUpInSilence,
    /// A duplicate that is granted keeps the sequencer of the first grant.
    CopyKeepsSequencer,
    /// A guard never holds.
    Never(Guard),
    /// A holder releases with a plain, synchronous `DEL`, which deletes the key of any client.
    ReleaseUnchecked,
}

pub(super) const MUTANTS: &[Mutant<Bug>] = &[
    Mutant::new("lock-lease-expiry-no-fencing", Bug::NoFencing)
        .killed_by(EXCLUSION_AT_RESOURCE)
        .at("fenced-paused")
        .lesson(
            "a lease can expire while its holder is paused, so the resource must check sequencers \
             (redisson/redisson#3636)",
        ),
    Mutant::new("lock-release-not-owner", Bug::ReleaseUnchecked)
        .killed_by(EXCLUSION_AT_SERVER)
        .at("calm")
        .lesson("a holder whose lease has expired deletes the next holder's key (lukas-krecan/ShedLock#2583)"),
    Mutant::new("lock-setnx-then-expire", Bug::ExpireApart)
        .killed_by(CRASHED_HOLDERS_LOCK_IS_FREED)
        .at("crash")
        .lesson(
            "one command must set the key and its time to live, or a crash in between leaves a key that never expires \
             (redis/redis-py#554)",
        ),
    Mutant::new("lock-watchdog-outlives-unlock", Bug::WatchdogOutlives)
        .killed_by(RELEASED_LOCK_IS_FREED)
        .at("watchdog")
        .lesson(
            "an interrupted client unlocks before its grant starts the watchdog, which then renews for ever \
             (redisson/redisson#7272)",
        ),
    Mutant::new("lock-redlock-clock-jump", Bug::WallClock)
        .killed_by(EXCLUSION_AT_SERVER)
        .at("redlock")
        .lesson("servers must expire keys by a monotonic clock (Kleppmann 2016, How to do distributed locking)"),
    Mutant::new("counts-from-answer", Bug::CountsFromAnswer)
        .killed_by(EXCLUSION_AT_SERVER)
        .at("calm")
        .lesson("a grant can arrive late, so a client must count its lease from its request"),
    Mutant::new("renews-from-answer", Bug::RenewsFromAnswer)
        .killed_by(EXCLUSION_AT_SERVER)
        .at("watchdog")
        .lesson("a confirmation can arrive late, so a client must count a renewal from its request"),
    Mutant::new("ignores-drift", Bug::IgnoresDrift)
        .killed_by(EXCLUSION_AT_SERVER)
        .at("drift")
        .lesson("a client must subtract the drift bound, or a slow clock lets it outlast its key"),
    Mutant::new("half-grants", Bug::HalfGrants)
        .killed_by(EXCLUSION_AT_SERVER)
        .at("redlock")
        .lesson("two sets of servers need not overlap unless each is a majority"),
    Mutant::new("value-names-client", Bug::ValueNamesClient)
        .killed_by(ONLY_OWNER_RELEASES)
        .at("calm")
        .lesson("each request needs a unique value, or a late delete removes the same client's next key"),
    Mutant::new("refuses-equal", Bug::RefusesEqual)
        .killed_by(REJECTS_ONLY_STALE)
        .at("fenced")
        .lesson("the resource must accept an equal sequencer, since a holder may write more than once"),
    Mutant::new("reads-unfenced", Bug::ReadsUnfenced)
        .killed_by(EXCLUSION_AT_RESOURCE)
        .at("fenced")
        .lesson("reads must be fenced too, or a former holder reads the next holder's data"),
    Mutant::new("reads-forgotten", Bug::ReadsForgotten)
        .killed_by(EXCLUSION_AT_RESOURCE)
        .at("fenced")
        .lesson("a read must raise the greatest sequencer, or a former holder can write after it"),
    Mutant::new("keys-in-memory", Bug::KeysInMemory).killed_by(EXCLUSION_AT_SERVER).at("redlock-durable").lesson(
        "a server that loses its key grants the lock twice (the Redis documentation: fsync=always, or a delayed \
             restart)",
    ),
    Mutant::new("counter-in-memory", Bug::CounterInMemory)
        .killed_by(SEQUENCERS_INCREASE)
        .at("fenced-restart")
        .lesson("the counter must be durable, or sequencers repeat after a restart"),
    Mutant::new("takes-for-copy", Bug::TakesForCopy)
        .killed_by(WAITER_IS_GRANTED_OR_LEAVES)
        .at("crash")
        .lesson("a server must recognise duplicates by their request, not by their client"),
    Mutant::new("release-deletes-nothing", Bug::DeletesNothing)
        .killed_by(DELETE_FREES_LOCK)
        .at("crash")
        .lesson("expiry frees the lock in the end, which can hide that releases have no effect"),
    Mutant::new("repeats-grant", Bug::RepeatsGrant)
        .killed_by(RESPONSE_IS_CORRECT)
        .at("copied")
        .lesson("a server must not repeat a grant after its key has expired"),
    Mutant::new("renews-nothing", Bug::RenewsNothing)
        .killed_by(RESPONSE_IS_CORRECT)
        .at("watchdog")
        .lesson("an expired key cannot be renewed: PEXPIRE returns 0, and the client must check that"),
    Mutant::new("gives-up-in-silence", Bug::GivesUpInSilence)
        .killed_by(DELETE_FREES_LOCK)
        .at("crash")
        .lesson("a client that gives up must unlock all servers, since some may have granted its request"),
    Mutant::new("copy-keeps-sequencer", Bug::CopyKeepsSequencer)
        .killed_by(SEQUENCERS_INCREASE)
        .at("copied")
        .lesson("a key that is created again is a new grant, and needs a new sequencer"),
    Mutant::new("refuses-requests", Bug::Never(Guard::KeyAbsent))
        .killed_by("can hold")
        .at("calm")
        .lesson("a server that grants nothing satisfies every safety property"),
    Mutant::new("refuses-renewals", Bug::Never(Guard::OwnToExtend))
        .killed_by("can renew")
        .at("drift")
        .lesson("a server that extends no key is safe, but no holder can outlast one lease"),
    Mutant::new("drop-idle", Bug::Drop(Guard::Idle))
        .killed_by(PAUSED_TAKES_NO_STEPS)
        .at("fenced")
        .lesson("only an idle client may ask for the lock; a paused one takes no steps"),
    Mutant::new("drop-waiting", Bug::Drop(Guard::Waiting))
        .killed_by(PAUSED_TAKES_NO_STEPS)
        .at("fenced")
        .lesson("only a waiting client may acquire the lock; a paused one takes no steps"),
    Mutant::new("drop-majority-granted", Bug::Drop(Guard::MajorityGranted))
        .killed_by(EXCLUSION_AT_SERVER)
        .at("calm")
        .lesson("a client holds the lock only if a majority of the servers has granted it"),
    Mutant::new("drop-still-waiting", Bug::Drop(Guard::StillWaiting))
        .killed_by(EXCLUSION_AT_RESOURCE)
        .at("calm")
        .lesson("a holder that gives up like a waiter releases the lock while its operation is in flight"),
    Mutant::new("drop-key-absent", Bug::Drop(Guard::KeyAbsent))
        .killed_by(EXCLUSION_AT_SERVER)
        .at("calm")
        .lesson("a server that overwrites an existing key grants the lock twice"),
    Mutant::new("drop-holding-to-operate", Bug::Drop(Guard::HoldingToOperate))
        .killed_by(ONLY_HOLDERS_OPERATE)
        .at("calm")
        .lesson("a client must not use the resource before it is granted the lock"),
    Mutant::new("drop-lease-valid", Bug::Drop(Guard::LeaseValid))
        .killed_by(EXCLUSION_AT_RESOURCE)
        .at("calm")
        .lesson("a holder must check its lease before each operation"),
    Mutant::new("drop-paused", Bug::Drop(Guard::Paused))
        .killed_by(ONLY_HOLDERS_OPERATE)
        .at("fenced")
        .lesson("a client that resumes without a pause sends an operation without holding the lock"),
    Mutant::new("drop-holding-to-release", Bug::Drop(Guard::HoldingToRelease))
        .killed_by(PAUSED_TAKES_NO_STEPS)
        .at("fenced")
        .lesson("only a running holder may release the lock; a paused one takes no steps"),
    Mutant::new("drop-answered", Bug::Drop(Guard::Answered))
        .killed_by(EXCLUSION_AT_RESOURCE)
        .at("calm")
        .lesson("an operation that is in flight at the release can arrive after the next holder's"),
    Mutant::new("drop-own-to-delete", Bug::Drop(Guard::OwnToDelete))
        .killed_by(RELEASE_IS_IDEMPOTENT)
        .at("calm")
        .lesson("a late delete frees the lock of a later request unless it compares the key's value"),
    Mutant::new("drop-holding-to-renew", Bug::Drop(Guard::HoldingToRenew))
        .killed_by(WAITER_IS_GRANTED_OR_LEAVES)
        .at("watchdog")
        .lesson("a watchdog that renews the lease of a paused client can block all others for ever"),
    Mutant::new("drop-lease-valid-to-renew", Bug::Drop(Guard::LeaseValidToRenew))
        .killed_by(EXPIRED_LEASE_IS_FREED)
        .at("watchdog")
        .lesson("a watchdog that renews an expired lease keeps a lock that no client may use"),
    Mutant::new("drop-own-to-extend", Bug::Drop(Guard::OwnToExtend))
        .killed_by(EXCLUSION_AT_SERVER)
        .at("redlock-watchdog")
        .lesson("a server must not extend a key that has expired or belongs to another request"),
    Mutant::new("drop-majority-extended", Bug::Drop(Guard::MajorityExtended))
        .killed_by(EXCLUSION_AT_SERVER)
        .at("watchdog")
        .lesson("a lease is renewed only if a majority of the servers has extended the key"),
    Mutant::new("drop-renewed-in-time", Bug::Drop(Guard::RenewedInTime))
        .killed_by(EXCLUSION_AT_RESOURCE)
        .at("redlock-watchdog")
        .lesson("a late renewal does not count, since another client may have held the lock in between"),
    Mutant::new("drop-not-too-small", Bug::Drop(Guard::NotTooSmall))
        .killed_by(EXCLUSION_AT_RESOURCE)
        .at("fenced")
        .lesson("sequencers protect the resource only if it rejects stale ones"),
    Mutant::new("drop-too-small", Bug::Drop(Guard::TooSmall))
        .killed_by(REJECTS_ONLY_STALE)
        .at("fenced")
        .lesson("the resource must not reject the current holder"),
    Mutant::new("drop-up", Bug::Drop(Guard::Up))
        .killed_by(CRASHED_SERVER_ONLY_RESTARTS)
        .at("redlock-durable")
        .lesson("a crashed server handles no requests"),
    Mutant::new("drop-down", Bug::Drop(Guard::Down))
        .killed_by(CRASHED_SERVER_ONLY_RESTARTS)
        .at("redlock-durable")
        .lesson("only a crashed server restarts"),
    Mutant::new("drop-waited-out", Bug::Drop(Guard::WaitedOut))
        .killed_by(EXCLUSION_AT_SERVER)
        .at("redlock-late-restart")
        .lesson("a server that has lost its keys must stay down until they would have expired"),
];
