//! Keeps a node from serving without roles, which restrict its clients, although it or its cluster has had them.
//!
//! Any node can read all data and forward any write, so one node without roles opens the whole cluster. The directory
//! therefore remembers that roles are in use, and peers tell each other whether they have them.
//!
//! Roles are turned on one node at a time. So a node without them keeps running if, since its start, it has been part
//! of a majority without roles. Its clients then have no right that they lacked before. Once a majority has roles,
//! such a node stops after a grace period, so that one which was forgotten does not leave the cluster open for good.

use super::wire::invalid;
use super::{Error, Storage, host};
use crate::wal::{self, SideFile, SideWriter, Wal};
use proofmark_core::NodeId;
use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, SetOnce};

/// The roles of a node at one start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(not(feature = "kv"), expect(dead_code, reason = "only the store has roles"))]
pub(crate) enum RoleUse {
    Given,
    #[default]
    Absent,
    /// The operator has turned them off.
    Waived,
}

pub(super) struct RolesGuard {
    own: RoleUse,
    directory: PathBuf,
    file: Arc<Mutex<RolesFile>>,
    /// The peers that have connected without roles since the start.
    peers_without_roles: parking_lot::Mutex<BTreeSet<NodeId>>,
    /// The peers that have connected with roles since the start.
    peers_with_roles: parking_lot::Mutex<BTreeSet<NodeId>>,
    /// The peer whose roles have stopped this node.
    witness: SetOnce<NodeId>,
    /// The peer with which a majority has roles. That begins the grace period.
    majority: SetOnce<NodeId>,
    grace: Duration,
}

/// `roles.wal`, which says whether the node needs roles.
struct RolesFile {
    writer: SideWriter,
    needs_roles: bool,
}

impl RolesGuard {
    /// Returns whether a directory needs roles. Fails if it does, and the node has none.
    pub(super) fn check(storage: &Storage, own: RoleUse) -> Result<bool, Error> {
        let needs_roles = storage.needs_roles()?;
        if needs_roles && own == RoleUse::Absent {
            return Err(Error::LacksRoles { directory: storage.directory.clone(), peer: None });
        }
        Ok(needs_roles)
    }

    /// Records the roles of this start. `needs_roles` is the result of [`Self::check`].
    pub(super) fn start(storage: &Storage, wal: &Wal, own: RoleUse, needs_roles: bool) -> Result<Self, Error> {
        let mut file = RolesFile { writer: wal.side_writer(SideFile::Roles), needs_roles };
        file.write(own == RoleUse::Given)?;
        Ok(Self {
            own,
            directory: storage.directory.clone(),
            file: Arc::new(Mutex::new(file)),
            peers_without_roles: parking_lot::Mutex::default(),
            peers_with_roles: parking_lot::Mutex::default(),
            witness: SetOnce::new(),
            majority: SetOnce::new(),
            grace: GRACE,
        })
    }

    pub(super) fn has_roles(&self) -> bool {
        self.own == RoleUse::Given
    }

    /// Learns whether a peer has roles, in a cluster with this number of members. Fails if this node must stop, so that
    /// it gets no data from the peer.
    pub(super) async fn meet(&self, peer: NodeId, peer_has_roles: bool, members: usize) -> io::Result<()> {
        if self.own != RoleUse::Absent {
            return Ok(());
        }
        if !peer_has_roles {
            self.peers_without_roles.lock().insert(peer);
            return Ok(());
        }

        let nodes_without_roles = 1 + self.peers_without_roles.lock().len();
        let mut file = self.file.clone().lock_owned().await;
        host::blocking(move || file.write(true)).await.map_err(io::Error::other)?;
        // A node knows no members before its first tick.
        if 2 * nodes_without_roles > members.max(2) {
            tracing::warn!("node {peer} has roles, but this node has none; restart it with the same roles");
            let mut with_roles = self.peers_with_roles.lock();
            with_roles.insert(peer);
            if 2 * with_roles.len() > members && self.majority.set(peer).is_ok() {
                tracing::warn!("a majority has roles, so this node stops in {} minutes", self.grace.as_secs() / 60);
            }
            return Ok(());
        }
        let _ = self.witness.set(peer);
        Err(invalid(format!("node {peer} has roles, but the node that it connects to has none, and stops")))
    }

    /// Completes when the node must stop.
    pub(super) async fn objection(&self) -> Error {
        let end_of_grace = async {
            let peer = self.majority.wait().await;
            tokio::time::sleep(self.grace).await;
            peer
        };
        let peer = tokio::select! {
            biased;
            peer = self.witness.wait() => peer,
            peer = end_of_grace => peer,
        };
        Error::LacksRoles { directory: self.directory.clone(), peer: Some(*peer) }
    }

    /// Waits for a write that is in progress, since that keeps the directory locked.
    pub(super) async fn close(&self) {
        drop(self.file.lock().await);
    }
}

impl RolesFile {
    /// Stores a new value, unless the disk is full or the log is closed.
    fn write(&mut self, needs_roles: bool) -> Result<(), wal::Error> {
        if needs_roles == self.needs_roles {
            return Ok(());
        }
        if self.writer.write_if_possible(&[needs_roles.into()])? {
            self.needs_roles = needs_roles;
        }
        Ok(())
    }
}

/// The time for which a node without roles keeps running beside a majority with them.
const GRACE: Duration = Duration::from_mins(10);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::drive::Identity;
    use tokio::time::timeout;

    #[tokio::test]
    async fn a_forgotten_node_stops_after_the_grace_period_once_a_majority_has_roles() {
        let directory = tempfile::tempdir().unwrap();
        Storage::create::<u8>(directory.path(), wal::Options::default(), &Identity::default(), &[]).unwrap();
        let mut storage = Storage::open(directory.path(), wal::Options::default()).unwrap();
        let wal = storage.repair().unwrap().unwrap();
        let mut guard = RolesGuard::start(&storage, &wal, RoleUse::Absent, false).unwrap();
        let keeps_running =
            async |guard: &RolesGuard| timeout(Duration::from_millis(50), guard.objection()).await.is_err();

        guard.grace = Duration::ZERO;
        for (peer, has_roles) in [(1, false), (2, false), (1, true), (1, true)] {
            guard.meet(NodeId(peer), has_roles, 3).await.unwrap();
        }
        assert!(keeps_running(&guard).await, "only a minority has roles");

        guard.meet(NodeId(2), true, 3).await.unwrap();
        let objection = timeout(Duration::from_mins(1), guard.objection()).await.unwrap();
        assert!(matches!(objection, Error::LacksRoles { peer: Some(NodeId(2)), .. }), "{objection}");
        guard.grace = GRACE;
        assert!(keeps_running(&guard).await, "the operator has time for the last restart");
    }
}
