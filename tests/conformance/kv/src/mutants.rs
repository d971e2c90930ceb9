//! The planted bugs, each with the link that must report it and the evidence. Any other failure does not kill it.

mod shards;

pub(crate) use shards::OF_SHARDS;

use crate::history::{LEASES_LAST, LINEARIZABLE, SNAPSHOTS, WATCHES};
use crate::locks::history::{DELAY, EXCLUSION, FENCED};
use crate::simulator::{NO_EARLY_USE, NO_NEEDLESS_REFUSAL};
use crate::trace::RECOVERY;
use crate::workload::{LEASES_END, PROGRESS};
use proofmark_conform::links::Link;
use proofmark_conform::steps::REFINES;
use proofmark_impl::locks::service;
use proofmark_impl::{Planted, drive, kv, paxos, wal};
use proofmark_mapping_paxos::running::{self, SYNCED};
use proofmark_registry::MutantEntry;

pub(crate) struct Mutant<B> {
    name: &'static str,
    bug: B,
    expected: (Link, &'static str),
    lesson: &'static str,
}

/// Returns mutants for the registry. `bound` describes the runs in which they must be killed.
pub(crate) fn rows<B>(mutants: &[Mutant<B>], bound: &'static str) -> Vec<MutantEntry> {
    let row = |&Mutant { name, expected, lesson, .. }: &Mutant<B>| MutantEntry {
        name,
        bound,
        expected: vec![expected],
        lesson,
    };
    mutants.iter().map(row).collect()
}

/// Returns the bug of the mutant with this name.
pub(crate) fn planted<B: Copy>(mutants: &[Mutant<B>], name: Option<&str>) -> Planted<B> {
    mutants.iter().find(|mutant| Some(mutant.name) == name).map_or(Planted::none(), |mutant| Planted::some(mutant.bug))
}

/// Returns the evidence that must kill the mutant with this name.
pub(crate) fn evidence<B>(mutants: &[Mutant<B>], name: Option<&str>) -> Option<&'static str> {
    mutants.iter().find(|mutant| Some(mutant.name) == name).map(|mutant| mutant.expected.1)
}

/// Returns the protocol on which a mutant runs.
pub(crate) fn protocol(name: &str) -> kv::Protocol {
    if name.ends_with("-on-paxos") { kv::Protocol::Paxos } else { kv::Protocol::Raft }
}

/// Returns whether the bug of a node or that of its lock service changes the results of commands.
pub(crate) fn is_in_state_machine((of_node, of_locks): (Planted<kv::Bug>, Planted<service::Bug>)) -> bool {
    let of_store = [
        kv::Bug::LastVoterRemoved,
        kv::Bug::RemovedIdReused,
        kv::Bug::QuotaCheckedPerPut,
        kv::Bug::NestedConditionsSeeWrites,
        kv::Bug::ConditionChecksFirstKey,
        kv::Bug::CountCutByLimit,
        kv::Bug::LimitBeforeSort,
        kv::Bug::PreviousReadAfterPut,
        kv::Bug::ChosenLeaseReplacesOther,
        kv::Bug::AutomaticLeaseCollides,
        kv::Bug::DeletedKeysStayAttached,
        kv::Bug::CountIncludesHiddenKeys,
    ];
    of_store.into_iter().any(|bug| of_node.is(bug))
        || [service::Bug::LatestDelayWins, service::Bug::NonceIgnored].into_iter().any(|bug| of_locks.is(bug))
}

