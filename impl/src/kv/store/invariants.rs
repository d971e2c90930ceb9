//! The invariants of the store, which its fields and those of its parts state.

use super::Store;
use crate::kv::history::History;
use crate::kv::{CHECKED_ITEMS, KeyValue, MAX_STORED_COUNTER};

/// The revision and the size of a store before a command.
#[derive(Clone, Copy)]
pub(super) struct Totals {
    pub(super) revision: u64,
    pub(super) size: u64,
    /// Whether the store has awaited the floor of its revisions.
    pub(super) awaits_floor: bool,
}

impl Store {
    /// Returns whether invariants are checked. A planted bug must be found by the evidence that its mutant names.
    pub(super) fn checks_invariants(&self) -> bool {
        cfg!(debug_assertions) && self.planted.is_none()
    }

    /// Returns whether the keys of a snapshot file agree with its revision and its leases.
    pub(in crate::kv) fn has_possible_keys(&self) -> bool {
        let has_lease = |kv: &KeyValue| kv.lease == 0 || self.leases.get(kv.lease).is_ok();
        self.keys
            .iter()
            .all(|kv| kv.mod_revision <= self.revision() && kv.version <= MAX_STORED_COUNTER && has_lease(kv))
    }

    /// Establishes the invariants for a snapshot in a log, which a node cannot refuse. It keeps all keys, and changes
    /// no snapshot that a store has written.
    pub(super) fn repair(&mut self) {
        let latest = self.keys.iter().map(|kv| kv.mod_revision).max().unwrap_or(0);
        self.changes = self.changes.max(latest.saturating_sub(1));
        if !self.history.ends_by(self.revision()) {
            self.history = History::after(self.revision());
        }
    }

    pub(super) fn check_invariants(&self) {
        for (_, kv) in self.keys.with_hidden().iter().take(CHECKED_ITEMS) {
            assert!(kv.mod_revision <= self.revision(), "a key is ahead of the store");
        }
        let (_, sessions, _) = self.locks().counts();
        assert!(!self.tail.awaits_floor || sessions == 0, "a sequencer could be issued before the floor is set");
        self.keys.check_invariants();
        self.leases.check_invariants(&self.keys);
        self.history.check_invariants(self.revision());
    }

    /// Checks the invariants that relate the store after a command to the one before.
    pub(super) fn check_step(&self, before: Totals) {
        let has_set_floor = before.awaits_floor && !self.awaits_revision_floor();
        let greatest = if has_set_floor { u64::MAX } else { before.revision + 1 };
        assert!((before.revision..=greatest).contains(&self.revision()), "a command has two revisions");
        assert!(self.size() <= before.size.max(self.limits.quota_bytes), "a command has exceeded the quota");
    }
}
