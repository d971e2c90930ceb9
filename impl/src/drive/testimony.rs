//! Compares the directories of stopped nodes, as their handshakes would if they ran.

use super::Storage;
use super::admission::DirectoryIds;
use super::rollback::History;
use crate::wal::{Progress, SideFile};
use proofmark_core::NodeId;

/// The knowledge in one directory about itself and about those of its peers.
pub(crate) struct Testimony {
    node: NodeId,
    directories: DirectoryIds,
    history: History,
    synced: Progress,
}

impl Testimony {
    /// Reads the small files beside the log. A damaged one counts as missing, so that the data can still be saved.
    pub(crate) fn of(storage: &Storage) -> Self {
        Self {
            node: storage.identity.node,
            directories: storage.read_side_file(SideFile::Peers).ok().flatten().unwrap_or_default(),
            history: storage.read_side_file(SideFile::Progress).ok().flatten().unwrap_or_default(),
            synced: storage.end_of_log(),
        }
    }

    /// Returns whether a peer knows this node with another directory, or in a later state.
    pub(crate) fn is_disproved_by(&self, peer: &Self) -> bool {
        let Some(&known) = peer.directories.get(&self.node).filter(|_| peer.node != self.node) else { return false };
        self.directories.get(&self.node) != Some(&known)
            || peer.history.sightings_of(self.node, known).any(|seen| !self.history.includes(seen, self.synced))
    }
}
