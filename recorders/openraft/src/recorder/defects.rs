//! Schedules that a simulation avoids, because openraft itself fails in them (`docs/reference/defects.md`).
//!
//! Each rule delays or drops something as a disk or a network may, or sends a heartbeat. Outside a simulation, the
//! recorder changes nothing.

use super::Recorder;

impl Recorder {
    /// Returns a recorder for a node of a simulation.
    pub(crate) fn avoiding_defects(self) -> Self {
        Self { avoids_defects: true, ..self }
    }

    /// Returns whether a heartbeat for the last entry of a snapshot must precede the snapshot. It makes a follower
    /// delete a conflicting entry there. Otherwise the snapshot makes it delete entries that it has acknowledged, too.
    pub(crate) const fn probes_before_snapshot(&self) -> bool {
        self.avoids_defects
    }
}

#[cfg(feature = "v0_9")]
impl Recorder {
    /// Returns whether a request with entries behind `previous` must be dropped. A replication task of openraft 0.9 may
    /// outlive its leader or its configuration, and then reads a log that has changed.
    pub(crate) fn drops_entries(&self, term: &serde_json::Value, previous: u64) -> bool {
        let known = self.known();
        self.avoids_defects && (known.vote.as_ref().is_none_or(|vote| vote.term != *term) || previous < known.purged)
    }

    /// Notes a purge, and returns whether it must wait. openraft 0.9 purges the log before it has installed the
    /// snapshot that replaces it, so a crash in between would lose both.
    pub(crate) fn delays_purge(&self, index: u64) -> bool {
        let mut known = self.known();
        known.purged = known.purged.max(index);
        self.avoids_defects && known.applied < index && !known.has_failed
    }

    /// Notes an error of the state machine. A purge then no longer waits, so that openraft sees the error.
    #[cfg(feature = "storage-v2")]
    pub(crate) fn machine_fails(&self) {
        self.known().has_failed = true;
    }

    /// Returns whether a purge waits for the snapshot with this index.
    #[cfg(not(feature = "storage-v2"))]
    pub(crate) fn has_delayed_purge(&self, index: u64) -> bool {
        self.avoids_defects && self.known().purged == index
    }
}