pub(crate) const OF_WAL: &[Mutant<wal::Bug>] = &[
    Mutant {
        name: "no-fdatasync",
        bug: wal::Bug::NoSync,
        expected: (Link::L5, "Durability"),
        lesson: "A write that is only in the page cache does not survive a power loss.",
    },
    Mutant {
        name: "etcd-missing-dir-fsync",
        bug: wal::Bug::NoDirectorySync,
        expected: (Link::L5, "Durability"),
        lesson: "A rename is durable only after its directory is synced.",
    },
    Mutant {
        name: "failed-sync-retried",
        bug: wal::Bug::FailedSyncRetried,
        expected: (Link::L5, "FailStop"),
        lesson: "After a failed sync, the next one succeeds although the data is lost.",
    },
    Mutant {
        name: "checksum-ignored",
        bug: wal::Bug::ChecksumIgnored,
        expected: (Link::L5, "Integrity"),
        lesson: "A torn frame can have an intact header.",
    },
    Mutant {
        name: "corruption-truncated",
        bug: wal::Bug::CorruptionTruncated,
        expected: (Link::L5, "CorruptionDetected"),
        lesson: "Truncating at a damaged frame silently drops the acknowledged frames after it.",
    },
    Mutant {
        name: "torn-tail-kept",
        bug: wal::Bug::TornTailKept,
        expected: (Link::L5, "StableRecovery"),
        lesson: "A later recovery finds the remains of a torn write again.",
    },
    Mutant {
        name: "recovery-trusts-cache",
        bug: wal::Bug::RecoveryTrustsCache,
        expected: (Link::L5, "StableRecovery"),
        lesson: "After a failed sync, recovery can read data that is not on the disk.",
    },
    Mutant {
        name: "deletes-before-snapshot",
        bug: wal::Bug::DeletesBeforeSnapshot,
        expected: (Link::L5, "Durability"),
        lesson: "Segments are needed until the snapshot that replaces them is durable.",
    },
    Mutant {
        name: "snapshot-renamed-before-sync",
        bug: wal::Bug::SnapshotRenamedBeforeSync,
        expected: (Link::L5, "Durability"),
        lesson: "A rename can reach the disk before the contents of the file.",
    },
    Mutant {
        name: "old-snapshot-freed-early",
        bug: wal::Bug::OldSnapshotFreedEarly,
        expected: (Link::L5, "Durability"),
        lesson: "A crash brings the old snapshot back until the rename of the new one is durable.",
    },
];

