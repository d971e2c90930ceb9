//! The floor of the revisions in a restored store, which keeps it from repeating those of any cluster before it.
//!
//! The floor is a leader's clock in microseconds since 1970. No store changes its keys a million times a second, so its
//! revision stays behind the clock, and the next restore begins above it. The clock stays below 2⁵³ until the year
//! 2255, so clients that read JSON numbers as doubles get exact revisions.

use super::Store;
use crate::kv::history::History;

impl Store {
    /// Returns whether the store is restored, and must take no request before [`Self::set_revision_floor`].
    pub(in crate::kv) fn awaits_revision_floor(&self) -> bool {
        self.tail.awaits_revision_floor
    }

    /// Skips the revisions and the lease IDs up to the floor, if the store awaits one. The skipped revisions count as
    /// compacted, which ends the watches of earlier clusters. Keys keep their revisions.
    pub(in crate::kv) fn set_revision_floor(&mut self, clock: u64) {
        if !std::mem::take(&mut self.tail.awaits_revision_floor) {
            return;
        }
        self.changes = floor(self.revision(), clock);
        self.history = History::after(self.revision());
        self.leases.skip_to(self.changes);
    }
}

/// Returns the clock, unless that is plainly wrong. The store then skips more revisions than it can have issued since
/// its backup. The low bits of the clock still tell two restores apart, and 300 such restores in a row stay below 2⁵³.
fn floor(saved_revision: u64, clock: u64) -> u64 {
    if clock > saved_revision.max(START_OF_2020) { clock } else { saved_revision + (1 << 40) + clock % (1 << 44) }
}

/// A greater revision comes from a clock.
pub(in crate::kv) const START_OF_2020: u64 = 1_577_836_800_000_000;

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: u64 = 1_800_000_000_000_000;

    #[test]
    fn a_wrong_clock_still_skips_the_old_revisions_and_tells_restores_apart() {
        assert_eq!((floor(7, NOW), floor(NOW - 1, NOW)), (NOW, NOW));
        for (saved, clock) in [(7, 1_000), (NOW, 1_000), (NOW, NOW - 1_000)] {
            assert!(saved + (1 << 40) <= floor(saved, clock) && floor(saved, clock) < floor(saved, clock + 1));
        }
        assert!((0..300).fold(NOW, |saved, _| floor(saved, (1 << 44) - 1)) < 1 << 53);
    }

    #[test]
    fn only_the_first_floor_counts_also_after_a_snapshot() {
        let mut store = Store::default();
        store.tail.awaits_revision_floor = true;
        let mut store: Store = postcard::from_bytes(&postcard::to_vec(&store).unwrap()).unwrap();
        for clock in [NOW, 2 * NOW] {
            store.set_revision_floor(clock);
            assert_eq!((store.revision(), store.history.oldest()), (NOW + 1, NOW + 2));
        }
    }
}
