//! The planted bugs, each with the link and the property that must report it. No other failure kills it.

mod shards;

pub(crate) use shards::OF_SHARDS;

use crate::history::{LEASES_LAST, LINEARIZABLE, SNAPSHOTS, WATCHES};
use crate::locks::history::{DATA, DELAY, EXCLUSION, FENCED};
use crate::trace::RECOVERY;
use crate::workload::{ENDS_UNDER_ELECTIONS, LEASES_END, PROGRESS, SURVIVES_OUTAGE};
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::steps::REFINES;
use proofmark_impl::locks::service;
use proofmark_impl::{Planted, drive, kv, paxos, wal};
use proofmark_mapping_paxos::running::{self, SYNCED};
use proofmark_row::MutantEntry;

/// Returns mutants for the registry. `bound` describes the runs in which they must be killed.
pub(crate) fn rows<B>(mutants: &[CodeMutant<B>], bound: &'static str) -> Vec<MutantEntry> {
    let row = |&CodeMutant { name, expected, lesson, .. }: &CodeMutant<B>| MutantEntry {
        name,
        bound,
        expected: expected.to_vec(),
        lesson,
    };
    mutants.iter().map(row).collect()
}

/// Returns the bug of the mutant with this name.
pub(crate) fn planted<B: Copy>(mutants: &[CodeMutant<B>], name: Option<&str>) -> Planted<B> {
    mutants.iter().find(|mutant| Some(mutant.name) == name).map_or(Planted::none(), |mutant| Planted::some(mutant.bug))
}

/// Returns the evidence that must kill the mutant with this name.
pub(crate) fn evidence<B>(mutants: &[CodeMutant<B>], name: Option<&str>) -> Option<&'static str> {
    mutants.iter().find(|mutant| Some(mutant.name) == name).map(|mutant| mutant.expected[0].1)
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
    let of_service = [service::Bug::LatestDelayWins, service::Bug::NonceIgnored, service::Bug::SecondWriteLost];
    of_store.into_iter().any(|bug| of_node.is(bug)) || of_service.into_iter().any(|bug| of_locks.is(bug))
}

pub(crate) const OF_WAL: &[CodeMutant<wal::Bug>] = &[
    CodeMutant::new("no-fdatasync", wal::Bug::NoSync)
        .killed_by(&[(Link::ClientHistories, "Durability")])
        .lesson("A write that is only in the page cache does not survive a power loss."),
    CodeMutant::new("etcd-missing-dir-fsync", wal::Bug::NoDirectorySync)
        .killed_by(&[(Link::ClientHistories, "Durability")])
        .lesson("A rename is durable only after its directory is synced."),
    CodeMutant::new("failed-sync-retried", wal::Bug::FailedSyncRetried)
        .killed_by(&[(Link::ClientHistories, "FailStop")])
        .lesson("After a failed sync, the next one succeeds although the data is lost."),
    CodeMutant::new("checksum-ignored", wal::Bug::ChecksumIgnored)
        .killed_by(&[(Link::ClientHistories, "Integrity")])
        .lesson("A torn frame can have an intact header."),
    CodeMutant::new("corruption-truncated", wal::Bug::CorruptionTruncated)
        .killed_by(&[(Link::ClientHistories, "CorruptionDetected")])
        .lesson("Truncating at a damaged frame silently drops the acknowledged frames after it."),
    CodeMutant::new("torn-tail-kept", wal::Bug::TornTailKept)
        .killed_by(&[(Link::ClientHistories, "StableRecovery")])
        .lesson("A later recovery finds the remains of a torn write again."),
    CodeMutant::new("recovery-trusts-cache", wal::Bug::RecoveryTrustsCache)
        .killed_by(&[(Link::ClientHistories, "StableRecovery")])
        .lesson("After a failed sync, recovery can read data that is not on the disk."),
    CodeMutant::new("deletes-before-snapshot", wal::Bug::DeletesBeforeSnapshot)
        .killed_by(&[(Link::ClientHistories, "Durability")])
        .lesson("Segments are needed until the snapshot that replaces them is durable."),
    CodeMutant::new("snapshot-renamed-before-sync", wal::Bug::SnapshotRenamedBeforeSync)
        .killed_by(&[(Link::ClientHistories, "Durability")])
        .lesson("A rename can reach the disk before the contents of the file."),
    CodeMutant::new("old-snapshot-freed-early", wal::Bug::OldSnapshotFreedEarly)
        .killed_by(&[(Link::ClientHistories, "Durability")])
        .lesson("A crash brings the old snapshot back until the rename of the new one is durable."),
];

