//! Mutants of sharding, and the properties that kill them.

use super::Guard;
use super::properties::{
    CLEAN_UP_IS_SAFE, CRASHED_TAKES_NO_STEPS, HANDOFF_CAN_BE_ABORTED, HANDOFFS_END, NO_WRITE_AFTER_LAST_COPY,
    NOT_TAKEN_BACK, ONE_NODE_SERVES, ONE_VIEW_PER_NUMBER, READS_ARE_DURABLE, READS_MISS_NO_WRITE,
    RECEIVER_STOPS_WAITING, ROUTERS_LEARN_VIEW, STALE_VIEW_REFUSED, VIEWS_NEVER_DECREASE, WRITES_ACKNOWLEDGED,
    WRITES_NEVER_LOST,
};
use proofmark_vocabulary::Mutant;

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A second map is published under the newest view number, and the map with the higher node IDs wins.
    NumberTaken,
    /// Clean-up spares the arcs that the node serves, but not pending ones.
    PendingCleaned,
    /// An old owner that restarts has the same view number as the new owner, and the lower node ID wins.
    OldOwnerReturns,
    /// A read pairs its snapshot with the view that the router has learned since.
    SnapshotPairedWithNewView,
    /// A key that is written after it was copied is not copied again.
    WritesUnlogged,
    /// A donor does not persist the switch.
    SwitchInMemory,
    /// A receiver acknowledges a copy before it is durable.
    CopiesInMemory,
    /// A node acknowledges a write before it is durable.
    AcknowledgesBeforeSync,
    /// A donor copies writes that are not durable.
    CopiesUnsynced,
    /// The counts of an aborted handoff carry over to the next one.
    CountedOverAbort,
    /// A donor does not persist the abort of a handoff.
    AbortInMemory,
    /// A frozen donor cannot abort its handoff.
    FrozenForGood,
    /// A donor that has aborted a handoff continues only when its receiver is up again.
    AbortWaits,
    /// A donor does not notify the receiver of an abort.
    AbortUnsaid,
    /// A new owner does not persist that it serves the arc.
    NewOwnerForgets,
    /// A router that has learned of a view ignores all later ones.
    RouterLearnsOnce,
    /// A read returns writes that are not durable.
    ReadsUnsynced,
    /// No arc advances to the next view while any handoff is in progress.
    HandoffsSerialised,
    /// A guard never holds.
    Never(Guard),
}