pub(crate) const OF_STORE: &[Mutant<kv::Bug>] = &[
    Mutant {
        name: "ack-before-quorum",
        bug: kv::Bug::AckBeforeQuorum,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "The result of a write is known only when it is committed.",
    },
    Mutant {
        name: "reads-locally",
        bug: kv::Bug::ReadsLocally,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "A follower or a deposed leader may lack acknowledged writes.",
    },
    Mutant {
        name: "session-ignored",
        bug: kv::Bug::SessionIgnored,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "A client that gets no answer repeats a write that may have taken effect.",
    },
    Mutant {
        name: "compares-early",
        bug: kv::Bug::ComparesEarly,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "Entries that are not applied yet can change the result of a comparison.",
    },
    Mutant {
        name: "expired-lease-served",
        bug: kv::Bug::ExpiredLeaseServed,
        expected: (Link::L5, LEASES_END),
        lesson: "A new leader must end the leases that expired before its election.",
    },
    Mutant {
        name: "etcd-old-leader-revokes-leases",
        bug: kv::Bug::RevokesRenewedLease,
        expected: (Link::L5, LEASES_LAST),
        lesson: "A leader that revokes a lease unconditionally can undo a renewal that it has not seen.",
    },
    Mutant {
        name: "watch-skips-events",
        bug: kv::Bug::WatchSkipsEvents,
        expected: (Link::L5, WATCHES),
        lesson: "One step can apply several revisions.",
    },
    Mutant {
        name: "watch-ignores-compaction",
        bug: kv::Bug::WatchIgnoresCompaction,
        expected: (Link::L5, WATCHES),
        lesson: "A client must be told that events are no longer available.",
    },
    Mutant {
        name: "last-voter-removed",
        bug: kv::Bug::LastVoterRemoved,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "A cluster without voters can never commit a command again.",
    },
    Mutant {
        name: "removed-id-reused",
        bug: kv::Bug::RemovedIdReused,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "A new node with an old identifier has forgotten the votes that were cast under it.",
    },
    Mutant {
        name: "quota-checked-per-put",
        bug: kv::Bug::QuotaCheckedPerPut,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "The puts of a transaction can each fit, and exceed the quota together.",
    },
    Mutant {
        name: "configures-once",
        bug: kv::Bug::ConfiguresOnce,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "A busy log refuses a leader's own commands too, such as the one that sets the quota.",
    },
    Mutant {
        name: "nested-conditions-see-writes",
        bug: kv::Bug::NestedConditionsSeeWrites,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "All conditions see the store before the first operation, also those of nested transactions.",
    },
    Mutant {
        name: "condition-checks-first-key",
        bug: kv::Bug::ConditionChecksFirstKey,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "A condition on a range must hold for each of its keys.",
    },
    Mutant {
        name: "count-cut-by-limit",
        bug: kv::Bug::CountCutByLimit,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "The count is that of the whole range, so that a client can ask for one key and the total.",
    },
    Mutant {
        name: "limit-before-sort",
        bug: kv::Bug::LimitBeforeSort,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "The first keys by a field can be anywhere in the range.",
    },
    Mutant {
        name: "previous-read-after-put",
        bug: kv::Bug::PreviousReadAfterPut,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "The previous key must be read before the write replaces it.",
    },
    Mutant {
        name: "chosen-lease-replaces-other",
        bug: kv::Bug::ChosenLeaseReplacesOther,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "An identifier that a client chooses may belong to the lease of another.",
    },
    Mutant {
        name: "automatic-lease-collides",
        bug: kv::Bug::AutomaticLeaseCollides,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "The next number of the store may be one that a client has chosen.",
    },
    Mutant {
        name: "deleted-keys-stay-attached",
        bug: kv::Bug::DeletedKeysStayAttached,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "A lease that keeps a deleted key later deletes the key that another client has put there.",
    },
    Mutant {
        name: "count-includes-hidden-keys",
        bug: kv::Bug::CountIncludesHiddenKeys,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "The keys of an ended lease are gone at once, however long their purge takes.",
    },
    Mutant {
        name: "previous-keys-assumed",
        bug: kv::Bug::PreviousKeysAssumed,
        expected: (Link::L5, WATCHES),
        lesson: "A snapshot has the events of the history, but not the keys that they replaced.",
    },
    Mutant {
        name: "download-reads-live-store",
        bug: kv::Bug::DownloadReadsLiveStore,
        expected: (Link::L5, SNAPSHOTS),
        lesson: "Writes go on during a download, so all its parts must come from one clone.",
    },
    Mutant {
        name: "checkpoint-of-earlier-clone",
        bug: kv::Bug::CheckpointOfEarlierClone,
        expected: (Link::L2, RECOVERY),
        lesson: "A checkpoint must have the index at which its clone was taken.",
    },
    Mutant {
        name: "upgrade-ignores-down-member",
        bug: kv::Bug::UpgradeIgnoresDownMember,
        expected: (Link::L5, NO_EARLY_USE),
        lesson: "A member that is down may come back with a program that cannot read the log.",
    },
    Mutant {
        name: "upgrade-checked-again",
        bug: kv::Bug::UpgradeCheckedAgain,
        expected: (Link::L5, NO_NEEDLESS_REFUSAL),
        lesson: "Once a version is in use, a member that is down must not stop its writes.",
    },
    Mutant {
        name: "upgrade-judged-early",
        bug: kv::Bug::UpgradeJudgedEarly,
        expected: (Link::L5, NO_NEEDLESS_REFUSAL),
        lesson: "A new leader knows that a version is in use only when it has applied the earlier entries.",
    },
];

/// Bugs of Multi-Paxos that clients rarely or never see. `mutants paxos` plants all of them without the store.
pub(crate) const OF_PAXOS: &[Mutant<paxos::Bug>] = &[
    Mutant {
        name: "acknowledges-before-sync-on-paxos",
        bug: paxos::Bug::AcknowledgesBeforeSync,
        expected: (Link::L2, SYNCED),
        lesson: "A vote that is acknowledged before its sync can be lost after it was counted.",
    },
    Mutant {
        name: "ballot-not-persisted-on-paxos",
        bug: paxos::Bug::BallotNotPersisted,
        expected: (Link::L2, SYNCED),
        lesson: "A candidate that sends a ballot before it is durable can use that ballot twice.",
    },
    Mutant {
        name: "promise-overwritten-on-paxos",
        bug: paxos::Bug::PromiseOverwritten,
        expected: (Link::L2, running::RECOVERY),
        lesson: "The promise can be higher than the ballot of the last vote.",
    },
    Mutant {
        name: "unsynced-counted-on-paxos",
        bug: paxos::Bug::UnsyncedCounted,
        expected: (Link::L2, REFINES),
        lesson: "The leader's own vote counts only when it is durable.",
    },
    Mutant {
        name: "stale-round-counted-on-paxos",
        bug: paxos::Bug::StaleRoundCounted,
        expected: (Link::L2, REFINES),
        lesson: "A confirmation from before a read does not show that the leader still leads.",
    },
];