pub(crate) const OF_STORE: &[CodeMutant<kv::Bug>] = &[
    CodeMutant::new("ack-before-quorum", kv::Bug::AckBeforeQuorum)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("The result of a write is known only when it is committed."),
    CodeMutant::new("reads-locally", kv::Bug::ReadsLocally)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("A follower or a deposed leader may lack acknowledged writes."),
    CodeMutant::new("session-ignored", kv::Bug::SessionIgnored)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("A client that gets no answer repeats a write that may have taken effect."),
    CodeMutant::new("compares-early", kv::Bug::ComparesEarly)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("Entries that are not applied yet can change the result of a comparison."),
    CodeMutant::new("expired-lease-served", kv::Bug::ExpiredLeaseServed)
        .killed_by(&[(Link::ClientHistories, LEASES_END)])
        .lesson("A new leader must end the leases that expired before its election."),
    CodeMutant::new("etcd-old-leader-revokes-leases", kv::Bug::RevokesRenewedLease)
        .killed_by(&[(Link::ClientHistories, LEASES_LAST)])
        .lesson("A leader that revokes a lease unconditionally can undo a renewal that it has not seen."),
    CodeMutant::new("outage-counts-against-leases", kv::Bug::OutageCountsAgainstLeases)
        .killed_by(&[(Link::ClientHistories, SURVIVES_OUTAGE)])
        .lesson("No client can renew a lease while the cluster has no quorum."),
    CodeMutant::new("etcd-election-restarts-leases", kv::Bug::ElectionRestartsLeases)
        .killed_by(&[(Link::ClientHistories, ENDS_UNDER_ELECTIONS)])
        .lesson("If each new leader restarts the TTL, a lease that is longer than a term never expires."),
    CodeMutant::new("grace-repeats", kv::Bug::GraceRepeats)
        .killed_by(&[(Link::ClientHistories, ENDS_UNDER_ELECTIONS)])
        .lesson("The next election can come before the grace period of the last one is over."),
    CodeMutant::new("watch-skips-events", kv::Bug::WatchSkipsEvents)
        .killed_by(&[(Link::ClientHistories, WATCHES)])
        .lesson("One step can apply several revisions, and a watch must report all of them."),
    CodeMutant::new("watch-ignores-compaction", kv::Bug::WatchIgnoresCompaction)
        .killed_by(&[(Link::ClientHistories, WATCHES)])
        .lesson("A client must be told that events are no longer available."),
    CodeMutant::new("last-voter-removed", kv::Bug::LastVoterRemoved)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("A cluster without voters can never commit a command again."),
    CodeMutant::new("removed-id-reused", kv::Bug::RemovedIdReused)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("A new node with an old identifier has forgotten the votes that were cast under it."),
    CodeMutant::new("quota-checked-per-put", kv::Bug::QuotaCheckedPerPut)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("The puts of a transaction can each fit, and exceed the quota together."),
    CodeMutant::new("configures-once", kv::Bug::ConfiguresOnce)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("A busy log can also refuse a leader's own commands, so the one that sets the quota must be retried."),
    CodeMutant::new("nested-conditions-see-writes", kv::Bug::NestedConditionsSeeWrites)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("All conditions see the store before the first operation, also those of nested transactions."),
    CodeMutant::new("condition-checks-first-key", kv::Bug::ConditionChecksFirstKey)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("A condition on a range must hold for each of its keys."),
    CodeMutant::new("count-cut-by-limit", kv::Bug::CountCutByLimit)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("The count is that of the whole range, so that a client can ask for one key and the total."),
    CodeMutant::new("limit-before-sort", kv::Bug::LimitBeforeSort)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("A range must be sorted before it is limited, since the first results can be anywhere in it."),
    CodeMutant::new("previous-read-after-put", kv::Bug::PreviousReadAfterPut)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("The previous key must be read before the write replaces it."),
    CodeMutant::new("chosen-lease-replaces-other", kv::Bug::ChosenLeaseReplacesOther)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("A lease ID that a client chooses may already belong to another client's lease."),
    CodeMutant::new("automatic-lease-collides", kv::Bug::AutomaticLeaseCollides)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("The store's next lease ID may be one that a client has already chosen."),
    CodeMutant::new("deleted-keys-stay-attached", kv::Bug::DeletedKeysStayAttached)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("A lease that keeps a deleted key later deletes the key that another client has put there."),
    CodeMutant::new("count-includes-hidden-keys", kv::Bug::CountIncludesHiddenKeys)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("The keys of an ended lease are gone at once, however long their purge takes."),
    CodeMutant::new("previous-keys-assumed", kv::Bug::PreviousKeysAssumed)
        .killed_by(&[(Link::ClientHistories, WATCHES)])
        .lesson("A snapshot has the events of the history, but not the keys that they replaced."),
    CodeMutant::new("download-reads-live-store", kv::Bug::DownloadReadsLiveStore)
        .killed_by(&[(Link::ClientHistories, SNAPSHOTS)])
        .lesson("Writes go on during a download, so all its parts must come from one clone."),
    CodeMutant::new("checkpoint-of-earlier-clone", kv::Bug::CheckpointOfEarlierClone)
        .killed_by(&[(Link::TraceValidation, RECOVERY)])
        .lesson("A checkpoint must have the index at which its clone was taken."),
];