/// The mutants, with the bound and the property by which each is killed.
pub(super) const MUTANTS: &[Mutant<Bug>] = &[
    Mutant::new("redis-slot-owner-divergence", Bug::NumberTaken)
        .killed_by(HANDOFFS_END)
        .at("chain")
        .lesson("two maps with the same view number leave the nodes in disagreement for ever (redis/redis#3776)"),
    Mutant::new("redis-new-owner-forgets-slot", Bug::NewOwnerForgets)
        .killed_by(HANDOFFS_END)
        .at("crash")
        .lesson("if the new owner forgets the arc in a crash, nobody serves it any more (redis/redis#6339)"),
    Mutant::new("valkey-old-primary-retakes-slots", Bug::OldOwnerReturns)
        .killed_by(WRITES_NEVER_LOST)
        .at("crash")
        .lesson("an old owner that restarts must not regain the arc by a tie-break on node IDs (valkey-io/valkey#974)"),
    Mutant::new("scylla-cleanup-deletes-new-range", Bug::PendingCleaned)
        .killed_by(WRITES_NEVER_LOST)
        .at("clean-up")
        .lesson("clean-up must not delete an arc that the node is receiving (scylladb/scylladb#5212)"),
    Mutant::new("mongo-txn-stale-shard-version", Bug::SnapshotPairedWithNewView)
        .killed_by(READS_MISS_NO_WRITE)
        .at("read")
        .lesson("a snapshot read must use the view from its start, not a newer one (SERVER-77506)"),
    Mutant::new("writes-unlogged", Bug::WritesUnlogged)
        .killed_by(WRITES_NEVER_LOST)
        .lesson("a key that is written after it was copied must be copied again"),
    Mutant::new("switch-in-memory", Bug::SwitchInMemory)
        .killed_by(ONE_NODE_SERVES)
        .at("crash")
        .lesson("a donor must persist the switch before it sends it"),
    Mutant::new("copies-in-memory", Bug::CopiesInMemory)
        .killed_by(WRITES_NEVER_LOST)
        .at("disk")
        .lesson("a copy is on disk before its receipt is sent"),
    Mutant::new("acknowledges-before-sync", Bug::AcknowledgesBeforeSync)
        .killed_by(WRITES_NEVER_LOST)
        .at("disk")
        .lesson("a write is on disk before it is acknowledged"),
    Mutant::new("copies-unsynced", Bug::CopiesUnsynced)
        .killed_by(HANDOFFS_END)
        .at("disk")
        .lesson("a receiver that has writes which its donor lost in a crash rejects all further copies as older"),
    Mutant::new("counted-over-abort", Bug::CountedOverAbort)
        .killed_by(WRITES_NEVER_LOST)
        .at("abort")
        .lesson("receipts from before an abort do not cover the writes after it"),
    Mutant::new("abort-in-memory", Bug::AbortInMemory)
        .killed_by(HANDOFFS_END)
        .at("chain-crash")
        .lesson("a donor must persist an abort before it sends it"),
    Mutant::new("frozen-for-good", Bug::FrozenForGood)
        .killed_by(HANDOFF_CAN_BE_ABORTED)
        .at("chain-crash")
        .lesson("a frozen donor whose receiver is dead must be able to abort and accept writes again"),
    Mutant::new("abort-waits", Bug::AbortWaits)
        .killed_by(HANDOFF_CAN_BE_ABORTED)
        .at("chain-crash")
        .lesson("a donor that has aborted a handoff must not wait for its receiver"),
    Mutant::new("abort-unsaid", Bug::AbortUnsaid)
        .killed_by(RECEIVER_STOPS_WAITING)
        .at("back")
        .lesson("a receiver that is not notified of an abort waits for ever, and keeps its copies"),
    Mutant::new("router-learns-once", Bug::RouterLearnsOnce)
        .killed_by(ROUTERS_LEARN_VIEW)
        .at("back")
        .lesson("a router that ignores a later view sends to an old owner for ever"),
    Mutant::new("reads-unsynced", Bug::ReadsUnsynced)
        .killed_by(READS_ARE_DURABLE)
        .at("read-disk")
        .lesson("a value that was read must not disappear in a crash"),
    Mutant::new("copies-ignored", Bug::Never(Guard::Expected))
        .killed_by(WRITES_ACKNOWLEDGED)
        .lesson("a receiver that ignores the copies leaves the arc frozen for ever"),
    Mutant::new("handoffs-serialised", Bug::HandoffsSerialised)
        .killed_by("can overlap two handoffs")
        .at("overlap")
        .lesson("the handoff of one arc must not hold up that of another"),
    Mutant::new("drop-next-number", Bug::Drop(Guard::NextNumber))
        .killed_by(ONE_VIEW_PER_NUMBER)
        .lesson("the configuration service must assign each view number only once, by compare-and-set"),
    Mutant::new("drop-newer-view", Bug::Drop(Guard::NewerView))
        .killed_by(VIEWS_NEVER_DECREASE)
        .lesson("a router must ignore a view that is older than its own"),
    Mutant::new("drop-has-arc", Bug::Drop(Guard::HasArc))
        .killed_by(WRITES_NEVER_LOST)
        .lesson("the owner in the newest view must not serve the arc before the handoff is complete"),
    Mutant::new("drop-writes-open", Bug::Drop(Guard::WritesOpen))
        .killed_by(NO_WRITE_AFTER_LAST_COPY)
        .lesson("a write that the donor accepts after the last copy never reaches the receiver"),
    Mutant::new("drop-same-view", Bug::Drop(Guard::SameView))
        .killed_by(STALE_VIEW_REFUSED)
        .at("back")
        .lesson("a request from an old view is stale, even if the arc has since returned to the same node"),
    Mutant::new("drop-expected", Bug::Drop(Guard::Expected))
        .killed_by(NOT_TAKEN_BACK)
        .at("back")
        .lesson("a late copy from an old handoff must not restart that handoff"),
    Mutant::new("drop-newer-copy", Bug::Drop(Guard::NewerCopy))
        .killed_by(WRITES_NEVER_LOST)
        .lesson("copies can be reordered, so an older one must not overwrite a newer one"),
    Mutant::new("drop-same-handoff", Bug::Drop(Guard::SameHandoff))
        .killed_by(WRITES_NEVER_LOST)
        .at("abort")
        .lesson("a receipt from an earlier handoff may refer to data that the receiver has since deleted"),
    Mutant::new("drop-current-copy", Bug::Drop(Guard::CurrentCopy))
        .killed_by(WRITES_NEVER_LOST)
        .lesson("a receipt covers only the version of the key that was copied"),
    Mutant::new("drop-all-counted", Bug::Drop(Guard::AllCounted))
        .killed_by(WRITES_NEVER_LOST)
        .lesson("a donor may switch only when the receiver has the latest version of every key"),
    Mutant::new("drop-switch-sent", Bug::Drop(Guard::SwitchSent))
        .killed_by(ONE_NODE_SERVES)
        .lesson("a receiver that has all the data must still wait for the switch"),
    Mutant::new("drop-receiving", Bug::Drop(Guard::Receiving))
        .killed_by(NOT_TAKEN_BACK)
        .at("back")
        .lesson("a duplicated switch must not return an arc to a node that has since handed it off"),
    Mutant::new("drop-installed-said", Bug::Drop(Guard::InstalledSaid))
        .killed_by(CLEAN_UP_IS_SAFE)
        .at("clean-up")
        .lesson("a donor must keep its data until the receiver has confirmed the switch"),
    Mutant::new("drop-superseded", Bug::Drop(Guard::Superseded))
        .killed_by(HANDOFFS_END)
        .lesson("a donor may abort a handoff only if a later view supersedes it"),
    Mutant::new("drop-abort-sent", Bug::Drop(Guard::AbortSent))
        .killed_by(HANDOFFS_END)
        .at("back")
        .lesson("a later view does not tell a receiver that its handoff was aborted"),
    Mutant::new("drop-not-owned", Bug::Drop(Guard::NotOwned))
        .killed_by(CLEAN_UP_IS_SAFE)
        .at("clean-up")
        .lesson("clean-up must not delete an arc that the node still serves"),
    Mutant::new("drop-not-on-its-way", Bug::Drop(Guard::NotOnItsWay))
        .killed_by(CLEAN_UP_IS_SAFE)
        .at("clean-up")
        .lesson("both sides of a handoff must keep their data until it ends"),
    Mutant::new("drop-up", Bug::Drop(Guard::Up))
        .killed_by(CRASHED_TAKES_NO_STEPS)
        .at("crash")
        .lesson("a crashed node takes no steps"),
    Mutant::new("drop-down", Bug::Drop(Guard::Down))
        .killed_by(CRASHED_TAKES_NO_STEPS)
        .at("crash")
        .lesson("only a crashed node restarts"),
    Mutant::new("drop-reads-same-view", Bug::Drop(Guard::ReadsSameView))
        .killed_by(STALE_VIEW_REFUSED)
        .at("read")
        .lesson("a read from a stale view must be refused, like a write"),
    Mutant::new("drop-held-at-snapshot", Bug::Drop(Guard::HeldAtSnapshot))
        .killed_by(READS_MISS_NO_WRITE)
        .at("read")
        .lesson("a node that did not own the arc at the time of the snapshot cannot serve the read"),
];
