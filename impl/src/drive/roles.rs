//! Keeps a node from serving without roles, which restrict its clients, although it or its cluster has had them.
//!
//! Any node can read all data and forward any write, so one node without roles opens the whole cluster. The directory
//! therefore remembers that roles are in use, and peers tell each other whether they have them.
//!
//! Roles are turned on one node at a time. So a node without them keeps running if, since its start, it has been part
//! of a majority without roles. Its clients then have no right that they lacked before.

use super::wire::invalid;
use super::{Error, Storage, host};
use crate::wal::{self, SideFile, SideWriter, Wal};
use proofmark_core::NodeId;
use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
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
    /// The peer whose roles have stopped this node.
    witness: SetOnce<NodeId>,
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
            witness: SetOnce::new(),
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
            return Ok(());
        }
        let _ = self.witness.set(peer);
        Err(invalid(format!("node {peer} has roles, but the node that it connects to has none, and stops")))
    }

    /// Completes when the node must stop.
    pub(super) async fn objection(&self) -> Error {
        Error::LacksRoles { directory: self.directory.clone(), peer: Some(*self.witness.wait().await) }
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
