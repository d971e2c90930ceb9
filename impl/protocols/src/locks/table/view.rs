//! Snapshots of a table's state, for inspection.

use super::entry::Entry;
use super::mode::Mode;
use super::owner::OwnerId;
use std::time::Duration;

/// A key with holders or waiters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EntryView<K> {
    /// The key.
    pub key: K,
    /// The holders.
    pub holders: Vec<HolderView>,
    /// The waiters, in the order in which they are served.
    pub waiters: Vec<WaiterView>,
}

/// A holding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HolderView {
    /// The holder.
    pub owner: OwnerId,
    /// The mode.
    pub mode: Mode,
    /// The sequencer of the holding.
    pub sequencer: u64,
    /// For how long it is held in that mode, to some milliseconds, modulo 49 days.
    pub held_for: Duration,
}

/// A wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WaiterView {
    /// The waiting owner.
    pub owner: OwnerId,
    /// For which mode.
    pub mode: Mode,
    /// Whether it holds the key already, in a weaker mode.
    pub upgrades: bool,
    /// For how long it has waited, to some milliseconds, modulo 49 days.
    pub waits_for: Duration,
}

impl<K> EntryView<K> {
    pub(super) fn of<W>(key: K, entry: &Entry<W>, now: u32) -> Self {
        let ago = |since: u32| Duration::from_millis(now.wrapping_sub(since).into());
        let holders = entry.holdings().iter().map(|holding| HolderView {
            owner: holding.owner,
            mode: holding.mode,
            sequencer: holding.sequencer,
            held_for: ago(holding.since),
        });
        let waiters = entry.waiters().map(|waiting| WaiterView {
            owner: waiting.owner,
            mode: waiting.mode,
            upgrades: waiting.upgrades,
            waits_for: ago(waiting.since),
        });
        Self { key, holders: holders.collect(), waiters: waiters.collect() }
    }
}
