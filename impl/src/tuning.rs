//! Constants that a simulator can replace by tiny values, so that a few keys reach the code for millions.
//!
//! The values belong to a thread, on which a simulator runs all its nodes. Without the feature `mutants`, they have
//! no effect. This module is public only so that other crates can check the store, and may change in any release.

use proofmark_protocols::internal::{HAS_MUTANTS, set_short_log};
use std::cell::Cell;
use std::time::Duration;

/// Returns a constant, unless a simulator has given this thread another value for a [`Tunable`].
///
/// ```text
/// if self.calls.len() >= tuned!(GatewayCalls, MOST_CALLS) {
/// ```
///
/// Without the feature `mutants`, it is just the constant.
macro_rules! tuned {
    ($tunable:ident, $constant:expr) => {
        $crate::tuning::Tunable::$tunable.or($constant)
    };
}

/// A constant that bounds a size, a count or a time. Times are in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Tunable {
    /// The entries or children at which a node of a tree is split. It is at least 3, and never changes.
    TreeWidth,
    /// The entries of a log that are copied when it is compacted.
    ShortLog,
    /// The memory of new entries at which a log is compacted.
    TrimBytes,
    /// The number of them at which it is compacted.
    TrimEntries,
    /// The memory by which a log may exceed the snapshot that is being sent.
    LogSlack,
    /// The time for which a leader keeps its log for a silent follower.
    FollowerPatience,
    /// The keys in an answer. It decides results, so it never changes.
    PageKeys,
    /// The keys that a shard returns beyond twice its equal part of a page. It never changes either.
    ShareKeys,
    /// The hidden keys that a read skips one by one.
    SkippedKeys,
    /// The compacted changes that are removed together.
    CompactedChanges,
    /// The changes that one answer to a watch examines.
    ScannedChanges,
    /// The keys of a deletion above which its watches take turns.
    LargeDeletion,
    /// The bytes of a deletion above which the history before it is kept aside.
    HugeDeletion,
    /// The watches that can wait.
    Watches,
    /// The time for which a watch waits.
    WatchWait,
    /// The leases or keys that expire with one tick.
    ExpiredLeases,
    /// The leases with hidden keys at which no more of them expire.
    HiddenLeases,
    /// The renewals that one search examines.
    ExaminedRenewals,
    /// The downloads from one node.
    Downloads,
    /// The time after which an unused download ends.
    DownloadIdle,
    /// The items of a snapshot file that one step encodes.
    EncodedItems,
    /// The items that are encoded after one search.
    EncodedBatch,
    /// The bytes in a chunk of a shard, and in a part of its backup.
    ChunkBytes,
    /// The backups whose clones a node keeps.
    Pins,
    /// The time after which unused clones are dropped.
    PinIdle,
    /// The time after which a download from shards repeats its messages.
    DownloadReminder,
    /// The size up to which messages share a bundle.
    BundleBytes,
    /// The sessions of a shard. It decides results, so it never changes.
    ShardSessions,
    /// The attempts of a coordinator.
    Attempts,
    /// The operations that can wait for locks in a shard.
    Waiters,
    /// The operations that can wait for room in a shard's log.
    Postponed,
    /// The ticks after which a shard's leader repeats its messages.
    RepeatTicks,
    /// The time after which it aborts silent attempts.
    AttemptExpiry,
    /// The requests that can wait for a sign of their shards.
    HeldRequests,
    /// The time after which such a request is aborted.
    GatePatience,
    /// The transactions that can wait for rivals at a gateway.
    RivalWaiters,
    /// The unanswered calls of a gateway.
    GatewayCalls,
    /// The time after which a gateway repeats a call.
    GatewayRepeat,
    /// The time after which it gives a call up.
    GatewayTimeout,
    /// The time that clients have to renew their leases after an outage. This variant must stay the last.
    LeaseGrace,
}

/// The type of a constant.
pub(crate) trait Quantity {
    fn of(value: u64) -> Self;
}

impl Tunable {
    /// Sets the value for this thread. `None` brings the constant back.
    pub fn set(self, value: Option<u64>) {
        VALUES.with(|values| values[self as usize].set(value));
        if self == Self::ShortLog {
            set_short_log(value.map(usize::of));
        }
    }

    #[inline]
    pub(crate) fn or<T: Quantity>(self, constant: T) -> T {
        if !HAS_MUTANTS {
            return constant;
        }
        VALUES.with(|values| values[self as usize].get()).map_or(constant, T::of)
    }
}

impl Quantity for u64 {
    fn of(value: u64) -> Self {
        value
    }
}

impl Quantity for usize {
    fn of(value: u64) -> Self {
        value as Self
    }
}

impl Quantity for Duration {
    fn of(value: u64) -> Self {
        Self::from_millis(value)
    }
}

thread_local! {
    static VALUES: [Cell<Option<u64>>; COUNT] = const { [const { Cell::new(None) }; COUNT] };
}

const COUNT: usize = Tunable::LeaseGrace as usize + 1;