pub(crate) const OF_DRIVER: &[Mutant<drive::Bug>] = &[
    Mutant {
        name: "late-sync",
        bug: drive::Bug::LateSync,
        expected: (Link::L2, "vote-synced"),
        lesson: "A message must wait for the sync of the records that it depends on.",
    },
    Mutant {
        name: "late-sync-on-paxos",
        bug: drive::Bug::LateSync,
        expected: (Link::L2, SYNCED),
        lesson: "Promises and acceptances must wait for the sync of their records.",
    },
    Mutant {
        name: "checkpoint-without-vote",
        bug: drive::Bug::CheckpointWithoutVote,
        expected: (Link::L2, RECOVERY),
        lesson: "A checkpoint replaces all records, including the term and the vote.",
    },
    Mutant {
        name: "last-frame-ignored",
        bug: drive::Bug::LastFrameIgnored,
        expected: (Link::L2, RECOVERY),
        lesson: "The last frame may have been acknowledged.",
    },
    Mutant {
        name: "no-reconnect",
        bug: drive::Bug::NoReconnect,
        expected: (Link::L5, PROGRESS),
        lesson: "Raft repeats lost messages, but needs a connection to send them on.",
    },
];

/// Bugs of the node that runs the lock service.
pub(crate) const OF_LOCK_HOST: &[Mutant<kv::Bug>] = &[Mutant {
    name: "lock-async-failover-loses-lock",
    bug: kv::Bug::GrantsBeforeQuorum,
    expected: (Link::L5, EXCLUSION),
    lesson: "A grant that no quorum has is lost with its leader, and the next one grants the lock again.",
}];

/// Bugs of the lock service that need a real log, clocks that drift, or inputs that the model lacks.
/// `mutants lock-service` plants the others.
pub(crate) const OF_LOCKS: &[Mutant<service::Bug>] = &[
    Mutant {
        name: "no-drift-margin",
        bug: service::Bug::NoDriftMargin,
        expected: (Link::L5, EXCLUSION),
        lesson: "A client whose clock is slow outlasts its lease, as when a server's clock jumps in Redlock.",
    },
    Mutant {
        name: "failover-gives-no-lease",
        bug: service::Bug::FailoverGivesNoLease,
        expected: (Link::L5, EXCLUSION),
        lesson: "A new leader must assume that each lease was renewed just before.",
    },
    Mutant {
        name: "lock-lease-expiry-no-fencing",
        bug: service::Bug::FenceAdmitsAll,
        expected: (Link::L5, FENCED),
        lesson: "A holder can be paused between its look at the guard and its write.",
    },
    Mutant {
        name: "latest-delay-wins",
        bug: service::Bug::LatestDelayWins,
        expected: (Link::L5, DELAY),
        lesson: "Shared holders can have different lock-delays, and the longest must be kept.",
    },
    Mutant {
        name: "nonce-ignored",
        bug: service::Bug::NonceIgnored,
        expected: (Link::L5, LINEARIZABLE),
        lesson: "A client of an earlier cluster can have the number of another client's session.",
    },
];

/// Bugs of the async client.
pub(crate) const OF_LOCK_CLIENT: &[Mutant<service::Bug>] = &[Mutant {
    name: "consul-lock-partitioned-holder",
    bug: service::Bug::WaitsToBeTold,
    expected: (Link::L5, EXCLUSION),
    lesson: "A holder that is cut off or paused is never told, so it must stop by its own clock.",
}];
