//! The IDs by which a depth-first search names the targets of steps, before these states have numbers in the graph.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// One thread's supply of IDs, which start at 1. Threads take them in blocks, so they rarely write to shared memory.
pub(crate) struct Ids {
    /// Number of IDs that all threads have taken.
    taken: Arc<AtomicU64>,
    /// The unused IDs of this thread.
    block: Range<u64>,
    /// The IDs of the new states that are not on the stack yet.
    pub(crate) found: Vec<u32>,
}

impl Ids {
    pub(crate) fn new(taken: Arc<AtomicU64>) -> Self {
        Self { taken, block: 0..0, found: Vec::new() }
    }

    /// Returns the ID of the next new state. It is `u32::MAX`, which the graph refuses, if there are too many.
    #[inline]
    pub(crate) fn peek(&mut self) -> u32 {
        if self.block.is_empty() {
            let first = self.taken.fetch_add(BLOCK, Relaxed) + 1;
            self.block = first..first + BLOCK;
        }
        u32::try_from(self.block.start).unwrap_or(u32::MAX)
    }

    /// Gives that ID to a new state.
    pub(crate) fn assign(&mut self, id: u32) {
        self.found.push(id);
        self.block.start += 1;
    }
}

const BLOCK: u64 = 256;