/// Bugs of Multi-Paxos that clients rarely or never see. `mutants paxos` plants all of them without the store.
pub(crate) const OF_PAXOS: &[CodeMutant<paxos::Bug>] = &[
    CodeMutant::new("acknowledges-before-sync-on-paxos", paxos::Bug::AcknowledgesBeforeSync)
        .killed_by(&[(Link::TraceValidation, SYNCED)])
        .lesson("A vote that is acknowledged before its sync can be lost after it was counted."),
    CodeMutant::new("ballot-not-persisted-on-paxos", paxos::Bug::BallotNotPersisted)
        .killed_by(&[(Link::TraceValidation, SYNCED)])
        .lesson("A candidate that sends a ballot before it is durable can use that ballot twice."),
    CodeMutant::new("promise-overwritten-on-paxos", paxos::Bug::PromiseOverwritten)
        .killed_by(&[(Link::TraceValidation, running::RECOVERY)])
        .lesson("The promise can be higher than the ballot of the last vote."),
    CodeMutant::new("unsynced-counted-on-paxos", paxos::Bug::UnsyncedCounted)
        .killed_by(&[(Link::TraceValidation, REFINES)])
        .lesson("The leader's own vote counts only when it is durable."),
    CodeMutant::new("stale-round-counted-on-paxos", paxos::Bug::StaleRoundCounted)
        .killed_by(&[(Link::TraceValidation, REFINES)])
        .lesson("A confirmation from before a read does not show that the leader still leads."),
];

