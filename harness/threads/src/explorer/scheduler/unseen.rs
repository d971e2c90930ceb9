//! Detects the writes that the instrumentation does not see, by their effect on a later access.
//!
//! The compiler's pass omits `fetch_max` and `fetch_min`, and std's precompiled code changes the state of a `Once`. The
//! search would take such an atomic for a constant, and never switch threads at its loads.

use std::collections::{HashMap, HashSet};

#[derive(Default)]
pub(super) struct UnseenWrites {
    /// The value that each atomic had after its last visible access.
    values: HashMap<usize, u64>,
    /// The atomics that have changed between two visible accesses.
    pub addresses: HashSet<usize>,
}

impl UnseenWrites {
    pub(super) fn note_access(&mut self, address: usize, old: u64, new: u64) {
        // A reference count that falls to 0 is freed, and another atomic may get its address.
        let is_last_use = old != 0 && new == 0;
        let known = if is_last_use { self.values.remove(&address) } else { self.values.insert(address, new) };
        if known.is_some_and(|known| known != old) {
            self.addresses.insert(address);
        }
    }
}
