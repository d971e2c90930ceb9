//! Orders the versions of each key by real time.
//!
//! If one transaction completed before another was invoked, no version of a key that the second read or wrote precedes
//! one that the first did. A pass over time keeps the versions that no later one is known to follow yet. Their number
//! is at most that of the concurrent transactions.

use super::table::{Table, Transaction};
use super::versions::Versions;
use super::{Id, NONE};

/// A version that a transaction read or wrote.
#[derive(Clone, Copy)]
pub(super) struct Use {
    pub(super) version: Id,
    pub(super) transaction: Id,
}

/// The order of versions that follows from real time, and the reads that contradict it.
#[derive(Default)]
pub(super) struct KeyOrder {
    /// Pairs of uses of different versions, of which the first completed before the second was invoked.
    pub(super) pairs: Vec<[Use; 2]>,
    /// The first read of a version that was known to be replaced.
    pub(super) stale: Option<StaleRead>,
    /// A read that completed before the writer of its version was invoked.
    pub(super) early: Option<Use>,
}

/// Three uses of a key, each of which completed before the next was invoked.
#[derive(Clone, Copy)]
pub(super) struct StaleRead {
    /// Its transaction is `NONE` if the older version is the initial one or a shorter list, which needs no evidence.
    pub(super) older: Use,
    pub(super) newer: Use,
    pub(super) read: Use,
}

impl KeyOrder {
    pub(super) fn of(table: &Table, versions: &Versions) -> Self {
        let completed = |used: &Use| table.transactions.get(used.transaction as usize).map(Transaction::committed_by);
        let invoked = |used: &Use| table.transactions[used.transaction as usize].invoked;
        let reads = versions.reads.iter().filter(|read| versions.get(read.version).own_next == NONE);
        let reads = reads.map(|read| Use { version: read.version, transaction: read.reader });
        let early = reads.clone().find(|read| {
            let writer = table.transactions.get(versions.get(read.version).writer as usize);
            completed(read) < writer.map(|writer| writer.invoked)
        });
        let writes = versions.installed().map(|version| Use { version, transaction: versions.get(version).writer });
        // At equal times, invocations come first: such transactions overlap.
        let mut events: Vec<_> = reads
            .chain(writes)
            .flat_map(|used| [(Some(invoked(&used)), false, used), (completed(&used), true, used)])
            .collect();
        events.sort_by_key(|&(time, is_completion, _)| (time, is_completion));

        let mut latest: Vec<_> = (0..table.keys).map(|version| vec![Use { version, transaction: NONE }]).collect();
        let mut replaced: Vec<Option<[Use; 2]>> = vec![None; versions.all.len()];
        let mut found = Self { early, ..Self::default() };
        for (_, is_completion, used) in events {
            let latest = &mut latest[versions.get(used.version).key as usize];
            let precedes = |other: &Use| other.version != used.version && completed(other) < Some(invoked(&used));
            let is_read = versions.get(used.version).writer != used.transaction;
            let is_longer = |other: &&Use| {
                versions.is_ordered(used.version)
                    && versions.get(other.version).position > versions.get(used.version).position
            };
            let replacement = replaced[used.version as usize];
            if !is_completion {
                let unnamed = Use { transaction: NONE, ..used };
                let newer_list = || latest.iter().find(is_longer).map(|&newer| [unnamed, newer]);
                if is_read && let Some([older, newer]) = replacement.or_else(newer_list) {
                    found.stale.get_or_insert(StaleRead { older, newer, read: used });
                } else {
                    found.pairs.extend(latest.iter().copied().filter(precedes).map(|it| [it, used]));
                }
            } else if replacement.is_none() {
                // Otherwise a concurrent transaction has shown a later version, which stands for this one.
                for older in latest.extract_if(.., |other| precedes(other)) {
                    replaced[older.version as usize] = Some([older, used]);
                }
                if latest.iter().all(|other| other.version != used.version) {
                    latest.push(used);
                }
            }
        }
        found.pairs.sort_by_key(|pair| pair.map(|used| used.version));
        found.pairs.dedup_by_key(|pair| pair.map(|used| used.version));
        found
    }

    /// Returns the uses that show the order of two versions, which must be one of the pairs.
    pub(super) fn evidence(&self, earlier: Id, later: Id) -> [Use; 2] {
        self.pairs[self.pairs.partition_point(|pair| pair.map(|used| used.version) < [earlier, later])]
    }
}