pub(crate) const OF_DRIVER: &[CodeMutant<drive::Bug>] = &[
    CodeMutant::new("late-sync", drive::Bug::LateSync)
        .killed_by(&[(Link::TraceValidation, "vote-synced")])
        .lesson("A message must wait for the sync of the records that it depends on."),
    CodeMutant::new("late-sync-on-paxos", drive::Bug::LateSync)
        .killed_by(&[(Link::TraceValidation, SYNCED)])
        .lesson("Promises and acceptances must wait for the sync of their records."),
    CodeMutant::new("checkpoint-without-vote", drive::Bug::CheckpointWithoutVote)
        .killed_by(&[(Link::TraceValidation, RECOVERY)])
        .lesson("A checkpoint replaces all records, including the term and the vote."),
    CodeMutant::new("last-frame-ignored", drive::Bug::LastFrameIgnored)
        .killed_by(&[(Link::TraceValidation, RECOVERY)])
        .lesson("Recovery must read the last frame, since it may have been acknowledged."),
    CodeMutant::new("no-reconnect", drive::Bug::NoReconnect)
        .killed_by(&[(Link::ClientHistories, PROGRESS)])
        .lesson("Raft repeats lost messages, but needs a connection to send them on."),
];

/// Bugs of the node that runs the lock service.
pub(crate) const OF_LOCK_HOST: &[CodeMutant<kv::Bug>] =
    &[CodeMutant::new("lock-async-failover-loses-lock", kv::Bug::GrantsBeforeQuorum)
        .killed_by(&[(Link::ClientHistories, EXCLUSION)])
        .lesson("A grant that no quorum stores is lost with its leader, and the next leader grants the lock again.")];

/// Bugs of the lock service that need a real log, clocks that drift, or inputs that the model lacks.
/// `mutants lock-service` plants the others.
pub(crate) const OF_LOCKS: &[CodeMutant<service::Bug>] = &[
    CodeMutant::new("no-drift-margin", service::Bug::NoDriftMargin).killed_by(&[(Link::ClientHistories, EXCLUSION)]).lesson(
        "A client whose clock is slow uses its lease after it has expired, as when a server's clock jumps in Redlock.",
    ),
    CodeMutant::new("failover-gives-no-lease", service::Bug::FailoverGivesNoLease)
        .killed_by(&[(Link::ClientHistories, EXCLUSION)])
        .lesson("A new leader must assume that each lease was renewed just before the failover."),
    CodeMutant::new("lock-lease-expiry-no-fencing", service::Bug::FenceAdmitsAll)
        .killed_by(&[(Link::ClientHistories, FENCED)])
        .lesson("A holder can be paused between checking its lock and writing, so the resource needs a fencing token."),
    CodeMutant::new("latest-delay-wins", service::Bug::LatestDelayWins)
        .killed_by(&[(Link::ClientHistories, DELAY)])
        .lesson("Shared holders can have different lock-delays, and the longest must be kept."),
    CodeMutant::new("counts-without-quorum", service::Bug::CountsWithoutQuorum)
        .killed_by(&[(Link::ClientHistories, SURVIVES_OUTAGE)])
        .lesson("An expiry that a leader proposes during an outage can be committed after it."),
    CodeMutant::new("election-restarts-sessions", service::Bug::NoCheckpoints)
        .killed_by(&[(Link::ClientHistories, ENDS_UNDER_ELECTIONS)])
        .lesson("A new leader knows only the remaining time that is in the log."),
    CodeMutant::new("second-write-lost", service::Bug::SecondWriteLost)
        .killed_by(&[(Link::ClientHistories, DATA)])
        .lesson("Only its sequence number distinguishes a holder's next write from a retry of the last one."),
    CodeMutant::new("nonce-ignored", service::Bug::NonceIgnored)
        .killed_by(&[(Link::ClientHistories, LINEARIZABLE)])
        .lesson("A client of an earlier cluster can have the same session ID as another client."),
];

/// Bugs of the async client.
pub(crate) const OF_LOCK_CLIENT: &[CodeMutant<service::Bug>] =
    &[CodeMutant::new("consul-lock-partitioned-holder", service::Bug::WaitsToBeTold)
        .killed_by(&[(Link::ClientHistories, EXCLUSION)])
        .lesson("A partitioned or paused holder gets no notice of its expiry, so it must stop by its own clock.")];
