//! The division of a process's memory among tables and buffers.

use super::{Disk, Plan};
use crate::control::Options;
use crate::runtime::memory;

/// Bytes that each part of a process may occupy.
#[derive(Clone, Copy)]
pub(super) struct Budget {
    /// Memory of the process before the search.
    base: u64,
    /// Memory for all parts together.
    room: u64,
    has_disk: bool,
    /// The limit of the process.
    limit: u64,
    /// Bytes for tentative states beyond their share, which the process was seen not to need.
    spare: u64,
}

impl Budget {
    pub(super) fn new(options: &Options, plan: &Plan) -> Self {
        let base = memory::resident();
        let left = options.memory.map(|limit| limit.saturating_sub(base + RESERVE).max(limit.saturating_sub(base) / 4));
        let (room, limit) = (plan.buffers.or(left).unwrap_or(u64::MAX / 100), options.memory.unwrap_or(u64::MAX));
        Self { base, room, has_disk: plan.disk != Disk::Unused, limit, spare: 0 }
    }

    /// The hash tables of all partitions. Their sizes are powers of two, so they may use only half of this.
    pub(super) fn tables(self) -> u64 {
        self.percent(if self.has_disk { 60 } else { 85 })
    }

    /// The bytes that are left for the hash tables, if they occupy `tables` now. Large states may leave them less than
    /// their share.
    pub(super) fn left_for_tables(self, tables: u64) -> u64 {
        let others = memory::resident().saturating_sub(tables);
        self.limit.saturating_sub(others + self.margin()).max(LEAST_TABLES)
    }

    /// Pieces and their successors that wait for duplicate detection.
    pub(super) fn pending(self) -> u64 {
        self.percent(if self.has_disk { 12 } else { 4 }) + self.spare
    }

    /// Gives tentative states a part of the memory that the process has never used, so that there are fewer passes over
    /// the disk. The overhead of the allocator is not known in advance. The tables must have their full size.
    pub(super) fn use_spare_memory(&mut self) {
        if self.limit < u64::MAX {
            self.spare += self.limit.saturating_sub(memory::high_water() + self.margin() * 5 / 4) / 8;
        }
    }

    /// Fingerprints that wait to be written, of all partitions.
    pub(super) fn unwritten(self) -> u64 {
        self.percent(3)
    }

    /// The part of one level of the frontier that is in memory.
    pub(super) fn level(self) -> u64 {
        self.percent(2)
    }

    /// The pieces and candidates of one round. This also limits the bytes that are in flight.
    pub(super) fn round(self) -> u64 {
        self.percent(1).min(MOST_IN_ROUND)
    }

    /// Returns whether there is room to keep states, if the hash tables occupy this number of bytes.
    pub(super) fn may_keep_states(self, tables: u64) -> bool {
        memory::resident().saturating_sub(self.base + tables) < self.percent(20) + RESERVE / 2
    }

    /// The bytes by which the process may grow before it is measured again.
    fn margin(self) -> u64 {
        self.percent(6) + RESERVE / 6
    }

    fn percent(self, percent: u64) -> u64 {
        self.room.saturating_mul(percent) / 100
    }
}

/// Memory for threads, the allocator and the code that is not yet loaded.
const RESERVE: u64 = 24 << 20;

const LEAST_TABLES: u64 = 1 << 20;

const MOST_IN_ROUND: u64 = 8 << 20;
